/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/guest_rows.h"
#include "store/tables/host_rows.h"
#include "store/test_fixture.h"

static void
free_guest(void *data)
{
    msk_stored_guest_free(data);
}

static MskStoredGuest *
add_guest(GPtrArray *guests, const char *uuid, int64_t priority)
{
    MskStoredGuest *guest = g_new0(MskStoredGuest, 1);

    guest->uuid = g_strdup(uuid);
    guest->name = g_strdup(uuid);
    guest->definition = g_strdup("<domain><title>\xf0\x9f\x90\xa7 'x'</title></domain>");
    guest->memory_mib = 64;
    guest->priority = priority;
    guest->running = true;
    g_ptr_array_add(guests, guest);
    return guest;
}

static GPtrArray *
list(const Fixture *fixture, const char *host)
{
    GPtrArray *guests = NULL;

    ASSERT_DONE(msk_store_guests_list(fixture->store, host, &guests, error));
    return guests;
}

static void
test_what_is_read_last_counts_until_the_host_is_off(void)
{
    Fixture fixture;
    g_autoptr(GPtrArray) seen = g_ptr_array_new_with_free_func(free_guest);
    g_autoptr(GError) failure = NULL;

    fixture_init(&fixture);
    (void) add_guest(seen, "low", 0); /* it is in the list */
    (void) add_guest(seen, "high", 9);
    ASSERT_DONE(msk_store_guests_save(fixture.store, NULL, "h1", seen, error));
    ASSERT_DONE(msk_store_guests_save(fixture.store, NULL, "h2", seen, error));
    g_autoptr(GPtrArray) first = list(&fixture, "h1");
    const MskStoredGuest *guest = g_ptr_array_index(first, 0);

    g_assert_cmpuint(first->len, ==, 2);
    g_assert_cmpstr(guest->uuid, ==, "high");
    g_assert_cmpstr(guest->definition, ==, "<domain><title>\xf0\x9f\x90\xa7 'x'</title></domain>");
    g_assert_true(guest->running && !guest->autostart && !guest->moved);

    g_ptr_array_remove_index(seen, 0);
    ((MskStoredGuest *) g_ptr_array_index(seen, 0))->running = false;
    ASSERT_DONE(msk_store_guests_save(fixture.store, NULL, "h1", seen, error));
    g_autoptr(GPtrArray) second = list(&fixture, "h1");

    g_assert_cmpuint(second->len, ==, 1);
    g_assert_false(((MskStoredGuest *) g_ptr_array_index(second, 0))->running);

    ASSERT_DONE(msk_store_host_set_off(fixture.store, NULL, "h1", true, error));
    bool off = false;

    ASSERT_DONE(msk_store_host_is_off(fixture.store, "h1", &off, error));
    g_assert_true(off);
    ASSERT_DONE(msk_store_host_is_off(fixture.store, "h2", &off, error));
    g_assert_false(off);
    g_ptr_array_set_size(seen, 0);
    g_assert_cmpint(msk_store_guests_save(fixture.store, NULL, "h1", seen, &failure), ==,
                    MSK_STORE_IN_USE);
    ASSERT_DONE(msk_store_guest_moved(fixture.store, NULL, "h1", g_ptr_array_index(second, 0), "h2",
                                      false, error));
    g_autoptr(GPtrArray) third = list(&fixture, "h1");

    g_assert_true(((MskStoredGuest *) g_ptr_array_index(third, 0))->moved);
    ASSERT_DONE(msk_store_host_set_off(fixture.store, NULL, "h1", false, error));
    g_autoptr(GPtrArray) last = list(&fixture, "h1");
    g_autoptr(GPtrArray) others = list(&fixture, "h2");

    g_assert_cmpuint(last->len, ==, 0);
    g_assert_cmpuint(others->len, ==, 2);
    fixture_clear(&fixture);
}

