/* SPDX-License-Identifier: Apache-2.0 */
#include "compute/nova_client.h"
#include "engine/nova/heartbeats.h"

#include "compute/cloud_records.h"
#include "store/tables/host.h"

#define S          INT64_C(1000000)
#define SILENCE_US (60 * S)

/* Two hosts as Nova shows them at one moment. */
typedef struct {
    int64_t at_s;
    int64_t stamp_a; /* the time in the row of a */
    int64_t stamp_b;
    char state_a; /* u: up, d: down, f: forced down */
    char state_b; /* or -: its cell does not answer */
} Look;

static MskComputeService *
service(const char *host, int64_t stamp, char state)
{
    MskComputeService *self = g_new0(MskComputeService, 1);

    self->id = g_strdup(host);
    self->host = g_strdup(host);
    self->binary =
        g_strdup(g_str_has_prefix(host, "control") ? MSK_NOVA_CONDUCTOR : MSK_NOVA_COMPUTE);
    self->updated_us = stamp * S;
    self->up = state == 'u';
    self->forced_down = state == 'f';
    return self;
}

static void
look(MskHeartbeats *heartbeats, const Look *at)
{
    g_autoptr(GPtrArray) services =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_compute_service_free);

    g_ptr_array_add(services, service("a", at->stamp_a, at->state_a));
    g_ptr_array_add(services, service("control", at->at_s, 'u'));
    if (at->state_b != '-') {
        g_ptr_array_add(services, service("b", at->stamp_b, at->state_b));
    }
    msk_heartbeats_add(heartbeats, services, at->at_s * S);
}

static void
test_when_a_host_is_known_to_be_dead(void)
{
    static const struct {
        const char *what;
        Look looks[6];
        MskLiveness life; /* of a, at the last look */
    } table[] = {
        {"it is up", {{1, 5, 5, 'u', 'u'}}, MSK_LIFE_UP},
        {"down, and b was not seen to report yet", {{1, 5, 70, 'd', 'u'}}, MSK_LIFE_SILENT},
        {"down, while b reports", {{1, 5, 70, 'd', 'u'}, {9, 5, 80, 'd', 'u'}}, MSK_LIFE_DEAD},
        {"b has reported, and nothing is known of it now",
         {{1, 5, 5, 'u', 'u'}, {9, 5, 15, 'u', 'u'}, {90, 5, 0, 'd', '-'}},
         MSK_LIFE_SILENT},
        {"all are down: RabbitMQ, more likely",
         {{1, 5, 5, 'd', 'd'}, {90, 5, 5, 'd', 'd'}},
         MSK_LIFE_SILENT},
        {"RabbitMQ is back, and b was the first to report again",
         {{1, 5, 5, 'd', 'd'}, {9, 5, 99, 'd', 'u'}},
         MSK_LIFE_SILENT},
        {"a has not come back for a minute since",
         {{1, 5, 5, 'd', 'd'}, {9, 5, 99, 'd', 'u'}, {70, 5, 155, 'd', 'u'}},
         MSK_LIFE_DEAD},
        {"forced down a moment ago", {{1, 5, 5, 'f', 'u'}, {20, 5, 25, 'f', 'u'}}, MSK_LIFE_SILENT},
        {"forced down, and silent for a minute",
         {{1, 5, 5, 'f', 'u'}, {20, 5, 25, 'f', 'u'}, {62, 5, 65, 'f', 'u'}},
         MSK_LIFE_DEAD},
        {"forced down, and it reports",
         {{1, 5, 5, 'f', 'u'}, {20, 25, 25, 'f', 'u'}, {62, 65, 65, 'f', 'u'}},
         MSK_LIFE_SILENT},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        MskHeartbeats *heartbeats = msk_heartbeats_new();
        int64_t last_us = 0;

        g_test_message("%s", table[i].what);
        for (size_t j = 0; j < G_N_ELEMENTS(table[i].looks) && table[i].looks[j].at_s > 0; j++) {
            look(heartbeats, &table[i].looks[j]);
            last_us = table[i].looks[j].at_s * S;
        }
        MskLife life = msk_heartbeats_judge(heartbeats, "a", SILENCE_US, last_us);

        g_assert_cmpint(life.verdict, ==, table[i].life);
        g_assert_nonnull(life.reason);
        msk_heartbeats_free(heartbeats);
    }
}

