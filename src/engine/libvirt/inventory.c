/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/inventory.h"

#include "base/error.h"
#include "compute/kvm_client.h"
#include "engine/libvirt/autostart.h"
#include "engine/libvirt/guest_wish.h"
#include "engine/libvirt/host_boot.h"
#include "engine/libvirt/probes.h"
#include "engine/libvirt/departure.h"
#include "engine/libvirt/relocation.h"
#include "engine/libvirt/unreported_crash.h"
#include "engine/plan/planner.h"
#include "engine/settings/time_limits.h"
#include "store/records/instance_records.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

/* The stored uptime lags by at most this part of itself plus these seconds, to spare writes. */
#define UPTIME_LAG_DIVISOR 10
#define UPTIME_LAG_S       5

/* What one reading stores in one transaction. */
typedef struct {
    MskHostReading *reading;
    MskHostSettings settings;
    GPtrArray *records; /* MskInstanceRecord: those that are not at rest */
    GArray *changes;    /* MskPlacementChange */
    GPtrArray *afters;  /* MskPlacement: owns those of the changes */
} Update;

static void
clear_update(Update *self)
{
    g_clear_pointer(&self->records, g_ptr_array_unref);
    g_array_unref(self->changes);
    g_ptr_array_unref(self->afters);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Update, clear_update)

static Update
new_update(MskHostReading *reading)
{
    return (Update){.reading = reading,
                    .settings = msk_engine_settings_host(reading->context->settings, NULL, 0),
                    .changes = g_array_new(FALSE, FALSE, sizeof(MskPlacementChange)),
                    .afters = g_ptr_array_new_with_free_func((GDestroyNotify) msk_placement_free)};
}

static void
add_change(const Update *self, const MskPlacement *before, const MskPlacement *after)
{
    MskPlacementChange change = {before, after, MSK_TOMBSTONE_NONE};

    g_array_append_val(self->changes, change);
}

static bool
store_update(const Update *self)
{
    return MSK_READING_STORE(self->reading, msk_store_placements_change, &self->reading->job->lease,
                             (const void *) self->changes->data, self->changes->len);
}

/* ---- the host's own instances ------------------------------------------------------------ */

/* @before: (nullable) */
static MskLastSeen
last_seen(const MskServer *server, const MskPlacement *before)
{
    bool was_crashed = before != NULL && before->last_seen == MSK_LAST_SEEN_CRASHED;

    if (server->vm_state != MSK_VM_STOPPED || server->stop_reason == MSK_STOP_MIGRATED) {
        return MSK_LAST_SEEN_ON;
    }
    if (server->stop_reason == MSK_STOP_FAILURE ||
        (server->stop_reason == MSK_STOP_UNKNOWN && was_crashed)) {
        return MSK_LAST_SEEN_CRASHED;
    }
    /* A transient domain is about to vanish by itself. */
    return server->is_transient ? MSK_LAST_SEEN_ON : MSK_LAST_SEEN_OFF;
}

