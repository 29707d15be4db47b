/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/event_rows.h"
#include "store/test_fixture.h"

#define ENGINE     "aaaaaaaa-0000-4000-8000-000000000001"
#define USERS_TEXT "o'neil {host} \xf0\x9f\x90\xa7"

/* The failure of h1, which ENGINE has claimed, and a healthy h2. */
typedef struct {
    Fixture fixture;
    MskStore *store;
    MskHost *host;
    GPtrArray *claims;
    MskClaimRef ref;
} World;

static MskStoreResult
report(const World *self, const char *host, const char *payload)
{
    g_autoptr(MskNotification) notification = g_new0(MskNotification, 1);

    notification->type = g_strdup("COMPUTE_HOST");
    notification->payload = g_strdup(payload);
    notification->generated_time_us = g_get_real_time();
    return msk_store_notification_create(self->store, host, 180, notification, NULL);
}

static void
set_up(World *self, G_GNUC_UNUSED const void *data)
{
    fixture_init(&self->fixture);
    self->store = self->fixture.store;
    g_autoptr(MskSegment) segment = make_segment(self->store, "segment");
    g_autoptr(MskSegment) other = make_segment(self->store, "other");
    g_autoptr(MskHost) healthy = make_host(self->store, other->uuid, "h2");

    self->host = make_host(self->store, segment->uuid, "h1");
    ASSERT_DONE(msk_store_engine_register(self->store, ENGINE, "a", 60000, error));
    g_assert_cmpint(report(self, "h1", "{}"), ==, MSK_STORE_DONE);
    ASSERT_DONE(msk_store_claim_new(self->store, ENGINE, 1, NULL, &self->claims, error));
    self->ref = claim_ref(g_ptr_array_index(self->claims, 0), ENGINE);
}

static void
tear_down(World *self, G_GNUC_UNUSED const void *data)
{
    msk_host_free(self->host);
    g_ptr_array_unref(self->claims);
    fixture_clear(&self->fixture);
}

static MskHostRecord *
read_status(const World *self)
{
    MskHostRecord *status = NULL;

    ASSERT_DONE(msk_store_host_record(self->store, self->host->uuid, &status, error));
    return status;
}

/* All ways to read a state have to agree. */
static void
assert_state(const World *self, MskHostState state, bool on_maintenance)
{
    g_autoptr(MskHostRecord) status = read_status(self);
    g_autoptr(GPtrArray) of_segment = NULL;
    g_auto(MskHostOverview) overview = {0};
    int64_t counts[MSK_N_HOST_STATES];

    g_assert_cmpstr(msk_host_state_name(status->state), ==, msk_host_state_name(state));
    g_assert_cmpint(status->host->on_maintenance, ==, on_maintenance);
    ASSERT_DONE(
        msk_store_host_records(self->store, self->host->failover_segment_id, &of_segment, error));
    g_assert_cmpuint(of_segment->len, ==, 1);
    g_assert_cmpint(((const MskHostRecord *) g_ptr_array_index(of_segment, 0))->state, ==, state);
    ASSERT_DONE(msk_store_host_overview(self->store, &overview, error));
    g_assert_cmpuint(overview.troubled->len, ==,
                     state != MSK_HOST_IN_SERVICE && state != MSK_HOST_MAINTENANCE);
    ASSERT_DONE(msk_store_host_counts(self->store, counts, error));
    for (MskHostState i = 0; i < MSK_N_HOST_STATES; i++) {
        g_assert_cmpint(counts[i], ==, (i == state) + (i == MSK_HOST_IN_SERVICE));
    }
}

static void
run_sql(const World *self, const char *sql)
{
    g_autoptr(MskDb) db = fixture_db(&self->fixture, MSK_DB_USE);

    g_assert_true(db->driver->script(db, sql, NULL));
}

static unsigned
count_events(const World *self)
{
    g_autoptr(GPtrArray) events = NULL;
    int64_t id = 0;

    ASSERT_DONE(msk_store_events_after(self->store, &id, &events, error));
    return events->len;
}

static void
finish(const World *self, MskNotificationStatus status, int64_t next_try_us)
{
    ASSERT_DONE(msk_store_claim_finish(self->store, &self->ref, status, "why", NULL, NULL, error));
}

static unsigned
claim_again(const World *self)
{
    g_autoptr(GPtrArray) errors = NULL;
    g_autoptr(GPtrArray) retries = NULL;

    ASSERT_DONE(msk_store_claim_error(self->store, ENGINE, 0, 9, &errors, error));
    ASSERT_DONE(msk_store_claim_retry(self->store, ENGINE, 9, &retries, error));
    return errors->len + retries->len;
}

