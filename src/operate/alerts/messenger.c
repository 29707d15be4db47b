/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/alerts/messenger.h"

#include "base/task.h"
#include "config/observer_option.h"
#include "engine/host/wait.h"
#include "operate/alerts/incident_message.h"
#include "operate/alerts/unexplained.h"
#include "operate/views/view.h"
#include "store/records/announced.h"

#define LOG_NAME "masakari.engine.alerts"
#include "base/log.h"

#define POLL_US   G_TIME_SPAN_SECOND
#define BUSY_US   (10 * G_TIME_SPAN_SECOND) /* after a change, each poll derives the incidents */
#define IDLE_US   (4 * G_TIME_SPAN_SECOND)  /* otherwise that is done this often */
#define RECENT_US (15 * G_TIME_SPAN_MINUTE) /* an incident that ended earlier is forgotten */
#define STOP_MS   500

/* All but the lock and what it guards belongs to the thread. */
struct MskMessenger {
    MskStore *store;
    char *console_url;
    MskTask *task;
    MskSituation *situation; /* (nullable) */
    int64_t since_us;        /* of its last reading */
    MskUnexplained unexplained;
    int64_t n_changes; /* rises with each event and each announcement */
    int64_t changed_mono_us;
    int64_t derived_mono_us;

    GMutex lock; /* guards is_stopped */
    GCond changed;
    bool is_stopped;
};

/* ---- the facts of an incident ------------------------------------------------------------ */

/* Returns: (static) the same through all attempts that fail alike. */
static const char *
need_of_host(const MskIncidentHost *host)
{
    const MskHostRecord *record = host->record;

    /* Both are news, whatever was told before. */
    if (host->prevention != NULL || host->is_isolated) {
        return host->prevention != NULL ? "power-off" : "isolated";
    }
    if (!msk_host_state_is_undecided(record->state)) {
        return msk_host_state_name(record->state);
    }
    return msk_wait_type(msk_stored_wait(record))->is_hold ? "hold" : "proof";
}

static void
add_needs(json_t *needs, const MskIncidentHost *host)
{
    g_autofree char *key =
        g_strconcat(host->uuid, " ", host->is_current ? need_of_host(host) : "instances", NULL);
    g_autofree char *hold = g_strconcat(host->uuid, " hold", NULL);

    msk_json_put(needs, key,
                 host->is_current && host->prevention != NULL
                     ? json_integer(host->next_at_us / G_USEC_PER_SEC)
                     : json_true());
    if (host->prevention != NULL) {
        msk_json_put(needs, hold, json_true()); /* the pause that prevents it is no news */
    }
    for (unsigned i = 0; i < host->entries->len; i++) {
        const MskHistoryEntry *entry = g_ptr_array_index(host->entries, i);

        if (entry->failure <= MSK_FAILURE_HANG && entry->result == MSK_ENTRY_NEEDS_OPERATOR &&
            entry->outages->len > 0) {
            msk_json_put(needs, ((const MskOutage *) entry->outages->pdata[0])->uuid, json_true());
        }
    }
}

static MskIncidentMessage
choose_message(MskIncidentMemory *memory, const MskIncidentView *incident, int64_t now_us)
{
    json_auto_t *failures = json_object();
    json_auto_t *needs = json_object();
    MskIncidentFacts facts = {.end_s = incident->end_us / G_USEC_PER_SEC,
                              .is_harmless = incident->state == MSK_CLOSED &&
                                             incident->instances->len ==
                                                 incident->counts.n[MSK_AFFECTED_NOT_NEEDED],
                              .is_counted = incident->counts.hosts_not_counted == 0,
                              .is_power_cut = msk_incident_is_power_cut(incident),
                              .failures = failures,
                              .needs = needs};

    for (unsigned i = 0; i < incident->hosts->len; i++) {
        const MskIncidentHost *host = g_ptr_array_index(incident->hosts, i);

        /* After a power cut the hosts boot one by one, which is no further failure. */
        if (host->failure > MSK_FAILURE_HANG && host->failure != MSK_FAILURE_REBOOT) {
            msk_json_put(failures, host->uuid, json_true());
        }
        facts.may_be_isolated |= host->may_be_isolated;
        if (host->state == MSK_NEEDS_OPERATOR) {
            add_needs(needs, host);
        }
    }
    return msk_next_message(memory, &facts, now_us / G_USEC_PER_SEC);
}