/* @before: (nullable) NULL for a new instance. @wish: what was known of it. */
static void
update_placement(const Update *self, const MskGuest *guest, const MskPlacement *before,
                 MskGuestWish wish)
{
    MskHostReading *reading = self->reading;
    const MskKvmHost *host = reading->host;
    const MskServer *server = guest->server;
    const MskInstanceRecord *record = msk_down_find(self->records, server->uuid);
    bool is_marked = msk_server_is_marked(server, self->settings.ha_key);
    /* Without a monitor, only the report of its failure tells that a host is shutting down. */
    bool is_kept = host->may_shut_down && wish == MSK_GUEST_WANTED_RUNNING;
    /* Elsewhere a saved instance would begin anew. That is right only if its host has saved it. */
    bool is_protected = (!guest->saved || is_kept || msk_down_was_lost_with_host(record)) &&
                        (self->settings.evacuate_all_instances || is_marked);
    /* A host that dies during its maintenance is evacuated when that ends, so the flag stays off.
     * The same holds for a host whose peers were removed, and may be added again. */
    bool is_taken = is_protected && (!host->is_alone || guest->remembers_autostart);
    /* libvirt gets the flag back at the next reading, when no evacuation can follow any more. */
    bool loses_protection = !is_protected && before != NULL && before->is_protected;
    bool is_autostart_done = is_taken
                                 ? msk_autostart_take(reading, guest)
                                 : !loses_protection && msk_autostart_give_back(reading, guest);
    bool was_presumed = before != NULL && before->is_presumed;
    /* A domain that is off for no known reason may be one that was left here long ago. */
    bool stays_presumed =
        was_presumed && server->vm_state == MSK_VM_STOPPED &&
        (server->stop_reason == MSK_STOP_UNKNOWN || server->stop_reason == MSK_STOP_MIGRATED);
    bool is_unaccounted = before != NULL && msk_has_departed(before, guest);
    MskPlacement after = {
        .uuid = server->uuid,
        .host_uuid = host->uuid,
        .target_uuid = before != NULL ? before->target_uuid : NULL,
        .wish = is_kept ? wish : msk_guest_wish(guest, wish, record),
        .is_protected = is_protected,
        .name = server->name,
        .definition = is_protected ? guest->definition : (char[]){""},
        .memory_mib = server->memory_mib,
        .priority = msk_server_priority(server) + (is_marked ? MSK_GUEST_MARKED : 0),
        .autostart = before != NULL && before->autostart && !is_autostart_done,
        .last_seen = last_seen(server, before),
        .is_presumed = stays_presumed || is_unaccounted,
        .source_read_after = before != NULL && before->is_presumed ? before->source_read_after
                                                                   : host->last.read_after,
    };

    if (after.last_seen == MSK_LAST_SEEN_CRASHED && after.wish == MSK_GUEST_WISH_UNKNOWN) {
        after.wish = wish;
    }
    /* A restart may have stopped and started it since the listing, and have closed its record. */
    if (wish == MSK_GUEST_WANTED_RUNNING && after.wish != wish &&
        msk_reading_state(reading, server->uuid) == MSK_VM_ACTIVE) {
        after.wish = wish;
    }
    if (before == NULL || msk_placement_differs(before, &after)) {
        MskPlacement *copy = msk_placement_copy(&after);

        g_ptr_array_add(self->afters, copy);
        add_change(self, before, copy);
    }
}

static void
follow_placement(const Update *self, const MskPlacement *placement)
{
    MskHostReading *reading = self->reading;
    const MskGuest *guest = msk_reading_find(reading, placement->uuid);
    const MskInstanceRecord *record = msk_down_find(self->records, placement->uuid);

    if (placement->target_uuid != NULL) {
        msk_settle_target(reading, placement);
    } else if (msk_has_departed(placement, guest) && msk_follow_departure(reading, placement)) {
        return;
    } else if (guest != NULL) {
        if (msk_has_departed(placement, guest) && !reading->host->is_protected) {
            msk_autostart_end(reading, guest); /* to a host that no segment has */
        }
        update_placement(self, guest, placement, placement->wish);
    } else if (placement->wish == MSK_GUEST_WANTED_STOPPED ||
               placement->last_seen == MSK_LAST_SEEN_OFF ||
               (!reading->host->may_shut_down && !msk_is_host_stopping(record))) {
        /* A host that shuts down ends its transient domains too, which no owner has deleted. */
        add_change(self, placement, NULL);
    }
}

/* ---- other domains ----------------------------------------------------------------------- */

