/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/planner.h"

#include "engine/plan/eligibility.h"
#include "engine/plan/forecast.h"

static void
test_the_order_of_instances(void)
{
    MskInstance sorted[] = {
        {.uuid = "i", .should_run = true, .priority = 1, .size = 9},
        {.uuid = "h", .should_run = true, .priority = INT32_MIN},
        {.uuid = "g", .is_marked = true, .priority = INT32_MAX, .size = 9},
        {.uuid = "f", .is_marked = true, .size = UINT64_MAX},
        {.uuid = "e", .is_marked = true, .priority = INT32_MIN},
        {.uuid = "d", .priority = 5, .size = 9},
        {.uuid = "b", .size = 1},
        {.uuid = "c", .size = 1},
        {.uuid = "a", .size = UINT64_MAX},
    };
    g_autoptr(GRand) random = g_rand_new_with_seed(1);

    for (unsigned turn = 0; turn < 50; turn++) {
        g_autoptr(GPtrArray) instances = g_ptr_array_new();

        for (int i = 0; i < (int) G_N_ELEMENTS(sorted); i++) {
            g_ptr_array_insert(instances, g_rand_int_range(random, 0, i + 1), &sorted[i]);
        }
        msk_plan_sort_moves(instances);
        for (unsigned i = 0; i < instances->len; i++) {
            g_assert_cmpstr(((const MskInstance *) g_ptr_array_index(instances, i))->uuid, ==,
                            sorted[i].uuid);
        }
    }
}

static void
test_what_the_metadata_say(void)
{
    static const struct {
        const char *value; /* (nullable) */
        bool is_marked;
        int64_t priority;
    } rows[] = {
        {NULL, false, 0},  {"True", true, 0}, {"yes", true, 0},
        {"1", true, 1},    {"", false, 0},    {"False", false, 0},
        {"-7", false, -7}, {"7x", false, 0},  {"99999999999999999999", false, 0},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskServer) server = msk_server_new("s1");

        g_test_message("row %zu", i);
        if (rows[i].value != NULL) {
            g_hash_table_insert(server->metadata, g_strdup("HA_Enabled"), g_strdup(rows[i].value));
            g_hash_table_insert(server->metadata, g_strdup("HA_Priority"), g_strdup(rows[i].value));
        }
        g_assert_cmpint(msk_server_is_marked(server, "HA_Enabled"), ==, rows[i].is_marked);
        g_assert_false(msk_server_is_marked(server, "Another"));
        g_assert_false(msk_server_is_marked(server, NULL));
        g_assert_cmpint(msk_server_priority(server), ==, rows[i].priority);
    }
}

static void
test_instances_are_spread(void)
{
    /* Each row follows the one before. */
    static const struct {
        int64_t memory_mib;
        size_t target;
        int64_t left_mib;
    } rows[] = {{600, 2, 400}, {0, 1, 800}, {600, 1, 200}, {600, 2, -200}, {600, 1, -400}};
    MskTarget hosts[] = {{.free.of = {9000}},
                         {.is_usable = true, .free.of = {800}},
                         {.is_usable = true, .free.of = {1000}}};
    g_autoptr(GPtrArray) targets = g_ptr_array_new();
    g_autoptr(GPtrArray) refused = g_ptr_array_new();
    const MskInstance small = {.needs.of = {1}};

    g_assert_null(msk_plan_allot(targets, &small, NULL));
    for (size_t i = 0; i < G_N_ELEMENTS(hosts); i++) {
        g_ptr_array_add(targets, &hosts[i]);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskTarget *target =
            msk_plan_allot(targets, &(MskInstance){.needs.of = {rows[i].memory_mib}}, NULL);

        g_test_message("row %zu", i);
        g_assert_true(target == &hosts[rows[i].target]);
        g_assert_cmpint(hosts[rows[i].target].free.of[MSK_AMOUNT_MEMORY_MIB], ==, rows[i].left_mib);
    }
    g_ptr_array_add(refused, &hosts[2]);
    g_assert_true(msk_plan_allot(targets, &small, refused) == &hosts[1]);
    g_ptr_array_add(refused, &hosts[1]);
    g_assert_null(msk_plan_allot(targets, &small, refused));
    g_assert_cmpint(hosts[0].free.of[MSK_AMOUNT_MEMORY_MIB], ==, 9000);
}