/* ---- a round ----------------------------------------------------------------------------- */

static char *
id_of(const MskIncidentMemory *memory)
{
    return g_strdup_printf("%" JSON_INTEGER_FORMAT, memory->start_s);
}

/* Incidents can merge; the one with the last message then goes on. */
static MskIncidentMemory
recall(const MskSituation *situation, const MskIncidentView *incident, const json_t *stored)
{
    json_t *found = NULL;
    int64_t sent_s = -1;

    for (size_t i = 0; i < json_array_size(stored); i++) {
        g_auto(MskIncidentMemory) one = msk_incident_memory_read(json_array_get(stored, i));
        g_autofree char *id = id_of(&one);

        if (one.sent_s > sent_s && msk_situation_find(situation, id) == incident) {
            found = json_array_get(stored, i);
            sent_s = one.sent_s;
        }
    }
    MskIncidentMemory memory = msk_incident_memory_read(found);

    memory.start_s = found != NULL ? memory.start_s : incident->start_us / G_USEC_PER_SEC;
    return memory;
}

static bool
is_history(const MskIncidentView *incident, const MskIncidentMemory *memory,
           const MskAnnounced *announced)
{
    return (memory->last == MSK_NO_MESSAGE || memory->last == MSK_INCIDENT_ENDED) &&
           incident->end_us != 0 &&
           incident->end_us < MAX(announced->since_us, announced->now_us - RECENT_US);
}

static bool
announce_incidents(const MskMessenger *self, const MskAnnounced *announced, GError **error)
{
    json_auto_t *memories = json_array();
    json_auto_t *messages = json_array();

    for (unsigned i = 0; i < self->situation->incidents->len; i++) {
        const MskIncidentView *incident = g_ptr_array_index(self->situation->incidents, i);
        g_auto(MskIncidentMemory) memory = recall(self->situation, incident, announced->incidents);
        g_autofree char *id = id_of(&memory);

        if (is_history(incident, &memory, announced)) {
            continue;
        }
        MskIncidentMessage kind = choose_message(&memory, incident, announced->now_us);

        if (kind != MSK_NO_MESSAGE) {
            msk_json_push(messages,
                          msk_incident_message_new(incident, kind, id, self->console_url));
        }
        msk_json_push(memories, msk_incident_memory_json(&memory));
    }
    return json_equal(memories, announced->incidents) ||
           msk_store_announce(self->store, announced->version, memories, messages, error) !=
               MSK_STORE_FAILED;
}

/* It reaches back to the start of each remembered incident, which would otherwise fall apart. */
static bool
read_situation(MskMessenger *self, const MskAnnounced *announced, GError **error)
{
    int64_t since_us = announced->now_us - RECENT_US;

    for (size_t i = 0; i < json_array_size(announced->incidents); i++) {
        g_auto(MskIncidentMemory) one =
            msk_incident_memory_read(json_array_get(announced->incidents, i));

        since_us = MIN(since_us, one.start_s * G_USEC_PER_SEC);
    }
    /* The last event has a lower ID after a restore of the database. */
    if (self->situation == NULL || since_us < self->since_us ||
        announced->last_event_id < self->situation->history->last_event_id) {
        msk_situation_free(self->situation);
        self->situation = msk_situation_new();
        self->situation->is_brief = true;
    }
    self->since_us = since_us;
    return msk_situation_read(self->situation, self->store, since_us, error);
}

/* What was announced is read first. So a situation that is older than another engine's message
 * comes with an outdated version, and queues nothing. */
