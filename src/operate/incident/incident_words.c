/* SPDX-License-Identifier: Apache-2.0 */

/* The title and the sentences of an incident. They name no gate, option or command. Pure. */

#include "base/text.h"
#include "engine/host/liveness.h"
#include "operate/incident/incident_private.h"
#include "operate/views/down_now.h"
#include "store/records/messages_fates.h"

#define ISOLATED    "is isolated"
#define UNANSWERING "stopped answering"

static const char *
plural(unsigned n)
{
    return n == 1 ? "" : "s";
}

/* ---- a host ------------------------------------------------------------------------------ */

static bool
was_only_away(const MskIncidentHost *self)
{
    return self->entry != NULL && self->entry->result == MSK_ENTRY_FALSE_ALARM;
}

/* Returns: (static) what has happened, after the name of one host or of several. */
static const char *
tell_failure(const MskIncidentHost *self)
{
    const MskHistoryEntry *entry = self->entry;

    if (self->failure == MSK_FAILURE_STORAGE) {
        return "lost storage";
    }
    if (entry != NULL && entry->is_of_service) {
        return "lost nova-compute";
    }
    if (self->is_isolated) {
        return ISOLATED;
    }
    if (was_only_away(self) ||
        self->counts.n[MSK_AFFECTED_UNREACHABLE] + self->counts.hosts_with_power > 0) {
        return UNANSWERING;
    }
    return self->failure == MSK_FAILURE_REBOOT ||
                   (entry != NULL && entry->host_state == MSK_ENTRY_HOST_ALIVE)
               ? "shut down or rebooted"
               : "failed";
}

static const char *
tell_missing(const MskIncidentHost *self)
{
    const MskHostRecord *record = self->record;

    if (self->is_isolated) {
        return record->evidence.isolated_at.us != 0 ? ISOLATED
                   ": it does not answer, but has written its storage heartbeat since, so its "
                   "instances are probably working."
                                                    : ISOLATED
                   ": it does not answer, but its cluster still sees it, so its instances "
                   "are probably working.";
    }
    if (record->state == MSK_HOST_DOWN || msk_host_record_awaits_boot(record)) {
        return record->wish.maintenance ? "was evacuated, and is on maintenance."
                                        : "was evacuated, and is not up again yet.";
    }
    if (self->power == MSK_SAID_OFF) {
        return "is off.";
    }
    if (record->evidence.proof_kind != NULL || record->state == MSK_HOST_EVACUATING) {
        return "has failed.";
    }
    if (record->storage.is_cause) {
        return "runs, but has lost its storage.";
    }
    if (self->power == MSK_SAID_ON) {
        return record->power.started_at.us != 0
                   ? "has power again, but does not answer yet."
                   : "does not answer, but has power, so its instances may still be running.";
    }
    return "does not answer, and nothing proves yet that it is off.";
}

/* Returns: (static) (nullable) NULL if nothing is wrong with the host now. */
static const char *
tell_present(const MskIncidentHost *self)
{
    const MskHostRecord *record = self->record;

    if (msk_host_has_old_guests(record)) {
        return "is back, and still runs old copies of its evacuated instances. Ceph blocks their "
               "writes, but they use the same addresses.";
    }
    if (record->evidence.refuted_at.us != 0) {
        return "has lived through its evacuation, so its instances may run twice and corrupt their "
               "disks.";
    }
    if (record->power.victim != NULL) {
        return "may still be running: its fence device seems to have switched off another host.";
    }
    if (!msk_host_is_alive(record)) {
        return tell_missing(self);
    }
    if (msk_host_lacks_storage(record)) {
        return "runs, but has lost its storage.";
    }
    if (record->state == MSK_HOST_DEGRADED) {
        return "has lost its nova-compute. Its instances keep running, but cannot be managed.";
    }
    if (msk_host_record_shown_state(record) != MSK_HOST_IN_SERVICE) {
        return "is up again, but not in service yet.";
    }
    if (was_only_away(self)) {
        return "answers again, and nothing was evacuated.";
    }
    return self->state > MSK_RECOVERING ? "is in service again." : NULL;
}

