/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * console: serves the files of console/, which the build compiles in. They hold no data, so they
 * need no token.
 *
 * Threads: any.
 * Source: https://www.w3.org/TR/CSP3/; RFC 9110, 13.1.2 (If-None-Match).
 */

#include "api/api_call.h"

#define MSK_CONSOLE_PREFIX "/console"

typedef struct {
    const char *path; /* below the prefix: "/main.js"; NULL ends the table */
    const char *type;
    const char *etag; /* with its quotes */
    const unsigned char *bytes;
    size_t size;
} MskConsoleFile;

/* Written by tools/embed-console.py; empty in a build with -Dconsole=false. */
extern const MskConsoleFile msk_console_files[];

/** msk_console_is_available: whether it was built, and this client may load it. */
bool msk_console_is_available(const MskApiCall *call);

/** msk_console_admit: applies console_networks. Returns: false when the call was answered. */
bool msk_console_admit(MskApiCall *call);

/** msk_console_serve: for an MskApiMount. @data: unused. */
void msk_console_serve(MskApiCall *call, void *data);
