/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * libvirt_host: the backend for plain KVM hosts.
 *
 *   liveness     probes.c
 *   instances    from the database, where inventory.c keeps them
 *   move         libvirt_move.c
 */

#include "engine/core/host_backend.h"

extern const MskHostBackend msk_libvirt_host_backend;
