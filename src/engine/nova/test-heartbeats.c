/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/heartbeats.h"

#include "compute/cloud_records.h"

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

    self->host = g_strdup(host);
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
        MskHostLife life; /* of a, at the last look */
    } table[] = {
        {"it is up", {{1, 5, 5, 'u', 'u'}}, MSK_LIFE_ALIVE},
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
        g_autofree char *reason = NULL;
        int64_t last_us = 0;

        g_test_message("%s", table[i].what);
        for (size_t j = 0; j < G_N_ELEMENTS(table[i].looks) && table[i].looks[j].at_s > 0; j++) {
            look(heartbeats, &table[i].looks[j]);
            last_us = table[i].looks[j].at_s * S;
        }
        g_assert_cmpint(msk_heartbeats_judge(heartbeats, "a", SILENCE_US, last_us, &reason), ==,
                        table[i].life);
        g_assert_nonnull(reason);
        msk_heartbeats_free(heartbeats);
    }
}

static void
test_a_host_without_a_service_is_unknown(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();
    g_autofree char *reason = NULL;

    g_assert_cmpint(msk_heartbeats_judge(heartbeats, "a", SILENCE_US, S, &reason), ==,
                    MSK_LIFE_UNKNOWN);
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

static void
test_how_long_a_host_lives(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();

    live(heartbeats, 1, 100);
    g_assert_cmpint(msk_heartbeats_life(heartbeats, "a", 100 * S), ==, 90 * S);
    g_assert_cmpint(msk_heartbeats_life(heartbeats, "a", 200 * S), ==, -1);
    g_assert_cmpuint(msk_heartbeats_count(heartbeats, "a", 80 * S), ==, 3);
    g_assert_cmpint(msk_heartbeats_life(heartbeats, "b", 100 * S), ==, -1);
    /* It is started again within 40 s: that is another life, though Nova has noticed nothing. */
    live(heartbeats, 140, 170);
    g_assert_cmpint(msk_heartbeats_life(heartbeats, "a", 170 * S), ==, 30 * S);
    msk_heartbeats_free(heartbeats);
}

static void
test_our_own_change_is_no_heartbeat(void)
{
    MskHeartbeats *heartbeats = msk_heartbeats_new();

    look(heartbeats, &(Look){1, 1, 1, 'd', 'u'});
    msk_heartbeats_expect(heartbeats, "a");
    look(heartbeats, &(Look){2, 2, 1, 'f', 'u'});
    g_assert_cmpuint(msk_heartbeats_count(heartbeats, "a", 0), ==, 0);
    look(heartbeats, &(Look){3, 3, 1, 'f', 'u'});
    g_assert_cmpuint(msk_heartbeats_count(heartbeats, "a", 0), ==, 1);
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
    g_test_add_func("/heartbeats/how_long_a_host_lives", test_how_long_a_host_lives);
    g_test_add_func("/heartbeats/our_own_change_is_no_heartbeat",
                    test_our_own_change_is_no_heartbeat);
    return g_test_run();
}