/* ---- plans ------------------------------------------------------------------------------- */

static MskTarget *
add_host(MskSurvey *survey, const char *name, int64_t free_mib)
{
    MskTarget *host = msk_survey_host(survey, name);

    host->segment_uuid = g_strdup("rack");
    host->segment_name = g_strdup("rack");
    host->obstacle = MSK_REASON_NONE;
    host->ways[0] = MSK_WAY_ANY_HOST;
    host->is_in_service = host->must_answer = host->is_reachable = host->is_usable = true;
    host->is_room_known = true;
    host->free.of[MSK_AMOUNT_MEMORY_MIB] = free_mib;
    host->instances = g_ptr_array_new_with_free_func(g_free);
    return host;
}

static MskTarget *
add_failed(MskSurvey *survey, const char *name)
{
    MskTarget *host = add_host(survey, name, 1000);

    host->is_failed = true;
    return host;
}

static MskTarget *
add_reserved(MskSurvey *survey, const char *name, int64_t free_mib)
{
    MskTarget *host = add_host(survey, name, free_mib);

    host->is_reserved = true;
    host->is_usable = false;
    return host;
}

static MskInstance *
add_instance(MskTarget *host, const char *uuid, int64_t memory_mib, int64_t priority)
{
    MskInstance *instance = g_new0(MskInstance, 1);

    *instance = (MskInstance){
        .uuid = uuid, .priority = priority, .needs.of = {memory_mib}, .is_exact = true};
    g_ptr_array_add(host->instances, instance);
    return instance;
}

/* @expected: each instance in order, with ">target", and "?reason" if it is uncertain or "!reason"
 * if it stays. */
static void
assert_plan(const MskSurvey *survey, const char *expected)
{
    g_autoptr(GArray) verdicts = msk_survey_plan(survey);
    g_autoptr(GString) text = g_string_new(NULL);

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *one = &g_array_index(verdicts, MskVerdict, i);

        g_string_append_printf(text, "%s%s", i > 0 ? " " : "", one->instance->uuid);
        if (one->target != NULL) {
            g_string_append_printf(text, ">%s", one->target->name);
        }
        if (one->fate != MSK_FATE_RECOVERED) {
            g_string_append_printf(text, "%c%s", one->fate == MSK_FATE_STAYS ? '!' : '?',
                                   msk_reason_type(one->reason)->name);
        }
    }
    g_assert_cmpstr(text->str, ==, expected);
}

static void
test_priority_holds_across_hosts(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *first = add_failed(survey, "f1");
    MskInstance *low = add_instance(first, "low", 60, 0);
    MskInstance *high = add_instance(add_failed(survey, "f2"), "high", 60, 1);
    MskTarget *target = add_host(survey, "t", 100);

    (void) add_instance(first, "tiny", 40, -1);
    assert_plan(survey, "high>t low!no_room tiny>t");
    assert_plan(survey, "high>t low!no_room tiny>t"); /* a plan changes nothing */
    low->is_exact = false;
    assert_plan(survey, "high>t low?no_room tiny>t");
    high->n_setbacks = 1;
    assert_plan(survey, "high>t low>t tiny>t");
    high->n_setbacks = 0;
    high->is_held = true;
    assert_plan(survey, "low>t tiny>t");
    high->is_held = false;
    high->is_leaving = true;
    target->is_room_known = false;
    assert_plan(survey, "high low>t?room_unknown tiny>t?room_unknown");
}

/* Beside msk_plan_allot(), which checks every host. */
static void
test_the_host_with_most_memory_is_chosen(void)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(1);

    for (unsigned n_hosts = 1; n_hosts < 40; n_hosts++) {
        g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
        g_autoptr(GPtrArray) targets = g_ptr_array_new();
        MskTarget *failed = add_failed(survey, "f");

        for (unsigned i = 0; i < n_hosts; i++) {
            g_autofree char *name = g_strdup_printf("t%u", i);
            MskTarget *host = add_host(survey, name, g_rand_int_range(random, 1000, 1020));

            host->is_usable = g_rand_boolean(random);
            g_ptr_array_add(targets, host);
            (void) add_instance(failed, "a", g_rand_int_range(random, 0, 20), 0);
        }
        g_autoptr(GArray) verdicts = msk_survey_plan(survey);

        g_assert_cmpuint(verdicts->len, ==, n_hosts);
        for (unsigned i = 0; i < verdicts->len; i++) {
            const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

            g_assert_true(verdict->target == msk_plan_allot(targets, verdict->instance, NULL));
        }
    }
}

