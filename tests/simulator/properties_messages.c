/* SPDX-License-Identifier: Apache-2.0 */

/* What an operator believes who has read only the messages is true, or becomes so soon. */

#include <string.h>

#include "engine/host/wait.h"
#include "messages.h"
#include "operate/incident/incident.h"
#include "properties.h"
#include "simulated_ceph.h"
#include "simulated_check_ins.h"
#include "simulated_spool.h"
#include "simulation.h"
#include "store/records/instances/instance_records.h"

#define FIRST_HOST_US (10 * SECOND)
/* The failures of the two minutes after that one share a message. */
#define WINDOW_US (120 * SECOND)
#define SLACK_US  (30 * SECOND)
/* A host that stays silent while others are heard for this long is known to be missing. */
#define SILENCE_US (80 * SECOND)
/* The end of a power cut waits for further hosts, and an end can follow another one closely. */
#define END_US (180 * SECOND)
/* The engine gives a host a quarter of an hour to boot. */
#define RECOVERY_US (1200 * SECOND)

typedef struct {
    /* The truth. */
    const SimHost *place; /* where it ran last */
    unsigned life;
    bool is_down;
    bool is_right;
    bool is_recorded; /* it is down, and the database has that or the loss of its host */
    int64_t known_us; /* since when the engines can know that, and can work; 0: they cannot */
    int64_t tell_within_us;

    /* The operator's belief. */
    const SimMessage *told_down; /* (nullable) the last message about it, if that has it as down */
    bool is_end_promised;        /* the engine waits for it, so a further message has to follow */
} Watched;

static Watched servers[SIM_MAX_SERVERS];
static int64_t needed_us[SIM_MAX_HOSTS]; /* since when its wait has needed an uncalled operator */
static int64_t calm_us; /* no server has gone down or come up since, and the engines could work */
static int64_t host_told_us; /* the last call about more than a crash, while its incident is open */
static bool is_planned_work;

void
sim_expect_planned_work(void)
{
    is_planned_work = true;
}

/* Returns: (nullable) */
static const char *
find_state(const SimMessage *message, const SimServer *server)
{
    const json_t *instances = json_object_get(message->body, "instances");

    for (size_t i = 0; i < json_array_size(instances); i++) {
        const json_t *one = json_array_get(instances, i);

        if (g_strcmp0(json_string_value(json_object_get(one, "uuid")), server->uuid) == 0) {
            return json_string_value(json_object_get(one, "state"));
        }
    }
    return NULL;
}

/* ---- the truth --------------------------------------------------------------------------- */

static bool
is_down(const SimServer *server)
{
    return server->wish == SIM_WISH_ON && !sim_may_stay_off(server) &&
           (server->copies == 0 || server->paused_by_storage);
}

unsigned
sim_count_down_with(const SimHost *host)
{
    unsigned n = 0;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        n += is_down(&cloud.servers[i]) && servers[i].place == host ? 1 : 0;
    }
    return n;
}

static bool
has_lasted(int64_t since_us, int64_t duration_us)
{
    return since_us != 0 && sim_now_us() - since_us > duration_us;
}

static bool
is_last_word(const SimMessage *message)
{
    return sim_message_is(message, "event", "incident_ended") ||
           sim_message_is(message, "event", "host_ready");
}

static bool
is_watched(const SimHost *host)
{
    return sim_has_runs() && host->holds_us[SIM_HOLD_MAINTENANCE] == 0 &&
           host->holds_us[SIM_HOLD_SEGMENT] == 0 && host->holds_us[SIM_HOLD_REMOVED] == 0 &&
           !host->was_cancelled && host->former_name == NULL;
}

static bool
is_silent_among_others(const SimHost *host)
{
    for (unsigned i = 0; host->off && is_watched(host) && i < cloud.n_hosts; i++) {
        const SimHost *other = &cloud.hosts[i];

        if (other->segment == host->segment && has_lasted(host->died_us, SILENCE_US) &&
            has_lasted(other->answers_since_us, SILENCE_US) &&
            has_lasted(sim_checks_in_since_us(other), SILENCE_US)) {
            return true;
        }
    }
    return false;
}

static bool
is_found_missing(const SimHost *host)
{
    g_autoptr(MskHostRecord) record = host->off ? sim_host_status(host->name) : NULL;

    return record != NULL && record->evidence.absence != MSK_ABSENCE_NONE;
}