/* Of the host that it is on now, as long as that one is not off, too. */
static void
test_one_that_was_moved_is_known_there(void)
{
    Fixture fixture;
    g_autoptr(GPtrArray) seen = g_ptr_array_new_with_free_func(free_guest);
    g_autoptr(GError) failure = NULL;

    fixture_init(&fixture);
    MskStoredGuest *guest = add_guest(seen, "guest", 7);

    guest->autostart = true;
    ASSERT_DONE(msk_store_guests_save(fixture.store, NULL, "h1", seen, error));
    g_autoptr(GPtrArray) known = list(&fixture, "h1");
    const MskStoredGuest *stored = g_ptr_array_index(known, 0);

    ASSERT_DONE(msk_store_host_set_off(fixture.store, NULL, "h2", true, error));
    g_assert_cmpint(msk_store_guest_moved(fixture.store, NULL, "h1", stored, "h2", false, &failure),
                    ==, MSK_STORE_IN_USE);
    /* A look while it was being defined. */
    guest->autostart = false;
    guest->running = false;
    ASSERT_DONE(msk_store_guests_save(fixture.store, NULL, "h3", seen, error));
    ASSERT_DONE(msk_store_guest_moved(fixture.store, NULL, "h1", stored, "h3", false, error));
    g_autoptr(GPtrArray) begun = list(&fixture, "h3");

    g_assert_true(((MskStoredGuest *) g_ptr_array_index(begun, 0))->running);
    /* An outdated definition does not replace that of the running guest. */
    guest->priority = 1;
    ASSERT_DONE(msk_store_guest_moved(fixture.store, NULL, "h4", guest, "h3", false, error));
    g_autoptr(GPtrArray) old = list(&fixture, "h1");
    g_autoptr(GPtrArray) none = list(&fixture, "h2");
    g_autoptr(GPtrArray) new = list(&fixture, "h3");
    const MskStoredGuest *moved = g_ptr_array_index(new, 0);

    g_assert_true(((MskStoredGuest *) g_ptr_array_index(old, 0))->moved);
    g_assert_cmpuint(none->len, ==, 0);
    g_assert_cmpuint(new->len, ==, 1);
    g_assert_true(moved->autostart && moved->running && !moved->moved && moved->priority == 7);
    /* A host that was off, and has the guest now, runs again. */
    ASSERT_DONE(msk_store_guest_moved(fixture.store, NULL, "h1", stored, "h2", true, error));
    fixture_clear(&fixture);
}

static const MskGuestHost *
find_host(const GPtrArray *hosts, const char *name)
{
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskGuestHost *host = g_ptr_array_index(hosts, i);

        if (strcmp(host->name, name) == 0) {
            return host;
        }
    }
    g_assert_not_reached();
}

static void
test_hosts_are_protected_by_others_of_their_segment(void)
{
    Fixture fixture;
    g_autoptr(GPtrArray) seen = g_ptr_array_new_with_free_func(free_guest);
    g_autoptr(GPtrArray) hosts = NULL;

    fixture_init(&fixture);
    g_autoptr(MskSegment) pair = make_segment(fixture.store, "pair");
    g_autoptr(MskSegment) single = make_segment(fixture.store, "single");
    g_autoptr(MskHost) first = make_host(fixture.store, pair->uuid, "h1");
    g_autoptr(MskHost) second = make_host(fixture.store, pair->uuid, "h2");
    g_autoptr(MskHost) alone = make_host(fixture.store, single->uuid, "h3");

    second->on_maintenance = true;
    ASSERT_DONE(msk_store_host_update(fixture.store, second, MSK_HOST_ON_MAINTENANCE, error));
    (void) add_guest(seen, "left", 0); /* it is in the list */
    ASSERT_DONE(msk_store_guests_save(fixture.store, NULL, "gone", seen, error));
    ASSERT_DONE(msk_store_host_set_off(fixture.store, NULL, "h2", true, error));
    ASSERT_DONE(msk_store_guest_hosts_list(fixture.store, &hosts, error));
    g_assert_cmpuint(hosts->len, ==, 4);
    g_assert_true(find_host(hosts, "h1")->protected);
    g_assert_false(find_host(hosts, "h2")->protected);
    g_assert_true(find_host(hosts, "h2")->off && !find_host(hosts, "h2")->failed);
    g_assert_true(find_host(hosts, "h2")->on_maintenance);
    g_assert_true(find_host(hosts, "h3")->alone && !find_host(hosts, "h1")->alone);
    g_assert_null(find_host(hosts, "gone")->segment_uuid);
    fixture_clear(&fixture);
}

