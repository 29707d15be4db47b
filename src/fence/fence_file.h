/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * fence_file: the file of fencing devices, [fencing] devices_file. It holds secrets, so it is
 * refused when anybody but its owner may read or write it.
 * Threads: any. Blocks (reads a file).
 */

#include <stdbool.h>

#include "fence/fence_plan.h"

typedef struct {
    const char *name;       /* as in its segment */
    const char *attributes; /* (nullable) its control_attributes */
    /* Called only when a section lacks the host's domain, or the host lacks the section's.
     * Returns: (transfer full) (nullable) (element-type char*) the hosts of all segments. */
    GPtrArray *(*list_names)(const void *data, GError **error);
    const void *data;
} MskFenceHost;

/**
 * msk_fence_file_load: the devices of one host, from the first of these that has any:
 *   1. the sections with its name, in any letter case;
 *   2. its control_attributes;
 *   3. the sections with its name with or without a domain, unless they have another host's name.
 *      When they may mean several hosts, that is an error: no device is used on a guess.
 * @path: (nullable) no file when NULL.
 * @host: (nullable) whose devices are wanted; NULL only checks.
 * @ret: (out) (transfer full) (nullable) NULL when the host has no devices.
 * @error: %MSK_ERROR_INVALID for what is in it or in the attributes, %MSK_ERROR_DENIED for its
 * mode, %MSK_ERROR_NOT_FOUND or %MSK_ERROR_UNAVAILABLE when it cannot be read. Shows no secrets.
 */
bool msk_fence_file_load(const char *path, const MskFenceHost *host, MskFencePlan **ret,
                         GError **error);
