/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* own_domains: stores the definition and the wish of the instances that are placed on a host that
 * is being read, and of those that are new. The functions block. */

#include "engine/libvirt/host_reading.h"

/** msk_store_own_domains: also follows the foreign ones. Returns: whether all is stored. */
bool msk_store_own_domains(MskHostReading *reading);

/** msk_release_own_domains: for a host that was removed. libvirt gets its autostart back, and the
 *  instances are forgotten. */
void msk_release_own_domains(MskHostReading *reading);
