/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/room_search.h"
#include "engine/plan/steering.h"
#include "engine/plan/survey.h"

#include <string.h>

#define MAX_HOSTS     6
#define MAX_INSTANCES 64
#define GIB           INT64_C(1024)
#define N_CLOUDS      600

/* Host 0 has failed, and instance 0 waits on it. */
typedef struct {
    MskSurvey *survey;
    MskTarget *hosts[MAX_HOSTS];
    unsigned n_hosts;
    MskInstance instances[MAX_INSTANCES];
    char uuids[MAX_INSTANCES][8];
    unsigned places[MAX_INSTANCES];
    unsigned n_instances;
    GArray *verdicts;
} Cloud;

static void
clear_cloud(Cloud *self)
{
    g_clear_pointer(&self->verdicts, g_array_unref);
    msk_survey_free(self->survey);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Cloud, clear_cloud)

static void
add_host(Cloud *self, int64_t free_gib, int64_t free_vcpus)
{
    g_autofree char *name = g_strdup_printf("h%u", self->n_hosts);
    MskTarget *host = msk_survey_host(self->survey, name);

    host->uuid = g_strdup(name);
    host->obstacle = MSK_REASON_NONE;
    host->ways[0] = MSK_WAY_ANY_HOST;
    host->is_failed = self->n_hosts == 0;
    host->is_usable = host->is_room_known = true;
    host->total = host->free = (MskAmounts){{free_gib * GIB, free_vcpus}};
    host->instances = g_ptr_array_new();
    self->hosts[self->n_hosts++] = host;
}

/* On the last host, which grows by it. */
static MskInstance *
add_instance(Cloud *self, int64_t gib, int64_t vcpus)
{
    unsigned i = self->n_instances++;
    MskTarget *host = self->hosts[self->n_hosts - 1];

    g_assert(host != NULL);
    (void) g_snprintf(self->uuids[i], sizeof self->uuids[i], "i%u", i); /* it fits */
    self->instances[i] = (MskInstance){.uuid = self->uuids[i],
                                       .size = (uint64_t) gib,
                                       .should_run = true,
                                       .is_exact = true,
                                       .needs = {{gib * GIB, vcpus}}};
    self->places[i] = self->n_hosts - 1;
    host->total.of[MSK_AMOUNT_MEMORY_MIB] += gib * GIB;
    host->total.of[MSK_AMOUNT_VCPUS] += vcpus;
    g_ptr_array_add(host->instances, &self->instances[i]);
    return &self->instances[i];
}

/* @layout: for each host its free GiB, and those of its instances: "0 8,4 4 2". */
static void
init_cloud(Cloud *self, const char *layout)
{
    g_auto(GStrv) hosts = g_strsplit(layout, ",", -1);

    self->survey = msk_survey_new(MSK_SURVEY_ALL);
    self->survey->cloud.has_scheduler = true;
    for (char **host = hosts; *host != NULL; host++) {
        char *rest = NULL;

        add_host(self, g_ascii_strtoll(*host, &rest, 10), 100);
        while (*rest != '\0') {
            (void) add_instance(self, g_ascii_strtoll(rest, &rest, 10), 1);
        }
    }
}

static MskRoomSearch
plan(Cloud *self, unsigned instance)
{
    unsigned at = 0;

    g_clear_pointer(&self->verdicts, g_array_unref);
    self->verdicts = msk_survey_plan(self->survey);
    while (g_array_index(self->verdicts, MskVerdict, at).instance != &self->instances[instance]) {
        at++;
    }
    return (MskRoomSearch){.cloud = &self->survey->cloud,
                           .verdicts = self->verdicts,
                           .waiting = &g_array_index(self->verdicts, MskVerdict, at)};
}

static void
assert_says(MskRoomSearch search, const char *words)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskRoomProposal) proposal = msk_room_search_run(&search, &error);
    g_autofree char *text =
        proposal != NULL ? msk_room_proposal_text(proposal, "db") : g_strdup(error->message);

    g_test_message("%s", text);
    g_assert_nonnull(strstr(text, words));
}

