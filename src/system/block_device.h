/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * block_device: what is behind a block device, in words that are the same on all hosts. It reads
 * only sysfs, so it works while the device hangs. Any thread.
 * Source: Linux, Documentation/ABI, and the transport classes in drivers/scsi.
 */

#include <sys/types.h>

#define MSK_SYSFS "/sys"

/**
 * msk_block_identity: the target of a LUN, also below a partition, multipath or LVM. The LUNs of
 * one target fail together, and other hosts have other LUNs of it. Without a target it is the name
 * of the disk itself.
 *
 * Returns: (transfer full) (nullable) such as "iscsi:iqn.2001-04.com.example:array".
 */
char *msk_block_identity(const char *sysfs, dev_t device);

/** msk_block_identity_of_path: the same for a device file. */
char *msk_block_identity_of_path(const char *path);
