/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/reporting_host.h"

#include <string.h>

#include "engine/instance/restart_decision.h"

static bool
names_equal(const char *one, const char *other)
{
    size_t length = g_hostname_is_ip_address(one) ? strlen(one) : strcspn(one, ".");

    return other != NULL && g_ascii_strncasecmp(one, other, length) == 0 &&
           (other[length] == '\0' || (other[length] == '.' && !g_hostname_is_ip_address(one)));
}

bool
msk_is_on_reporting_host(const MskRecovery *recovery, const MskServer *server)
{
    const char *reporter = recovery->host->name;

    return recovery->context->compute->driver->live_truth || server->host == NULL ||
           names_equal(reporter, server->host) || names_equal(reporter, server->hypervisor);
}

/* Whether it was evacuated since from the host that reported it. */
static bool
was_evacuated(const MskRecovery *recovery, const GPtrArray *evacuations, const MskServer *server)
{
    for (unsigned i = 0; i < evacuations->len; i++) {
        const MskMigration *evacuation = g_ptr_array_index(evacuations, i);

        if (g_strcmp0(evacuation->instance_uuid, server->uuid) == 0) {
            return evacuation->created_us >
                   recovery->claim->notification->generated_time_us - MSK_CLOCKS_US;
        }
    }
    return false;
}

bool
msk_has_moved(const MskRecovery *recovery, const MskServer *server, MskComputeCall *call, bool *ret,
              GError **error)
{
    *ret = !msk_is_on_reporting_host(recovery, server);
    if (!*ret || server->vm_state != MSK_VM_STOPPED) {
        return true;
    }
    g_autoptr(GPtrArray) evacuations =
        msk_compute_list_migrations(recovery->context->compute, call, recovery->host->name, error);

    if (evacuations == NULL) {
        return false;
    }
    /* That host died a moment after its QEMU, and Nova leaves the server off. */
    *ret = !was_evacuated(recovery, evacuations, server);
    return true;
}
