/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* instance_resume: resumes an instance that QEMU paused on an I/O error, once its storage works
 * again. The guest has seen no error, and goes on where it was. */

#include "engine/core/recovery.h"
#include "engine/instance/instance_backend.h"

/** msk_is_paused_by_storage: false also if that cannot be read. Blocks. */
bool msk_is_paused_by_storage(MskRecovery *recovery, const MskInstanceBackend *backend);

/** msk_resume_instance: Blocks until the recovery has ended, or was stopped.
 *  Returns: false, without ending it, if the instance is not paused and may need a restart. */
bool msk_resume_instance(MskRecovery *recovery, const MskInstanceBackend *backend);
