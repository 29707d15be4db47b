/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* vm_events: the values of vir_domain_event that the instance monitor sends beyond upstream's, and
 * that the API and the engine have to know. Python Masakari ignores them. */

/* With the event LIFECYCLE. The instance was running when its host began to shut down, or was last
 * on. */
#define MSK_VM_EVENT_HOST_STOPPING "HOST_SHUTTING_DOWN"
#define MSK_VM_EVENT_HOST_BOOTED   "HOST_BOOTED"

/* With the event IO_ERROR. If the guest was given errors, upstream's IO_ERROR_REPORT takes the
 * place of STORAGE_RESTORED. STORAGE_UNKNOWN: the errors have ceased, the storage cannot be
 * checked, and the instance may be resumed or started, but not stopped. */
#define MSK_VM_EVENT_STORAGE_FAILED   "STORAGE_FAILED"
#define MSK_VM_EVENT_STORAGE_RESTORED "STORAGE_RESTORED"
#define MSK_VM_EVENT_STORAGE_UNKNOWN  "STORAGE_UNKNOWN"
#define MSK_VM_EVENT_HAD_IO_ERRORS    "IO_ERROR_REPORT"

/* A key of the payload, for an end that the monitor has found and not seen. Such a notification is
 * dated to the discovery, so this says when the QEMU process had started. */
#define MSK_VM_KEY_STARTED_AT "started_at"
