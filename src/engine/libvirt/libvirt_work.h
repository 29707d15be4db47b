/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* libvirt_work: planned work with libvirt's peer-to-peer migrations. To the inventory they
 * look like an operator's, so relocation.h follows an instance if either host dies meanwhile. */

#include "engine/core/work_backend.h"

extern const MskWorkBackend msk_libvirt_work_backend;
