/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/instance_records.h"
#include "store/tables/host_rows.h"
#include "store/test_fixture.h"

#define UUID "aaaaaaaa-0000-4000-8000-000000000001"

typedef struct {
    Fixture fixture;
    MskSegment *segment;
    MskHost *host;
    GPtrArray *rows;
} World;

static void
set_up(World *self, G_GNUC_UNUSED const void *data)
{
    fixture_init(&self->fixture);
    self->segment = make_segment(self->fixture.store, "segment");
    self->host = make_host(self->fixture.store, self->segment->uuid, "h1");
}

static void
tear_down(World *self, G_GNUC_UNUSED const void *data)
{
    g_clear_pointer(&self->rows, g_ptr_array_unref);
    msk_host_free(self->host);
    msk_segment_free(self->segment);
    fixture_clear(&self->fixture);
}

/* Returns: (nullable) valid until the next call. */
static const MskInstanceRecord *
read_row(World *self)
{
    g_clear_pointer(&self->rows, g_ptr_array_unref);
    ASSERT_DONE(msk_store_down_list(self->fixture.store, self->host->uuid, &self->rows, error));
    return msk_down_find(self->rows, UUID);
}

static MskStoreResult
note(const World *self, MskDownNotice notice)
{
    return msk_store_down_note(self->fixture.store, NULL, self->host->uuid, UUID, notice,
                               g_get_real_time(), NULL);
}

static void
test_notices(World *self, G_GNUC_UNUSED const void *data)
{
    static const struct {
        MskDownNotice notices[4];
        MskDownState state;
        MskDownNeed need;
    } cases[] = {
        {{MSK_NOTICE_HOST_STOPPING}, MSK_DOWN_HOST_STOPPING, MSK_NEED_START_AFTER_BOOT},
        {{MSK_NOTICE_HOST_STOPPING, MSK_NOTICE_HOST_BOOTED},
         MSK_DOWN_WAITING,
         MSK_NEED_START_AFTER_BOOT},
        {{MSK_NOTICE_AUTOSTART_DUE, MSK_NOTICE_HOST_BOOTED}, MSK_DOWN_WAITING, MSK_NEED_AUTOSTART},
        {{MSK_NOTICE_STORAGE_FAILED, MSK_NOTICE_STORAGE_RESTORED},
         MSK_DOWN_WAITING,
         MSK_NEED_RESUME},
        {{MSK_NOTICE_STORAGE_FAILED, MSK_NOTICE_HOST_BOOTED},
         MSK_DOWN_STORAGE_FAILED,
         MSK_NEED_START_AFTER_BOOT},
        {{MSK_NOTICE_STORAGE_FAILED, MSK_NOTICE_CRASHED, MSK_NOTICE_STORAGE_RESTORED},
         MSK_DOWN_WAITING,
         MSK_NEED_RESTART_AFTER_CRASH},
        {{MSK_NOTICE_STORAGE_FAILED, MSK_NOTICE_HAD_IO_ERRORS, MSK_NOTICE_STORAGE_FAILED},
         MSK_DOWN_STORAGE_FAILED,
         MSK_NEED_RESTART_AFTER_ERRORS},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_test_message("case %zu", i);
        for (const MskDownNotice *notice = cases[i].notices; *notice != MSK_NOTICE_NONE; notice++) {
            g_assert_cmpint(note(self, *notice), ==, MSK_STORE_DONE);
        }
        const MskInstanceRecord *row = read_row(self);

        g_assert_cmpint(row->state, ==, cases[i].state);
        g_assert_cmpint(row->need, ==, cases[i].need);
        ASSERT_DONE(msk_store_down_remove(self->fixture.store, NULL, row, NULL, error));
    }
    g_assert_cmpint(note(self, MSK_NOTICE_CRASHED), ==, MSK_STORE_NOT_FOUND);
    g_assert_cmpint(note(self, MSK_NOTICE_HAD_IO_ERRORS), ==, MSK_STORE_NOT_FOUND);
    g_assert_null(read_row(self));
}

static void
test_one_engine_releases_a_row(World *self, G_GNUC_UNUSED const void *data)
{
    MskStore *store = self->fixture.store;
    g_autoptr(GPtrArray) notifications = NULL;
    g_autoptr(MskHostRecord) status = NULL;

    g_assert_cmpint(note(self, MSK_NOTICE_HOST_BOOTED), ==, MSK_STORE_DONE);
    const MskInstanceRecord *row = read_row(self);

    enter_state(store, NULL, self->host->uuid, MSK_HOST_SUSPECT);
    ASSERT_RESULT(msk_store_down_release(store, NULL, row, "{}", error), MSK_STORE_IN_USE);
    enter_state(store, NULL, self->host->uuid, MSK_HOST_RETURNING);
    ASSERT_DONE(msk_store_down_release(store, NULL, row, "{}", error));
    ASSERT_RESULT(msk_store_down_release(store, NULL, row, "{}", error), MSK_STORE_IN_USE);
    ASSERT_RESULT(msk_store_down_remove(store, NULL, row, NULL, error), MSK_STORE_IN_USE);
    ASSERT_DONE(msk_store_notification_list(store, NULL, NULL, &notifications, error));
    g_assert_cmpuint(notifications->len, ==, 1);
    row = read_row(self);
    g_assert_cmpint(row->state, ==, MSK_DOWN_RECOVERING);
    g_assert_cmpint(row->recovery_status, ==, MSK_NOTIFICATION_NEW);
    ASSERT_DONE(msk_store_host_record(store, self->host->uuid, &status, error));
    g_assert_cmpint(status->alive_us, ==, row->since_us);
}

static void
test_rows_are_counted_and_explained(World *self, G_GNUC_UNUSED const void *data)
{
    g_auto(MskHostOverview) overview = {0};

    g_assert_cmpint(note(self, MSK_NOTICE_HOST_BOOTED), ==, MSK_STORE_DONE);
    ASSERT_DONE(msk_store_down_explain(self->fixture.store, NULL, self->host->uuid, "why", error));
    g_assert_cmpstr(msk_down_describe(read_row(self)), ==, "why");
    ASSERT_DONE(msk_store_host_overview(self->fixture.store, &overview, error));
    const MskDownCount *count = g_hash_table_lookup(overview.down, self->host->uuid);

    g_assert_cmpuint(count->counts[MSK_DOWN_WAITING], ==, 1);
    g_assert_cmpuint(count->counts[MSK_DOWN_STORAGE_FAILED], ==, 0);
    g_assert_cmpstr(count->segment_uuid, ==, self->segment->uuid);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add("/down_instances/notices", World, NULL, set_up, test_notices, tear_down);
    g_test_add("/down_instances/one_engine_releases_a_row", World, NULL, set_up,
               test_one_engine_releases_a_row, tear_down);
    g_test_add("/down_instances/rows_are_counted_and_explained", World, NULL, set_up,
               test_rows_are_counted_and_explained, tear_down);
    return g_test_run();
}
