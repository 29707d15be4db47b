/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/libvirt_move.h"

#include "base/error.h"
#include "engine/core/time_limits.h"
#include "store/tables/host_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

/* The steps return MSK_DONE to go on, whether or not the move has ended. */
typedef struct {
    MskEvacuation *evacuation;
    MskRecovery *recovery;
    MskMoveRow *row;
    MskMove *move;
    const MskInstance *instance;
    const MskStoredGuest *guest;
    MskTarget *allotted;         /* (nullable) whose memory it has taken */
    GPtrArray *refused;          /* MskTarget: hosts that cannot have it */
    const MskTarget *turned_off; /* (nullable) a host that had it, and was fenced */
    MskOutcome failure;          /* what a failed move counts as */
    int64_t deadline_us;
} Move;

/* Where the instance is, by the other hosts' answers. */
typedef struct {
    MskTarget *running; /* (nullable) */
    MskTarget *defined; /* (nullable) a host that has it, off */
    char *unknown;      /* (nullable) why that is not known */
} Place;

static void
clear_place(Place *self)
{
    g_free(self->unknown);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Place, clear_place)

static MskOutcome
wait_a_moment(const Move *self)
{
    return msk_recovery_pause(self->recovery, MSK_MOVE_POLL_US) ? MSK_DONE : MSK_STOPPED;
}

static void
set_text(char **text, const char *value)
{
    g_free(*text);
    *text = g_strdup(value);
}

static MskOutcome
fail(const Move *self, const char *why)
{
    g_clear_pointer(&self->row->dest_host, g_free);
    (void) msk_move_end(self->row, MSK_MOVE_FAILED, why);
    return MSK_DONE;
}

/* ---- where the instance is --------------------------------------------------------------- */

/* Whether the host has been fenced too, since the targets were read. */
static bool
has_failed(const Move *self, const MskTarget *host)
{
    g_autoptr(MskHost) now = NULL;

    return msk_store_host_get(self->recovery->context->store, NULL, host->uuid, &now, NULL) ==
               MSK_STORE_DONE &&
           now->on_maintenance;
}

static Place
find_place(const Move *self)
{
    const GPtrArray *hosts = self->evacuation->targets;
    Place place = {0};

    for (unsigned i = 0; i < hosts->len && place.running == NULL; i++) {
        MskTarget *host = g_ptr_array_index(hosts, i);
        MskServerRef ref = {.uuid = self->row->instance_uuid, .host = host->name};
        MskComputeCall call = msk_recovery_read(self->recovery);
        g_autoptr(GError) error = NULL;
        g_autoptr(MskServer) server =
            msk_compute_get_server(self->recovery->context->compute, &call, &ref, &error);

        if (server != NULL && server->vm_state == MSK_VM_OTHER) {
            g_free(place.unknown);
            place.unknown =
                g_strdup_printf("Host '%s' is still starting or stopping the instance", host->name);
        } else if (server != NULL && server->vm_state != MSK_VM_STOPPED) {
            place.running = host;
        } else if (server != NULL && place.defined == NULL) {
            place.defined = host;
        } else if (server == NULL && error->code != MSK_ERROR_NOT_FOUND && host->must_answer &&
                   place.unknown == NULL && !has_failed(self, host)) {
            place.unknown =
                g_strdup_printf("Host '%s' does not say whether it runs the instance: %s",
                                host->name, error->message);
        }
    }
    return place;
}

/* From now on the instance belongs to @host. If that host was fenced meanwhile,
 * the move goes on. */
static MskOutcome
succeed(Move *self, const MskTarget *host, const char *message)
{
    MskRecovery *recovery = self->recovery;
    bool runs_again = self->turned_off == host; /* or it would not have answered */
    MskStoreResult result =
        MSK_RECOVERY_STORE(recovery, msk_store_guest_moved, &recovery->ref, self->evacuation->host,
                           self->guest, host->name, runs_again);

    if (result == MSK_STORE_IN_USE) {
        self->turned_off = host;
        return wait_a_moment(self);
    }
    if (result != MSK_STORE_DONE) {
        return MSK_STOPPED;
    }
    set_text(&self->row->dest_host, host->name);
    return msk_move_end(self->row, MSK_MOVE_SUCCEEDED, message);
}

/* ---- where it goes ----------------------------------------------------------------------- */

