/* SPDX-License-Identifier: Apache-2.0 */
#include "store/claims.h"
#include "store/failed_hosts.h"
#include "store/test_fixture.h"
#include "store/vmove_rows.h"

#define ENGINE "aaaaaaaa-0000-4000-8000-000000000001"

/* A failure of host h1 that ENGINE has claimed. */
typedef struct {
    Fixture fixture;
    MskSegment *segment;
    GPtrArray *claims;
    MskClaimRef ref;
} World;

static void
world_init(World *self)
{
    fixture_init(&self->fixture);
    self->segment = make_segment(self->fixture.store, "segment");
    g_autoptr(MskHost) host = make_host(self->fixture.store, self->segment->uuid, "h1");

    ASSERT_DONE(msk_store_engine_register(self->fixture.store, ENGINE, "a", 60000, error));
    post_vm(self->fixture.store, "h1", "vm", g_get_real_time(), NULL);
    ASSERT_DONE(msk_store_claim_new(self->fixture.store, ENGINE, 1, &self->claims, error));
    self->ref = claim_ref(g_ptr_array_index(self->claims, 0), ENGINE);
}

static void
world_clear(World *self)
{
    msk_segment_free(self->segment);
    g_ptr_array_unref(self->claims);
    fixture_clear(&self->fixture);
}

static void
free_move(void *data)
{
    msk_stored_move_free(data);
}

/* Two evacuations that are planned: of i1 and i2. */
static GPtrArray *
plan_moves(void)
{
    GPtrArray *moves = g_ptr_array_new_with_free_func(free_move);

    for (int i = 1; i <= 2; i++) {
        MskStoredMove *move = g_new0(MskStoredMove, 1);

        move->vmove = g_new0(MskVmove, 1);
        move->vmove->uuid = g_uuid_string_random();
        move->vmove->instance_uuid = g_strdup_printf("i%d", i);
        move->vmove->instance_name = g_strdup("vm");
        move->vmove->source_host = g_strdup("h1");
        move->vmove->status = g_strdup("pending");
        move->state = g_strdup("1 pending unknown");
        g_ptr_array_add(moves, move);
    }
    return moves;
}

static void
test_the_next_engine_reads_what_was_saved(void)
{
    World world;
    g_autoptr(GPtrArray) moves = plan_moves();
    g_autoptr(GPtrArray) read = NULL;
    MskStoredMove *first = g_ptr_array_index(moves, 0);

    world_init(&world);
    MskStore *store = world.fixture.store;

    ASSERT_DONE(msk_store_moves_save(store, &world.ref, moves, "host 1 1 1", error));
    g_free(first->vmove->status);
    first->vmove->status = g_strdup("ongoing");
    g_free(first->state);
    first->state = g_strdup("1 ongoing active");
    ASSERT_DONE(msk_store_moves_save(store, &world.ref, moves, NULL, error));
    ASSERT_DONE(msk_store_moves_list(store, world.ref.notification_uuid, &read, error));
    g_assert_cmpuint(read->len, ==, 2);
    const MskStoredMove *one = g_ptr_array_index(read, 0);

    g_assert_cmpstr(one->vmove->status, ==, "ongoing");
    g_assert_cmpstr(one->state, ==, "1 ongoing active");
    /* An engine that takes over asks no gate again if the host was being evacuated just now. */
    g_assert_cmpint(one->age_us, >=, 0);
    g_assert_cmpint(one->age_us, <, INT64_C(60000000));
    world_clear(&world);
}

static void
test_only_the_owner_of_the_claim_saves(void)
{
    World world;
    g_autoptr(GPtrArray) moves = plan_moves();
    g_autoptr(GPtrArray) read = NULL;

    world_init(&world);
    world.ref.epoch++;
    ASSERT_RESULT(msk_store_moves_save(world.fixture.store, &world.ref, moves, NULL, error),
                  MSK_STORE_LOST);
    ASSERT_DONE(
        msk_store_moves_list(world.fixture.store, world.ref.notification_uuid, &read, error));
    g_assert_cmpuint(read->len, ==, 0);
    world_clear(&world);
}