static void
test_proposals(void)
{
    static const char *const rows[][2] = {
        {"0 8,6 4 2 1,5", "on h1 after 1 live migration: i2 from h1 to h2."},
        {"0 8,4 4,2 2,2", "i2 from h2 to h3, then i1 from h1 to h2."},
        {"0 8,3 1 1 1 1 1 1,7", "on h1 after 5 live migrations"},
        {"0 8,2 1 1 1 1 1 1,7", "on h1 once you free 6 GiB of memory"},
        {"0 8,2 16,5 16", "on h2 once you free 3 GiB of memory"},
        {"0 8,2 4,5 2", "every host is too small"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_auto(Cloud) cloud = {0};

        init_cloud(&cloud, rows[i][0]);
        assert_says(plan(&cloud, 0), rows[i][1]);
    }
}

static void
test_a_proposal_lasts_while_it_works(void)
{
    g_auto(Cloud) cloud = {0};
    g_autoptr(MskRoomProposal) earlier = msk_room_proposal_new("h1");
    g_autoptr(GError) error = NULL;
    g_autofree char *lacking = NULL;

    init_cloud(&cloud, "0 8,6 4 2,5");
    MskRoomSearch search = plan(&cloud, 0);

    msk_room_proposal_add(earlier, "i1", NULL, "h1", "h2");
    search.earlier = earlier;
    assert_says(search, "i1 from h1 to h2");
    cloud.hosts[2]->free.of[MSK_AMOUNT_MEMORY_MIB] = 3 * GIB;
    assert_says(search, "i2 from h1 to h2");
    g_assert_false(msk_room_search_verify(&search, earlier, &lacking, &error));
    g_assert_cmpstr(error->message, ==, "h2 can no longer take i1");
}

static void
test_a_higher_rank_comes_first(void)
{
    g_auto(Cloud) cloud = {0};

    init_cloud(&cloud, "0 8 7,6 2,5");
    assert_says(plan(&cloud, 0), "after 1 live migration");
    cloud.instances[1].priority = 1;
    assert_says(plan(&cloud, 0), "make-room i1");
}

static void
test_the_least_important_move_first(void)
{
    g_auto(Cloud) cloud = {0};

    init_cloud(&cloud, "0 8,4 4 4 2 2,5");
    cloud.instances[2].priority = 5;
    assert_says(plan(&cloud, 0), "after 1 live migration: i1 from");
    cloud.instances[1].is_locked = true;
    assert_says(plan(&cloud, 0), "after 2 live migrations: i3 from h1 to h2, then i4");
    cloud.instances[3].stays_in_place = true;
    assert_says(plan(&cloud, 0), "after 1 live migration: i2 from");
    cloud.instances[2].is_marked = true;
    assert_says(plan(&cloud, 0), "after 1 live migration: i2 from");
    cloud.instances[2].stays_in_place = true;
    assert_says(plan(&cloud, 0), "after 1 live migration: i1 from");
}

static void
test_an_older_hypervisor_takes_only_evacuations(void)
{
    g_auto(Cloud) cloud = {0};

    init_cloud(&cloud, "0 8,4 4,6,5");
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        cloud.hosts[i]->hypervisor_version = i == 2 ? 7002000 : 8002002;
    }
    assert_says(plan(&cloud, 0), "i1 from h1 to h3");
    cloud.hosts[2]->free.of[MSK_AMOUNT_MEMORY_MIB] = 8 * GIB;
    g_assert_true(plan(&cloud, 0).waiting->target == cloud.hosts[2]);
}

static void
test_kept_room(void)
{
    g_auto(Cloud) cloud = {0};

    init_cloud(&cloud, "0 8 4 1,6 4,1");
    g_assert_true(plan(&cloud, 1).waiting->target == cloud.hosts[1]);
    cloud.hosts[1]->kept.instance_uuid = g_strdup("i0");
    cloud.hosts[0]->is_usable = false;
    g_assert_cmpint(plan(&cloud, 1).waiting->reason, ==, MSK_REASON_ROOM_KEPT);
    g_assert_true(plan(&cloud, 2).waiting->target == cloud.hosts[2]);
    g_assert_true(msk_plan_needs_steering(&cloud.survey->cloud, cloud.verdicts));
    g_assert_true(msk_plan_allot(cloud.survey->cloud.hosts, &cloud.instances[1], NULL) ==
                  cloud.hosts[2]);
    cloud.instances[1].is_marked = true;
    g_assert_true(plan(&cloud, 1).waiting->target == cloud.hosts[1]);
}

/* ---- against an exhaustive search, with the rules written a second time ------------------ */

static bool
may_go(const Cloud *self, unsigned i, unsigned host)
{
    const MskInstance *instance = &self->instances[i];
    const int64_t *total = self->hosts[host]->total.of;
    int64_t memory_mib = instance->needs.of[MSK_AMOUNT_MEMORY_MIB];
    int64_t vcpus = instance->needs.of[MSK_AMOUNT_VCPUS];

    for (unsigned k = 0; k < self->n_instances; k++) {
        const MskInstance *other = &self->instances[k];

        if (self->places[k] != host) {
            continue;
        }
        if (k == i || (other->group != NULL && other->group == instance->group)) {
            return false;
        }
        memory_mib += other->needs.of[MSK_AMOUNT_MEMORY_MIB];
        vcpus += other->needs.of[MSK_AMOUNT_VCPUS];
    }
    return host > 0 && instance->should_run && memory_mib <= total[MSK_AMOUNT_MEMORY_MIB] &&
           vcpus <= total[MSK_AMOUNT_VCPUS];
}

