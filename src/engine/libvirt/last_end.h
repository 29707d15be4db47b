/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * last_end: an instance has crashed on one host and was stopped on another, and the engine has not
 * seen it run in between. libvirt does not say which came first, so the notifications of the two
 * monitors decide.
 */

#include "store/db/store.h"
#include "store/records/instance_record.h"

typedef enum {
    MSK_LAST_END_AWAITED, /* one of the notifications may still be in a spool */
    MSK_LAST_END_CRASH,
    MSK_LAST_END_STOP,
    MSK_LAST_END_PRESUMED_STOP, /* it was not reported, and the crash is long enough ago */
} MskLastEnd;

/** msk_last_end: @crashed, @stopped: its records on the two hosts. Pure. */
MskLastEnd msk_last_end(const MskInstanceRecord *crashed, const MskInstanceRecord *stopped,
                        MskRecordTime now);

/** msk_read_last_end: the same from the database; AWAITED if that fails. */
MskLastEnd msk_read_last_end(MskStore *store, const char *uuid, const char *crash_host_uuid,
                             const char *stop_host_uuid, MskRecordTime now);
