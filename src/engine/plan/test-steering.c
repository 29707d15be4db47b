/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/steering.h"

#include "engine/plan/small_clouds.h"

/* Whether some order of the requests, and some choice of the scheduler, leaves one without a host.
 * That one is @last, and any of the instances from @next on may come before it. */
static bool
can_be_crowded_out(SmallCloud *self, unsigned last, unsigned next)
{
    bool is_out = true;

    if (next == self->n_instances) {
        for (unsigned i = 0; i < self->n_targets; i++) {
            is_out = is_out && !small_cloud_allows(self, last, self->targets[i]);
        }
        return is_out;
    }
    is_out = can_be_crowded_out(self, last, next + 1);
    for (unsigned i = 0; !is_out && next != last && i < self->n_targets; i++) {
        if (small_cloud_allows(self, next, self->targets[i])) {
            self->places[next] = self->targets[i];
            is_out = can_be_crowded_out(self, last, next + 1);
            self->places[next] = NULL;
        }
    }
    return is_out;
}

static void
test_the_scheduler_chooses_only_where_any_choice_will_do(void)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(1);

    for (unsigned n_free = 0; n_free < 200;) {
        SmallCloud cloud;
        bool are_all_placed = true;

        small_cloud_init(&cloud, random, 5, 150);
        g_autoptr(GArray) verdicts = msk_survey_plan(cloud.survey);

        for (unsigned i = 0; i < verdicts->len; i++) {
            are_all_placed =
                are_all_placed && g_array_index(verdicts, MskVerdict, i).target != NULL;
        }
        if (are_all_placed && !msk_plan_needs_steering(&cloud.survey->cloud, verdicts)) {
            n_free++;
            for (unsigned i = 0; i < cloud.n_instances; i++) {
                g_assert_false(can_be_crowded_out(&cloud, i, 0));
            }
        }
        msk_survey_free(cloud.survey);
    }
}

static void
test_steering_and_alternatives(void)
{
    static const struct {
        const char *name;
        int64_t sizes[MAX_INSTANCES];
        int64_t free[MAX_TARGETS]; /* negative: it is on maintenance */
        bool needs_steering;
        const char *targets;      /* of the instances, "-" for none */
        const char *alternatives; /* of the first */
    } rows[] = {
        {"plenty", {4, 4, 32}, {100, 90}, false, "000", "01"},
        {"equal sizes fill the hosts in any order", {4, 4, 4, 4}, {8, 4, 4}, false, "0012", "012"},
        {"many small ones", {1, 1, 1, 1, 1, 1, 1, 1, 9}, {14, 14}, false, "010101010", "01"},
        {"one host for the large one", {4, 4, 4, 4, 32}, {40, 30}, true, "11110", "10"},
        {"promised room comes last", {4, 32}, {33, 20, 10, 3}, true, "10", "120"},
        {"maintenance", {4, 4}, {-100, 50, 40}, true, "11", "12"},
        {"maintenance, but full", {4, 4}, {-3, 50}, false, "11", "1"},
        {"last resort", {4, 8, 64}, {-50, 10}, true, "10-", "1"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        SmallCloud cloud = {.survey = msk_survey_new(MSK_SURVEY_ALL)};
        MskTarget *failed = small_cloud_host(&cloud, 'f', 0);
        g_autoptr(GString) targets = g_string_new(NULL);
        g_autoptr(GString) names = g_string_new(NULL);

        g_test_message("%s", rows[i].name);
        failed->is_failed = true;
        for (unsigned k = 0; rows[i].free[k] != 0; k++) {
            MskTarget *host = small_cloud_host(&cloud, 't', k);

            host->free.of[MSK_AMOUNT_MEMORY_MIB] = ABS(rows[i].free[k]);
            host->drawback = rows[i].free[k] < 0 ? MSK_REASON_ONLY_MAINTENANCE : MSK_REASON_NONE;
        }
        for (unsigned k = 0; rows[i].sizes[k] != 0; k++) {
            cloud.instances[k] =
                (MskInstance){.uuid = "a", .size = k, .needs.of = {rows[i].sizes[k]}};
            g_ptr_array_add(failed->instances, &cloud.instances[k]);
        }
        const MskCloud *all = &cloud.survey->cloud;
        g_autoptr(GArray) verdicts = msk_survey_plan(cloud.survey);
        g_autoptr(GPtrArray) hosts =
            msk_plan_alternatives(all, verdicts, &g_array_index(verdicts, MskVerdict, 0));

        for (unsigned k = 0; k < verdicts->len; k++) {
            const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, k);

            g_string_append(targets, verdict->target != NULL ? verdict->target->name + 1 : "-");
            g_assert_cmpint(verdict->reason, ==,
                            verdict->target != NULL ? verdict->target->drawback
                                                    : MSK_REASON_NO_ROOM);
        }
        for (unsigned k = 0; k < hosts->len; k++) {
            g_string_append(names, ((const MskTarget *) g_ptr_array_index(hosts, k))->name + 1);
        }
        g_assert_cmpstr(targets->str, ==, rows[i].targets);
        g_assert_cmpstr(names->str, ==, rows[i].alternatives);
        g_assert_cmpint(msk_plan_needs_steering(all, verdicts), ==, rows[i].needs_steering);
        msk_survey_free(cloud.survey);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/steering/any_choice",
                    test_the_scheduler_chooses_only_where_any_choice_will_do);
    g_test_add_func("/steering/cases", test_steering_and_alternatives);
    return g_test_run();
}