char *
msk_incident_host_text(const MskIncidentHost *self)
{
    g_autofree char *name = msk_printable(self->name);
    const char *present = self->is_current ? tell_present(self) : NULL;

    if (self->failure <= MSK_FAILURE_HANG) {
        return g_strdup_printf("%s %s on %s.",
                               self->instances->len > 1 ? "Instances" : "An instance",
                               self->failure == MSK_FAILURE_HANG ? "hung" : "crashed", name);
    }
    return present != NULL ? g_strconcat(name, " ", present, NULL)
                           : g_strconcat(name, " ", tell_failure(self), ".", NULL);
}

/* ---- the title --------------------------------------------------------------------------- */

static bool
may_be_running(const char *verb)
{
    return g_str_equal(verb, ISOLATED) || g_str_equal(verb, UNANSWERING);
}

/* Returns: (static) what is true of both hosts. */
static const char *
join_verbs(const char *first, const char *second)
{
    return g_str_equal(first, second)                        ? first
           : may_be_running(first) && may_be_running(second) ? UNANSWERING
                                                             : "failed";
}

static void
append_cause(GString *title, const MskIncidentView *self)
{
    const MskIncidentHost *first = NULL;
    const char *verb = NULL;
    unsigned n_hosts = 0;

    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskIncidentHost *host = g_ptr_array_index(self->hosts, i);

        if (host->failure > MSK_FAILURE_HANG) {
            first = n_hosts++ == 0 ? host : first;
            verb = verb == NULL ? tell_failure(host) : join_verbs(verb, tell_failure(host));
        }
    }
    if (n_hosts > 1) {
        g_string_append_printf(title, "%u hosts %s", n_hosts,
                               g_str_equal(verb, ISOLATED) ? "are isolated" : verb);
    } else if (first != NULL) {
        g_string_append_printf(title, "%s %s", first->name, verb);
    } else if (self->instances->len == 1) {
        const MskIncidentHost *host = g_ptr_array_index(self->hosts, 0);
        g_autofree char *name =
            msk_name_for_summary(msk_incident_instance_name(self->instances->pdata[0]));

        g_string_append_printf(title, "%s %s on %s", name,
                               host->failure == MSK_FAILURE_HANG ? "hung" : "crashed", host->name);
    } else {
        g_string_append_printf(title, "%u instances failed", self->instances->len);
    }
}

static void
append_counts(GString *title, const MskIncidentCounts *counts)
{
    bool have_power = counts->hosts_with_power == counts->hosts_not_counted;
    const struct {
        unsigned n;
        const char *words;
    } parts[] = {
        {counts->n[MSK_AFFECTED_DOWN] + counts->n[MSK_AFFECTED_UNDECIDED], "down"},
        {counts->n[MSK_AFFECTED_UNREACHABLE], "unreachable"},
        {counts->n[MSK_AFFECTED_LEFT_DOWN], "left down"},
        {counts->n[MSK_AFFECTED_UNKNOWN], "not seen running"},
        {counts->n[MSK_AFFECTED_BACK], "running again"},
        {counts->lost_disk, "lost local data"},
    };
    size_t start = title->len;

    for (size_t i = 0; i < G_N_ELEMENTS(parts); i++) {
        if (parts[i].n > 0 && title->len == start) {
            g_string_append_printf(title, "%u instance%s %s", parts[i].n, plural(parts[i].n),
                                   parts[i].words);
        } else if (parts[i].n > 0) {
            g_string_append_printf(title, ", %u %s", parts[i].n, parts[i].words);
        }
    }
    bool is_first = title->len == start;

    if (counts->hosts_not_counted == 0) {
        g_string_append(title, is_first ? "no instance down" : "");
        return;
    }
    g_string_append(title, is_first ? "" : ", ");
    if (counts->estimated > 0) {
        g_string_append_printf(title, "about %u ", counts->estimated);
    }
    g_string_append_printf(title, "%s %s",
                           !is_first                ? "more"
                           : counts->estimated == 1 ? "instance"
                                                    : "instances",
                           have_power ? "unreachable" : "down");
}

