/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/instance_records.h"
#include "store/tables/host_rows.h"
#include "store/test_fixture.h"

#define ENGINE "aaaaaaaa-0000-4000-8000-000000000001"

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
    ASSERT_DONE(msk_store_engine_register(self->fixture.store, ENGINE, "a", 60000, error));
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
    return msk_down_find(self->rows, INSTANCE);
}

static MskStoreResult
note(const World *self, MskDownNotice notice)
{
    return msk_store_down_note(self->fixture.store, NULL, self->host->uuid, INSTANCE, notice,
                               g_get_real_time(), NULL);
}

static MskStoreResult
change(const World *self, MskRecordChanger changer, void *data)
{
    const MskRecordScope scope = {.host_uuid = self->host->uuid, .instance_uuid = INSTANCE};
    g_auto(MskRecordChanged) changed = {0};

    return msk_store_record_change(self->fixture.store, &(MskClaimRef){.engine_uuid = ENGINE},
                                   &scope, changer, data, &changed, NULL);
}

static bool
enter(MskRecordChange *change, void *data)
{
    msk_instance_record_enter(change->instance, *(const MskDownState *) data, "why", change->now);
    return true;
}

static void
test_notices(World *self, G_GNUC_UNUSED const void *data)
{
    static const struct {
        MskDownNotice notices[4];
        MskDownState state;
        MskDownNeed need;
    } cases[] = {
        {{MSK_NOTICE_CRASHED}, MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_CRASH},
        {{MSK_NOTICE_HAD_IO_ERRORS}, MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_ERRORS},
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
        g_assert_cmpint(change(self, enter, &(MskDownState){MSK_AT_REST}), ==, MSK_STORE_DONE);
    }
    g_assert_null(read_row(self));
}

static bool
begin_attempt(MskRecordChange *change, G_GNUC_UNUSED void *data)
{
    change->receipt = (MskReceipt){"VM", g_strdup("{}"), change->wall};
    return msk_attempts_are_due(&change->instance->attempts, change->now);
}

static unsigned
count_turns(const World *self)
{
    g_auto(MskHostOverview) overview = {0};

    ASSERT_DONE(msk_store_host_overview(self->fixture.store, &overview, error));
    return overview.turns->len;
}

static void
test_one_engine_takes_a_turn(World *self, G_GNUC_UNUSED const void *data)
{
    g_autoptr(GPtrArray) notifications = NULL;

    g_assert_cmpint(note(self, MSK_NOTICE_HOST_BOOTED), ==, MSK_STORE_DONE);
    g_assert_cmpuint(count_turns(self), ==, 0);
    g_assert_cmpint(change(self, enter, &(MskDownState){MSK_DOWN_RECOVERING}), ==, MSK_STORE_DONE);
    g_assert_cmpuint(count_turns(self), ==, 1);
    g_assert_cmpint(change(self, begin_attempt, NULL), ==, MSK_STORE_DONE);
    g_assert_cmpint(change(self, begin_attempt, NULL), ==, MSK_STORE_IN_USE);
    g_assert_cmpuint(count_turns(self), ==, 0);
    ASSERT_DONE(
        msk_store_notification_list(self->fixture.store, NULL, NULL, &notifications, error));
    g_assert_cmpuint(notifications->len, ==, 1);
    const MskNotification *receipt = g_ptr_array_index(notifications, 0);

    g_assert_cmpint(receipt->status, ==, MSK_NOTIFICATION_RUNNING);
    g_assert_cmpstr(read_row(self)->notification_uuid, ==, receipt->uuid);
}

static void
test_rows_are_counted_and_explained(World *self, G_GNUC_UNUSED const void *data)
{
    g_auto(MskHostOverview) overview = {0};

    g_assert_cmpint(note(self, MSK_NOTICE_HOST_BOOTED), ==, MSK_STORE_DONE);
    g_assert_cmpint(change(self, enter, &(MskDownState){MSK_DOWN_WAITING}), ==, MSK_STORE_DONE);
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
    g_test_add("/instance_records/notices", World, NULL, set_up, test_notices, tear_down);
    g_test_add("/instance_records/one_engine_takes_a_turn", World, NULL, set_up,
               test_one_engine_takes_a_turn, tear_down);
    g_test_add("/instance_records/rows_are_counted_and_explained", World, NULL, set_up,
               test_rows_are_counted_and_explained, tear_down);
    return g_test_run();
}
