/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * caller: the identity behind a request: from the token that Keystone has validated, from one of
 * our own tokens, or, with noauth2, from the client's headers.
 *
 * Threads: a caller belongs to the thread that answers the request.
 * Source: oslo.context 5 (from_environ); keystonemiddleware auth_token (_request.py).
 */

#include "openstack/keystone_token.h"
#include "net/http_server.h"
#include "config/policy_check.h"
#include "store/records/tokens.h"

typedef struct {
    MskPolicyCredentials credentials; /* strings owned by the request or by what follows */
    MskKeystoneToken *token;          /* (nullable) */
    MskKeystoneToken *service_token;  /* (nullable) of the service that asks for the user */
    MskToken *own_token;              /* (nullable) with auth_strategy = token */
    const char *user_name;            /* (nullable) both are owned as those of the credentials */
    const char *project_name;         /* (nullable) */
    char **roles;
    char **service_roles;
} MskCaller;

/**
 * msk_caller_read:
 * @is_admin: what is known of it already.
 * @ret: (out) borrows from @request.
 */
void msk_caller_read(const MskHttpRequest *request, MskPolicyAdmin is_admin, MskCaller *ret);

/**
 * msk_caller_from_tokens:
 * @token: (transfer full)
 * @service_token: (transfer full) (nullable)
 * @ret: (out) whether it is an administrator is left unknown.
 */
void msk_caller_from_tokens(MskKeystoneToken *token, MskKeystoneToken *service_token,
                            MskCaller *ret);

/** msk_caller_from_own_token: gives it the credentials that the same role has in Keystone, so that
 *  one policy serves both. @token: (transfer full) @ret: (out) */
void msk_caller_from_own_token(MskToken *token, MskCaller *ret);

/** msk_caller_name: Returns: (owned by @self) the user's name, else the ID, else "anonymous". */
const char *msk_caller_name(const MskCaller *self);

void msk_caller_clear(MskCaller *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskCaller, msk_caller_clear)
