/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * watchdog_setup: how sbd and its watchdog are set up on this machine. The watchdog device is
 * never opened: opening it starts its timer.
 *
 * Threads: any.
 * Source: sbd(8) and sbd.sysconfig of sbd 1.5; Linux,
 * Documentation/ABI/testing/sysfs-class-watchdog.
 */

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

typedef struct {
    const char *path; /* (static) (nullable) of sbd's settings; NULL: there are none */
    char *device;     /* SBD_WATCHDOG_DEV */
    bool has_device;  /* it exists and is a device */
    bool is_software; /* its driver is softdog */
    bool is_running;  /* sbd */
    bool has_disk;
    int64_t timeout_s; /* of the watchdog: from the disk's header, if there is a disk; 0: unknown */
    int64_t msgwait_s; /* from the disk's header; 0: unknown */
    bool is_two_node;  /* Corosync lets either of two hosts keep quorum alone */
} MskWatchdogSetup;

/** msk_watchdog_setup_read: Blocks, at most a minute. */
MskWatchdogSetup msk_watchdog_setup_read(void);

void msk_watchdog_setup_clear(MskWatchdogSetup *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskWatchdogSetup, msk_watchdog_setup_clear)