/* ---- the engine -------------------------------------------------------------------------- */

static void
test_each_state_comes_with_its_event(World *self, G_GNUC_UNUSED const void *data)
{
    assert_state(self, MSK_HOST_IN_SERVICE, false);
    for (MskHostState state = MSK_HOST_SUSPECT; state < MSK_N_HOST_STATES; state++) {
        g_auto(MskHostChanged) changed = {0};
        g_autoptr(GPtrArray) events = NULL;
        Entry entry = {state, self->ref.notification_uuid};

        ASSERT_DONE(msk_store_host_change(self->store, &self->ref, self->host->uuid, apply_entry,
                                          &entry, &changed, error));
        g_assert_cmpint(changed.before, ==, state - 1);
        g_assert_cmpint(changed.is_visible, ==, state == MSK_HOST_EVACUATING);
        g_assert_cmpuint(changed.events->len, ==, 1);
        assert_state(self, state, state >= MSK_HOST_EVACUATING);
        enter_state(self->store, &self->ref, self->host->uuid, state); /* no second event */
        ASSERT_DONE(msk_store_events_of(self->store, self->ref.notification_uuid, &events, error));
        g_assert_cmpuint(events->len, ==, state);
        const MskEvent *event = g_ptr_array_index(events, events->len - 1);

        g_assert_cmpint(event->kind, ==, MSK_EVENT_HOST_IN_SERVICE + state);
        g_assert_cmpstr(event->host_uuid, ==, self->host->uuid);
        g_assert_cmpstr(msk_event_get(event, "host"), ==, "h1");
        g_assert_cmpstr(msk_event_get(event, "from"), ==, msk_host_state_name(changed.before));
    }
}

/* @data: whether the change is to be stored. */
static bool
fill(MskHostChange *change, void *data)
{
    MskHostRecord *status = change->status;

    msk_host_record_enter(status, MSK_HOST_FENCING, "cause " USERS_TEXT, 1);
    msk_host_record_wait(status, "storm", "reason " USERS_TEXT, 2);
    status->state_if_alive = MSK_HOST_DEGRADED;
    status->alive_us = 3;
    status->reported_us = 4;
    status->evacuating_us = 5;
    status->off_us = 6;
    status->proof_kind = g_strdup("confirmed");
    status->proof_source = g_strdup(USERS_TEXT);
    status->proof_us = 7;
    status->release = MSK_RELEASE_GRANTED;
    status->host->reserved = true;
    change->user = USERS_TEXT;
    g_ptr_array_add(change->events, msk_event_new(MSK_EVENT_CONFIRMED_OFF, NULL));
    return *(const bool *) data;
}

static void
test_every_field_is_stored(World *self, G_GNUC_UNUSED const void *data)
{
    g_auto(MskHostChanged) changed = {0};

    ASSERT_DONE(msk_store_host_change(self->store, NULL, self->host->uuid, fill, &(bool){true},
                                      &changed, error));
    g_autoptr(MskHostRecord) read = read_status(self);
    g_autoptr(MskHostRecord) status = msk_host_record_copy(read);
    g_autofree char *text = msk_event_text(g_ptr_array_index(changed.events, 0));

    g_assert_cmpstr(text, ==, USERS_TEXT " confirmed that host h1 is off");
    g_assert_cmpuint(count_events(self), ==, 2);
    g_assert_true(changed.is_visible && status->host->reserved);
    g_assert_cmpstr(status->host->segment->name, ==, "segment");
    g_assert_cmpint(status->since_us, ==, 1);
    g_assert_cmpstr(status->cause, ==, "cause " USERS_TEXT);
    g_assert_cmpstr(status->waits_for, ==, "storm");
    g_assert_cmpstr(status->wait_reason, ==, "reason " USERS_TEXT);
    g_assert_cmpint(status->wait_until_us, ==, 2);
    g_assert_cmpint(status->state_if_alive, ==, MSK_HOST_DEGRADED);
    g_assert_cmpint(status->alive_us, ==, 3);
    g_assert_cmpint(status->reported_us, ==, 4);
    g_assert_cmpint(status->evacuating_us, ==, 5);
    g_assert_cmpint(status->off_us, ==, 6);
    g_assert_cmpstr(status->proof_kind, ==, "confirmed");
    g_assert_cmpstr(status->proof_source, ==, USERS_TEXT);
    g_assert_cmpint(status->proof_us, ==, 7);
    g_assert_cmpint(status->release, ==, MSK_RELEASE_GRANTED);
    g_assert_null(status->notification_uuid);
    g_assert_cmpint(status->recovery_status, ==, MSK_NOTIFICATION_FINISHED);
}

