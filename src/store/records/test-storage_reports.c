/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/storage_reports.h"
#include "store/test_fixture.h"

/* Returns: whether the host lacks a storage afterwards. */
static bool
report(MskStore *store, const char *health)
{
    json_auto_t *storages = json_pack("[{s:s, s:s}]", "name", "rbd:vms", "health", health);
    json_auto_t *users = json_array();
    g_autoptr(MskStorageReport) parsed = msk_storage_report_parse(storages, users, NULL);
    g_auto(MskRecordChanged) changed = {0};
    g_autoptr(GPtrArray) records = NULL;

    g_assert_nonnull(parsed);
    ASSERT_DONE(msk_store_storage_report_put(store, "cmp1", parsed, &changed, error));
    ASSERT_DONE(msk_store_host_records(store, NULL, &records, error));
    return msk_host_lacks_storage(g_ptr_array_index(records, 0));
}

static void
test_unknown_changes_nothing(void)
{
    Fixture fixture = {0};

    fixture_init(&fixture);
    g_autoptr(MskSegment) segment = make_segment(fixture.store, "rack1");

    msk_host_free(make_host(fixture.store, segment->uuid, "cmp1"));
    g_assert_false(report(fixture.store, "unknown"));
    g_assert_false(report(fixture.store, "ok"));
    g_assert_false(report(fixture.store, "unknown"));
    g_assert_true(report(fixture.store, "hung"));
    g_assert_true(report(fixture.store, "unknown"));
    g_assert_false(report(fixture.store, "ok"));
    fixture_clear(&fixture);
}

static void
test_index_out_of_range(void)
{
    json_auto_t *storages = json_pack("[{s:s, s:s}]", "name", "rbd:vms", "health", "ok");
    json_auto_t *users =
        json_pack("[{s:s, s:[i]}]", "uuid", "11111111-1111-1111-1111-111111111111", "storages", 1);

    g_assert_null(msk_storage_report_parse(storages, users, NULL));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/storage_reports/unknown-changes-nothing", test_unknown_changes_nothing);
    g_test_add_func("/storage_reports/index-out-of-range", test_index_out_of_range);
    return g_test_run();
}