/* Host a has been down since its heartbeat at 1000, and b reports. */
static void
test_only_a_heartbeat_of_the_same_cell_counts(void)
{
    static const struct {
        const char *what;
        const char *segment_of_b;
        int64_t stamps[2]; /* of a second conductor; 0: there is none */
        MskLiveness life;
    } table[] = {
        {"one conductor means one cell", "other", {0, 0}, MSK_LIFE_DEAD},
        {"b may be in another cell", "other", {1070, 1080}, MSK_LIFE_SILENT},
        {"b is in the same segment", "own", {1070, 1080}, MSK_LIFE_DEAD},
        {"a conductor stopped at the same time", "own", {1004, 1004}, MSK_LIFE_SILENT},
        {"a conductor was retired long ago", "own", {5, 5}, MSK_LIFE_DEAD},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        MskHeartbeats *heartbeats = msk_heartbeats_new();
        g_autoptr(GPtrArray) hosts = g_ptr_array_new_with_free_func((GDestroyNotify) msk_host_free);

        g_test_message("%s", table[i].what);
        for (int64_t k = 0; k < 2; k++) {
            g_autoptr(GPtrArray) services =
                g_ptr_array_new_with_free_func((GDestroyNotify) msk_compute_service_free);
            MskHost *host = g_new0(MskHost, 1);

            host->name = g_strdup(k == 0 ? "a" : "b");
            host->failover_segment_id = g_strdup(k == 0 ? "own" : table[i].segment_of_b);
            g_ptr_array_add(hosts, host);
            g_ptr_array_add(services, service("a", 1000, 'd'));
            g_ptr_array_add(services, service("b", 1070 + 10 * k, 'u'));
            g_ptr_array_add(services, service("control1", 1070 + 10 * k, 'u'));
            if (table[i].stamps[k] != 0) {
                g_ptr_array_add(services, service("control2", table[i].stamps[k], 'u'));
            }
            msk_heartbeats_add(heartbeats, services, (1 + 10 * k) * S);
        }
        g_assert_cmpint(msk_heartbeats_needs_segments(heartbeats, "a", 11 * S), ==,
                        table[i].stamps[0] != 0);
        msk_heartbeats_set_segments(heartbeats, hosts, 11 * S);
        g_assert_cmpint(msk_heartbeats_judge(heartbeats, "a", SILENCE_US, 11 * S).verdict, ==,
                        table[i].life);
        msk_heartbeats_free(heartbeats);
    }
}

static void
test_a_host_without_a_service_is_unknown(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();

    g_assert_cmpint(msk_heartbeats_judge(heartbeats, "a", SILENCE_US, S).verdict, ==,
                    MSK_LIFE_NO_SERVICE);
    msk_heartbeats_free(heartbeats);
}

/* Looks every second at a host that reports every 10 s. */
static void
live(MskHeartbeats *heartbeats, int64_t from_s, int64_t to_s)
{
    for (int64_t now_s = from_s; now_s <= to_s; now_s++) {
        look(heartbeats, &(Look){now_s, now_s / 10 * 10, 1, 'u', 'u'});
    }
}

static MskLife
life_of(MskHeartbeats *heartbeats, const char *host, int64_t now_s)
{
    return msk_heartbeats_judge(heartbeats, host, SILENCE_US, now_s * S);
}