/* Nova shows the same as after a guest has powered off by itself. */
static bool
is_stop_unreported(const SimServer *server, const SimHost *place)
{
    return sim_exempt_if(!cloud.is_libvirt && place->off && server->host == place &&
                             (server->is_end_unreported || sim_spool_has(server, place)) &&
                             server->vm_state == MSK_VM_STOPPED,
                         SIM_EXEMPT_UNREPORTED_STOP);
}

/* Nova accepts the start of a stopped instance on a dead host, which makes no failure of it. */
static bool
is_lost_with(const SimServer *server, const SimHost *place)
{
    return !is_stop_unreported(server, place) &&
           !(server->vm_state == MSK_VM_STOPPED && server->by_hand_us > place->died_us);
}

static bool
is_recorded(const SimServer *server, const SimHost *place)
{
    g_autoptr(GPtrArray) records = NULL;

    if (is_found_missing(place) && is_lost_with(server, place)) {
        return true;
    }
    g_assert_cmpint(msk_store_down_list(sim_store(), NULL, &records, NULL), ==, MSK_STORE_DONE);
    return msk_down_find(records, server->uuid) != NULL;
}

/* An instance that is left down after its crash has no record. */
static bool
can_be_known(const SimServer *server, const Watched *self)
{
    return self->is_recorded || (!server->ha_enabled && server->reported_life == server->life) ||
           (is_silent_among_others(self->place) && is_lost_with(server, self->place));
}

/*
 * 1. Each instance that is down is named or counted soon after an engine can know of it, whatever
 *    else is open. So is the end of its recovery.
 */
static bool
was_host_failure_just_told(void)
{
    return host_told_us != 0 && !has_lasted(host_told_us, WINDOW_US);
}

/* The first message about a host waits for its storage heartbeat. */
static int64_t
time_to_tell(const SimServer *server, const SimHost *place)
{
    bool is_first_host = server->host == place && is_found_missing(place) && is_watched(place) &&
                         !ceph.has_heartbeats && !was_host_failure_just_told();

    return is_first_host ? FIRST_HOST_US : WINDOW_US + SLACK_US;
}

static void
check_failure_is_told(const SimServer *server, Watched *self)
{
    self->is_recorded = self->is_down && is_recorded(server, self->place);
    if (!self->is_down || !sim_can_engines_work() || !can_be_known(server, self)) {
        self->known_us = 0;
    } else if (self->known_us == 0) {
        self->known_us = sim_now_us();
        self->tell_within_us = time_to_tell(server, self->place);
    }
    if (self->told_down == NULL && has_lasted(self->known_us, self->tell_within_us)) {
        sim_fail_in(sim_grade(server), "%s is down, and no message has said so within %d s",
                    server->uuid, (int) (self->tell_within_us / SECOND));
    }
}

/* A recovery that goes on beside it may be told together with it. */
static bool
is_end_due(const Watched *self)
{
    if (self->is_down || self->told_down == NULL || !self->is_end_promised) {
        return false;
    }
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        if (servers[i].is_down && !sim_message_is(self->told_down, "state", "needs_operator")) {
            return false;
        }
    }
    return true;
}

bool
sim_is_in_trouble(const SimHost *host)
{
    g_autoptr(MskHostRecord) record = sim_host_status(host->name);

    return record != NULL &&
           (msk_host_lacks_storage(record) || record->state == MSK_HOST_DEGRADED ||
            (record->evidence.absence != MSK_ABSENCE_NONE && record->state != MSK_HOST_DOWN));
}

bool
sim_does_recovery_go_on(void)
{
    g_autoptr(MskSituation) situation = msk_situation_new();
    bool goes_on = false;

    situation->is_brief = true;
    if (!msk_situation_read(situation, sim_store(), 0, NULL)) {
        return true;
    }
    for (unsigned i = 0; i < situation->incidents->len; i++) {
        const MskIncidentView *incident = g_ptr_array_index(situation->incidents, i);

        for (unsigned k = 0; k < incident->hosts->len; k++) {
            goes_on |=
                ((const MskIncidentHost *) incident->hosts->pdata[k])->state == MSK_RECOVERING;
        }
    }
    for (unsigned i = 0; goes_on && i < cloud.n_servers; i++) {
        if (servers[i].is_down) {
            return true;
        }
    }
    return false;
}

void
sim_forget_incidents(void)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        if (sim_exempt_if(servers[i].told_down != NULL, SIM_EXEMPT_PURGED_INCIDENT)) {
            servers[i].is_end_promised = false;
        }
    }
}