static void
test_members_that_fail_take_turns(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskGroup *group = msk_survey_add_group(survey, "db", MSK_GROUP_ANTI_AFFINITY, 1);
    MskInstance *first = add_instance(add_failed(survey, "f1"), "a", 10, 1);
    MskInstance *second = add_instance(add_failed(survey, "f2"), "b", 10, 0);

    (void) add_host(survey, "t", 100);
    first->group = second->group = group;
    first->apart = second->apart = group->name;
    assert_plan(survey, "a>t b!anti_affinity");
    first->n_setbacks = 1;
    assert_plan(survey, "b>t a!anti_affinity");
    second->n_setbacks = 1;
    assert_plan(survey, "a>t b!anti_affinity");
}

static void
test_a_host_has_one_domain_of_a_name(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);

    add_instance(add_failed(survey, "f"), "a", 10, 0)->name = "web";
    add_instance(add_host(survey, "large", 200), "b", 10, 0)->name = "web";
    assert_plan(survey, "a!name_taken");
    (void) add_host(survey, "small", 100);
    assert_plan(survey, "a>small");
    survey->cloud.has_scheduler = true;
    assert_plan(survey, "a>large");
}

static void
test_a_host_at_the_gates_yields_to_equals(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *held = add_failed(survey, "f1");
    MskInstance *first = add_instance(held, "a", 60, 0);

    (void) add_instance(add_failed(survey, "f2"), "b", 60, 0);
    (void) add_host(survey, "t", 100);
    assert_plan(survey, "a>t b!no_room");
    held->is_at_gates = true;
    assert_plan(survey, "b>t a!no_room");
    first->priority = 1;
    assert_plan(survey, "a>t b!no_room");
}

static void
test_only_a_scheduler_leaves_the_segment(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);

    (void) add_instance(add_failed(survey, "f"), "a", 1, 0);
    g_clear_pointer(&add_host(survey, "far", 100)->segment_uuid, g_free);
    assert_plan(survey, "a!no_host");
    survey->cloud.has_scheduler = true;
    assert_plan(survey, "a>far");
}

static void
test_zones(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *failed = add_failed(survey, "f");
    MskTarget *near = add_host(survey, "near", 10);
    MskInstance *instance = add_instance(failed, "a", 10, 0);

    failed->zone = g_strdup("z1");
    near->zone = g_strdup("z1");
    add_host(survey, "far", 100)->zone = g_strdup("z2");
    assert_plan(survey, "a>near");
    instance->needs.of[MSK_AMOUNT_MEMORY_MIB] = 11;
    assert_plan(survey, "a>far?zone");
    instance->is_pin_known = true;
    assert_plan(survey, "a>far");
    instance->zone = "z1";
    assert_plan(survey, "a!no_room");
    near->is_usable = false;
    assert_plan(survey, "a!zone");
}

static void
test_groups(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskGroup *group = msk_survey_add_group(survey, "g", MSK_GROUP_ANTI_AFFINITY, 1);
    MskTarget *first = add_failed(survey, "f1");
    MskTarget *second = add_failed(survey, "f2");
    MskTarget *large = add_host(survey, "large", 100);

    (void) add_host(survey, "small", 10);
    msk_group_add(group, "a", add_instance(first, "a", 1, 0), first);
    msk_group_add(group, "b", add_instance(second, "b", 1, 0), second);
    assert_plan(survey, "a>large b>small");
    group->policy = MSK_GROUP_AFFINITY;
    assert_plan(survey, "a!affinity b!affinity");
    msk_group_add(group, "c", NULL, large);
    assert_plan(survey, "a>large b>large");
    group->policy = MSK_GROUP_ANTI_AFFINITY;
    assert_plan(survey, "a>small b!anti_affinity");
    group->max_per_host = 2;
    assert_plan(survey, "a>large b>small");
}