/* Moves the allotted memory to @host. @host: (nullable) NULL lets the planner choose. */
static MskTarget *
allot(Move *self, MskTarget *host)
{
    int64_t needed_mib = self->instance->needs.of[MSK_AMOUNT_MEMORY_MIB];

    g_mutex_lock(&self->evacuation->lock);
    if (self->allotted != NULL) {
        self->allotted->free.of[MSK_AMOUNT_MEMORY_MIB] += needed_mib;
    }
    if (host != NULL) {
        host->free.of[MSK_AMOUNT_MEMORY_MIB] -= needed_mib;
    } else {
        host = msk_plan_allot(self->evacuation->targets, self->instance, self->refused);
    }
    self->allotted = host;
    g_mutex_unlock(&self->evacuation->lock);
    return host;
}

static bool
has_member(const GPtrArray *guests, const MskGroup *group, const char *own_uuid)
{
    for (unsigned i = 0; guests != NULL && i < guests->len; i++) {
        const MskStoredGuest *guest = g_ptr_array_index(guests, i);

        if (!guest->moved && guest->running && !g_str_equal(guest->uuid, own_uuid) &&
            g_ptr_array_find_with_equal_func(group->members, guest->uuid, g_str_equal, NULL)) {
            return true;
        }
    }
    return false;
}

/* Other members of its group may have gone elsewhere than was planned, so the inventory decides. */
static MskOutcome
avoid_members(Move *self)
{
    const MskGroup *group = self->move->verdict.instance->group;
    const GPtrArray *hosts = self->evacuation->targets;

    for (unsigned i = 0; group != NULL && i < hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(hosts, i);
        g_autoptr(GPtrArray) guests = NULL;

        if (MSK_RECOVERY_STORE(self->recovery, msk_store_guests_list, host->name, &guests) !=
            MSK_STORE_DONE) {
            return MSK_STOPPED;
        }
        if (g_strcmp0(host->name, self->row->dest_host) != 0 &&
            has_member(guests, group, self->guest->uuid)) {
            g_ptr_array_add(self->refused, host);
            set_text(&self->row->message, msk_reason_type(MSK_REASON_ANTI_AFFINITY)->text);
        }
    }
    return MSK_DONE;
}

/* A start that an earlier try has requested may still take effect, so that host comes first. Then
 * one that has the instance defined, then the planner's choice. Returns: (nullable) */
static MskTarget *
choose(Move *self, const Place *place)
{
    const GPtrArray *hosts = self->evacuation->targets;
    MskTarget *host = place->defined != NULL ? place->defined : self->allotted;

    for (unsigned i = 0; i < hosts->len; i++) {
        MskTarget *one = g_ptr_array_index(hosts, i);

        host = g_strcmp0(one->name, self->row->dest_host) == 0 ? one : host;
    }
    return allot(self, host != NULL && !g_ptr_array_find(self->refused, host, NULL) ? host : NULL);
}

static void
refuse(Move *self, MskTarget *host)
{
    g_ptr_array_add(self->refused, host);
    g_clear_pointer(&self->row->dest_host, g_free);
}

static void
undefine(const Move *self, const MskTarget *host)
{
    MskServerRef ref = {.uuid = self->guest->uuid, .host = host->name};
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;

    if (msk_recovery_may_change(self->recovery, &call) &&
        !msk_compute_undefine_guest(self->recovery->context->compute, &call, &ref, &error)) {
        msk_recovery_failed(self->recovery, error);
    }
}

/* A host that was fenced since it was chosen has not started the instance. But if the instance was
 * seen there, the recovery of that host starts it, and this one waits until it runs. */
static bool
is_lost_target(const Move *self, const MskTarget *host)
{
    MskStore *store = self->recovery->context->store;
    g_autoptr(GPtrArray) guests = NULL;
    bool is_off = false;

    if (msk_store_host_is_off(store, host->name, &is_off, NULL) != MSK_STORE_DONE || !is_off ||
        msk_store_guests_list(store, host->name, &guests, NULL) != MSK_STORE_DONE) {
        return false; /* or the next time */
    }
    for (unsigned i = 0; i < guests->len; i++) {
        const MskStoredGuest *guest = g_ptr_array_index(guests, i);

        if (g_str_equal(guest->uuid, self->guest->uuid) && guest->running) {
            return false;
        }
    }
    return true;
}

/* ---- one try ----------------------------------------------------------------------------- */

