/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * check_account: what the roles of the engine's account allow, beyond the calls that
 * check_permissions.c tries. An account without the role admin is compared with
 * docs/install/least-privilege.md in both directions: what it lacks, and what it has in excess.
 */

#include "openstack/nova_link.h"

/** msk_check_account: @token: that of @nova. @findings: MskFinding. Blocks. */
void msk_check_account(MskNovaLink *nova, const MskKeystoneToken *token, GPtrArray *findings);
