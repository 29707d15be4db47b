/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * last_end: an instance has crashed on one host and was stopped on another, and the engine has not
 * seen it run in between. libvirt does not say which came first, so the notifications of the two
 * monitors decide.
 */

#include "store/records/instance_record.h"

typedef enum {
    MSK_LAST_END_AWAITED, /* one of the notifications may still be in a spool */
    MSK_LAST_END_CRASH,
    MSK_LAST_END_STOP,
    MSK_LAST_END_PRESUMED_STOP, /* the notifications do not tell, and the crash is not new */
} MskLastEnd;

/** msk_last_end: @records: (element-type MskInstanceRecord) of one instance, on all hosts. Pure. */
MskLastEnd msk_last_end(const GPtrArray *records, const char *crash_host_uuid,
                        const char *stop_host_uuid, MskRecordTime now);