static void
test_reserved_hosts(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *first = add_failed(survey, "f1");
    MskTarget *second = add_failed(survey, "f2");

    (void) add_reserved(survey, "tiny", 1);
    (void) add_reserved(survey, "spare", 25);
    (void) add_host(survey, "any", 10);
    (void) add_instance(first, "a", 10, 0);
    (void) add_instance(first, "b", 10, 0);
    (void) add_instance(second, "c", 2, 0);
    assert_plan(survey, "a>any b!no_room c!no_room");
    first->ways[1] = second->ways[1] = MSK_WAY_RESERVED;
    assert_plan(survey, "a>any b>spare c!no_room");
    first->ways[0] = second->ways[0] = MSK_WAY_RESERVED;
    first->ways[1] = second->ways[1] = MSK_WAY_ANY_HOST;
    assert_plan(survey, "a>spare b>spare c>any");
}

static void
test_a_member_gets_its_only_host(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskGroup *group = msk_survey_add_group(survey, "g", MSK_GROUP_ANTI_AFFINITY, 1);
    MskTarget *failed = add_failed(survey, "f");

    (void) add_host(survey, "large", 12);
    msk_group_add(group, "c", NULL, add_host(survey, "small", 10));
    (void) add_instance(failed, "a", 10, 1);
    msk_group_add(group, "b", add_instance(failed, "b", 10, 0), failed);
    assert_plan(survey, "a>small b>large");
}

static void
test_a_host_on_maintenance_comes_last(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *failed = add_failed(survey, "f");

    add_host(survey, "busy", 100)->drawback = MSK_REASON_ONLY_MAINTENANCE;
    (void) add_host(survey, "t", 10);
    (void) add_reserved(survey, "spare", 10);
    (void) add_instance(failed, "a", 10, 0);
    (void) add_instance(failed, "b", 10, 0);
    (void) add_instance(failed, "c", 10, 0);
    failed->ways[1] = MSK_WAY_RESERVED;
    assert_plan(survey, "a>t b>spare c>busy?only_maintenance");
    survey->cloud.spares_last_resort = true;
    assert_plan(survey, "a>t b>spare c!no_room");
}

static void
test_an_exclusion_comes_before_the_hosts_obstacle(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *failed = add_failed(survey, "f");

    (void) add_host(survey, "t", 10);
    add_instance(failed, "a", 10, 0)->obstacle = MSK_REASON_EXCLUDED_PROJECT;
    add_instance(failed, "b", 10, 0)->obstacle = MSK_REASON_VTPM;
    add_instance(failed, "c", 10, 0)->doubt = MSK_REASON_NUMA;
    assert_plan(survey, "a!excluded b!vtpm c>t?numa");
    failed->obstacle = MSK_REASON_NO_SEGMENT;
    assert_plan(survey, "a!excluded b!no_segment c!no_segment");
}

static void
test_tolerated_failures(void)
{
    static const char *const names[] = {"a", "b", "c", "d", "e", "f"};
    static const struct {
        int64_t free_mib;
        unsigned n_placed;
    } rows[] = {{9, 0}, {10, 3}, {20, 4}, {49, 4}, {50, 5}};

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);

        for (size_t k = 0; k < G_N_ELEMENTS(names); k++) {
            MskTarget *host = add_host(survey, names[k], rows[i].free_mib);

            (void) add_instance(host, names[k], 10, 0);
            add_instance(host, "stays", 0, 0)->obstacle = MSK_REASON_VTPM;
        }
        g_autoptr(GArray) verdicts = msk_forecast_each_host(&survey->cloud);
        g_autoptr(GPtrArray) segments = msk_forecast_segments(&survey->cloud, verdicts);

        g_assert_cmpuint(verdicts->len, ==, 2 * G_N_ELEMENTS(names));
        g_assert_cmpuint(((const MskSegmentForecast *) segments->pdata[0])->n_placed, ==,
                         rows[i].n_placed);
        /* Four of the six hosts are a majority. */
        g_assert_cmpuint(((const MskSegmentForecast *) segments->pdata[0])->n_tolerated, ==,
                         MIN(rows[i].n_placed, 2));
    }
}