char *
msk_incident_title(const MskIncidentView *self)
{
    g_autoptr(GString) title = g_string_new(NULL);

    append_cause(title, self);
    g_string_append(title, ": ");
    append_counts(title, &self->counts);
    g_string_append(title, self->state == MSK_NEEDS_OPERATOR ? ", needs you"
                           : self->state == MSK_RECOVERING   ? ", no action needed yet"
                                                             : "");
    return msk_printable(title->str);
}

/* ---- the sentences ----------------------------------------------------------------------- */

/* Groups of instances beside those of MskAffectedState. */
enum { WITHOUT_ROOM = MSK_N_AFFECTED_STATES, NOT_EVACUATED, IN_DOUBT, WILL_LOSE, HAVE_LOST };

static bool
belongs_to(const MskIncidentInstance *one, int group)
{
    switch (group) {
    case WITHOUT_ROOM:
        return one->lacks_room;
    case NOT_EVACUATED:
        return one->will_stay && !one->lacks_room;
    case IN_DOUBT:
        return g_strcmp0(one->outcome, msk_fate_name(MSK_FATE_UNCERTAIN)) == 0;
    case WILL_LOSE:
        return one->disk == MSK_DATA_WILL_BE_LOST;
    case HAVE_LOST:
        return one->disk == MSK_DATA_LOST;
    default:
        return (int) one->state == group;
    }
}

static const struct {
    int group;
    const char *of_one; /* (nullable) both: msk_disk_loss_text() has the words */
    const char *of_several;
} groups[] = {
    {MSK_AFFECTED_DOWN, "is down", "are down"},
    {MSK_AFFECTED_UNREACHABLE, "is unreachable, and may still be running",
     "are unreachable, and may still be running"},
    {MSK_AFFECTED_UNDECIDED, "is off, and the engine cannot tell whether it should run",
     "are off, and the engine cannot tell whether they should run"},
    {WITHOUT_ROOM, "fits on no other host", "fit on no other host"},
    {NOT_EVACUATED, "is not evacuated, and waits for its host",
     "are not evacuated, and wait for their host"},
    {IN_DOUBT, "may not start on another host", "may not start on another host"},
    {WILL_LOSE, NULL, NULL},
    {MSK_AFFECTED_LEFT_DOWN, "was left down", "were left down"},
    {MSK_AFFECTED_UNKNOWN, "was not seen running again", "were not seen running again"},
    {MSK_AFFECTED_BACK, "is running again", "are running again"},
    {HAVE_LOST, NULL, NULL},
};

void
msk_incident_add_sentences(GPtrArray *sentences, const GPtrArray *instances,
                           const MskIncidentCounts *counts)
{
    unsigned n_unlisted = counts->hosts_not_counted - counts->hosts_spared;

    if (n_unlisted > 0) {
        g_ptr_array_add(
            sentences,
            g_strdup_printf("The instances of %u missing host%s are not listed yet, so it is not "
                            "known which would lose local disks or find no room.",
                            n_unlisted, plural(n_unlisted)));
    }
    for (size_t i = 0; i < G_N_ELEMENTS(groups); i++) {
        g_auto(MskNames) names = {0};

        for (unsigned k = 0; k < instances->len; k++) {
            if (belongs_to(instances->pdata[k], groups[i].group)) {
                msk_names_add_name(&names, msk_incident_instance_name(instances->pdata[k]));
            }
        }
        if (names.n > 0) {
            g_ptr_array_add(
                sentences,
                groups[i].of_one == NULL
                    ? msk_disk_loss_text(&names, groups[i].group == HAVE_LOST)
                    : g_strdup_printf("%u instance%s %s: %s.", names.n, plural(names.n),
                                      names.n == 1 ? groups[i].of_one : groups[i].of_several,
                                      msk_names_text(&names)));
        }
    }
}
