/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/**
 * msk_end_at_signals_as_init: lets SIGTERM and SIGINT end a program that is process 1, as in a
 * container. The kernel drops them there unless they have a handler. A daemon replaces this handler
 * with its own.
 */
void msk_end_at_signals_as_init(void);
