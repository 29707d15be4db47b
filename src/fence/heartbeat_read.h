/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * heartbeat_read: reads the storage heartbeats of hosts, by one run of fence_ceph_blocklist. The
 * agent gets the device's options and these lines, and answers each object in any order:
 *
 *   action=read-heartbeats                 heartbeat 1 missing 900
 *   object=FSID POOL OBJECT                heartbeat 0 read 1200 masakari.beat 1 77 works BOOT
 *   object=FSID POOL OBJECT                heartbeat INDEX invalid|failed MICROSECONDS CAUSE
 *
 * Threads: any; calls are independent of one another. All but msk_storage_heartbeats_read() is
 * pure.
 */

#include "fence/fence_plan.h"
#include "store/records/storage_heartbeat.h"

#define MSK_HEARTBEAT_ACTION        "read-heartbeats"
#define MSK_HEARTBEAT_READ_LIMIT_MS 3000 /* of the agent, from its start */
#define MSK_HEARTBEAT_MAX_READS     1000 /* of one run */

typedef enum {
    MSK_HEARTBEAT_FAILED, /* an error, no answer in time, or another cluster */
    MSK_HEARTBEAT_READ,
    MSK_HEARTBEAT_MISSING,
    MSK_HEARTBEAT_INVALID, /* oversized, or nonsense */
} MskHeartbeatResult;

typedef struct {
    MskHeartbeatResult result;
    MskHeartbeat value; /* if it was read */
    int64_t took_us;    /* from the request to Ceph's answer, without the agent's start */
    char cause[MSK_HEARTBEAT_CAUSE_BYTES + 1]; /* otherwise; it names no host and no object */
} MskHeartbeatReading;

/**
 * msk_storage_heartbeats_read: Blocks for about MSK_HEARTBEAT_READ_LIMIT_MS at most. It changes
 * nothing, so an observer may call it.
 * @cancel_fd: as in MskFenceAgentRun.
 * @wanted: @n reports, at most MSK_HEARTBEAT_MAX_READS. One without an object fails.
 * @ret: (out) @n readings. They are set also on failure: then all have failed.
 * @error: %MSK_ERROR_UNAVAILABLE if the agent has answered for no object.
 */
bool msk_storage_heartbeats_read(const MskFenceDevice *device, const char *agents_dir,
                                 int cancel_fd, const MskHeartbeatReport *const *wanted, size_t n,
                                 MskHeartbeatReading *ret, GError **error);

/* The lines. Those that are returned end in a newline; those that are parsed have none. */

char *msk_heartbeat_request_line(const MskHeartbeatReport *wanted);
/** msk_heartbeat_request_parse: @ret: (out) with the three names, which are empty if they are
 *  invalid. Returns: whether @line is a request. */
bool msk_heartbeat_request_parse(const char *line, MskHeartbeatReport *ret);

char *msk_heartbeat_answer_line(size_t index, const MskHeartbeatReading *reading);
bool msk_heartbeat_answer_parse(const char *line, size_t *ret_index, MskHeartbeatReading *ret);

/** msk_heartbeat_reading_of: Returns: the reading for an object with that content. */
MskHeartbeatReading msk_heartbeat_reading_of(const char *bytes, size_t length);
