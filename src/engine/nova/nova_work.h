/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* nova_work: planned work with Nova's live migrations, whose targets its scheduler chooses. */

#include "engine/core/work_backend.h"

extern const MskWorkBackend msk_nova_work_backend;
