/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* compute_service: changes the nova-compute service of a failed, reserved or returning host. See
 * MskHostBackend for the functions. */

#include "compute/cloud_records.h"
#include "engine/core/host_backend.h"

MskOutcome msk_nova_isolate(MskEvacuation *evacuation, GError **error);
MskOutcome msk_nova_set_reserved_in_use(MskEvacuation *evacuation, const char *host, bool in_use,
                                        GError **error);
char *msk_nova_find_return_obstacle(const MskRecoveryContext *context, const MskHost *host);
MskRestore msk_nova_restore(const MskRestoreRequest *request, char **ret_text);
bool msk_nova_is_open(const MskRecoveryContext *context, const char *host);
[[nodiscard]] bool msk_nova_close_for_fault(const MskJob *job, const MskHostRecord *host,
                                            bool is_closed, GError **error);

/** msk_nova_is_drained: whether a drain has disabled @service. */
bool msk_nova_is_drained(const MskComputeService *service);

/* See MskWorkBackend. */
[[nodiscard]] bool msk_nova_set_closed(const MskJob *job, const char *host, bool is_closed,
                                       GError **error);
bool msk_nova_is_closed(const MskRecoveryContext *context, const char *host, bool by_anybody);