static void
test_a_refused_change_leaves_nothing(World *self, G_GNUC_UNUSED const void *data)
{
    MskClaimRef stale = self->ref;
    const MskClaimRef no_lease = {.engine_uuid = "gone"};
    const struct {
        const MskClaimRef *ref;
        const char *host_uuid;
        bool is_wanted;
        MskStoreResult result;
    } rows[] = {
        {&stale, self->host->uuid, true, MSK_STORE_LOST},
        {&no_lease, self->host->uuid, true, MSK_STORE_LOST},
        {&self->ref, "unknown", true, MSK_STORE_NOT_FOUND},
        {&self->ref, self->host->uuid, false, MSK_STORE_IN_USE},
    };

    stale.epoch++;
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_auto(MskHostChanged) changed = {0};
        bool is_wanted = rows[i].is_wanted;

        g_test_message("row %zu", i);
        ASSERT_RESULT(msk_store_host_change(self->store, rows[i].ref, rows[i].host_uuid, fill,
                                            &is_wanted, &changed, error),
                      rows[i].result);
        assert_state(self, MSK_HOST_IN_SERVICE, false);
        g_assert_cmpuint(count_events(self), ==, 0);
    }
}

static void
test_the_overview_has_what_the_gates_need(World *self, G_GNUC_UNUSED const void *data)
{
    g_auto(MskHostOverview) before = {0};
    g_auto(MskHostOverview) after = {0};

    ASSERT_DONE(msk_store_host_overview(self->store, &before, error));
    g_assert_cmpuint(before.waiting->len, ==, 1);
    g_assert_cmpuint(before.n_hosts, ==, 0); /* nobody needs the sizes */
    enter_state(self->store, &self->ref, self->host->uuid, MSK_HOST_SUSPECT);
    /* A later notification of a suspect host may bring the proof. */
    g_assert_cmpint(report(self, "h1", "{\"fenced\": true}"), ==, MSK_STORE_DONE);
    g_assert_cmpint(post_vm(self->store, "h2", "vm", g_get_real_time(), NULL), ==, MSK_STORE_DONE);
    ASSERT_DONE(msk_store_host_overview(self->store, &after, error));
    g_assert_cmpuint(after.waiting->len, ==, 1);
    const MskNotification *waiting = g_ptr_array_index(after.waiting, 0);

    g_assert_cmpstr(waiting->uuid, !=, self->ref.notification_uuid);
    g_assert_cmpstr(waiting->failover_segment_uuid, ==, self->host->failover_segment_id);
    g_assert_cmpuint(after.n_hosts, ==, 2);
    g_assert_cmpuint(
        GPOINTER_TO_UINT(g_hash_table_lookup(after.segment_sizes, self->host->failover_segment_id)),
        ==, 1);
    g_assert_cmpint(after.now_us, >=, before.now_us);
}

/* ---- operators --------------------------------------------------------------------------- */

static void
set_maintenance(const World *self, bool on_maintenance)
{
    self->host->on_maintenance = on_maintenance;
    ASSERT_DONE(msk_store_host_update(self->store, self->host, MSK_HOST_ON_MAINTENANCE, error));
}

static void
test_the_api_s_on_maintenance_changes_the_state(World *self, G_GNUC_UNUSED const void *data)
{
    static const struct {
        MskHostState from;
        MskHostState if_set;
        MskHostState if_cleared;
    } rows[] = {
        {MSK_HOST_IN_SERVICE, MSK_HOST_MAINTENANCE, MSK_HOST_IN_SERVICE},
        {MSK_HOST_SUSPECT, MSK_HOST_MAINTENANCE, MSK_HOST_SUSPECT},
        {MSK_HOST_FENCING, MSK_HOST_MAINTENANCE, MSK_HOST_FENCING},
        {MSK_HOST_EVACUATING, MSK_HOST_EVACUATING, MSK_HOST_IN_SERVICE},
        {MSK_HOST_DOWN, MSK_HOST_MAINTENANCE, MSK_HOST_IN_SERVICE},
        {MSK_HOST_RETURNING, MSK_HOST_MAINTENANCE, MSK_HOST_IN_SERVICE},
        {MSK_HOST_DEGRADED, MSK_HOST_MAINTENANCE, MSK_HOST_IN_SERVICE},
        {MSK_HOST_MAINTENANCE, MSK_HOST_MAINTENANCE, MSK_HOST_IN_SERVICE},
    };

    finish(self, MSK_NOTIFICATION_FAILED, 0);
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        for (int is_set = 0; is_set <= 1; is_set++) {
            MskHostState to = is_set ? rows[i].if_set : rows[i].if_cleared;

            g_test_message("%s, on_maintenance = %d", msk_host_state_name(rows[i].from), is_set);
            enter_state(self->store, NULL, self->host->uuid, MSK_HOST_IN_SERVICE);
            enter_state(self->store, NULL, self->host->uuid, rows[i].from);
            unsigned n_events = count_events(self);

            set_maintenance(self, is_set);
            assert_state(self, to, is_set);
            g_assert_cmpuint(count_events(self) - n_events, ==, to != rows[i].from);
        }
    }
}

