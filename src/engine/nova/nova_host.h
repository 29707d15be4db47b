/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * nova_host: the backend for hosts of a Nova cloud.
 *
 *   liveness                      heartbeats.c
 *   isolate, reserved, restore    compute_service.c
 *   move                          nova_move.c, which does what evacuation_step.c decides
 */

#include "engine/core/host_backend.h"

extern const MskHostBackend msk_nova_host_backend;