static bool
is_end_overdue(const Watched *self)
{
    return is_end_due(self) && has_lasted(MAX(calm_us, self->told_down->queued_us), END_US);
}

static void
check_end_is_told(const SimServer *server, const Watched *self)
{
    /* One whose guest has powered it off unseen is rightly told as undecided. */
    if (!is_end_due(self) || !self->is_right ||
        (server->copies == 0 && g_strcmp0(find_state(self->told_down, server), "undecided") == 0)) {
        return;
    }
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        const SimHost *host = &cloud.hosts[i];

        if ((host == self->place || sim_count_down_with(host) == 0) && sim_is_in_trouble(host)) {
            calm_us = sim_now_us(); /* its failure has not ended, or one beside it */
        }
    }
    if (is_end_overdue(self) && sim_does_recovery_go_on()) {
        calm_us = sim_now_us();
    }
    /* A message may have arrived while the records were read. */
    if (is_end_overdue(self)) {
        sim_fail_in(sim_grade(server), "%s is back, and the last message still has it as down",
                    server->uuid);
    }
}

/*
 * 2. No message gives an all-clear while an instance of that incident is down. After a power cut,
 *    that includes the instances of a host that has not come back.
 */
static bool
was_lost_in_power_cut(const SimHost *host, const SimMessage *message)
{
    bool is_of_message = false;

    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        const SimHost *other = &cloud.hosts[i];

        if (other->n_deaths == 0 || other->died_us != host->died_us) {
            return false;
        }
        is_of_message |= !other->off && sim_message_has_host(message, other);
    }
    return is_of_message && strstr(message->text, "rebooted") != NULL && host->off &&
           is_watched(host) && sim_can_engines_work();
}

static void
check_no_all_clear(const SimMessage *message, const SimServer *server, const Watched *self)
{
    bool is_of_incident = was_lost_in_power_cut(self->place, message) ||
                          (sim_message_has_host(message, self->place) && self->known_us != 0 &&
                           message->queued_us - self->known_us > FIRST_HOST_US);

    if (is_last_word(message) && is_down(server) && is_of_incident && self->told_down == NULL) {
        sim_fail_in(sim_grade(server), "%s is down, and a message gives the all-clear: %s",
                    server->uuid, json_string_value(json_object_get(message->body, "summary")));
    }
}

/*
 * 3. "No action needed" is followed by a recovery without a person, or by "needs you" as soon as
 *    the engine knows better.
 */
static bool
does_wait_need_operator(const SimHost *host)
{
    g_autoptr(MskHostRecord) record = sim_host_status(host->name);
    SimMachine *caller = sim_enter(&database);
    int64_t now_us = g_get_real_time();

    (void) sim_enter(caller);
    return record != NULL && !record->wish.maintenance &&
           msk_host_wait(record, (MskRecordTime){now_us + record->ahead_us}).needs_operator;
}

static void
check_operator_is_called(const SimHost *host, int64_t *since_us)
{
    const SimMessage *last = sim_last_message(host);

    if (last == NULL || !sim_message_is(last, "state", "recovering") || !sim_can_engines_work() ||
        !does_wait_need_operator(host)) {
        *since_us = 0;
    } else if (*since_us == 0) {
        *since_us = sim_now_us();
    }
    if (has_lasted(*since_us, SLACK_US)) {
        sim_fail("%s needs an operator, and the last message denies that", host->name);
    }
}

static void
check_promise_is_kept(const SimServer *server, const Watched *self)
{
    if (self->is_down && self->told_down != NULL && self->is_end_promised &&
        sim_message_is(self->told_down, "state", "recovering") &&
        has_lasted(MAX(self->told_down->queued_us, calm_us), RECOVERY_US)) {
        sim_fail_in(sim_grade(server), "%s stays down, and the last message needs no action",
                    server->uuid);
    }
}

/*
 * 4. is in properties_steps.c.
 * 5. Planned work that goes well sends no problem, and announces no loss.
 */
static json_int_t
count_of(const SimMessage *message, const char *key)
{
    return json_integer_value(json_object_get(json_object_get(message->body, "counts"), key));
}

static void
check_planned_work(const SimMessage *message)
{
    if (is_planned_work &&
        (sim_message_is(message, "level", "problem") || count_of(message, "will_lose_disk") > 0 ||
         strstr(message->text, " failed") != NULL)) {
        sim_fail_in(SIM_GRADE_FIRST, "planned work has sent the message: %s",
                    json_string_value(json_object_get(message->body, "summary")));
    }
}

/* ---- reading a message ------------------------------------------------------------------- */