static void
test_signs_of_life(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();

    live(heartbeats, 1, 15);
    g_assert_cmpint(life_of(heartbeats, "a", 15).signs, ==, MSK_SIGNS_UNKNOWN);
    live(heartbeats, 16, 105);
    MskLife life = life_of(heartbeats, "a", 105);

    g_assert_cmpint(life.signs, ==, MSK_SIGNS_STEADY);
    g_assert_cmpint(life.alive_after_us, ==, 99 * S);
    g_assert_cmpint(life.silent_since_us, ==, 100 * S);
    g_assert_cmpint(life.checked_us, ==, 105 * S);
    g_assert_cmpint(life_of(heartbeats, "b", 105).signs, ==, MSK_SIGNS_STOPPED);
    g_assert_cmpint(life_of(heartbeats, "b", 105).alive_after_us, ==, 0);
    /* It is started again within 40 s: that is a break, though Nova has noticed nothing. */
    look(heartbeats, &(Look){135, 100, 1, 'u', 'u'});
    g_assert_cmpint(life_of(heartbeats, "a", 135).signs, ==, MSK_SIGNS_STOPPED);
    live(heartbeats, 140, 145);
    g_assert_cmpint(life_of(heartbeats, "a", 145).signs, ==, MSK_SIGNS_UNKNOWN);
    live(heartbeats, 146, 150);
    g_assert_cmpint(life_of(heartbeats, "a", 150).signs, ==, MSK_SIGNS_STEADY);
    msk_heartbeats_free(heartbeats);
}

/* The service of a at one poll. */
typedef struct {
    int64_t at_s;
    int64_t stamp;
    char state;
    const char *reason; /* (nullable) NULL: it is enabled */
} Row;

static void
poll_row(MskHeartbeats *heartbeats, const Row *row)
{
    g_autoptr(GPtrArray) services =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_compute_service_free);
    MskComputeService *a = service("a", row->stamp, row->state);

    a->enabled = row->reason == NULL;
    a->disabled_reason = g_strdup(row->reason);
    g_ptr_array_add(services, a);
    msk_heartbeats_add(heartbeats, services, row->at_s * S);
}

