/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * find: the host or the segment that an operator means by a name or a UUID.
 *
 * @error: %MSK_ERROR_CONFLICT when nothing fits or several do; the message lists the candidates.
 * Threads: main.
 */

#include "manage/call.h"
#include "store/records/host_record.h"

/** msk_manage_find_host: by the rule of base/host_name.h.
 *  Returns: (nullable) (transfer full) with its segment. */
MskHost *msk_manage_find_host(MskManageCall *call, const char *name, GError **error);

/** msk_manage_host_status: Returns: (nullable) (transfer full) */
MskHostRecord *msk_manage_host_status(MskManageCall *call, const MskHost *host, GError **error);

/** msk_manage_find_segment: @name: (nullable) NULL means the only segment there is. Letter case
 *  does not matter, as in the database. Returns: (nullable) (transfer full) */
MskSegment *msk_manage_find_segment(MskManageCall *call, const char *name, GError **error);
