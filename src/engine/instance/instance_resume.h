/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* instance_resume: resumes an instance that QEMU paused on an I/O error, once its storage works
 * again. The guest has seen no error, and goes on where it was. */

#include "engine/core/recovery.h"
#include "engine/instance/instance_backend.h"

/** msk_resume_instance: ends the recovery, unless that is stopped. */
void msk_resume_instance(MskRecovery *recovery, const MskInstanceBackend *backend);
