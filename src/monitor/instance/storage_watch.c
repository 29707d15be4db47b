/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/instance/storage_watch.h"

#include "base/task.h"
#include "base/vm_events.h"
#include "base/worker.h"
#include "libvirt/disk_probe.h"

#define LOG_NAME "masakari.monitor.instance"
#include "base/log.h"

#define VERSION 1
#define PROBE_S 2u
#define HUNG_US (INT64_C(10) * G_USEC_PER_SEC)
/* A probe cannot see every fault, so the errors must also have ceased. If they come back within the
 * longest time, the next wait is twice as long. */
#define FIRST_QUIET_US   (INT64_C(10) * G_USEC_PER_SEC)
#define LONGEST_QUIET_US (INT64_C(320) * G_USEC_PER_SEC)

enum { ACTION_REPORT = 2 }; /* virDomainEventIOErrorAction: the guest gets the error */

typedef enum {
    FAILED,
    PROBING,
    ON_TRIAL, /* nothing can be seen, and the engine was asked to resume or start the instance */
    RESTORED,
} Phase;

typedef struct {
    Phase phase;
    bool had_errors;   /* its present guest */
    unsigned sent;     /* a bit for each kind of event that was passed on in this outage */
    int64_t last_us;   /* of the last error, or of the end; on msk_now_us() */
    int64_t probed_us; /* when the last probe began */
    int64_t quiet_us;
    json_t *disks;     /* those that had errors, for msk_disk_probe() */
    char *cause;       /* (nullable) of the last probe, which is logged once */
    MskWorker *worker; /* its own, so that a probe that hangs delays no other instance's */
} Outage;

struct MskStorageWatch {
    MskMonitor *monitor;
    MskRunOfFunc run_of;
    void *data;
    char *uri;
    char *boot_id;
    char *path;
    GHashTable *outages; /* uuid to Outage */
    unsigned timer;      /* runs while there are outages */
};

static void
free_outage(void *data)
{
    Outage *self = data;

    msk_worker_free(self->worker);
    json_decref(self->disks);
    g_free(self->cause);
    g_free(self);
}

static bool
is_open(const Outage *outage)
{
    return outage != NULL && (outage->phase == FAILED || outage->phase == PROBING);
}

/* A guest that had errors needs its restart, even if it has been resumed since. */
static bool
is_settled(const Outage *outage)
{
    return !is_open(outage) && !(outage->phase == ON_TRIAL && outage->had_errors);
}

static void
save(const MskStorageWatch *self)
{
    json_t *open = json_object();
    json_t *disks = json_object();
    json_auto_t *all = json_pack("{s:i, s:s, s:o, s:o}", "version", VERSION, "boot_id",
                                 self->boot_id, "had_errors", open, "disks", disks);
    GHashTableIter iter;
    void *uuid = NULL;
    void *value = NULL;

    g_hash_table_iter_init(&iter, self->outages);
    while (g_hash_table_iter_next(&iter, &uuid, &value)) {
        const Outage *outage = value;

        if (!is_settled(outage)) {
            (void) json_object_set(disks, uuid, outage->disks); /* needs memory */
            (void) json_object_set_new(open, uuid,
                                       json_boolean(outage->had_errors)); /* needs memory */
        }
    }
    msk_disk_put_in_turn(msk_monitor_disk(self->monitor), self->path,
                         json_dumps(all, JSON_INDENT(1)));
}

static void
report(const MskStorageWatch *self, const char *uuid, const char *name)
{
    MskReport *item =
        msk_monitor_new_report(self->monitor, "VM", uuid,
                               json_pack("{s:s, s:s, s:s}", "event", "IO_ERROR", "instance_uuid",
                                         uuid, "vir_domain_event", name));

    item->run = self->run_of(uuid, self->data);
    item->vital = true;
    (void) msk_monitor_report(self->monitor, item); /* it has no incident, so it is new */
}

/* ---- probes ------------------------------------------------------------------------------ */

typedef struct {
    MskStorageWatch *watch; /* for the main loop only */
    char *uri;
    char *uuid;
    json_t *disks;
    MskDiskFinding found;
} Probe;

static void
free_probe(void *data)
{
    Probe *self = data;

    g_free(self->uri);
    g_free(self->uuid);
    json_decref(self->disks);
    g_free(self->found.cause);
    g_free(self);
}

static void
run_probe(void *data)
{
    Probe *self = data;

    self->found = msk_disk_probe(self->uri, self->uuid, self->disks);
}

static void
keep_waiting(Outage *outage, const char *uuid, MskStorageHealth health, const char *cause)
{
    if (g_strcmp0(outage->cause, cause) == 0) {
        return;
    }
    g_free(outage->cause);
    outage->cause = g_strdup(cause);
    if (health == MSK_STORAGE_UNKNOWN) {
        log_warning(
            "instance %s: its storage cannot be checked: %s. The instance is recovered once "
            "its guest writes again or its QEMU ends. If the guest has given up, repair "
            "the storage and hard-reboot the instance",
            uuid, cause);
    } else {
        log_warning("instance %s: its storage does not work yet: %s", uuid, cause);
    }
}