/* Python Masakari and earlier releases of the API know nothing of the states. */
static void
test_on_maintenance_wins_over_the_row(World *self, G_GNUC_UNUSED const void *data)
{
    static const char set[] = "UPDATE hosts SET on_maintenance = 1 WHERE name = 'h1'";

    run_sql(self, set);
    assert_state(self, MSK_HOST_MAINTENANCE, true);
    enter_state(self->store, NULL, self->host->uuid, MSK_HOST_DOWN);
    run_sql(self, "UPDATE hosts SET on_maintenance = 0");
    assert_state(self, MSK_HOST_IN_SERVICE, false);
    enter_state(self->store, NULL, self->host->uuid, MSK_HOST_IN_SERVICE);
    run_sql(self, set);
    assert_state(self, MSK_HOST_MAINTENANCE, true);
}

static void
test_a_host_in_service_is_not_retried(World *self, G_GNUC_UNUSED const void *data)
{
    enter_state(self->store, &self->ref, self->host->uuid, MSK_HOST_EVACUATING);
    finish(self, MSK_NOTIFICATION_FAILED, 5);
    g_autoptr(MskHostRecord) status = read_status(self);

    g_assert_cmpint(status->recovery_status, ==, MSK_NOTIFICATION_FAILED);
    g_assert_cmpstr(status->recovery_message, ==, "why");
    g_assert_cmpint(status->retry_us, ==, 5);
    set_maintenance(self, false);
    g_assert_cmpuint(claim_again(self), ==, 0);
}

static void
test_a_host_on_maintenance_gets_no_second_attempt(World *self, G_GNUC_UNUSED const void *data)
{
    g_auto(MskHostChanged) changed = {0};
    Entry entry = {MSK_HOST_MAINTENANCE, self->ref.notification_uuid};

    enter_state(self->store, &self->ref, self->host->uuid, MSK_HOST_FENCING);
    finish(self, MSK_NOTIFICATION_ERROR, 0);
    ASSERT_DONE(msk_store_host_change(self->store, NULL, self->host->uuid, apply_entry, &entry,
                                      &changed, error));
    g_assert_cmpuint(claim_again(self), ==, 0);
}

static bool
ask_for_retry(MskHostChange *change, G_GNUC_UNUSED void *data)
{
    change->retry_now = true;
    return true;
}

static void
test_a_change_can_start_the_recovery_again(World *self, G_GNUC_UNUSED const void *data)
{
    g_auto(MskHostChanged) changed = {0};

    enter_state(self->store, &self->ref, self->host->uuid, MSK_HOST_FENCING);
    finish(self, MSK_NOTIFICATION_IGNORED, 0);
    g_assert_cmpuint(claim_again(self), ==, 0);
    ASSERT_DONE(msk_store_host_change(self->store, NULL, self->host->uuid, ask_for_retry, NULL,
                                      &changed, error));
    g_assert_cmpuint(claim_again(self), ==, 1);
}

#define ADD(name) g_test_add("/host_states/" #name, World, NULL, set_up, test_##name, tear_down)

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    ADD(each_state_comes_with_its_event);
    ADD(every_field_is_stored);
    ADD(a_refused_change_leaves_nothing);
    ADD(the_overview_has_what_the_gates_need);
    ADD(the_api_s_on_maintenance_changes_the_state);
    ADD(on_maintenance_wins_over_the_row);
    ADD(a_host_in_service_is_not_retried);
    ADD(a_host_on_maintenance_gets_no_second_attempt);
    ADD(a_change_can_start_the_recovery_again);
    return g_test_run();
}
