/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/blocklist.h"

#include <string.h>

#define BEGINNING "Ceph cluster "
#define MIDDLE    " blocks "

char *
msk_cut_off_line(const char *fsid, const GArray *ranges)
{
    GString *line = g_string_new(NULL);

    g_string_printf(line, BEGINNING "%s" MIDDLE, fsid);
    for (unsigned i = 0; i < ranges->len; i++) {
        g_autofree char *text = msk_range_text(&g_array_index(ranges, MskAddressRange, i));

        g_string_append_printf(line, "%s%s", i > 0 ? "," : "", text);
    }
    return g_string_free(line, FALSE);
}

char *
msk_cut_off_find(const char *output)
{
    const char *line = strstr(output, BEGINNING);
    const char *middle = line != NULL ? strstr(line, MIDDLE) : NULL;

    if (middle == NULL) {
        return NULL;
    }
    const char *ranges = middle + strlen(MIDDLE);

    return g_strndup(line, (size_t) (ranges - line) + strcspn(ranges, " \n"));
}

static bool
blocks(const char *line, const MskStorage *storage)
{
    MskAddressRange own;

    if (!g_str_has_prefix(storage->name, MSK_STORAGE_RBD) || storage->source == NULL ||
        storage->address == NULL || !msk_range_parse(storage->address, &own)) {
        return false;
    }
    g_autofree char *beginning = g_strconcat(BEGINNING, storage->source, MIDDLE, NULL);
    g_auto(GStrv) ranges =
        g_strsplit(g_str_has_prefix(line, beginning) ? line + strlen(beginning) : "", ",", 0);

    for (size_t i = 0; ranges[i] != NULL; i++) {
        MskAddressRange range;

        if (msk_range_parse(ranges[i], &range) && msk_ranges_overlap(&range, &own)) {
            return true;
        }
    }
    return false;
}

bool
msk_cut_off_covers(const char *line, const MskStorageReport *report, const char *instance_uuid)
{
    const MskStorageUser *user = msk_storage_report_user(report, instance_uuid);

    if (user == NULL || user->has_other_disk || user->storages == 0) {
        return false;
    }
    for (unsigned i = 0; i < report->storages->len; i++) {
        if ((user->storages & (UINT32_C(1) << i)) != 0 &&
            !blocks(line, &g_array_index(report->storages, MskStorage, i))) {
            return false;
        }
    }
    return true;
}

/* The probe of a host that is blocked may no longer learn the fsid. */
bool
msk_cut_off_concerns(const char *line, const MskStorageReport *report, const MskStorageUser *user)
{
    for (unsigned i = 0; i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);
        const char *fsid = storage->source != NULL ? storage->source : storage->had_source;

        if ((user->storages & (UINT32_C(1) << i)) != 0 && fsid != NULL &&
            g_str_has_prefix(storage->name, MSK_STORAGE_RBD)) {
            g_autofree char *beginning = g_strconcat(BEGINNING, fsid, MIDDLE, NULL);

            if (g_str_has_prefix(line, beginning)) {
                return true;
            }
        }
    }
    return false;
}

/* Reef before 18.2.5 prints the score of a pool as a bare inf, so only this value is parsed. */
json_t *
msk_blocklist_ranges(const char *osd_dump)
{
    static const char key[] = "\"range_blocklist\":";
    const char *at = g_strrstr(osd_dump, key);
    json_auto_t *ranges =
        at != NULL ? json_loads(at + strlen(key), JSON_DISABLE_EOF_CHECK, NULL) : NULL;

    return json_is_object(ranges) ? json_incref(ranges) : NULL;
}

MskFenceDevice *
msk_fence_plan_take_blocklist(MskFencePlan *plan)
{
    MskFenceDevice *first = NULL;

    for (unsigned i = plan->devices->len; i > 0; i--) {
        const MskFenceDevice *device = g_ptr_array_index(plan->devices, i - 1);

        if (g_str_equal(device->agent, MSK_BLOCKLIST_AGENT)) {
            msk_fence_device_free(first);
            first = g_ptr_array_steal_index(plan->devices, i - 1);
        }
    }
    return first;
}