static void
test_the_api_reads_them_one_by_one_and_filtered(void)
{
    World world;
    g_autoptr(GPtrArray) moves = plan_moves();
    g_autoptr(GPtrArray) ongoing = NULL;
    g_autoptr(GPtrArray) all = NULL;
    g_autoptr(MskVmove) read = NULL;
    MskVmove *vmove = ((MskStoredMove *) g_ptr_array_index(moves, 0))->vmove;

    world_init(&world);
    MskStore *store = world.fixture.store;
    const char *notification_uuid = world.ref.notification_uuid;

    g_free(vmove->status);
    vmove->status = g_strdup("ongoing");
    vmove->start_time_us = 1795418060114763;
    ASSERT_DONE(msk_store_moves_save(store, &world.ref, moves, NULL, error));
    ASSERT_DONE(msk_store_vmove_get(store, notification_uuid, vmove->uuid, &read, error));
    g_assert_cmpstr(read->instance_uuid, ==, "i1");
    g_assert_cmpstr(read->type, ==, "evacuation");
    g_assert_cmpint(read->start_time_us, ==, 1795418060000000);
    g_assert_cmpint(read->end_time_us, ==, 0);
    ASSERT_RESULT(msk_store_vmove_get(store, world.segment->uuid, vmove->uuid, &read, error),
                  MSK_STORE_NOT_FOUND);

    MskVmoveFilter filter = {
        .notification_uuid = notification_uuid, .type = "evacuation", .status = "ongoing"};

    ASSERT_DONE(msk_store_vmove_list(store, &filter, NULL, &ongoing, error));
    g_assert_cmpuint(ongoing->len, ==, 1);
    ASSERT_DONE(msk_store_vmove_list(store, NULL, NULL, &all, error));
    g_assert_cmpuint(all->len, ==, 2);
    world_clear(&world);
}

/* The gates of a host's recovery count the hosts that are being evacuated. */
static void
test_a_host_counts_once_its_evacuation_has_begun(void)
{
    World world;
    g_autoptr(GPtrArray) moves = plan_moves();
    MskVmove *vmove = ((MskStoredMove *) g_ptr_array_index(moves, 0))->vmove;
    MskFailureCounts counts = {0};

    world_init(&world);
    MskStore *store = world.fixture.store;
    const char *segment = world.segment->uuid;

    ASSERT_DONE(msk_store_moves_save(store, &world.ref, moves, NULL, error));
    ASSERT_DONE(msk_store_count_failures(store, segment, "h2", 0, &counts, error));
    g_assert_cmpuint(counts.begun, ==, 0); /* planned is not begun */
    vmove->start_time_us = g_get_real_time();
    ASSERT_DONE(msk_store_moves_save(store, &world.ref, moves, NULL, error));
    ASSERT_DONE(msk_store_count_failures(store, segment, "h2", 0, &counts, error));
    g_assert_cmpuint(counts.begun, ==, 1);
    ASSERT_DONE(msk_store_count_failures(store, segment, "h1", 0, &counts, error));
    g_assert_cmpuint(counts.begun, ==, 0); /* its own does not count */
    ASSERT_DONE(msk_store_count_failures(store, segment, "h2", vmove->start_time_us + 10000000,
                                         &counts, error));
    g_assert_cmpuint(counts.begun, ==, 0); /* too long ago */
    world_clear(&world);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/vmove_rows/the_next_engine_reads_what_was_saved",
                    test_the_next_engine_reads_what_was_saved);
    g_test_add_func("/vmove_rows/only_the_owner_of_the_claim_saves",
                    test_only_the_owner_of_the_claim_saves);
    g_test_add_func("/vmove_rows/the_api_reads_them_one_by_one_and_filtered",
                    test_the_api_reads_them_one_by_one_and_filtered);
    g_test_add_func("/vmove_rows/a_host_counts_once_its_evacuation_has_begun",
                    test_a_host_counts_once_its_evacuation_has_begun);
    return g_test_run();
}