static void
stop_waiting(const MskStorageWatch *self, Outage *outage, const char *uuid, Phase phase,
             const char *event)
{
    report(self, uuid, event);
    outage->phase = phase;
    outage->last_us = msk_now_us();
    save(self);
}

static void
judge(const MskStorageWatch *self, Outage *outage, const char *uuid, const MskDiskFinding *found)
{
    if (found->health == MSK_STORAGE_OK) {
        log_info("instance %s: its storage works again", uuid);
        stop_waiting(self, outage, uuid, RESTORED,
                     outage->had_errors ? MSK_VM_EVENT_HAD_IO_ERRORS
                                        : MSK_VM_EVENT_STORAGE_RESTORED);
    } else if (found->health == MSK_STORAGE_UNKNOWN && found->guest != MSK_PROBED_GUEST_UNKNOWN &&
               (found->guest == MSK_PROBED_GUEST_STALLED || !outage->had_errors)) {
        log_warning("instance %s: its storage cannot be checked: %s. The engine is asked to resume "
                    "or start the instance if it needs that, which shows whether the storage works",
                    uuid, found->cause);
        stop_waiting(self, outage, uuid, ON_TRIAL, MSK_VM_EVENT_STORAGE_UNKNOWN);
    } else {
        keep_waiting(outage, uuid, found->health, found->cause);
    }
}

static void
on_probed(void *data)
{
    Probe *probe = data;
    Outage *outage = g_hash_table_lookup(probe->watch->outages, probe->uuid);

    outage->phase = FAILED;
    if (outage->last_us < outage->probed_us) { /* otherwise a new error has outdated it */
        (void) json_object_update(outage->disks, probe->disks); /* needs memory */
        judge(probe->watch, outage, probe->uuid, &probe->found);
    }
    free_probe(probe);
}

static void
start_probe(MskStorageWatch *self, Outage *outage, const char *uuid)
{
    Probe *probe = g_new0(Probe, 1);

    probe->watch = self;
    probe->uri = g_strdup(self->uri);
    probe->uuid = g_strdup(uuid);
    probe->disks = json_deep_copy(outage->disks);
    outage->phase = PROBING;
    outage->probed_us = msk_now_us();
    msk_worker_push(outage->worker, run_probe, on_probed, free_probe, probe);
}

static gboolean
on_timer(void *data)
{
    MskStorageWatch *self = data;
    GHashTableIter iter;
    void *uuid = NULL;
    void *value = NULL;

    g_hash_table_iter_init(&iter, self->outages);
    while (g_hash_table_iter_next(&iter, &uuid, &value)) {
        Outage *outage = value;
        int64_t age_us = msk_now_us() - outage->last_us;

        if (outage->phase == FAILED && age_us >= outage->quiet_us) {
            start_probe(self, outage, uuid);
        } else if (outage->phase == PROBING && msk_now_us() - outage->probed_us >= HUNG_US) {
            keep_waiting(outage, uuid, MSK_STORAGE_HUNG, "the check of its disks hangs");
        } else if (is_settled(outage) && age_us >= LONGEST_QUIET_US) {
            g_hash_table_iter_remove(&iter);
        }
    }
    if (g_hash_table_size(self->outages) == 0) {
        self->timer = 0;
    }
    return self->timer != 0 ? G_SOURCE_CONTINUE : G_SOURCE_REMOVE;
}

/* ---- errors ------------------------------------------------------------------------------ */

static Outage *
begin_outage(MskStorageWatch *self, const char *uuid)
{
    const Outage *last = g_hash_table_lookup(self->outages, uuid);
    Outage *outage = g_new0(Outage, 1);

    outage->last_us = msk_now_us();
    outage->quiet_us = last != NULL ? MIN(2 * last->quiet_us, LONGEST_QUIET_US) : FIRST_QUIET_US;
    outage->disks = json_object();
    outage->worker = msk_worker_new("storage");
    if (last != NULL && last->phase == ON_TRIAL) { /* the same outage goes on */
        outage->had_errors = last->had_errors;
        (void) json_object_update(outage->disks, last->disks); /* needs memory */
    }
    (void) g_hash_table_replace(self->outages, g_strdup(uuid), outage);
    if (self->timer == 0) {
        self->timer = g_timeout_add_seconds(PROBE_S, on_timer, self);
    }
    return outage;
}

static Outage *
note_error(MskStorageWatch *self, const char *uuid)
{
    Outage *outage = g_hash_table_lookup(self->outages, uuid);

    if (!is_open(outage)) {
        outage = begin_outage(self, uuid);
        log_warning("instance %s: a disk has failed. The instance is resumed or restarted when its "
                    "storage works again",
                    uuid);
        report(self, uuid, MSK_VM_EVENT_STORAGE_FAILED);
        save(self);
    }
    outage->last_us = msk_now_us();
    return outage;
}

static void
set_had_errors(const MskStorageWatch *self, Outage *outage, bool had_errors)
{
    if (outage->had_errors != had_errors) {
        outage->had_errors = had_errors;
        save(self);
    }
}

