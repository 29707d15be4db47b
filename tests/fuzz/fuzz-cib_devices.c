/* SPDX-License-Identifier: Apache-2.0 */

/* The fence devices in Pacemaker's configuration. */

#include "fuzz.h"

#include "base/error.h"
#include "cluster/cib_devices.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskCib) cib = msk_cib_parse((const char *) data, size, &error);

    if (cib == NULL) {
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_true(g_utf8_validate(error->message, -1, NULL));
        return 0;
    }
    g_autoptr(MskFencePlan) plan = msk_cib_power_plan(cib, "h3");

    g_assert_true(msk_cib_fencing_of(cib, "h3").has_device || plan->devices->len == 0);
    for (unsigned i = 0; i < plan->devices->len; i++) {
        const MskFenceDevice *device = g_ptr_array_index(plan->devices, i);

        g_assert_true(g_str_has_prefix(device->agent, "fence_"));
        g_assert_null(strchr(device->agent, '/'));
    }
    return 0;
}
