/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * nova_instance: the state of an instance in a Nova cloud, from three sources:
 *
 *   the server record     where the instance is, and whether an operation is in progress
 *   the instance actions  what its owner wants, and when it was last started or moved
 *   the diagnostics       whether QEMU runs; the only source that is the hypervisor's own answer
 */

#include "engine/instance/instance_backend.h"

extern const MskInstanceBackend msk_nova_instance_backend;
