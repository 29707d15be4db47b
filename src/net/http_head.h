/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * http_head: rejects ambiguous request headers. libmicrohttpd accepts requests whose end a proxy
 * could place differently, which allows request smuggling. Pure; any thread.
 * Source: RFC 9112 sections 3.2, 5.1, 6.1 and 6.3; RFC 9110 section 5.5.
 */

#include "net/http_server.h"

/**
 * msk_http_head_check:
 * @headers: as they came, in order.
 *
 * Returns: (nullable) (static) what is wrong with them, as a sentence for the client; NULL when
 *   nothing is.
 */
const char *msk_http_head_check(const MskHttpHeader *headers, size_t n_headers);
