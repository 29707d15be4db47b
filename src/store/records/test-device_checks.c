/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/device_checks.h"
#include "store/test_fixture.h"

typedef struct {
    Fixture fixture;
    MskSegment *segment;
    MskHost *host;
    char device[2];
} World;

static void
set_up(World *self, G_GNUC_UNUSED const void *data)
{
    fixture_init(&self->fixture);
    self->segment = make_segment(self->fixture.store, "rack1");
    self->host = make_host(self->fixture.store, self->segment->uuid, "cmp1");
    self->device[0] = 'd';
}

static void
tear_down(World *self, G_GNUC_UNUSED const void *data)
{
    msk_host_free(self->host);
    msk_segment_free(self->segment);
    fixture_clear(&self->fixture);
}

static GPtrArray *
list(const World *self, const char *host_uuid)
{
    GPtrArray *checks = NULL;

    ASSERT_DONE(msk_store_device_checks(self->fixture.store, host_uuid, &checks, error));
    return checks;
}

static void
test_one_engine_checks(World *self, G_GNUC_UNUSED const void *data)
{
    MskStore *store = self->fixture.store;
    MskDeviceCheck first = {.host_uuid = self->host->uuid, .device = self->device};
    MskDeviceCheck second = first;

    ASSERT_DONE(msk_store_device_check_begin(store, &first, error));
    g_assert_cmpint(msk_store_device_check_begin(store, &second, NULL), ==, MSK_STORE_IN_USE);

    /* Its engine may die now, and the next check must come soon. */
    g_autoptr(GPtrArray) checks = list(self, NULL);
    const MskDeviceCheck *stored = g_ptr_array_index(checks, 0);

    g_assert_cmpuint(checks->len, ==, 1);
    g_assert_cmpuint(stored->n_failed, ==, 1);
    g_assert_cmpint(stored->trust, ==, MSK_DEVICE_UNVERIFIED);
}

static void
test_the_later_check_counts(World *self, G_GNUC_UNUSED const void *data)
{
    MskStore *store = self->fixture.store;
    char failure[] = "no access";
    MskDeviceCheck slow = {.host_uuid = self->host->uuid, .device = self->device};

    ASSERT_DONE(msk_store_device_check_begin(store, &slow, error));
    MskDeviceCheck later = slow;

    ASSERT_DONE(msk_store_device_check_begin(store, &later, error));
    later.trust = MSK_DEVICE_DISAGREES;
    later.failure = failure;
    slow.trust = MSK_DEVICE_VERIFIED;
    ASSERT_DONE(msk_store_device_check_end(store, &later, error));
    ASSERT_DONE(msk_store_device_check_end(store, &slow, error));

    g_autoptr(GPtrArray) checks = list(self, self->host->uuid);
    g_autoptr(GPtrArray) of_another = list(self, self->segment->uuid);
    const MskDeviceCheck *stored = g_ptr_array_index(checks, 0);

    g_assert_cmpint(stored->trust, ==, MSK_DEVICE_DISAGREES);
    g_assert_cmpstr(stored->failure, ==, failure);
    g_assert_cmpuint(of_another->len, ==, 0);

    ASSERT_DONE(msk_store_device_check_forget(store, stored, error));
    g_autoptr(GPtrArray) left = list(self, NULL);

    g_assert_cmpuint(left->len, ==, 0);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add("/device_checks/one_engine_checks_a_device", World, NULL, set_up,
               test_one_engine_checks, tear_down);
    g_test_add("/device_checks/the_later_check_counts", World, NULL, set_up,
               test_the_later_check_counts, tear_down);
    return g_test_run();
}
