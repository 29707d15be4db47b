/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/repack.h"

#include <string.h>

#include "engine/plan/small_clouds.h"

#define N_CLOUDS 1000

/* Tries every placement of the instances in @wanted, a bit for each. The largest go first, which
 * only makes it quicker. */
static bool
can_place(SmallCloud *self, unsigned wanted)
{
    unsigned next = MAX_INSTANCES;
    bool is_found = wanted == 0;

    for (unsigned i = 0; i < self->n_instances; i++) {
        if ((wanted & (1U << i)) != 0 &&
            (next == MAX_INSTANCES || self->instances[i].size > self->instances[next].size)) {
            next = i;
        }
    }
    for (unsigned i = 0; !is_found && i < self->n_targets; i++) {
        if (small_cloud_allows(self, next, self->targets[i])) {
            self->places[next] = self->targets[i];
            is_found = can_place(self, wanted & ~(1U << next));
            self->places[next] = NULL;
        }
    }
    return is_found;
}

static unsigned
index_of(const SmallCloud *self, const GArray *verdicts, unsigned i)
{
    return (unsigned) (g_array_index(verdicts, MskVerdict, i).instance - self->instances);
}

/* Checks that the plan keeps the rules. Returns: a bit for each instance that it places. */
static unsigned
check_plan(SmallCloud *self, const GArray *verdicts)
{
    unsigned placed = 0;

    g_assert_cmpuint(verdicts->len, ==, self->n_instances);
    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);
        unsigned index = index_of(self, verdicts, i);

        g_assert_cmpint(verdict->fate, ==,
                        verdict->target != NULL ? MSK_FATE_RECOVERED : MSK_FATE_STAYS);
        if (verdict->target != NULL) {
            g_assert_false(verdict->target->is_failed);
            g_assert_true(small_cloud_allows(self, index, verdict->target));
            self->places[index] = msk_survey_host(self->survey, verdict->target->name);
            placed |= 1U << index;
        }
    }
    memset(self->places, 0, sizeof self->places);
    return placed;
}

static void
test_all_are_placed_where_all_fit(void)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(1);
    unsigned n_fitting = 0;
    unsigned n_placed = 0;

    while (n_fitting < N_CLOUDS) {
        SmallCloud cloud;

        small_cloud_init(&cloud, random, MAX_INSTANCES, 10);
        g_autoptr(GArray) verdicts = msk_survey_plan(cloud.survey);
        unsigned all = (1U << cloud.n_instances) - 1;

        n_placed += check_plan(&cloud, verdicts) == all ? 1 : 0;
        n_fitting += can_place(&cloud, all) ? 1 : 0;
        msk_survey_free(cloud.survey);
    }
    g_test_message("all instances were placed in %u of %u clouds in which they fit", n_placed,
                   n_fitting);
    g_assert_cmpuint(UINT64_C(100) * n_placed, >=, UINT64_C(99) * n_fitting);
}

/* An instance stays only if it does not fit beside those that come before it. */
static void
test_priorities_decide_otherwise(void)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(2);
    unsigned n_short = 0;
    unsigned n_right = 0;

    while (n_short < N_CLOUDS) {
        SmallCloud cloud;
        unsigned admitted = 0;

        small_cloud_init(&cloud, random, 9, 10);
        g_assert(cloud.targets[0] != NULL);
        cloud.targets[0]->free.of[MSK_AMOUNT_MEMORY_MIB] /= 2;
        g_autoptr(GArray) verdicts = msk_survey_plan(cloud.survey);

        for (unsigned i = 0; i < verdicts->len; i++) {
            unsigned index = index_of(&cloud, verdicts, i);

            g_assert_true(i == 0 ||
                          cloud.instances[index].priority <=
                              cloud.instances[index_of(&cloud, verdicts, i - 1)].priority);
            admitted |= can_place(&cloud, admitted | 1U << index) ? 1U << index : 0;
        }
        if (admitted != (1U << cloud.n_instances) - 1) {
            n_short++;
            n_right += check_plan(&cloud, verdicts) == admitted ? 1 : 0;
        }
        msk_survey_free(cloud.survey);
    }
    g_test_message("the right instances were placed in %u of %u clouds that are too small", n_right,
                   n_short);
    g_assert_cmpuint(UINT64_C(100) * n_right, >=, UINT64_C(99) * n_short);
}

/* Far too many for the search. In their own order, the small ones would leave no host empty. */
static void
test_large_instances_go_first_in_a_large_cloud(void)
{
    enum { N_HOSTS = 1000, N_INSTANCES = N_HOSTS / 2 * 5 };
    SmallCloud cloud = {.survey = msk_survey_new(MSK_SURVEY_ALL)};
    g_autofree MskInstance *instances = g_new(MskInstance, N_INSTANCES);
    MskTarget *failed = small_cloud_host(&cloud, 'f', 0);

    failed->is_failed = true;
    for (unsigned i = 0; i < N_HOSTS; i++) {
        small_cloud_host(&cloud, 't', i)->free.of[MSK_AMOUNT_MEMORY_MIB] = 32;
    }
    for (unsigned i = 0; i < N_INSTANCES; i++) {
        unsigned size = i % 5 == 0 ? 32 : 8;

        instances[i] = (MskInstance){.uuid = "a", .size = size, .needs.of = {size}};
        g_ptr_array_add(failed->instances, &instances[i]);
    }
    g_autoptr(GArray) verdicts = msk_survey_plan(cloud.survey);

    g_assert_cmpuint(verdicts->len, ==, N_INSTANCES);
    for (unsigned i = 0; i < verdicts->len; i++) {
        g_assert_nonnull(g_array_index(verdicts, MskVerdict, i).target);
    }
    msk_survey_free(cloud.survey);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/repack/all_fit", test_all_are_placed_where_all_fit);
    g_test_add_func("/repack/priorities", test_priorities_decide_otherwise);
    g_test_add_func("/repack/large_cloud", test_large_instances_go_first_in_a_large_cloud);
    return g_test_run();
}