static bool
run_round(MskMessenger *self, GError **error)
{
    g_auto(MskAnnounced) announced = {0};
    MskStoreResult result = msk_store_announced(self->store, &announced, error);
    int64_t now_mono_us = msk_now_us();

    if (result != MSK_STORE_DONE) {
        return result != MSK_STORE_FAILED;
    }
    if (self->n_changes != announced.last_event_id + announced.version) {
        self->n_changes = announced.last_event_id + announced.version;
        self->changed_mono_us = now_mono_us;
    }
    if (now_mono_us - self->changed_mono_us > BUSY_US &&
        now_mono_us - self->derived_mono_us < IDLE_US) {
        return true;
    }
    if (!read_situation(self, &announced, error) || !announce_incidents(self, &announced, error)) {
        return false;
    }
    g_autoptr(GPtrArray) findings =
        msk_unexplained_take(&self->unexplained, self->situation, now_mono_us);

    self->derived_mono_us = now_mono_us;
    return findings->len == 0 ||
           msk_store_findings_announce(self->store, findings, error) == MSK_STORE_DONE;
}

/* ---- the thread -------------------------------------------------------------------------- */

/* Returns: whether the messenger goes on. */
static bool
wait_for_round(MskMessenger *self)
{
    int64_t until_us = msk_now_us() + POLL_US;

    g_mutex_lock(&self->lock);
    while (!self->is_stopped && msk_task_wait(&self->changed, &self->lock, until_us)) {
    }
    bool goes_on = !self->is_stopped;

    g_mutex_unlock(&self->lock);
    return goes_on;
}

static void
run(void *data)
{
    MskMessenger *self = data;
    bool is_failing = false;

    while (wait_for_round(self)) {
        g_autoptr(GError) error = NULL;

        if (!run_round(self, &error) && error != NULL && !is_failing) {
            log_warning("Incidents and findings are not announced for now: %s", error->message);
        }
        is_failing = error != NULL;
    }
}

/* An engine usually shares its machine and its configuration with an API. */
static char *
find_console(const MskConfig *config)
{
    static const char *const wildcards[] = {"", "0.0.0.0", "::", NULL};
    const char *url = msk_config_string(config, "alerts", "console_url");
    const char *address = msk_config_string(config, "DEFAULT", "masakari_api_listen");

    if (url != NULL && *url != '\0') {
        return g_strdup(url);
    }
    return g_uri_join(G_URI_FLAGS_NONE,
                      msk_config_bool(config, "DEFAULT", "use_ssl") ? "https" : "http", NULL,
                      address == NULL || g_strv_contains(wildcards, address)
                          ? msk_config_string(config, "DEFAULT", "host")
                          : address,
                      (int) msk_config_int(config, "DEFAULT", "masakari_api_listen_port"),
                      "/console/", NULL, NULL);
}

MskMessenger *
msk_messenger_start(const MskConfig *config, MskStore *store)
{
    const char *program = msk_config_string(config, "alerts", "program");

    if (!msk_config_bool(config, "alerts", "incidents") || program == NULL || *program == '\0' ||
        msk_config_observes(config)) {
        return NULL;
    }
    MskMessenger *self = g_new0(MskMessenger, 1);
    int64_t interval_s = msk_config_int(config, "checks", "interval");

    self->store = store;
    self->console_url = find_console(config);
    /* Without checks of its own, this engine still sees the findings of the others. */
    self->unexplained.interval_us =
        interval_s > 0 ? interval_s * G_USEC_PER_SEC : G_TIME_SPAN_MINUTE;
    self->unexplained.startup_grace_us =
        msk_config_int(config, "host_failure", "startup_grace") * G_USEC_PER_SEC;
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    self->task = msk_task_start("messenger", run, self);
    return self;
}

bool
msk_messenger_stop(MskMessenger *self)
{
    if (self == NULL) {
        return true;
    }
    g_mutex_lock(&self->lock);
    self->is_stopped = true;
    msk_task_wake(&self->changed);
    g_mutex_unlock(&self->lock);
    if (!msk_task_leave(self->task, STOP_MS)) {
        return false;
    }
    msk_situation_free(self->situation);
    msk_unexplained_clear(&self->unexplained);
    g_free(self->console_url);
    g_mutex_clear(&self->lock);
    g_cond_clear(&self->changed);
    g_free(self);
    return true;
}