static unsigned
count_placed(const MskSurvey *survey, bool *ret_is_lower_bound)
{
    g_autoptr(GArray) verdicts = msk_forecast_each_host(&survey->cloud);
    g_autoptr(GPtrArray) segments = msk_forecast_segments(&survey->cloud, verdicts);
    const MskSegmentForecast *segment = g_ptr_array_index(segments, 0);

    *ret_is_lower_bound = segment->is_lower_bound;
    return segment->n_placed;
}

/* The database fits on one other host, and both are small. */
static void
test_small_hosts_can_be_the_limit(void)
{
    static const unsigned sizes[] = {7, 300};

    for (size_t i = 0; i < G_N_ELEMENTS(sizes); i++) {
        g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
        bool is_lower_bound = false;

        (void) add_instance(add_host(survey, "a", 0), "db", 50, 0);
        (void) add_host(survey, "b", 50);
        for (unsigned k = 2; k < sizes[i]; k++) {
            g_autofree char *name = g_strdup_printf("c%u", k);
            MskTarget *host = add_host(survey, name, 45);

            (void) add_instance(host, "web", 10, 0);
        }
        g_assert_cmpuint(count_placed(survey, &is_lower_bound), ==, 1);
        g_assert_cmpint(is_lower_bound, ==, i > 0);
    }
}

/* Half of the hosts could take the instances of the others. */
static void
test_the_bound_is_near_the_truth(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    bool is_lower_bound = false;

    for (unsigned i = 0; i < 200; i++) {
        g_autofree char *name = g_strdup_printf("h%u", i);
        MskTarget *host = add_host(survey, name, 100);

        host->free.of[MSK_AMOUNT_DISK_GIB] = i == 0 ? 1000000 : 1000;
        for (unsigned k = 0; k < 10; k++) {
            add_instance(host, "web", 10, 0)->needs.of[MSK_AMOUNT_DISK_GIB] = 10;
        }
    }
    survey->cloud.has_scheduler = true;
    unsigned n = count_placed(survey, &is_lower_bound);

    g_assert_cmpuint(n, >=, 90);
    g_assert_cmpuint(n, <=, 100);
    g_assert_true(is_lower_bound);
}

/* Hosts differ in two amounts and in their zones, some instances are in a group or need traits, and
 * some clouds have reserved hosts. */
static void
add_random_hosts(MskSurvey *survey, GRand *random, GPtrArray *hosts)
{
    static const MskWay ways[][2] = {{MSK_WAY_ANY_HOST},
                                     {MSK_WAY_ANY_HOST},
                                     {MSK_WAY_RESERVED},
                                     {MSK_WAY_RESERVED, MSK_WAY_ANY_HOST}};
    const MskWay *way = ways[g_rand_int_range(random, 0, G_N_ELEMENTS(ways))];
    MskGroup *group = msk_survey_add_group(survey, "group", MSK_GROUP_ANTI_AFFINITY, 1);
    int n_zones = g_rand_int_range(random, 1, 3);

    static uint8_t mismatches[] = {0, MSK_WRONG_TRAITS, 0, MSK_OUTSIDE_AGGREGATE,
                                   0, MSK_WRONG_TRAITS};
    static const MskEligibility few = {.n_hosts = G_N_ELEMENTS(mismatches),
                                       .mismatches = mismatches};

    survey->cloud.has_scheduler = true;
    for (unsigned i = 0; i < 10; i++) {
        g_autofree char *name = g_strdup_printf("h%u", i);
        int64_t free_mib = g_rand_int_range(random, 10, 150);
        MskTarget *host =
            i < 7 ? add_host(survey, name, free_mib) : add_reserved(survey, name, free_mib);

        memcpy(host->ways, way, sizeof host->ways);
        host->free.of[MSK_AMOUNT_VCPUS] = g_rand_int_range(random, 4, 60);
        host->zone = i < 7 ? g_strdup_printf("z%d", g_rand_int_range(random, 0, n_zones)) : NULL;
        for (int k = i < 7 ? g_rand_int_range(random, 1, 4) : 0; k > 0; k--) {
            MskInstance *one = add_instance(host, "web", g_rand_int_range(random, 1, 20), 0);

            one->needs.of[MSK_AMOUNT_VCPUS] = g_rand_int_range(random, 0, 8);
            one->eligibility = g_rand_int_range(random, 0, 8) == 0 ? &few : NULL;
            if (k == 1 && g_rand_int_range(random, 0, 4) == 0) {
                msk_group_add(group, one->uuid, one, host);
            }
        }
        if (i < 7) {
            g_ptr_array_add(hosts, host);
        }
    }
}