static void
read_message(const SimMessage *message, const SimServer *server, Watched *self)
{
    static const char *const fine[] = {"back", "not_needed", NULL};
    static const char *const final[] = {"left_down", "unknown", NULL};
    const char *state = find_state(message, server);
    bool has_host = sim_message_has_host(message, self->place);

    /* It has left its host, or was stopped, while that host's instances were only estimated. */
    if (state == NULL && !has_host && self->told_down != NULL &&
        sim_message_is(self->told_down, "incident",
                       json_string_value(json_object_get(message->body, "incident"))) &&
        count_of(message, "hosts_not_counted") == 0) {
        self->told_down = NULL;
        self->is_end_promised = false;
    }
    if (state == NULL && !has_host) {
        return;
    }
    bool is_told_down =
        state != NULL ? !g_strv_contains(fine, state) : count_of(message, "hosts_not_counted") > 0;

    /* A later incident of its host need not repeat what an earlier one has left down. */
    if (state == NULL && !is_told_down && !self->is_end_promised) {
        return;
    }
    /* A mail has only the text. */
    if (is_told_down && state != NULL && strstr(message->text, server->uuid) == NULL &&
        strstr(message->text, " more") == NULL) {
        sim_fail_in(SIM_GRADE_FIRST, "the text of a message lacks %s", server->uuid);
    }
    self->told_down = is_told_down ? message : NULL;
    self->is_end_promised =
        is_told_down && !is_last_word(message) && (state == NULL || !g_strv_contains(final, state));
}

void
check_message(const SimMessage *message)
{
    const char *summary = json_string_value(json_object_get(message->body, "summary"));

    check_planned_work(message);
    if (is_last_word(message)) {
        host_told_us = 0;
    } else if (strstr(summary, " crashed ") == NULL) {
        host_told_us = sim_now_us();
    }
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        servers[i].tell_within_us = WINDOW_US + SLACK_US; /* if it was not the first after all */
        read_message(message, &cloud.servers[i], &servers[i]);
        check_no_all_clear(message, &cloud.servers[i], &servers[i]);
        check_claims(message, &cloud.servers[i], find_state(message, &cloud.servers[i]));
    }
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        check_story_of_death(message, &cloud.hosts[i]);
    }
}

/* ---- every second ------------------------------------------------------------------------ */

static void
follow(const SimServer *server, Watched *self)
{
    if (self->is_down != is_down(server) || self->is_right != sim_is_right(server) ||
        !sim_can_engines_work()) {
        calm_us = sim_now_us();
    }
    /* The operator expects no further word on it, so its next failure is news. */
    if (self->is_down && !is_down(server) && !self->is_end_promised) {
        self->told_down = NULL;
    }
    /* It has run for less than a second, so its loss has yet to become known. */
    if (self->is_down && is_down(server) && self->life != server->life) {
        self->place = server->lost_with != NULL ? server->lost_with : server->host;
        self->known_us = 0;
    }
    self->life = server->life;
    self->is_down = is_down(server);
    self->is_right = sim_is_right(server);
    self->place = self->place == NULL ? server->host : self->place;
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        self->place = (server->copies & 1u << i) != 0 ? &cloud.hosts[i] : self->place;
    }
}

void
sim_watch_messages([[maybe_unused]] void *data)
{
    for (;; sim_sleep(SECOND)) {
        for (unsigned i = 0; i < cloud.n_servers; i++) {
            follow(&cloud.servers[i], &servers[i]);
        }
        for (unsigned i = 0; i < cloud.n_servers; i++) {
            check_failure_is_told(&cloud.servers[i], &servers[i]);
            sim_note_truth(&cloud.servers[i], servers[i].place, servers[i].is_recorded);
            check_end_is_told(&cloud.servers[i], &servers[i]);
            check_promise_is_kept(&cloud.servers[i], &servers[i]);
        }
        for (unsigned i = 0; i < cloud.n_hosts; i++) {
            check_operator_is_called(&cloud.hosts[i], &needed_us[i]);
            check_ready_is_told(&cloud.hosts[i]);
        }
    }
}

static bool
is_message_due(void)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        if (is_end_due(&servers[i]) || (servers[i].known_us != 0 && servers[i].told_down == NULL)) {
            return true;
        }
    }
    return false;
}

void
sim_wait_for_messages(void)
{
    for (int64_t began_us = sim_now_us();
         is_message_due() && !has_lasted(began_us, END_US + SLACK_US);) {
        sim_sleep(SECOND);
    }
}