static bool
define_and_start(const Move *self, const MskTarget *host, GError **error)
{
    MskCompute *compute = self->recovery->context->compute;
    MskServerRef ref = {.uuid = self->guest->uuid, .host = host->name};
    MskComputeCall call = {0};

    return msk_recovery_may_change(self->recovery, &call) &&
           msk_compute_define_guest(compute, &call, &ref, self->guest->definition, error) &&
           (!self->guest->running || (msk_recovery_may_change(self->recovery, &call) &&
                                      msk_compute_start_server(compute, &call, &ref, error)));
}

static MskOutcome
bring_up(Move *self, MskTarget *host, bool was_defined)
{
    MskMoveRow *row = self->row;
    g_autoptr(GError) error = NULL;

    set_text(&row->dest_host, host->name);
    row->status = MSK_MOVE_ONGOING;
    row->start_us = row->start_us > 0 ? row->start_us : g_get_real_time();
    if (!msk_evacuation_save(self->evacuation, row)) {
        return MSK_STOPPED;
    }
    if (define_and_start(self, host, &error)) { /* the next try finds it running */
        return self->guest->running ? MSK_DONE
                                    : succeed(self, host, "The instance was off, and still is");
    }
    if (error == NULL) {
        return MSK_STOPPED;
    }
    set_text(&row->message, error->message);
    /* These can pass, such as a disk that the storage still has locked. */
    if (error->code == MSK_ERROR_UNAVAILABLE || error->code == MSK_ERROR_CONFLICT) {
        msk_recovery_failed(self->recovery, error);
        if (is_lost_target(self, host)) {
            refuse(self, host);
        }
        return wait_a_moment(self);
    }
    log_warning("Notification %s: host %s cannot take instance %s: %s",
                self->recovery->ref.notification_uuid, host->name, self->guest->uuid,
                error->message);
    if (!was_defined) {
        undefine(self, host);
    }
    refuse(self, host);
    return MSK_DONE;
}

static MskOutcome
try_once(Move *self)
{
    MskOutcome safe = msk_evacuation_wait_until_safe(self->evacuation, &self->deadline_us);

    if (safe == MSK_STOPPED) {
        return safe;
    }
    g_auto(Place) place = find_place(self);

    if (place.running != NULL) {
        return succeed(self, place.running, NULL);
    }
    if (safe != MSK_DONE) {
        return safe;
    }
    if (place.unknown != NULL) {
        set_text(&self->row->message, place.unknown);
    }
    if (msk_now_us() > self->deadline_us) {
        return fail(self, self->row->message != NULL ? self->row->message
                                                     : "The instance did not start in time");
    }
    if (place.unknown != NULL) {
        return wait_a_moment(self);
    }
    /* A migration leaves an outdated definition on its source. */
    if (!self->guest->running && place.defined != NULL) {
        return succeed(self, place.defined, "The instance was off, and still is");
    }
    if (self->move->is_held) {
        self->failure = msk_move_hold_back(self->move);
        return MSK_DONE;
    }
    MskTarget *host = choose(self, &place);

    if (host != NULL) {
        return bring_up(self, host, host == place.defined);
    }
    g_autofree char *why =
        self->refused->len > 0
            ? g_strconcat("No host of the segment can take the instance: ", self->row->message,
                          NULL)
            : g_strdup("No other host of the segment is in service and answers");

    return fail(self, why);
}

/* The instance is recorded as moved, and its engine died before the end of the move was stored. */
static MskOutcome
end_departed(MskMoveRow *row)
{
    return row->dest_host != NULL
               ? msk_move_end(row, MSK_MOVE_SUCCEEDED, NULL)
               : msk_move_end(row, MSK_MOVE_IGNORED, "The instance is no longer on the host.");
}

MskOutcome
msk_libvirt_move(MskEvacuation *evacuation, MskMove *move)
{
    if (move->instance == NULL) {
        return end_departed(move->row);
    }
    g_autoptr(GPtrArray) refused = g_ptr_array_new();

    msk_limit_enter(&evacuation->places);
    Move self = {
        .evacuation = evacuation,
        .recovery = evacuation->recovery,
        .row = move->row,
        .move = move,
        .failure = MSK_RETRY_LATER,
        .instance = move->instance,
        .guest = move->instance->record,
        .allotted = move->target,
        .refused = refused,
        .deadline_us =
            msk_now_us() + evacuation->recovery->context->settings->wait_period_after_evacuation_us,
    };
    MskOutcome outcome = avoid_members(&self);

    while (outcome == MSK_DONE && !msk_move_has_ended(move->row)) {
        outcome = try_once(&self);
    }
    msk_limit_leave(&evacuation->places);
    return move->row->status == MSK_MOVE_FAILED ? self.failure : outcome;
}
