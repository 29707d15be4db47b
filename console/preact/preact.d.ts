// SPDX-License-Identifier: Apache-2.0
// The build puts the distribution's Preact into this folder. Its package has the types.
export { h, render } from "preact";
