/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/identity.h"

#include <string.h>

#define A        "00112233-4455-6677-8899-aabbccddeeff"
#define A_SMBIOS "33221100-5544-7766-8899-aabbccddeeff"
#define A_IPMI   "ffeeddcc-bbaa-9988-7766-554433221100"
#define B        "4c4c4544-0031-3510-8052-b4c04f4e0002"
#define C        "4c4c4544-0031-3510-8052-b4c04f4e0003"
#define STRANGER "4c4c4544-0031-3510-8052-b4c04f4e0004"
#define UNSET    "03000200-0400-0500-0006-000700080009"

enum { N_HOSTS = 3 };

typedef struct {
    const char *name;
    const char *reported[N_HOSTS]; /* by the hosts a, b and c */
    const char *told[N_HOSTS];     /* by their BMCs */
    const char *owners;            /* of those; "-" if it is not known */
} Case;

static const Case cases[] = {
    {"right", {A, B, C}, {A, B, C}, "abc"},
    {"swapped", {A, B, C}, {B, A, C}, "bac"},
    {"shifted", {A, B, C}, {B, C, STRANGER}, "bc-"},
    {"order-of-smbios", {A, B}, {A_SMBIOS}, "a--"},
    {"order-of-ipmi", {A, B}, {NULL, A_IPMI}, "-a-"},
    {"orders-lead-to-two-hosts", {A, A_SMBIOS}, {A}, "---"},
    {"no-answer", {A, B, C}, {NULL, "", "nonsense"}, "---"},
    {"older-monitors", {NULL}, {B, A, C}, "---"},
    {"swapped-with-an-older-monitor", {A}, {B, A}, "-a-"},
    {"two-hosts-report-one", {A, A, C}, {NULL, NULL, A}, "---"},
    {"an-older-monitor-may-have-the-same", {A}, {A, A}, "---"},
    {"all-bmcs-tell-one", {A, B, C}, {A, A, A}, "---"},
    {"two-boards-and-a-host-uuid", {A, B, C}, {A, A, C}, "--c"},
    {"two-boards-in-two-orders", {A, B, C}, {A_SMBIOS, A_IPMI, C}, "--c"},
    {"two-boards-of-other-hosts", {A, B, C}, {C, C}, "---"},
    {"unset-by-the-maker", {UNSET, B}, {NULL, UNSET}, "---"},
};

static MskFenceDevice *
device_of(const GPtrArray *survey, unsigned i)
{
    return ((const MskHostDevices *) survey->pdata[i])->plan->devices->pdata[0];
}

static void
test_case(const void *data)
{
    static const char text[] = "[*]\nagent = fence_ipmilan\nip = {short}-bmc\n";
    const Case *self = data;
    char names[N_HOSTS][2] = {"a", "b", "c"};
    MskHost rows[N_HOSTS];
    g_autoptr(MskFenceFile) file = msk_fence_file_parse("file", text, strlen(text), NULL);
    g_autoptr(GPtrArray) hosts = g_ptr_array_new();

    for (unsigned i = 0; i < N_HOSTS; i++) {
        rows[i] = (MskHost){.name = names[i], .uuid = names[i]};
        g_ptr_array_add(hosts, &rows[i]);
    }
    g_autoptr(GPtrArray) survey = msk_fence_survey_unidentified(NULL, file, hosts, NULL);

    for (unsigned i = 0; i < N_HOSTS; i++) {
        ((MskHostDevices *) survey->pdata[i])->system_uuid = g_strdup(self->reported[i]);
        device_of(survey, i)->bmc_uuid = g_strdup(self->told[i]);
    }
    msk_fence_identify(survey);
    for (unsigned i = 0; i < N_HOSTS; i++) {
        const MskFenceDevice *device = device_of(survey, i);
        bool is_own = self->owners[i] == names[i][0];

        g_assert_true((device->owner != NULL ? device->owner[0] : '-') == self->owners[i]);
        g_assert_cmpint(device->is_identified, ==, is_own);
        g_assert_cmpint(device->distrust != NULL, ==, !is_own && self->owners[i] != '-');
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *path = g_strconcat("/identity/", cases[i].name, NULL);

        g_test_add_data_func(path, &cases[i], test_case);
    }
    return g_test_run();
}