static bool
are_all_placed(const MskCloud *cloud, const GPtrArray *hosts, unsigned set)
{
    g_autoptr(GPtrArray) failed = g_ptr_array_new();
    bool are_placed = true;

    for (unsigned i = 0; i < hosts->len; i++) {
        if ((set & 1U << i) != 0) {
            g_ptr_array_add(failed, g_ptr_array_index(hosts, i));
        }
    }
    g_autoptr(GArray) verdicts = msk_plan(cloud, failed);

    for (unsigned i = 0; i < verdicts->len; i++) {
        are_placed = are_placed && !msk_verdict_lacks_host(&g_array_index(verdicts, MskVerdict, i));
    }
    return are_placed;
}

/* The forecast skips the sets that the bound covers, so a bound that is too high shows here. */
static void
test_every_set_of_hosts_is_covered(void)
{
    for (unsigned seed = 0; seed < 300; seed++) {
        g_autoptr(GRand) random = g_rand_new_with_seed(seed);
        g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
        g_autoptr(GPtrArray) hosts = g_ptr_array_new();
        bool is_lower_bound = false;

        add_random_hosts(survey, random, hosts);
        unsigned n_true = hosts->len;

        for (unsigned set = 1; set < 1U << hosts->len; set++) {
            unsigned n = (unsigned) __builtin_popcount(set);

            n_true = n <= n_true && !are_all_placed(&survey->cloud, hosts, set) ? n - 1 : n_true;
        }
        g_test_message("seed %u", seed);
        unsigned n_shown = count_placed(survey, &is_lower_bound);

        g_assert_cmpuint(n_shown, <=, n_true);
        /* With reserved hosts, the forecast also tries other orders of the failures. */
        g_assert_true(n_shown == n_true ||
                      ((const MskTarget *) hosts->pdata[0])->ways[0] == MSK_WAY_RESERVED);
    }
}

static void
test_what_is_left_is_counted_at_the_end(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *failed = add_failed(survey, "f");

    add_host(survey, "a", 100);
    add_instance(failed, "big", 200, 1);
    add_instance(failed, "small", 90, 0);
    g_autoptr(GArray) verdicts = msk_survey_plan(survey);

    g_assert_cmpint(g_array_index(verdicts, MskVerdict, 0).most_free_mib, ==, 10);
}

/* @hosts: a letter for each host: o for outside the aggregate, t for the wrong traits. */
static const MskEligibility *
add_eligibility(MskSurvey *survey, const char *hosts)
{
    MskEligibility *eligibility = msk_survey_add_eligibility(survey, NULL);

    for (unsigned i = 0; hosts[i] != '\0'; i++) {
        eligibility->mismatches[i] = hosts[i] == 'o'   ? MSK_OUTSIDE_AGGREGATE
                                     : hosts[i] == 't' ? MSK_WRONG_TRAITS
                                                       : 0;
        eligibility->n_eligible -= hosts[i] != '-' ? 1 : 0;
        eligibility->has_aggregate |= hosts[i] == 'o';
    }
    return eligibility;
}

