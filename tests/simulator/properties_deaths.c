/* SPDX-License-Identifier: Apache-2.0 */

/* The messages tell the death of a host as one story: it begins once, takes few messages, and ends
 * with the word that the host is ready. */

#include <string.h>

#include "engine/host/way_back.h"
#include "messages.h"
#include "properties.h"
#include "simulation.h"

/* Its beginning, the end of its evacuation, and its return. A call for the operator comes on top.
 */
#define MOST_WITHOUT_CALL 3u
/* That word waits for the instances that start on the host, and for other hosts that boot. */
#define READY_US (180 * SECOND)

typedef struct {
    unsigned n_deaths; /* all that follows is about the last of them */
    unsigned n_messages;
    unsigned n_calls;
    bool is_alone; /* no message has had another host, or another failure of this one */
    bool has_ended;
    bool is_purged;
    bool was_booting;  /* by the last message */
    bool is_ready_due; /* a message has told of it while it was off */
    int64_t ready_us;  /* since when it has been ready, while the engines could work; or 0 */
} Death;

static Death deaths[SIM_MAX_HOSTS];

static Death *
death_of(const SimHost *host)
{
    Death *self = &deaths[host - cloud.hosts];

    if (self->n_deaths != host->n_deaths) {
        *self = (Death){.n_deaths = host->n_deaths, .is_alone = true};
    }
    return self;
}

void
sim_forget_deaths(void)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        Death *self = death_of(&cloud.hosts[i]);

        self->is_purged = true;
    }
}

/* Each host has a paragraph, which begins with its name. */
static bool
says_of(const SimMessage *message, const SimHost *host, const char *words)
{
    g_autofree char *beginning = g_strconcat("\n\n", host->name, " ", NULL);
    const char *paragraph = strstr(message->text, beginning);
    const char *end = paragraph != NULL ? strstr(paragraph + 2, "\n\n") : NULL;

    return end != NULL && g_strstr_len(paragraph, end - paragraph, words) != NULL;
}

static bool
is_only_about(const SimMessage *message, const SimHost *host)
{
    static const char *const others[] = {" crashed ",     " hung ",   " went down on ",
                                         " times on ",    " storage", " is isolated",
                                         " nova-compute:"};
    const char *summary = json_string_value(json_object_get(message->body, "summary"));

    for (size_t i = 0; i < G_N_ELEMENTS(others); i++) {
        if (strstr(summary, others[i]) != NULL) {
            return false;
        }
    }
    /* An operator has had an instance evacuated against the options, and is told the result. */
    return sim_message_is(message, "host", host->name) &&
           strstr(summary, "lost local data") == NULL;
}

/* The messages then tell what becomes of that server too. Behind a Python API, one with a local
 * disk starts only after the message that its host is ready. */
static bool
has_server_with_own_story(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if ((server->host == host || server->crashed_on == host) &&
            (sim_has_own_event(server) || (cloud.has_python_api && server->has_local_disk))) {
            return true;
        }
    }
    return false;
}

void
check_story_of_death(const SimMessage *message, const SimHost *host)
{
    Death *self = death_of(host);
    const char *summary = json_string_value(json_object_get(message->body, "summary"));
    g_autofree char *reboot = g_strconcat(host->name, " shut down or rebooted", NULL);

    if (host->n_deaths == 0 || message->queued_us < host->died_us ||
        !sim_message_has_host(message, host)) {
        return;
    }
    if (self->has_ended && !self->is_purged && sim_message_is(message, "event", "incident_began") &&
        g_str_has_prefix(summary, reboot)) {
        sim_fail("the failure of %s begins again with its boot: %s", host->name, summary);
    }
    self->has_ended |= host->off && sim_message_is(message, "event", "incident_ended") &&
                       says_of(message, host, " has failed, and ");
    /* If its last instance leaves a host that shuts down, the missing host is another incident. */
    bool is_split = host->off && sim_message_is(message, "event", "incident_ended") &&
                    g_str_has_prefix(summary, reboot);

    self->is_alone &= is_only_about(message, host) && (self->n_messages > 0 || host->off) &&
                      !is_split && !self->is_purged && !has_server_with_own_story(host);
    self->n_messages++;
    /* A power-on can fail, or a cluster can fence the host after it. That needs an operator too. */
    bool is_booting =
        says_of(message, host, " is booting.") || says_of(message, host, " being powered on.");
    bool is_boot_revoked = self->was_booting && !is_booting && host->off;

    self->n_calls += sim_message_is(message, "level", "problem") || is_boot_revoked ? 1 : 0;
    self->was_booting = is_booting;
    /* An operator who is called again is told again how that has ended. */
    unsigned most = MOST_WITHOUT_CALL + (self->n_calls > 0 ? 2 * self->n_calls - 1 : 0);

    if (self->is_alone && self->n_messages > most && sim_grade(NULL) != SIM_GRADE_THIRD) {
        sim_fail_in(SIM_GRADE_SECOND, "the death of %s has sent %u messages: %s", host->name,
                    self->n_messages, summary);
    }
    self->is_ready_due = (self->is_ready_due || host->off) &&
                         !says_of(message, host, " ready to return") &&
                         !says_of(message, host, " is in service again");
}

static bool
is_ready(const SimHost *host)
{
    g_autoptr(MskHostRecord) record = sim_host_status(host->name);

    return record != NULL && msk_way_back(record, record->since).place == MSK_PLACE_READY;
}

void
check_ready_is_told(const SimHost *host)
{
    Death *self = death_of(host);

    if (!self->is_ready_due || host->off || host->former_name != NULL || !sim_can_engines_work() ||
        !is_ready(host)) {
        self->ready_us = 0;
    } else if (self->ready_us == 0 ||
               (sim_now_us() - self->ready_us > READY_US && sim_does_recovery_go_on())) {
        self->ready_us = sim_now_us();
    } else if (self->is_ready_due && sim_now_us() - self->ready_us > READY_US) {
        sim_fail("%s is ready, and no message has said so", host->name);
    }
}