static bool
has_way(Cloud *self, unsigned n_moves)
{
    bool is_found = false;

    for (unsigned host = 1; host < self->n_hosts && !is_found; host++) {
        is_found = may_go(self, 0, host);
        for (unsigned i = 1; n_moves > 0 && i < self->n_instances && !is_found; i++) {
            unsigned home = self->places[i];

            if (may_go(self, i, host)) {
                self->places[i] = host;
                is_found = has_way(self, n_moves - 1);
                self->places[i] = home;
            }
        }
    }
    return is_found;
}

static void
add_random_host(Cloud *self, GRand *random, MskGroup *group)
{
    static const int64_t sizes_gib[] = {1, 2, 3, 4, 4, 6, 8, 8, 12, 16};
    int free_gib = g_rand_int_range(random, 0, 9);

    add_host(self, free_gib, g_rand_int_range(random, 1, 9));
    for (int n = g_rand_int_range(random, 2, 7); n > 0; n--) {
        int64_t gib = sizes_gib[g_rand_int_range(random, 0, G_N_ELEMENTS(sizes_gib))];
        MskInstance *instance = add_instance(self, gib, g_rand_int_range(random, 1, 5));

        instance->should_run = g_rand_int_range(random, 0, 8) > 0;
        if (n == 1 && g_rand_boolean(random)) {
            msk_group_add(group, instance->uuid, instance, self->hosts[self->n_hosts - 1]);
        }
    }
}

static void
init_tight_cloud(Cloud *self, GRand *random)
{
    init_cloud(self, "0");
    MskGroup *group = msk_survey_add_group(self->survey, "group", MSK_GROUP_ANTI_AFFINITY, 1);
    MskInstance *waiting = add_instance(self, g_rand_int_range(random, 9, 17), 4);

    if (g_rand_int_range(random, 0, 4) == 0) {
        msk_group_add(group, waiting->uuid, waiting, self->hosts[0]);
    }
    for (int n = g_rand_int_range(random, 3, MAX_HOSTS); n > 0; n--) {
        add_random_host(self, random, group);
    }
}

static unsigned
number_in(const char *name)
{
    return (unsigned) g_ascii_strtoull(name + 1, NULL, 10);
}

static void
carry_out(Cloud *self, const MskRoomProposal *proposal)
{
    for (const MskRoomMove *move = proposal->moves; move < proposal->moves + proposal->n_moves;
         move++) {
        g_assert_cmpuint(self->places[number_in(move->uuid)], ==, number_in(move->source));
        g_assert_true(may_go(self, number_in(move->uuid), number_in(move->target)));
        self->places[number_in(move->uuid)] = number_in(move->target);
    }
    g_assert_true(may_go(self, 0, number_in(proposal->host)));
}

static void
test_against_exhaustive_search(void)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(1);
    unsigned n_solvable = 0;
    unsigned n_with_two = 0;
    unsigned n_solved = 0;

    for (unsigned i = 0; i < N_CLOUDS; i++) {
        g_auto(Cloud) cloud = {0};

        init_tight_cloud(&cloud, random);
        const MskRoomSearch search = plan(&cloud, 0);
        unsigned n_needed = has_way(&cloud, 1) ? 1 : has_way(&cloud, 2) ? 2 : 0;
        g_autoptr(MskRoomProposal) proposal =
            msk_verdict_awaits_room(search.waiting) ? msk_room_search_run(&search, NULL) : NULL;

        n_solvable += n_needed > 0;
        n_with_two += n_needed == 2;
        if (proposal != NULL && proposal->n_moves > 0) {
            carry_out(&cloud, proposal);
            n_solved += proposal->n_moves == n_needed;
        }
    }
    g_test_message("a shortest way in %u of %u clouds, of which %u need two migrations", n_solved,
                   n_solvable, n_with_two);
    g_assert_cmpuint(n_with_two, >=, 100);
    g_assert_cmpuint(100 * n_solved / MAX(n_solvable, 1), >=, 95);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/room_search/proposals", test_proposals);
    g_test_add_func("/room_search/a_proposal_lasts_while_it_works",
                    test_a_proposal_lasts_while_it_works);
    g_test_add_func("/room_search/a_higher_rank_comes_first", test_a_higher_rank_comes_first);
    g_test_add_func("/room_search/kept_room", test_kept_room);
    g_test_add_func("/room_search/against_exhaustive_search", test_against_exhaustive_search);
    g_test_add_func("/room_search/importance", test_the_least_important_move_first);
    g_test_add_func("/room_search/hypervisor", test_an_older_hypervisor_takes_only_evacuations);
    return g_test_run();
}
