/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/own_domains.h"

#include "engine/libvirt/autostart.h"
#include "engine/libvirt/departure.h"
#include "engine/libvirt/foreign_domains.h"
#include "engine/libvirt/guest_facts.h"
#include "engine/libvirt/run_correction.h"
#include "engine/libvirt/target_fate.h"
#include "engine/plan/planner.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

/* What one reading stores in one transaction. */
typedef struct {
    MskHostReading *reading;
    MskHostSettings settings;
    GArray *changes;   /* MskPlacementChange */
    GPtrArray *afters; /* MskPlacement: owns those of the changes */
} Update;

static void
clear_update(Update *self)
{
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

/* ---- a host in a segment ----------------------------------------------------------------- */

/* @before: (nullable) */
static MskLastSeen
last_seen(const MskServer *server, const MskPlacement *before, MskWish wish)
{
    MskLastSeen last = before != NULL ? before->last_seen : MSK_LAST_SEEN_ON;

    if (server->vm_state != MSK_VM_STOPPED || server->stop_reason == MSK_STOP_MIGRATED) {
        return MSK_LAST_SEEN_ON;
    }
    /* The crash of a stopped instance is not settled: its notification may be on the way. */
    if (server->stop_reason == MSK_STOP_FAILURE && wish != MSK_WISH_STOPPED) {
        return MSK_LAST_SEEN_CRASHED;
    }
    if (last == MSK_LAST_SEEN_CRASHED &&
        (server->stop_reason == MSK_STOP_FAILURE || server->stop_reason == MSK_STOP_UNKNOWN)) {
        return last;
    }
    /* A transient domain is about to vanish by itself. */
    return server->is_transient ? MSK_LAST_SEEN_ON : MSK_LAST_SEEN_OFF;
}

/* @known: its placement, or what is known of a new instance. */
static MskWish
find_wish(MskHostReading *reading, const MskPlacement *known, const MskServer *server)
{
    const MskInstanceRecord *record = msk_down_find(reading->records, server->uuid);
    MskWish wish = msk_guest_wish(known, record, server);

    /* A restart may have stopped and started it since the listing, and have closed its record. */
    if (known->wish == MSK_WISH_RUNNING && wish != known->wish &&
        msk_reading_state(reading, server->uuid) == MSK_VM_ACTIVE) {
        return known->wish;
    }
    return wish;
}

/* @before: (nullable) NULL for a new instance. @wish: what was known of it. */
static void
update_placement(const Update *self, const MskGuest *guest, const MskPlacement *before,
                 MskWish wish)
{
    MskHostReading *reading = self->reading;
    const MskKvmHost *host = reading->host;
    const MskServer *server = guest->server;
    const MskInstanceRecord *record = msk_down_find(reading->records, server->uuid);
    bool is_marked = msk_server_is_marked(server, self->settings.ha_key);
    /* Without a monitor, only the report of its failure tells that a host is shutting down. */
    bool is_kept = host->may_shut_down && wish == MSK_WISH_RUNNING;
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
    bool is_unaccounted = before != NULL && msk_has_departed(before, guest, record);
    const MskPlacement new_instance = {.wish = wish};

    wish = is_kept ? wish : find_wish(reading, before != NULL ? before : &new_instance, server);
    MskPlacement after = {
        .uuid = server->uuid,
        .host_uuid = host->uuid,
        .target_uuid = before != NULL ? before->target_uuid : NULL,
        .wish = wish,
        .is_protected = is_protected,
        .name = server->name,
        .definition = is_protected ? guest->definition : (char[]){""},
        .memory_mib = server->memory_mib,
        .priority = msk_server_priority(server) + (is_marked ? MSK_GUEST_MARKED : 0),
        .autostart = before != NULL && before->autostart && !is_autostart_done,
        .last_seen = last_seen(server, before, wish),
        .is_presumed = stays_presumed || is_unaccounted,
        .source_read_after = before != NULL && before->is_presumed ? before->source_read_after
                                                                   : host->last.read_after,
    };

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
    const MskInstanceRecord *record = msk_down_find(reading->records, placement->uuid);

    if (placement->target_uuid != NULL) {
        msk_settle_target(reading, placement);
    } else if (msk_has_departed(placement, guest, record) &&
               msk_follow_departure(reading, placement)) {
        return;
    } else if (guest != NULL) {
        if (msk_has_departed(placement, guest, record) && !reading->host->is_protected) {
            msk_autostart_end(reading, guest); /* to a host that no segment has */
        }
        update_placement(self, guest, placement, placement->wish);
    } else if (placement->wish == MSK_WISH_STOPPED || placement->last_seen == MSK_LAST_SEEN_OFF ||
               (!reading->host->may_shut_down &&
                (record == NULL || record->state != MSK_DOWN_HOST_STOPPING))) {
        /* A host that shuts down ends its transient domains too, which no owner has deleted. */
        add_change(self, placement, NULL);
    }
}

bool
msk_store_own_domains(MskHostReading *reading)
{
    const GPtrArray *placements = reading->known.placements;
    g_auto(Update) update = new_update(reading);

    for (unsigned i = 0; i < reading->records->len; i++) {
        MskInstanceRecord *record = g_ptr_array_index(reading->records, i);
        const MskGuest *guest = msk_reading_find(reading, record->uuid);

        if (guest != NULL && msk_placement_find(placements, record->uuid) != NULL) {
            msk_correct_run(reading, record, guest->server);
        }
    }
    /* An instance of which no monitor has said anything on this host has no record yet. */
    for (unsigned i = 0; i < placements->len; i++) {
        const MskPlacement *placement = g_ptr_array_index(placements, i);
        const MskGuest *guest = msk_reading_find(reading, placement->uuid);

        if (guest != NULL && guest->server->vm_state == MSK_VM_STOPPED &&
            msk_down_find(reading->records, placement->uuid) == NULL) {
            g_autoptr(MskInstanceRecord) record =
                msk_instance_record_new(reading->host->uuid, placement->uuid);

            msk_correct_run(reading, record, guest->server);
        }
    }
    for (unsigned i = 0; i < reading->guests->len; i++) {
        const MskGuest *guest = g_ptr_array_index(reading->guests, i);
        MskWish wish = MSK_WISH_UNKNOWN;

        if (msk_placement_find(placements, guest->server->uuid) == NULL &&
            msk_follow_foreign_domain(reading, guest, &wish)) {
            update_placement(&update, guest, NULL, wish);
        }
    }
    for (unsigned i = 0; i < placements->len; i++) {
        follow_placement(&update, g_ptr_array_index(placements, i));
    }
    msk_remove_cleaned_tombstones(reading);
    return store_update(&update);
}

/* ---- a host that was removed ------------------------------------------------------------- */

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

void
msk_release_own_domains(MskHostReading *reading)
{
    const GPtrArray *placements = reading->known.placements;
    g_auto(Update) update = new_update(reading);

    for (unsigned i = 0; i < placements->len; i++) {
        const MskPlacement *placement = g_ptr_array_index(placements, i);
        const MskGuest *guest = msk_reading_find(reading, placement->uuid);

        if (placement->target_uuid != NULL) {
            msk_settle_target(reading, placement);
        } else if (msk_has_departed(placement, guest, NULL) &&
                   msk_follow_departure(reading, placement)) {
            continue;
        } else if (guest != NULL) {
            release_instance(&update, placement, guest);
        } else {
            add_change(&update, placement, NULL);
        }
    }
    msk_remove_cleaned_tombstones(reading);
    if (store_update(&update) && update.changes->len > 0) {
        log_info("Host %s has no protected instance any more", reading->host->name);
    }
}
