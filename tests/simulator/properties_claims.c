/* SPDX-License-Identifier: Apache-2.0 */

/* What a message claims of an instance is true when it is queued, as far as an engine can know. It
 * can arrive much later, so the truth of each second is kept. */

#include <string.h>

#include "messages.h"
#include "properties.h"
#include "simulated_check_ins.h"
#include "simulation.h"

/* From the reading of the records until the message is queued. */
#define COMPOSING_S 4
/* The time in a message is that of its engine. */
#define SKEW_S 20
/* The engine polls Nova for the end of an evacuation or a start, and waits for it to last. */
#define CONFIRMING_S 40
/* The end of a run is in the next check-in. */
#define CHECK_IN_US (20 * SECOND)

typedef enum { IN_DOUBT, KNOWN_OFF, KNOWN_RUNNING } Truth;

static struct {
    GByteArray *seconds; /* Truth */
    int64_t ran_us;
} servers[SIM_MAX_SERVERS];
static bool has_late_reports;

void
sim_expect_late_reports(void)
{
    has_late_reports = true;
}

/* A boot that is reported only after the host's return names the instances that it had. The engine
 * takes them for down until it has looked them up. */
static bool
may_be_reported_late(const SimServer *server)
{
    return has_late_reports && server->n_evacuations > 0;
}

static bool
has_checked_in_since(const SimHost *host, int64_t since_us)
{
    int64_t checks_in_us = sim_checks_in_since_us(host);

    return sim_has_runs() && !cloud.api_away && !host->off && !host->libvirtd_down &&
           checks_in_us != 0 && host->died_us < since_us &&
           sim_now_us() - MAX(checks_in_us, since_us) > CHECK_IN_US;
}

static bool
is_seen_running(const SimServer *server)
{
    const SimHost *host = server->host;

    return server->wish == SIM_WISH_ON && sim_is_right(server) && !server->hangs &&
           !sim_may_stay_off(server) && sim_can_engines_work() && host->answers_since_us != 0 &&
           has_checked_in_since(host, server->booted_us) && !sim_is_in_trouble(host);
}

void
sim_note_truth(const SimServer *server, const SimHost *place, bool is_known_down)
{
    GByteArray **seconds = &servers[server - cloud.servers].seconds;
    int64_t *ran_us = &servers[server - cloud.servers].ran_us;

    *seconds = *seconds != NULL ? *seconds : g_byte_array_new();
    *ran_us = server->copies != 0 ? sim_now_us() : *ran_us;
    bool is_off = server->copies == 0 &&
                  (is_known_down || (*ran_us != 0 && has_checked_in_since(place, *ran_us)));
    const guint8 truth = is_off ? KNOWN_OFF : is_seen_running(server) ? KNOWN_RUNNING : IN_DOUBT;

    while ((*seconds)->len <= sim_now_us() / SECOND) {
        g_byte_array_append(*seconds, &truth, 1);
    }
}

static bool
has_held(const SimServer *server, Truth truth, const SimMessage *message, int64_t for_s)
{
    const GByteArray *seconds = servers[server - cloud.servers].seconds;
    int64_t queued_s = message->queued_us / SECOND;

    if (seconds == NULL || queued_s < for_s || queued_s > seconds->len) {
        return false;
    }
    for (int64_t at_s = queued_s - for_s; at_s <= queued_s + SKEW_S && at_s < seconds->len;
         at_s++) {
        if (seconds->data[at_s] != truth) {
            return false;
        }
    }
    return true;
}

/* The truth is noted only once a second. */
static bool
was_just_started(const SimServer *server)
{
    return server->copies != 0 && sim_now_us() - server->booted_us <= SECOND;
}

/* A mail has only the text. */
static bool
is_named_after(const SimMessage *message, const char *words, const SimServer *server)
{
    const char *list = strstr(message->text, words);

    if (list == NULL) {
        return false;
    }
    g_autofree char *line = g_strndup(list + strlen(words), strcspn(list + strlen(words), "."));
    g_auto(GStrv) names = g_strsplit(line, ", ", -1);

    return g_strv_contains((const char *const *) names, server->uuid);
}

void
check_claims(const SimMessage *message, const SimServer *server, const char *state)
{
    const char *summary = json_string_value(json_object_get(message->body, "summary"));
    g_autofree char *outage = g_strconcat("Instance ", server->uuid, ": running on ", NULL);
    g_autofree char *crash = g_strconcat(server->uuid, " crashed on ", NULL);

    if ((g_strcmp0(state, "back") == 0 || strstr(message->text, outage) != NULL ||
         is_named_after(message, " is running again: ", server) ||
         is_named_after(message, " are running again: ", server)) &&
        has_held(server, KNOWN_OFF, message, COMPOSING_S) && !was_just_started(server)) {
        sim_fail_in(sim_grade(server), "%s does not run, and a message says that it does: %s",
                    server->uuid, summary);
    }
    if ((g_strcmp0(state, "down") == 0 || is_named_after(message, " is down: ", server) ||
         is_named_after(message, " are down: ", server)) &&
        has_held(server, KNOWN_RUNNING, message, CONFIRMING_S) && !may_be_reported_late(server)) {
        sim_fail_in(sim_grade(server), "%s runs, and a message says that it is down: %s",
                    server->uuid, summary);
    }
    if (g_strcmp0(state, "undecided") == 0 && g_str_has_prefix(summary, crash)) {
        sim_fail_in(sim_grade(server), "nobody knows whether %s has crashed: %s", server->uuid,
                    summary);
    }
}
