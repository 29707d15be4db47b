/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_pings.h"

#include <string.h>
#include <sys/socket.h>

#include "base/error.h"
#include "simulated_check_ins.h"
#include "simulation.h"
#include "store/records/monitors/monitors.h"
#include "system/ping.h"

#define FIRST_BYTE 10 /* of the addresses of the first host */
/* A kernel that boots answers this long before the host's services are up. */
#define KERNEL_LEAD_US (30 * SECOND)
#define PACKET_LOSS    0.3

SimPings pings;

static MskAddressRange
address_of(const SimHost *host, bool is_storage)
{
    uint8_t last = (uint8_t) (FIRST_BYTE + (host - cloud.hosts));

    return is_storage ? (MskAddressRange){AF_INET, {198, 51, 100, last}, 32}
                      : (MskAddressRange){AF_INET, {192, 0, 2, last}, 32};
}

bool
sim_ping_address(const SimHost *host, MskAddressRange *ret)
{
    *ret = address_of(host, false);
    return !pings.are_off;
}

void
sim_pings_describe(const SimHost *host, MskCheckIn *check_in)
{
    if (!pings.are_off) {
        check_in->addresses = (MskHostAddresses){
            .first = address_of(host, false), .others = {address_of(host, true)}, .n_others = 1};
    }
}

void
sim_set_ping_path(const SimHost *host, SimPingPath path)
{
    static const char *const texts[] = {"arrive", "are often lost", "are blocked"};

    sim_log("pings to %s %s", host != NULL ? host->name : "all hosts", texts[path]);
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        pings.paths[i] = host == NULL || host == &cloud.hosts[i] ? path : pings.paths[i];
    }
}

bool
sim_loses_pings(const SimHost *host)
{
    unsigned cut_off = 0;

    for (unsigned i = 0; i < G_N_ELEMENTS(pings.engines); i++) {
        cut_off |= pings.engines[i].cut_off;
    }
    return !pings.are_off && (pings.paths[host - cloud.hosts] != SIM_PINGS_PASS ||
                              (cut_off & 1u << (host - cloud.hosts)) != 0);
}

/* ---- the network ------------------------------------------------------------------------- */

static bool
kernel_answers(const SimHost *host, bool is_storage)
{
    if (host->off && !(host->is_booting && !host->never_boots &&
                       sim_now_us() >= host->boots_at_us - KERNEL_LEAD_US)) {
        return false;
    }
    /* A scenario may end a freeze by starting the host's monitor. */
    return host->kernel == SIM_KERNEL_ANSWERS || !host->monitor_dead ||
           (host->kernel == SIM_KERNEL_ANSWERS_ELSEWHERE && is_storage);
}

static bool
gets_through(SimPingPath path)
{
    static GRand *packets;

    if (path != SIM_PINGS_LOSSY) {
        return path == SIM_PINGS_PASS;
    }
    packets = packets != NULL ? packets : g_rand_new_with_seed(1);
    return g_rand_double(packets) < (1 - PACKET_LOSS) * (1 - PACKET_LOSS);
}

bool __wrap_msk_ping_exchange(MskPinger *self, MskEcho *echoes, size_t n, int64_t wait_us,
                              GError **error);
bool
__wrap_msk_ping_exchange([[maybe_unused]] MskPinger *self, MskEcho *echoes, size_t n,
                         int64_t wait_us, GError **error)
{
    const SimMachine *machine = sim_machine();
    const SimPingEngine *engine = &pings.engines[machine->place];
    /* The host that an engine runs on has the same link as the engine. */
    bool has_link = machine->host == NULL || kernel_answers(machine->host, false);
    bool is_any_missed = false;

    for (size_t i = 0; i < n; i++) {
        unsigned index = echoes[i].address.bytes[3] - (unsigned) FIRST_BYTE;
        const SimHost *host = &cloud.hosts[index];

        echoes[i].is_own = host == machine->host;
        bool is_answered =
            echoes[i].is_own || (has_link && (engine->cut_off & 1u << index) == 0 &&
                                 kernel_answers(host, echoes[i].address.bytes[0] == 198) &&
                                 gets_through(pings.paths[index]));

        echoes[i].result = engine->is_forbidden ? MSK_ECHO_UNSENT
                           : is_answered        ? MSK_ECHO_ANSWERED
                                                : MSK_ECHO_MISSED;
        is_any_missed = is_any_missed || echoes[i].result == MSK_ECHO_MISSED;
    }
    if (is_any_missed) {
        sim_sleep(wait_us);
    }
    if (engine->is_forbidden && n > 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_DENIED,
                    "cannot open an ICMP socket: Permission denied");
        return false;
    }
    return true;
}

/* ---- scenarios --------------------------------------------------------------------------- */

