/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * find: the host or the segment that an operator means by a name or a UUID.
 *
 * @error: in the domain %MSK_UNKNOWN_NAME when nothing fits or several do; the message lists the
 * candidates. Threads: main.
 */

#include "program/command.h"
#include "store/records/host_record.h"

#define MSK_UNKNOWN_NAME (msk_unknown_name_quark())
GQuark msk_unknown_name_quark(void);

/** msk_command_find_host: by the rule of base/host_name.h.
 *  Returns: (nullable) (transfer full) with its segment. */
MskHost *msk_command_find_host(MskCommandCall *call, const char *name, GError **error);

/** msk_command_host_record: Returns: (nullable) (transfer full) */
MskHostRecord *msk_command_host_record(MskCommandCall *call, const MskHost *host, GError **error);

/** msk_command_find_segment: @name: (nullable) NULL means the only segment there is. Letter case
 *  does not matter, as in the database. Returns: (nullable) (transfer full) */
MskSegment *msk_command_find_segment(MskCommandCall *call, const char *name, GError **error);