static void
test_an_engine_without_a_lease_writes_nothing(void)
{
    const MskClaimRef lease = {.engine_uuid = "aaaaaaaa-0000-4000-8000-000000000001"};
    Fixture fixture;
    g_autoptr(GPtrArray) seen = g_ptr_array_new_with_free_func(free_guest);
    const MskStoredGuest *guest = add_guest(seen, "guest", 0);
    bool off = true;

    fixture_init(&fixture);
    ASSERT_DONE(msk_store_engine_register(fixture.store, lease.engine_uuid, "a", 60000, error));
    ASSERT_DONE(msk_store_guests_save(fixture.store, &lease, "h1", seen, error));
    ASSERT_DONE(msk_store_engine_unregister(fixture.store, lease.engine_uuid, error));
    ASSERT_RESULT(msk_store_guests_save(fixture.store, &lease, "h2", seen, error), MSK_STORE_LOST);
    ASSERT_RESULT(msk_store_guest_moved(fixture.store, &lease, "h1", guest, "h2", false, error),
                  MSK_STORE_LOST);
    ASSERT_RESULT(msk_store_host_set_off(fixture.store, &lease, "h1", true, error), MSK_STORE_LOST);
    ASSERT_DONE(msk_store_host_is_off(fixture.store, "h1", &off, error));
    g_autoptr(GPtrArray) none = list(&fixture, "h2");

    g_assert_false(off);
    g_assert_cmpuint(none->len, ==, 0);
    fixture_clear(&fixture);
}

static void
test_hosts_fail_by_their_state(void)
{
    Fixture fixture;

    fixture_init(&fixture);
    g_autoptr(MskSegment) segment = make_segment(fixture.store, "segment");
    g_autoptr(MskHost) host = make_host(fixture.store, segment->uuid, "h1");

    for (MskHostState state = 0; state < MSK_N_HOST_STATES; state++) {
        g_autoptr(GPtrArray) hosts = NULL;
        bool is_undecided = state == MSK_HOST_SUSPECT || state == MSK_HOST_FENCING;
        bool is_settled = state == MSK_HOST_IN_SERVICE || state == MSK_HOST_MAINTENANCE;

        g_test_message("%s", msk_host_state_name(state));
        enter_state(fixture.store, NULL, host->uuid, state);
        ASSERT_DONE(msk_store_guest_hosts_list(fixture.store, &hosts, error));
        g_assert_cmpint(find_host(hosts, "h1")->recovering, ==, is_undecided);
        g_assert_cmpint(find_host(hosts, "h1")->failed, ==, !is_undecided && !is_settled);
    }
    fixture_clear(&fixture);
}

static MskBoot
compare_boot(const Fixture *fixture, int64_t uptime_s)
{
    MskBoot boot = MSK_BOOT_SAME;

    ASSERT_DONE(msk_store_boot_compare(fixture->store, "h1", uptime_s, &boot, error));
    return boot;
}

static void
test_a_boot_is_told_from_drift(void)
{
    Fixture fixture;

    fixture_init(&fixture);
    g_assert_cmpint(compare_boot(&fixture, 60), ==, MSK_BOOT_NEW);
    g_assert_cmpint(compare_boot(&fixture, 86400), ==, MSK_BOOT_DRIFTED);
    ASSERT_DONE(msk_store_boot_save(fixture.store, NULL, "h1", 86400, error));
    g_assert_cmpint(compare_boot(&fixture, 86405), ==, MSK_BOOT_SAME);
    g_assert_cmpint(compare_boot(&fixture, 86380), ==, MSK_BOOT_DRIFTED);
    g_assert_cmpint(compare_boot(&fixture, 7200), ==, MSK_BOOT_NEW); /* however long ago */
    fixture_clear(&fixture);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/guest_rows/what_is_read_last_counts_until_the_host_is_off",
                    test_what_is_read_last_counts_until_the_host_is_off);
    g_test_add_func("/guest_rows/one_that_was_moved_is_known_there",
                    test_one_that_was_moved_is_known_there);
    g_test_add_func("/guest_rows/hosts_are_protected_by_others_of_their_segment",
                    test_hosts_are_protected_by_others_of_their_segment);
    g_test_add_func("/guest_rows/an_engine_without_a_lease_writes_nothing",
                    test_an_engine_without_a_lease_writes_nothing);
    g_test_add_func("/guest_rows/hosts_fail_by_their_state", test_hosts_fail_by_their_state);
    g_test_add_func("/guest_rows/a_boot_is_told_from_drift", test_a_boot_is_told_from_drift);
    return g_test_run();
}
