/* SPDX-License-Identifier: Apache-2.0 */

/* The fence devices in Pacemaker's configuration. */

#include "fuzz.h"

#include "base/error.h"
#include "cluster/cib_devices.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    bool has_device = false;
    g_autoptr(GError) error = NULL;
    g_autoptr(MskFencePlan) plan =
        msk_cib_devices_parse((const char *) data, size, "h3", &has_device, &error);

    if (plan == NULL) {
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_true(g_utf8_validate(error->message, -1, NULL));
        return 0;
    }
    g_assert_true(has_device || plan->devices->len == 0);
    for (unsigned i = 0; i < plan->devices->len; i++) {
        const MskFenceDevice *device = g_ptr_array_index(plan->devices, i);

        g_assert_true(g_str_has_prefix(device->agent, "fence_"));
        g_assert_null(strchr(device->agent, '/'));
    }
    return 0;
}