static void
test_an_edit_is_no_heartbeat(void)
{
    static const struct {
        const char *what;
        Row rows[5];
        int64_t alive_after_s;
        int64_t silent_since_s;
        bool is_undecided;
    } table[] = {
        {"disabled", {{1, 1, 'u', NULL}, {5, 4, 'u', "x"}}, 0, 5, false},
        {"enabled", {{1, 1, 'f', "x"}, {5, 4, 'f', NULL}}, 0, 5, false},
        {"another reason, twice",
         {{1, 1, 'f', "x"}, {5, 4, 'f', "y"}, {9, 8, 'f', "z"}},
         0,
         9,
         false},
        {"the same reason again writes nothing", {{1, 1, 'f', "x"}, {5, 1, 'f', "x"}}, 0, 1, false},
        {"forced down", {{1, 1, 'u', NULL}, {5, 4, 'f', NULL}}, 0, 5, false},
        {"no longer forced down, and Nova's minute is not over",
         {{1, 1, 'f', NULL}, {5, 4, 'u', NULL}},
         0,
         5,
         false},
        {"an edit that was undone", {{1, 1, 'f', "x"}, {5, 4, 'f', "x"}}, 0, 5, true},
        {"and nothing has followed",
         {{1, 1, 'f', "x"}, {5, 4, 'f', "x"}, {25, 4, 'f', "x"}},
         0,
         5,
         false},
        {"two of them, far apart",
         {{1, 1, 'f', "x"}, {5, 4, 'f', "x"}, {70, 4, 'f', "x"}, {75, 74, 'f', "x"}},
         0,
         75,
         true},
        {"one of them, right after its last heartbeat",
         {{1, 1, 'u', NULL}, {5, 4, 'u', NULL}, {6, 6, 'f', "x"}, {9, 8, 'f', "x"}},
         1,
         9,
         true},
        {"it reports while it is forced down",
         {{1, 1, 'f', "x"}, {5, 4, 'f', "x"}, {15, 14, 'f', "x"}},
         5,
         15,
         false},
        {"it is up and reports", {{1, 1, 'u', "x"}, {5, 4, 'u', "x"}}, 1, 5, false},
        {"it has come up, and was edited as well",
         {{1, 1, 'd', NULL}, {5, 4, 'u', "x"}},
         1,
         5,
         false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        MskHeartbeats *heartbeats = msk_heartbeats_new();
        const Row *row = table[i].rows;

        g_test_message("%s", table[i].what);
        for (; row->at_s > 0; row++) {
            poll_row(heartbeats, row);
        }
        MskLife life = life_of(heartbeats, "a", row[-1].at_s);

        g_assert_cmpint(life.alive_after_us, ==, table[i].alive_after_s * S);
        g_assert_cmpint(life.silent_since_us, ==, table[i].silent_since_s * S);
        g_assert_cmpint(life.is_undecided, ==, table[i].is_undecided);
        msk_heartbeats_free(heartbeats);
    }
}

static void
test_an_edit_does_not_revive_steady_signs(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();

    live(heartbeats, 1, 35);
    look(heartbeats, &(Look){100, 30, 1, 'd', 'u'});
    look(heartbeats, &(Look){101, 101, 1, 'f', 'u'});
    g_assert_cmpint(life_of(heartbeats, "a", 101).signs, ==, MSK_SIGNS_UNKNOWN);
    msk_heartbeats_free(heartbeats);
}

static void
test_our_own_change_does_not_interrupt_the_silence(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();
    g_autoptr(MskComputeService) changed = service("a", 2, 'f');

    look(heartbeats, &(Look){1, 1, 1, 'd', 'u'});
    msk_heartbeats_changed(heartbeats, changed, 2 * S);
    look(heartbeats, &(Look){3, 2, 1, 'f', 'u'});
    g_assert_cmpint(life_of(heartbeats, "a", 3).alive_after_us, ==, 0);
    g_assert_cmpint(life_of(heartbeats, "a", 3).silent_since_us, ==, 1 * S);
    msk_heartbeats_free(heartbeats);
}

static void
test_an_expired_entry_of_memcached_does_not_interrupt_the_silence(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();

    look(heartbeats, &(Look){1000, 995, 995, 'u', 'u'});
    look(heartbeats, &(Look){1050, 995, 1045, 'u', 'u'});
    look(heartbeats, &(Look){1060, 7, 1055, 'd', 'u'});
    g_assert_cmpint(life_of(heartbeats, "a", 1060).silent_since_us, ==, 1000 * S);
    g_assert_false(life_of(heartbeats, "a", 1060).is_undecided);
    msk_heartbeats_free(heartbeats);
}

/* Otherwise the host would be overdue before every second heartbeat, for good. */
static void
test_a_late_heartbeat_is_forgotten(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();

    for (int64_t at_s = 1000; at_s <= 1200; at_s += 4) {
        int64_t stamp = at_s - at_s % 10;

        if (stamp == 1030) {
            stamp = at_s < 1035 ? 1020 : 1035;
        }
        look(heartbeats, &(Look){at_s, stamp, stamp, 'u', 'u'});
        if (at_s == 1040) {
            g_assert_cmpint(life_of(heartbeats, "a", at_s).interval_us, ==, 4 * S);
        }
    }
    g_assert_cmpint(life_of(heartbeats, "a", 1200).interval_us, ==, 8 * S);
    msk_heartbeats_free(heartbeats);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/heartbeats/when_a_host_is_known_to_be_dead",
                    test_when_a_host_is_known_to_be_dead);
    g_test_add_func("/heartbeats/a_host_without_a_service_is_unknown",
                    test_a_host_without_a_service_is_unknown);
    g_test_add_func("/heartbeats/only_a_heartbeat_of_the_same_cell_counts",
                    test_only_a_heartbeat_of_the_same_cell_counts);
    g_test_add_func("/heartbeats/signs_of_life", test_signs_of_life);
    g_test_add_func("/heartbeats/an_edit_is_no_heartbeat", test_an_edit_is_no_heartbeat);
    g_test_add_func("/heartbeats/an_edit_does_not_revive_steady_signs",
                    test_an_edit_does_not_revive_steady_signs);
    g_test_add_func("/heartbeats/our_own_change_does_not_interrupt_the_silence",
                    test_our_own_change_does_not_interrupt_the_silence);
    g_test_add_func("/heartbeats/an_expired_entry_of_memcached_does_not_interrupt_the_silence",
                    test_an_expired_entry_of_memcached_does_not_interrupt_the_silence);
    g_test_add_func("/heartbeats/a_late_heartbeat_is_forgotten",
                    test_a_late_heartbeat_is_forgotten);
    return g_test_run();
}