static void
undefine(MskHostReading *reading, const char *uuid)
{
    MskTombstoneKind left = MSK_TOMBSTONE_NONE;
    g_autoptr(GError) error = NULL;

    if (msk_reading_clean_up(reading, MSK_ACT_UNDEFINE, uuid, NULL, &error)) {
        log_info("Instance %s no longer belongs to host %s, and was undefined there", uuid,
                 reading->host->name);
    } else if (error->code == MSK_ERROR_UNAVAILABLE || error->code == MSK_ERROR_CONFLICT ||
               error->code == MSK_ERROR_NOT_FOUND) {
        return; /* the next reading shows what has become of it */
    } else {
        log_warning("Instance %s no longer belongs to host %s, and cannot be undefined there; do "
                    "not start it on that host: %s",
                    uuid, reading->host->name, error->message);
        left = MSK_TOMBSTONE_ABANDONED;
    }
    (void) MSK_READING_STORE(reading, msk_store_tombstone_change, &reading->job->lease,
                             reading->host->uuid, uuid, left); /* or the next reading does it */
}

/* A domain that has run since the evacuation may have been migrated back with --undefinesource. It
 * is the operator's to undefine unless the host of the instance has a definition too. */
static bool
is_spare_definition(MskHostReading *reading, const MskGuest *guest)
{
    const char *uuid = guest->server->uuid;
    g_auto(MskPlacements) rows = {0};
    g_autoptr(MskServer) there = NULL;
    g_autoptr(GError) error = NULL;

    if (!MSK_READING_STORE(reading, msk_store_placements_of_instance, uuid, &rows)) {
        return false;
    }
    const MskPlacement *placement = msk_placements_first(&rows);
    const MskKvmHost *home =
        placement != NULL ? msk_kvm_hosts_find(reading->hosts, placement->host_uuid) : NULL;

    if (placement != NULL && placement->is_presumed) {
        return false; /* this may be its real host */
    }
    if (guest->server->stop_reason == MSK_STOP_UNKNOWN) {
        return true;
    }
    if (home != NULL && (home->is_off || home->last.outage != 0)) {
        return true; /* its evacuation has the stored definition */
    }
    if (home != NULL) {
        there = msk_compute_get_server(reading->context->compute, NULL,
                                       &(MskServerRef){.uuid = uuid, .host = home->name}, &error);
    }
    if (placement == NULL || g_error_matches(error, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
        (void) MSK_READING_STORE(reading, msk_store_tombstone_change, &reading->job->lease,
                                 reading->host->uuid, uuid,
                                 MSK_TOMBSTONE_ABANDONED); /* or the next reading does it */
    }
    return there != NULL;
}

/* Its disks have changed since it last ran. So it must end even if the instance has been stopped or
 * deleted on its new host. */
static void
end_outdated_copy(MskHostReading *reading, const char *uuid)
{
    g_autoptr(GError) error = NULL;

    if (msk_reading_clean_up(reading, MSK_ACT_STOP, uuid, NULL, &error)) {
        log_info(
            reading->host->is_cut_off
                ? "Instance %s was evacuated while host %s was cut off from Ceph; its old QEMU "
                  "process there was ended"
                : "Instance %s was started elsewhere while it was paused on host %s; its old "
                  "QEMU process there was ended",
            uuid, reading->host->name);
    } else if (error->code != MSK_ERROR_CONFLICT && error->code != MSK_ERROR_NOT_FOUND) {
        msk_reading_problem(reading, "the old QEMU process of instance %s cannot be ended: %s",
                            uuid, error->message);
    }
}

static bool
follow_other_domain(const Update *self, const MskGuest *guest)
{
    MskHostReading *reading = self->reading;
    const char *uuid = guest->server->uuid;
    MskVmState state = guest->server->vm_state;
    MskTombstoneKind tombstone =
        msk_tombstone_find(reading->known.tombstones, reading->host->uuid, uuid);
    g_auto(MskPlacements) rows = {0};
    const MskInstanceRecord *record = msk_down_find(self->records, uuid);
    bool may_be_back =
        msk_has_ended_anew(tombstone, guest->server->stop_reason) ||
        (tombstone == MSK_TOMBSTONE_MIGRATED && record != NULL && record->ran_until_boot);

    if (state == MSK_VM_STOPPED && tombstone != MSK_TOMBSTONE_NONE && !may_be_back) {
        msk_autostart_end(reading, guest);
        if (tombstone == MSK_TOMBSTONE_EVACUATED && is_spare_definition(reading, guest)) {
            undefine(reading, uuid);
        } else if (tombstone == MSK_TOMBSTONE_REPLACED) { /* its next process here is a new one */
            (void) MSK_READING_STORE(reading, msk_store_tombstone_change, &reading->job->lease,
                                     reading->host->uuid, uuid,
                                     MSK_TOMBSTONE_ABANDONED); /* or the next reading does it */
        } else if (guest->saved) {
            msk_discard_stale_save(reading, uuid);
        }
        return true;
    }
    bool is_paused = msk_server_is_paused_by_qemu(guest->server);

    if ((tombstone == MSK_TOMBSTONE_EVACUATED && (reading->host->is_cut_off || is_paused)) ||
        (tombstone == MSK_TOMBSTONE_REPLACED && is_paused)) {
        end_outdated_copy(reading, uuid);
        return true;
    }
    if (!MSK_READING_STORE(reading, msk_store_placements_of_instance, uuid, &rows)) {
        return false;
    }
    const MskPlacement *placement = msk_placements_first(&rows);

    if (placement == NULL && state == MSK_VM_STOPPED && tombstone != MSK_TOMBSTONE_NONE) {
        msk_autostart_end(reading, guest);
    } else if (placement == NULL) {
        /* With tombstones it may be the copy of a deleted instance, which nothing is to start. */
        update_placement(self, guest, NULL,
                         rows.tombstones->len > 0 ? MSK_GUEST_WANTED_STOPPED
                                                  : MSK_GUEST_WISH_UNKNOWN);
    } else if (g_str_equal(placement->host_uuid, reading->host->uuid)) {
        return true; /* it has come here since the reading began */
    } else if (state == MSK_VM_STOPPED) {
        msk_autostart_end(reading, guest);
        msk_follow_stopped_copy(reading, placement, guest, record);
    } else if (state != MSK_VM_OTHER) {
        msk_follow_arrival(reading, placement);
    } else {
        reading->is_incomplete = true; /* it may be arriving */
    }
    return true;
}

static void
remove_cleaned_tombstones(MskHostReading *reading)
{
    for (unsigned i = 0; i < reading->known.tombstones->len; i++) {
        const MskTombstone *tombstone = g_ptr_array_index(reading->known.tombstones, i);

        if (msk_reading_find(reading, tombstone->uuid) == NULL) {
            (void) MSK_READING_STORE(reading, msk_store_tombstone_change, &reading->job->lease,
                                     tombstone->host_uuid, tombstone->uuid,
                                     MSK_TOMBSTONE_NONE); /* or the next reading does it */
        }
    }
}

/* ---- a host that answers ----------------------------------------------------------------- */

static bool
has_unexplained_instance(const Update *self)
{
    for (unsigned i = 0; i < self->records->len; i++) {
        if (msk_is_unexplained_since_boot(self->reading->host,
                                          g_ptr_array_index(self->records, i))) {
            return true;
        }
    }
    return false;
}

static bool
forget_stop(MskRecordChange *change, void *data)
{
    const MskInstanceRecord *read = data;
    MskInstanceRecord *record = change->instance;

    if (record->state != MSK_AT_REST || record->stopped_at.wall_us != read->stopped_at.wall_us ||
        record->since.us != read->since.us) {
        return false;
    }
    if (msk_crash_was_left(record)) {
        record->died_at = (MskWallTime){0};
    }
    record->stopped_at = (MskWallTime){0};
    record->restart.own_stop = MSK_OWN_STOP_NONE;
    record->is_given_up =
        record->is_outage_given_up || (record->is_given_up && !msk_was_given_up_off(record));
    return true;
}

/* Monitors report stops and no starts, so only a reading shows that a stop, a crash or a give-up
 * no longer holds. The host is asked again, because the record is newer than the listing. */
static void
follow_start(MskHostReading *reading, MskInstanceRecord *record)
{
    bool was_off = record->stopped_at.wall_us != 0 || msk_crash_was_left(record) ||
                   (msk_was_given_up_off(record) && !record->is_outage_given_up);
    const MskGuest *guest = was_off ? msk_reading_find(reading, record->uuid) : NULL;
    MskVmState state = guest != NULL ? guest->server->vm_state : MSK_VM_STOPPED;

    if ((state == MSK_VM_ACTIVE || state == MSK_VM_PAUSED) &&
        msk_reading_state(reading, record->uuid) == state) {
        const MskRecordScope scope = {.host_uuid = record->host_uuid,
                                      .instance_uuid = record->uuid};
        g_auto(MskRecordChanged) changed = {0};

        (void) MSK_READING_STORE(reading, msk_store_record_change, &reading->job->lease, &scope,
                                 forget_stop, record, &changed); /* or the next reading does it */
    }
}

/* @ret: (inout) what is to be stored of the reading. */
static bool
store_instances(MskHostReading *reading, MskLastReading *ret)
{
    const GPtrArray *placements = reading->known.placements;
    g_auto(Update) update = new_update(reading);

    if (!MSK_READING_STORE(reading, msk_store_instance_records, reading->host->uuid,
                           &update.records)) {
        return false;
    }
    for (unsigned i = update.records->len; i-- > 0;) {
        MskInstanceRecord *record = g_ptr_array_index(update.records, i);

        if (record->state == MSK_AT_REST) {
            follow_start(reading, record);
            (void) g_ptr_array_remove_index_fast(update.records, i);
        }
    }
    for (unsigned i = 0; i < reading->guests->len; i++) {
        const MskGuest *guest = g_ptr_array_index(reading->guests, i);

        if (msk_placement_find(placements, guest->server->uuid) == NULL &&
            !follow_other_domain(&update, guest)) {
            return false;
        }
    }
    for (unsigned i = 0; i < placements->len; i++) {
        follow_placement(&update, g_ptr_array_index(placements, i));
    }
    remove_cleaned_tombstones(reading);
    if (!has_unexplained_instance(&update)) {
        ret->outage_before_boot = ret->read_after_before_boot = 0;
    }
    return store_update(&update);
}

static bool
list_guests(MskHostReading *self)
{
    g_autoptr(GError) error = NULL;

    g_clear_pointer(&self->guests, g_ptr_array_unref);
    self->guests = msk_compute_list_guests(self->context->compute, NULL, self->host->name, &error);
    if (self->guests == NULL) {
        msk_reading_problem(self, "its instances cannot be listed: %s", error->message);
    }
    return self->guests != NULL;
}

static int64_t
last_outage(const MskKvmHosts *hosts)
{
    int64_t last = 0;

    for (unsigned i = 0; i < hosts->hosts->len; i++) {
        last = MAX(last, ((const MskKvmHost *) g_ptr_array_index(hosts->hosts, i))->last.outage);
    }
    return last;
}

/* What ran before a boot is queued before the instances are stored as they are now.
 * @node: (nullable) @ret: (inout) what is to be stored of the reading. */
static void
follow_host(MskHostReading *reading, const MskNode *node, MskLastReading *ret)
{
    const MskLastReading *last = &reading->host->last;
    MskRecordTime now = reading->hosts->now;
    int64_t uptime_s = node != NULL ? node->uptime_s : 0;
    MskBoot boot = node != NULL || last->uptime_s == MSK_UPTIME_FENCED
                       ? msk_boot_compare(last, uptime_s, now)
                       : MSK_BOOT_SAME;

    if (boot != MSK_BOOT_SAME && !msk_boot_queue_instances(reading, boot)) {
        return;
    }
    if (boot != MSK_BOOT_SAME ||
        uptime_s > last->uptime_s + last->uptime_s / UPTIME_LAG_DIVISOR + UPTIME_LAG_S) {
        ret->uptime_s = uptime_s;
        ret->uptime_read_at = now;
    }
    /* A further boot leaves the doubt of the first as it is. */
    if (last->outage_before_boot == 0 &&
        (boot == MSK_BOOT_NEW || (boot == MSK_BOOT_POSSIBLE && last->outage != 0))) {
        ret->outage_before_boot = last->outage;
        ret->read_after_before_boot = last->read_after;
    }
    /* After a boot, transient domains have been defined again. Only a complete reading shows that
     * the host has nothing from the hosts that are unreachable. */
    if ((boot != MSK_BOOT_NEW || list_guests(reading)) && store_instances(reading, ret) &&
        !reading->is_incomplete) {
        ret->read_after = MAX(last->read_after, last_outage(reading->hosts));
    }
}

/* If the host dies and is added again, an instance whose autostart libvirt has back must not be
 * evacuated. So that is stored first. */
static void
release_instance(const Update *self, const MskPlacement *placement, const MskGuest *guest)
{
    MskHostReading *reading = self->reading;
    MskPlacement *unprotected = msk_placement_copy(placement);
    const MskPlacementChange change = {placement, unprotected, MSK_TOMBSTONE_NONE};

    g_ptr_array_add(self->afters, unprotected);
    if (placement->is_protected && (guest->remembers_autostart || placement->autostart)) {
        unprotected->is_protected = false;
        if (!MSK_READING_STORE(reading, msk_store_placements_change, &reading->job->lease, &change,
                               1)) {
            return;
        }
        unprotected->version++;
    }
    if (msk_autostart_give_back(reading, guest)) {
        add_change(self, unprotected, NULL);
    }
}

static void
let_go(MskHostReading *reading)
{
    const GPtrArray *placements = reading->known.placements;
    g_auto(Update) update = new_update(reading);

    for (unsigned i = 0; i < placements->len; i++) {
        const MskPlacement *placement = g_ptr_array_index(placements, i);
        const MskGuest *guest = msk_reading_find(reading, placement->uuid);

        if (placement->target_uuid != NULL) {
            msk_settle_target(reading, placement);
        } else if (msk_has_departed(placement, guest) && msk_follow_departure(reading, placement)) {
            continue;
        } else if (guest != NULL) {
            release_instance(&update, placement, guest);
        } else {
            add_change(&update, placement, NULL);
        }
    }
    remove_cleaned_tombstones(reading);
    if (store_update(&update) && update.changes->len > 0) {
        log_info("Host %s has no protected instance any more", reading->host->name);
    }
}

/* ---- one reading ------------------------------------------------------------------------- */

/* The URI of a name that is not configured is the default one, which leads to another host. */
static bool
is_configured(MskHostReading *self)
{
    g_autoptr(GError) error = NULL;

    if (!msk_compute_find_host(self->context->compute, NULL, self->host->name, &error)) {
        msk_reading_problem(self, "its libvirt daemon cannot be found: %s", error->message);
    }
    return error == NULL;
}

/* The placements are read first, so that none is newer than the listing that it is compared with.
 * @ret: (inout) as above. Returns: whether the host has answered. */
static bool
read_host(MskHostReading *self, MskLastReading *ret)
{
    const char *name = self->host->name;
    g_autoptr(GError) node_error = NULL;
    MskNode node = {0};

    if (!is_configured(self)) {
        return false;
    }
    bool has_node = msk_probes_run(self->context->backend_data, name, &node, &node_error);

    if (!has_node && node_error->code != MSK_ERROR_INTERNAL) {
        msk_reading_problem(self, "its libvirt daemon is unreachable: %s", node_error->message);
        return false;
    }
    if (!MSK_READING_STORE(self, msk_store_placements_of_host, self->host->uuid, &self->known) ||
        !list_guests(self)) {
        return true;
    }
    if (self->host->segment_uuid == NULL) {
        let_go(self);
    } else {
        follow_host(self, has_node ? &node : NULL, ret);
    }
    if (!has_node) {
        msk_reading_problem(self,
                            "its uptime and its free memory cannot be read, so only its monitor "
                            "notices a boot, and no instance is evacuated to it: %s",
                            node_error->message);
    }
    return true;
}

/* A host that is known to be unavailable needs no line of its own. */
static void
log_problem(const MskHostReading *self, bool has_answered)
{
    const MskKvmHost *host = self->host;

    if ((!has_answered && (host->is_off || host->is_suspected || !host->is_protected)) ||
        !msk_probes_note_problem(self->context->backend_data, host->name, self->problem_kind)) {
        return;
    }
    if (self->problem != NULL) {
        log_error("Host %s is not fully protected: %s", host->name, self->problem);
    } else {
        log_info("Host %s is read again without a problem", host->name);
    }
}

static void
store_reading(MskHostReading *self, MskLastReading *now, bool has_answered)
{
    const MskClaimRef *lease = &self->job->lease;
    const MskKvmHost *host = self->host;
    const MskLastReading *last = &host->last;

    /* What fails is stored by the next reading. */
    now->problem = self->problem;
    if (!has_answered && last->outage == 0) {
        (void) MSK_READING_STORE(self, msk_store_kvm_host_unreachable, lease, host->uuid,
                                 self->problem);
    } else if (has_answered &&
               (last->outage != 0 || now->uptime_read_at.us != last->uptime_read_at.us ||
                now->read_after != last->read_after ||
                now->outage_before_boot != last->outage_before_boot ||
                g_strcmp0(now->problem, last->problem) != 0)) {
        (void) MSK_READING_STORE(self, msk_store_kvm_host_read, lease, host, now);
    }
    if (host->segment_uuid == NULL) {
        (void) MSK_READING_STORE(self, msk_store_kvm_host_forget, lease, host->uuid);
    }
}

typedef struct {
    MskKvmHosts hosts;
    const MskKvmHost *host;
} Subject;

static void
free_subject(void *data)
{
    Subject *self = data;

    msk_kvm_hosts_clear(&self->hosts);
    g_free(self);
}

static void
run_job(const MskJob *job)
{
    const Subject *subject = job->data;
    g_auto(MskKvmHosts) registered = {0};
    g_auto(MskHostReading) self = {
        .job = job, .context = job->context, .hosts = &subject->hosts, .host = subject->host};

    if (self.host->segment_uuid != NULL && !self.host->is_registered) {
        if (!MSK_READING_STORE(&self, msk_store_kvm_host_register, &job->lease, self.host->uuid) ||
            !MSK_READING_STORE(&self, msk_store_kvm_hosts, &registered)) {
            log_problem(&self, true);
            return;
        }
        self.hosts = &registered;
        self.host = msk_kvm_hosts_find(&registered, subject->host->uuid);
        if (self.host == NULL) {
            return;
        }
    }
    MskLastReading now = self.host->last;
    bool has_answered = read_host(&self, &now);

    store_reading(&self, &now, has_answered);
    log_problem(&self, has_answered);
}

void
msk_inventory_start_jobs(const MskRecoveryContext *context, MskJobs *jobs)
{
    g_auto(MskKvmHosts) all = {0};
    g_autoptr(GError) error = NULL;

    if (msk_store_kvm_hosts(context->store, &all, &error) != MSK_STORE_DONE) {
        msk_outage_log_add(context->outages, MSK_STORE_FAILED, error);
        return;
    }
    for (unsigned i = 0; i < all.hosts->len; i++) {
        const MskKvmHost *host = g_ptr_array_index(all.hosts, i);
        bool is_removed = host->segment_uuid == NULL;
        g_autofree char *key =
            g_strconcat(is_removed ? "removal of " : "inventory of ", host->uuid, NULL);

        /* A host that was added under the name of a removed one inherits what that has left. */
        if ((!is_removed || msk_kvm_hosts_find_name(&all, host->name) == NULL) &&
            msk_jobs_is_due(jobs, key, is_removed ? MSK_REMOVED_HOST_POLL_US : 0)) {
            Subject subject = {{all.now, g_ptr_array_ref(all.hosts)}, host};

            msk_jobs_start(jobs, key, run_job, g_memdup2(&subject, sizeof subject), free_subject);
        }
    }
    msk_watch_unreported_crashes(jobs);
}