static void
test_aggregates_and_traits(void)
{
    static const struct {
        const char *hosts;
        int64_t small_mib;
        int64_t large_mib;
        const char *plan;
    } rows[] = {
        {"--o", 60, 200, "tied>small plain>large"},
        {"--t", 60, 200, "tied>small plain>large"},
        {"--o", 50, 200, "tied>large?aggregate plain>large"},
        {"--o", 50, 100, "tied!no_room plain>large"}, /* a doubt takes no room that is sure */
        {"--t", 50, 200, "tied!no_room plain>large"},
        {"-oo", 60, 200, "tied>large?aggregate plain>large"},
        {"-tt", 60, 200, "tied!traits plain>large"},
        {"-ot", 60, 200, "tied>small?aggregate plain>large"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
        MskTarget *failed = add_failed(survey, "f");

        (void) add_host(survey, "small", rows[i].small_mib);
        (void) add_host(survey, "large", rows[i].large_mib);
        add_instance(failed, "tied", 60, 1)->eligibility = add_eligibility(survey, rows[i].hosts);
        (void) add_instance(failed, "plain", 60, 0);
        assert_plan(survey, rows[i].plan);
    }
}

static void
test_others_give_way_in_an_aggregate(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *failed = add_failed(survey, "f");

    (void) add_host(survey, "inside", 100);
    (void) add_host(survey, "outside", 60);
    (void) add_instance(failed, "plain", 60, 1);
    add_instance(failed, "tied", 60, 0)->eligibility = add_eligibility(survey, "--o");
    assert_plan(survey, "plain>outside tied>inside");
}

static void
test_a_reserved_host_outside_the_aggregate(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *failed = add_failed(survey, "f");
    MskTarget *first = add_reserved(survey, "r1", 200);

    (void) add_reserved(survey, "r2", 200);
    failed->ways[0] = MSK_WAY_RESERVED;
    add_instance(failed, "tied", 60, 0)->eligibility = add_eligibility(survey, "-o-");
    assert_plan(survey, "tied>r2");
    add_instance(failed, "plain", 60, 0)->eligibility = NULL;
    assert_plan(survey, "plain>r1 tied>r1?aggregate");
    first->joins_aggregates = true;
    assert_plan(survey, "plain>r1 tied>r1");
}

static void
test_a_refusal_beats_the_guess(void)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *failed = add_failed(survey, "f");
    MskTarget *freed = add_host(survey, "freed", 60);

    (void) add_host(survey, "empty", 100);
    add_instance(failed, "db", 60, 1)->is_refused = true;
    (void) add_instance(failed, "web", 70, 0);
    assert_plan(survey, "db>freed?refused web>empty");
    g_ptr_array_remove_index(failed->instances, 1);
    assert_plan(survey, "db>empty?refused");
    freed->kept = (MskRoomChoice){.instance_uuid = g_strdup("db"), .host = g_strdup("freed")};
    assert_plan(survey, "db>freed");
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/planner/order", test_the_order_of_instances);
    g_test_add_func("/planner/metadata", test_what_the_metadata_say);
    g_test_add_func("/planner/spread", test_instances_are_spread);
    g_test_add_func("/planner/priority", test_priority_holds_across_hosts);
    g_test_add_func("/planner/choice", test_the_host_with_most_memory_is_chosen);
    g_test_add_func("/planner/turns", test_members_that_fail_take_turns);
    g_test_add_func("/planner/names", test_a_host_has_one_domain_of_a_name);
    g_test_add_func("/planner/gates", test_a_host_at_the_gates_yields_to_equals);
    g_test_add_func("/planner/segments", test_only_a_scheduler_leaves_the_segment);
    g_test_add_func("/planner/zones", test_zones);
    g_test_add_func("/planner/groups", test_groups);
    g_test_add_func("/planner/reserved", test_reserved_hosts);
    g_test_add_func("/planner/only_host", test_a_member_gets_its_only_host);
    g_test_add_func("/planner/last_resort", test_a_host_on_maintenance_comes_last);
    g_test_add_func("/planner/obstacles", test_an_exclusion_comes_before_the_hosts_obstacle);
    g_test_add_func("/planner/tolerated", test_tolerated_failures);
    g_test_add_func("/planner/small_hosts", test_small_hosts_can_be_the_limit);
    g_test_add_func("/planner/bound", test_the_bound_is_near_the_truth);
    g_test_add_func("/planner/every_set", test_every_set_of_hosts_is_covered);
    g_test_add_func("/planner/what_is_left_is_counted_at_the_end",
                    test_what_is_left_is_counted_at_the_end);
    g_test_add_func("/planner/aggregates_and_traits", test_aggregates_and_traits);
    g_test_add_func("/planner/aggregate_is_spared", test_others_give_way_in_an_aggregate);
    g_test_add_func("/planner/reserved_outside", test_a_reserved_host_outside_the_aggregate);
    g_test_add_func("/planner/refusal", test_a_refusal_beats_the_guess);
    return g_test_run();
}
