// SPDX-License-Identifier: Apache-2.0
// The last answer of a route, and how far it can be trusted.

import { asApiError, get } from "./api.js";
import { redraw } from "./dom.js";

/** An answer that is older says nothing about the present, as after a laptop's sleep. */
const MAX_AGE_MS = 15000;

/** @template T */
export class Feed {
    /** @param {string} path @param {number} [timeoutMs] */
    constructor(path, timeoutMs) {
        this.path = path;
        this.timeoutMs = timeoutMs;
        /** @type {T | null} kept when a later call fails */
        this.data = null;
        /** @type {import("./api.js").ApiError | null} of the last call */
        this.error = null;
        this.receivedMs = 0;
        this.isLoading = false;
    }

    /** Calls the route, unless a call is under way. */
    async load() {
        if (this.isLoading) {
            return;
        }
        this.isLoading = true;
        try {
            this.data = await get(this.path, this.timeoutMs);
            this.error = null;
            this.receivedMs = Date.now();
        } catch (error) {
            this.error = asApiError(error);
        }
        this.isLoading = false;
        redraw();
    }

    isCurrent() {
        return this.error === null && Math.abs(Date.now() - this.receivedMs) < MAX_AGE_MS;
    }
}

/** @type {Feed<Summary>} Every page has it, and it decides whether there is contact. */
export const summaryFeed = new Feed("summary");