static bool
says_had_errors(const MskReport *item)
{
    return msk_report_has(item, "vir_domain_event", MSK_VM_EVENT_HAD_IO_ERRORS);
}

/* Writes that were counted before this error prove nothing. */
static void
note_disk(const MskStorageWatch *self, Outage *outage, const char *alias)
{
    bool is_new = json_object_get(outage->disks, alias) == NULL;

    (void) json_object_set_new(outage->disks, alias, json_null()); /* needs memory */
    if (is_new) {
        save(self);
    }
}

static void
note_lifecycle(MskStorageWatch *self, const MskDomainEvent *event)
{
    Outage *outage = g_hash_table_lookup(self->outages, event->uuid);

    if (event->type == MSK_LIFECYCLE_STOPPED) {
        if (outage != NULL) {
            set_had_errors(self, outage, false); /* the next guest has seen none */
        }
        /* That guest needs no restart any more, but the engine still waits for the storage. */
        if (msk_monitor_outdate(self->monitor, event->uuid, says_had_errors) && !is_open(outage)) {
            report(self, event->uuid, MSK_VM_EVENT_STORAGE_RESTORED);
        }
    } else if (event->type == MSK_LIFECYCLE_STARTED && is_open(outage)) {
        report(self, event->uuid, MSK_VM_EVENT_STORAGE_FAILED); /* its stop has ended the wait */
    } else if (event->type == MSK_LIFECYCLE_RESUMED && outage != NULL &&
               outage->phase == ON_TRIAL && outage->had_errors) {
        (void) note_error(self, event->uuid); /* its restart waits for evidence */
    }
}

bool
msk_storage_watch_event(MskStorageWatch *self, const MskDomainEvent *event)
{
    if (event->id == MSK_DOMAIN_EVENT_LIFECYCLE) {
        note_lifecycle(self, event);
    }
    if (event->id != MSK_DOMAIN_EVENT_IO_ERROR && event->id != MSK_DOMAIN_EVENT_IO_ERROR_REASON) {
        return true;
    }
    Outage *outage = note_error(self, event->uuid);
    unsigned bit = 1u << event->id;
    bool is_first = (outage->sent & bit) == 0;

    if (event->disk != NULL && *event->disk != '\0') {
        note_disk(self, outage, event->disk);
    }
    if (event->id == MSK_DOMAIN_EVENT_IO_ERROR && event->type == ACTION_REPORT) {
        set_had_errors(self, outage, true);
        return false;
    }
    outage->sent |= bit;
    return is_first;
}

void
msk_storage_watch_paused(MskStorageWatch *self, const char *uuid)
{
    const Outage *outage = g_hash_table_lookup(self->outages, uuid);

    if (outage == NULL) {
        (void) note_error(self, uuid); /* it is kept in the table */
    }
}

/* ---- start and stop ---------------------------------------------------------------------- */

static void
load(MskStorageWatch *self)
{
    json_error_t problem;
    json_auto_t *all = json_load_file(self->path, 0, &problem);
    bool is_same_boot =
        g_strcmp0(json_string_value(json_object_get(all, "boot_id")), self->boot_id) == 0;
    const char *uuid = NULL;
    json_t *had_errors = NULL;

    if (all == NULL && g_file_test(self->path, G_FILE_TEST_EXISTS)) {
        log_warning("%s is damaged and is ignored: %s. It listed the instances whose disks had "
                    "failed, so they are not resumed by themselves. If 'masakari-status hosts' "
                    "shows any, resume them when their storage works, and clear the list with "
                    "'masakari-manage instance give-up INSTANCE'",
                    self->path, problem.text);
    }
    json_object_foreach(json_object_get(all, "had_errors"), uuid, had_errors)
    {
        if (g_uuid_string_is_valid(uuid)) {
            Outage *outage = begin_outage(self, uuid);

            outage->had_errors = is_same_boot && json_is_true(had_errors);
            /* Earlier releases have saved none. */
            (void) json_object_update(outage->disks,
                                      json_object_get(json_object_get(all, "disks"), uuid));
        }
    }
}

MskStorageWatch *
msk_storage_watch_new(MskMonitor *monitor, const char *uri, const char *boot_id,
                      MskRunOfFunc run_of, void *data)
{
    MskStorageWatch *self = g_new0(MskStorageWatch, 1);

    self->monitor = monitor;
    self->run_of = run_of;
    self->data = data;
    self->uri = g_strdup(uri);
    self->boot_id = g_strdup(boot_id);
    self->path = g_build_filename(msk_monitor_state_dir(monitor), "storage.json", NULL);
    self->outages = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_outage);
    load(self);
    return self;
}

void
msk_storage_watch_free(MskStorageWatch *self)
{
    if (self == NULL) {
        return;
    }
    if (self->timer != 0) {
        (void) g_source_remove(self->timer); /* on_timer clears it when it ends */
    }
    g_hash_table_unref(self->outages);
    g_free(self->path);
    g_free(self->boot_id);
    g_free(self->uri);
    g_free(self);
}