static bool
is_true(const MskHostContact *contact, const char *word)
{
    const MskHostPing *ping = &contact->ping;
    const struct {
        const char *word;
        bool is_true;
    } all[] = {{"unwatched", ping->state == MSK_PING_UNWATCHED},
               {"watched", ping->state == MSK_PING_WATCHED},
               {"lost", ping->state == MSK_PING_LOST},
               {"dated", ping->answered_at.us != 0},
               {"found", ping->found_at.us != 0},
               {"peers", ping->peers_since.us != 0},
               {"elsewhere", ping->answers_elsewhere},
               {"left-elsewhere", ping->elsewhere_until.us != 0}};
    const struct {
        const char *word;
        MskRecordTime at;
    } times[] = {{"answered=", ping->answered_at},
                 {"found=", ping->found_at},
                 {"peers=", ping->peers_since}};

    for (size_t i = 0; i < G_N_ELEMENTS(all); i++) {
        if (g_str_equal(word, all[i].word)) {
            return all[i].is_true;
        }
    }
    for (size_t i = 0; i < G_N_ELEMENTS(times); i++) {
        if (g_str_has_prefix(word, times[i].word)) {
            int64_t at_us = sim_now_us() - msk_age_us(times[i].at, contact->now);
            int64_t wanted_us = g_ascii_strtoll(strchr(word, '=') + 1, NULL, 10) * SECOND;

            return ABS(at_us - wanted_us) <= 3 * SECOND / 2;
        }
    }
    g_error("'%s' is no word of expect-ping", word);
}

static void
check_host(const char *name, char **words)
{
    g_autoptr(MskHost) row = sim_host_row(name);
    g_autoptr(GHashTable) lost = NULL;
    MskHostContact contact;

    sim_stop_time(true);
    g_assert_true(msk_store_host_contact(sim_store(), row->uuid, &contact, NULL) == MSK_STORE_DONE);
    g_assert_true(msk_store_lost_hosts(sim_store(), &lost, NULL) == MSK_STORE_DONE);
    sim_stop_time(false);
    g_assert_true(g_hash_table_contains(lost, row->uuid) == (contact.ping.state == MSK_PING_LOST));
    for (; *words != NULL; words++) {
        bool is_negated = g_str_has_prefix(*words, "not-");

        if (!g_str_has_prefix(*words, "until=") &&
            is_true(&contact, *words + (is_negated ? strlen("not-") : 0)) == is_negated) {
            sim_fail("'%s' is not true of the pings of %s", *words, name);
        }
    }
}

/* @words: <host>,... <word>... [until=<seconds>] */
static void
check_pings(char **words)
{
    g_auto(GStrv) names = g_strsplit(words[0], ",", -1);
    const char *last = words[g_strv_length(words) - 1];
    int64_t until_us = g_str_has_prefix(last, "until=")
                           ? g_ascii_strtoll(strchr(last, '=') + 1, NULL, 10) * SECOND
                           : 0;

    do {
        for (char **name = names; *name != NULL; name++) {
            check_host(*name, words + 1);
        }
        sim_sleep(SECOND / 2);
    } while (sim_now_us() <= until_us);
}

static bool
happen_to_engine(unsigned place, const char *what, const char *argument)
{
    SimPingEngine *engine = &pings.engines[place];

    if (g_str_equal(what, "cut-off-from")) {
        g_auto(GStrv) names = g_strsplit(argument, ",", -1);

        for (char **name = names; *name != NULL; name++) {
            engine->cut_off |= 1u << (sim_find_host(*name) - cloud.hosts);
        }
    } else if (g_str_equal(what, "loses-link")) {
        engine->cut_off = UINT_MAX;
    } else if (g_str_equal(what, "may-not-ping")) {
        engine->is_forbidden = true;
    } else if (g_str_equal(what, "pings-again")) {
        *engine = (SimPingEngine){0};
    } else if (g_str_equal(what, "stopped-for")) {
        sim_suspend_engine(place, g_ascii_strtoll(argument, NULL, 10) * SECOND);
    } else {
        return false;
    }
    return true;
}

bool
sim_pings_happen(char **words)
{
    static const char *const paths[] = {[SIM_PINGS_PASS] = "answers-pings",
                                        [SIM_PINGS_LOSSY] = "loses-packets",
                                        [SIM_PINGS_BLOCKED] = "blocks-pings"};
    SimHost *host = sim_find_host(words[0]);

    if (g_str_equal(words[0], "expect-ping")) {
        check_pings(words + 1);
        return true;
    }
    if (g_str_has_prefix(words[0], "engine") && g_ascii_isdigit(words[0][strlen("engine")])) {
        return happen_to_engine((unsigned) g_ascii_digit_value(words[0][strlen("engine")]) - 1,
                                words[1], words[2]);
    }
    if (host != NULL && g_str_equal(words[1], "freezes-answering")) {
        sim_freeze_but_kernel(host);
        return true;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(paths); i++) {
        if ((host != NULL || g_str_equal(words[0], "network")) && g_str_equal(words[1], paths[i])) {
            sim_set_ping_path(host, (SimPingPath) i);
            return true;
        }
    }
    return false;
}
