/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/libvirt_host_recovery.h"

#include <string.h>

#include "base/error.h"
#include "engine/core/engine_metrics.h"
#include "engine/host/host_recovery.h"
#include "engine/host/safety_gates.h"
#include "engine/nova/evacuation.h"
#include "store/guest_rows.h"
#include "store/host_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define MAX_THREADS 64u
#define RETRY_US    INT64_C(500000)

/* Another host of the segment. */
typedef struct {
    char *name;
    bool in_service; /* not on maintenance */
    bool usable;     /* it takes servers in this round */
    MskNode node;
} Peer;

typedef struct {
    const MskStoredGuest *guest;
    MskEvacuation *evacuation; /* its row */
    GPtrArray *refused;        /* names of hosts that could not have it */
    char *turned_off;          /* (nullable) a host that had it, and was turned off */
} Move;

typedef struct {
    MskRecovery *recovery;
    const char *name;
    MskRecoveryMethod method;
    GPtrArray *guests; /* (nullable) MskStoredGuest */
    GPtrArray *moves;  /* Move */
    bool use_reserved; /* in this round */

    MskLimit one_asks; /* protects what follows, while the host may be asked */
    MskSafetyGates gates;
    bool lives; /* it was started again */

    GMutex lock;      /* of what follows */
    GPtrArray *peers; /* (nullable) Peer */
} Host;

static void
free_peer(void *data)
{
    Peer *self = data;

    g_free(self->name);
    g_free(self);
}

static void
free_move(void *data)
{
    Move *self = data;

    msk_evacuation_free(self->evacuation);
    g_ptr_array_unref(self->refused);
    g_free(self->turned_off);
    g_free(self);
}

static bool
finish(Host *self, bool reverted, const char *reason)
{
    return msk_recovery_end(self->recovery, MSK_NOTIFICATION_FINISHED, reverted, reason, NULL);
}

/* Whether it is to run. Its own host would start it with autostart, too. */
static bool
is_wanted(const MskStoredGuest *guest)
{
    return guest->running || guest->autostart;
}

/* Returns: (transfer container) (element-type MskEvacuation) */
static GPtrArray *
list_evacuations(const Host *self)
{
    GPtrArray *evacuations = g_ptr_array_new();

    for (unsigned i = 0; i < self->moves->len; i++) {
        g_ptr_array_add(evacuations,
                        ((const Move *) g_ptr_array_index(self->moves, i))->evacuation);
    }
    return evacuations;
}

static bool
run_hooks(const Host *self, unsigned before)
{
    g_autoptr(GPtrArray) evacuations = list_evacuations(self);

    return msk_host_recovery_run_hooks(self->recovery, before, evacuations);
}

/* ---- the plan ---------------------------------------------------------------------------- */

/* Returns: (transfer full) its row, or a new one */
static MskEvacuation *
take_row(GPtrArray *known, const MskStoredGuest *guest)
{
    for (unsigned i = 0; i < known->len; i++) {
        MskEvacuation *one = g_ptr_array_index(known, i);

        if (strcmp(one->uuid, guest->uuid) == 0 && one->status <= MSK_EVACUATION_ONGOING) {
            return g_ptr_array_steal_index(known, i);
        }
    }
    MskEvacuation *row = g_new0(MskEvacuation, 1);

    row->uuid = g_strdup(guest->uuid);
    row->name = g_strdup(guest->name);
    row->row = g_uuid_string_random();
    row->round = 1;
    return row;
}

/* From now on nobody writes down what the host has, nor starts anything there. */
static bool
read_guests(Host *self)
{
    MskRecovery *recovery = self->recovery;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result = recovery->context->settings->dry_run
                     ? MSK_STORE_DONE
                     : msk_store_host_set_off(recovery->context->store, self->name, true, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    if (result != MSK_STORE_DONE) {
        return false;
    }
    do {
        result = msk_store_guests_list(recovery->context->store, self->name, &self->guests, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    return result == MSK_STORE_DONE;
}

/* @known: what engines have planned or begun before. Returns: false when the recovery is over. */
static bool
plan(Host *self, GPtrArray *known)
{
    g_autoptr(GString) names = g_string_new(NULL);

    msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 0.0,
                     "Preparing instances for evacuation");
    if (!read_guests(self)) {
        return false;
    }
    for (unsigned i = 0; i < self->guests->len; i++) {
        const MskStoredGuest *guest = g_ptr_array_index(self->guests, i);

        if (guest->moved) {
            continue;
        }
        Move *move = g_new0(Move, 1);

        move->guest = guest;
        move->evacuation = take_row(known, guest);
        move->refused = g_ptr_array_new_with_free_func(g_free);
        g_string_append_printf(names, "%s%s%s", self->moves->len > 0 ? "," : "", guest->uuid,
                               is_wanted(guest) ? "" : " (off)");
        g_ptr_array_add(self->moves, move);
    }
    if (self->moves->len == 0) {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 1.0,
                         "Skipped host '%s' recovery as no instances needs to be evacuated",
                         self->name);
        return true;
    }
    msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 1.0,
                     "Instances to be evacuated are: '%s'", names->str);
    return true;
}

static bool
store_plan(const Host *self)
{
    g_autoptr(GPtrArray) evacuations = list_evacuations(self);

    return msk_evacuations_store(self->recovery, self->name, evacuations, NULL);
}

/* ---- the other hosts --------------------------------------------------------------------- */

/* Reads them, and how much memory is free on those that can take servers. */
static bool
read_peers(Host *self)
{
    MskRecovery *recovery = self->recovery;
    MskHostFilter filter = MSK_HOST_FILTER_ANY;
    g_autoptr(GPtrArray) hosts = NULL;
    g_autoptr(GPtrArray) peers = g_ptr_array_new_with_free_func(free_peer);
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    filter.failover_segment_id = recovery->host->failover_segment_id;
    do {
        result = msk_store_host_list(recovery->context->store, &filter, NULL, &hosts, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    for (unsigned i = 0; result == MSK_STORE_DONE && i < hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(hosts, i);
        MskComputeCall call = msk_recovery_read(recovery);

        if (strcmp(host->uuid, recovery->host->uuid) == 0) {
            continue;
        }
        Peer *peer = g_new0(Peer, 1);

        peer->name = g_strdup(host->name);
        peer->in_service = !host->on_maintenance;
        peer->usable = peer->in_service && !host->reserved;
        if (peer->in_service && !msk_compute_get_node(recovery->context->compute, &call, host->name,
                                                      &peer->node, &error)) {
            msk_recovery_failed(recovery, error);
            g_clear_error(&error);
        }
        g_ptr_array_add(peers, peer);
    }
    g_mutex_lock(&self->lock);
    g_clear_pointer(&self->peers, g_ptr_array_unref);
    self->peers = g_steal_pointer(&peers);
    g_mutex_unlock(&self->lock);
    return result == MSK_STORE_DONE;
}

/* Returns: false when there is none, or the recovery is over. */
static bool
take_reserved_host(Host *self)
{
    g_autofree char *name = NULL;

    if (!msk_host_recovery_take_reserved(self->recovery, NULL, &name)) {
        return false;
    }
    for (unsigned i = 0; i < self->peers->len; i++) {
        Peer *peer = g_ptr_array_index(self->peers, i);

        peer->usable = strcmp(peer->name, name) == 0;
    }
    return true;
}

/* Chooses the host with the most free memory, which spreads the servers. Returns: (transfer full)
 * (nullable) its name. */
static char *
choose_peer(Host *self, const Move *move)
{
    uint64_t needed_mib = is_wanted(move->guest) ? move->guest->memory_mib : 0;
    Peer *best = NULL;

    g_mutex_lock(&self->lock);
    for (unsigned i = 0; i < self->peers->len; i++) {
        Peer *peer = g_ptr_array_index(self->peers, i);

        if (peer->usable && peer->node.free_mib >= needed_mib && peer->node.free_mib > 0 &&
            (best == NULL || peer->node.free_mib > best->node.free_mib) &&
            !g_ptr_array_find_with_equal_func(move->refused, peer->name, g_str_equal, NULL)) {
            best = peer;
        }
    }
    if (best != NULL) {
        best->node.free_mib -= needed_mib;
    }
    char *name = best != NULL ? g_strdup(best->name) : NULL;
    g_mutex_unlock(&self->lock);
    return name;
}

/* ---- where a server is ------------------------------------------------------------------- */

typedef struct {
    char *running; /* (nullable) the host that runs it */
    char *defined; /* (nullable) a host that has it, off */
    char *silent;  /* (nullable) why that is not known */
} Place;

static void
clear_place(Place *self)
{
    g_free(self->running);
    g_free(self->defined);
    g_free(self->silent);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Place, clear_place)

/* Whether the host has failed, too, since the others were read. */
static bool
has_failed(const Host *self, const char *host)
{
    g_autoptr(MskHost) now = NULL;

    return msk_store_host_get_by_name(self->recovery->context->store, host, &now, NULL) ==
               MSK_STORE_DONE &&
           now->on_maintenance;
}

/* Asks all other hosts. One on maintenance may be off: it has not to answer. */
static Place
find_place(const Host *self, const char *uuid)
{
    Place place = {0};

    for (unsigned i = 0; i < self->peers->len && place.running == NULL; i++) {
        const Peer *peer = g_ptr_array_index(self->peers, i);
        MskServerRef ref = {.uuid = uuid, .host = peer->name};
        MskComputeCall call = msk_recovery_read(self->recovery);
        g_autoptr(GError) error = NULL;
        g_autoptr(MskServer) server =
            msk_compute_get_server(self->recovery->context->compute, &call, &ref, &error);

        if (server != NULL && server->vm_state == MSK_VM_OTHER) {
            g_free(place.silent);
            place.silent = g_strdup_printf(
                "Host '%s' has not ended yet to start or to stop the instance", peer->name);
        } else if (server != NULL && server->vm_state != MSK_VM_STOPPED) {
            place.running = g_strdup(peer->name);
        } else if (server != NULL && place.defined == NULL) {
            place.defined = g_strdup(peer->name);
        } else if (server == NULL && error->code != MSK_ERROR_NOT_FOUND && peer->in_service &&
                   place.silent == NULL && !has_failed(self, peer->name)) {
            place.silent =
                g_strdup_printf("Host '%s' does not say whether it runs the instance: %s",
                                peer->name, error->message);
        }
    }
    return place;
}

/* ---- one server -------------------------------------------------------------------------- */

static bool
store(Host *self, Move *move)
{
    g_autoptr(GPtrArray) one = g_ptr_array_new();

    g_ptr_array_add(one, move->evacuation);
    return msk_evacuations_store(self->recovery, self->name, one, NULL);
}

static void
end_move(Host *self, Move *move, MskEvacuationStatus status, const char *message)
{
    MskEvacuation *row = move->evacuation;
    g_autofree char *before = row->message; /* may be @message */

    row->status = status;
    row->end_time_us = g_get_real_time();
    row->message = g_strdup(message);
    if (store(self, move)) {
        msk_engine_count_move(msk_evacuation_status_name(status),
                              row->start_time_us > 0 ? row->end_time_us - row->start_time_us : 0);
    }
}

/* From now on it is the other host's, with its autostart: that is written down first. Returns:
 * false when that one was turned off, too. */
static bool
succeed(Host *self, Move *move, const char *host, const char *message)
{
    MskRecovery *recovery = self->recovery;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;
    bool runs_again = g_strcmp0(move->turned_off, host) == 0; /* or it would not have answered */

    do {
        result = msk_store_guest_moved(recovery->context->store, self->name, move->guest, host,
                                       runs_again, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    if (result == MSK_STORE_IN_USE) {
        g_free(move->turned_off);
        move->turned_off = g_strdup(host);
    }
    if (result == MSK_STORE_DONE) {
        g_free(move->evacuation->dest_host);
        move->evacuation->dest_host = g_strdup(host);
        end_move(self, move, MSK_EVACUATION_SUCCEEDED, message);
        log_info("Notification %s: instance %s %s on host %s", recovery->claim->notification->uuid,
                 move->guest->uuid, message == NULL ? "runs" : "is defined", host);
    }
    return result != MSK_STORE_IN_USE;
}

/* Whether the dead host is still off: it keeps its servers otherwise. */
static bool
is_dead(Host *self)
{
    msk_limit_enter(&self->one_asks);
    self->lives = self->lives || msk_safety_gates_check(&self->gates) != MSK_LIFE_DEAD;
    bool dead = !self->lives;
    msk_limit_leave(&self->one_asks);
    return dead;
}

/* Defines it on the host, and starts it if it ran. */
static bool
bring_up(Host *self, const Move *move, const char *host, GError **error)
{
    MskCompute *compute = self->recovery->context->compute;
    MskServerRef ref = {.uuid = move->guest->uuid, .host = host};
    MskComputeCall call = {0};

    return msk_recovery_may_change(self->recovery, &call) &&
           msk_compute_define_guest(compute, &call, &ref, move->guest->definition, error) &&
           (!is_wanted(move->guest) || (msk_recovery_may_change(self->recovery, &call) &&
                                        msk_compute_start_server(compute, &call, &ref, error)));
}

/* The host cannot have it: another one may. */
static void
refuse(Host *self, Move *move, const char *host, bool was_defined, const char *why)
{
    MskServerRef ref = {.uuid = move->guest->uuid, .host = host};
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;

    log_warning("Notification %s: host %s cannot have instance %s: %s",
                self->recovery->claim->notification->uuid, host, move->guest->uuid, why);
    if (!was_defined && msk_recovery_may_change(self->recovery, &call) &&
        !msk_compute_undefine_guest(self->recovery->context->compute, &call, &ref, &error)) {
        msk_recovery_failed(self->recovery, error);
    }
    g_free(move->evacuation->message);
    move->evacuation->message = g_strdup(why);
    g_ptr_array_add(move->refused, g_strdup(host));
    g_clear_pointer(&move->evacuation->dest_host, g_free);
}

/* Whether the recovery of @host starts it, too. */
static bool
is_started_by_another(const Host *self, const Move *move, const char *host)
{
    g_autoptr(GPtrArray) guests = NULL;

    if (msk_store_guests_list(self->recovery->context->store, host, &guests, NULL) !=
        MSK_STORE_DONE) {
        return true; /* for all that is known */
    }
    for (unsigned i = 0; i < guests->len; i++) {
        const MskStoredGuest *guest = g_ptr_array_index(guests, i);

        if (strcmp(guest->uuid, move->guest->uuid) == 0) {
            return is_wanted(guest);
        }
    }
    return false;
}

/* A host that failed since it was chosen takes no servers any more. One that is known to be off has
 * not started this one either. If it had been seen there, the recovery of that host starts it, and
 * this one waits until it runs. */
static void
leave_if_off(Host *self, const Move *move, const char *host)
{
    bool off = false;

    if (msk_store_host_is_off(self->recovery->context->store, host, &off, NULL) != MSK_STORE_DONE ||
        !off || is_started_by_another(self, move, host)) {
        return; /* or the next time */
    }
    g_mutex_lock(&self->lock);
    for (unsigned i = 0; i < self->peers->len; i++) {
        Peer *peer = g_ptr_array_index(self->peers, i);

        peer->usable = peer->usable && strcmp(peer->name, host) != 0;
    }
    g_mutex_unlock(&self->lock);
    g_clear_pointer(&move->evacuation->dest_host, g_free);
}

/* The host that was chosen before, one that has it, or the best. */
static bool
choose(Host *self, Move *move, const Place *place)
{
    MskEvacuation *row = move->evacuation;
    const char *known = row->dest_host != NULL ? row->dest_host : place->defined;

    if (known == NULL ||
        g_ptr_array_find_with_equal_func(move->refused, known, g_str_equal, NULL)) {
        g_free(row->dest_host);
        row->dest_host = choose_peer(self, move);
    } else if (row->dest_host == NULL) {
        row->dest_host = g_strdup(known);
    }
    return row->dest_host != NULL;
}

static char *
why_nowhere(const Move *move)
{
    return move->refused->len > 0
               ? g_strdup_printf("No host of the segment can have the instance: %s",
                                 move->evacuation->message)
               : g_strdup_printf("No host of the segment is in service and has %" G_GUINT64_FORMAT
                                 " MiB of free memory",
                                 move->guest->memory_mib);
}

static void
move_guest(Host *self, Move *move)
{
    MskRecovery *recovery = self->recovery;
    MskEvacuation *row = move->evacuation;
    int64_t deadline_us =
        msk_now_us() + recovery->context->settings->wait_period_after_evacuation_us;

    while (!msk_recovery_is_stopped(recovery) && is_dead(self)) {
        g_auto(Place) place = find_place(self, row->uuid);
        g_autoptr(GError) error = NULL;

        if (place.running != NULL) {
            if (succeed(self, move, place.running, NULL)) {
                return;
            }
            (void) msk_recovery_pause(recovery, RETRY_US); /* the loop sees whether it is stopped */
            continue;
        }
        if (msk_now_us() > deadline_us) {
            end_move(self, move, MSK_EVACUATION_FAILED,
                     place.silent != NULL   ? place.silent
                     : row->message != NULL ? row->message
                                            : "The instance did not start in time");
            return;
        }
        if (place.silent != NULL) {
            g_free(row->message);
            row->message = g_strdup(place.silent);
            (void) msk_recovery_pause(recovery, RETRY_US); /* as above */
            continue;
        }
        if (!choose(self, move, &place)) {
            g_autofree char *why = why_nowhere(move);

            end_move(self, move, MSK_EVACUATION_FAILED, why);
            return;
        }
        row->status = MSK_EVACUATION_ONGOING;
        row->start_time_us = row->start_time_us > 0 ? row->start_time_us : g_get_real_time();
        if (!store(self, move)) {
            return;
        }
        g_autofree char *host = g_strdup(row->dest_host);

        if (bring_up(self, move, host, &error)) {
            if (!is_wanted(move->guest)) {
                if (succeed(self, move, host, "The instance was off, and still is")) {
                    return;
                }
                (void) msk_recovery_pause(recovery, RETRY_US); /* as above */
            }
        } else if (error != NULL && error->code != MSK_ERROR_UNAVAILABLE &&
                   error->code != MSK_ERROR_CONFLICT) {
            refuse(self, move, host, g_strcmp0(place.defined, host) == 0, error->message);
        } else if (error != NULL) { /* such as a disk that the storage still has locked */
            msk_recovery_failed(recovery, error);
            g_free(row->message);
            row->message = g_strdup(error->message);
            leave_if_off(self, move, host);
            (void) msk_recovery_pause(recovery, RETRY_US); /* as above */
        }
    }
}

/* ---- all of them ------------------------------------------------------------------------- */

static void
evacuate_guest(void *data, unsigned i)
{
    Host *self = data;
    Move *move = g_ptr_array_index(self->moves, i);

    if (move->evacuation->status <= MSK_EVACUATION_ONGOING) {
        move_guest(self, move);
    }
}

/* Returns: false when the recovery is over. */
static bool
evacuate_guests(Host *self)
{
    msk_recovery_each(self->recovery, self->moves->len,
                      MIN(self->recovery->context->settings->host_threads, MAX_THREADS),
                      evacuate_guest, NULL, self);
    if (self->lives) {
        return msk_host_recovery_fail(
            self->recovery, MSK_HOST_TASK_EVACUATE, "the host lives again",
            g_strdup_printf("Host '%s' was started while it was recovered: its libvirt "
                            "daemon answers. The instances that are left are started there.",
                            self->name));
    }
    return !msk_recovery_is_stopped(self->recovery);
}

/* Returns: how many are left. @ret_why: (out) (owned by @self) of the first one */
static unsigned
count_left(const Host *self, const char **ret_why)
{
    unsigned n = 0;

    for (unsigned i = 0; i < self->moves->len; i++) {
        const MskEvacuation *one = ((const Move *) g_ptr_array_index(self->moves, i))->evacuation;

        if (one->status != MSK_EVACUATION_SUCCEEDED) {
            *ret_why = n == 0 && one->message != NULL ? one->message : *ret_why;
            n++;
        }
    }
    return n;
}

/* Those that failed are tried in another way. */
static void
retry_failed(Host *self)
{
    for (unsigned i = 0; i < self->moves->len; i++) {
        Move *move = g_ptr_array_index(self->moves, i);

        if (move->evacuation->status == MSK_EVACUATION_FAILED) {
            move->evacuation->status = MSK_EVACUATION_PENDING;
            g_clear_pointer(&move->evacuation->dest_host, g_free);
        }
    }
}

/* Returns: false when the recovery is over. */
static bool
evacuate_one_way(Host *self, bool reserved)
{
    if (!read_peers(self)) {
        return false;
    }
    if (!reserved || take_reserved_host(self)) {
        retry_failed(self);
        return evacuate_guests(self);
    }
    return !msk_recovery_is_stopped(self->recovery) &&
           (self->method != MSK_METHOD_RESERVED ||
            msk_host_recovery_fail(self->recovery, MSK_HOST_TASK_EVACUATE,
                                   "no reserved host is available",
                                   g_strdup("No reserved_hosts available for evacuation.")));
}

static bool
evacuate(Host *self)
{
    const char *why = "no host can have them";

    if (!evacuate_one_way(self, msk_method_takes_reserved(self->method, false)) ||
        (msk_method_has_second_way(self->method) && count_left(self, &why) > 0 &&
         !evacuate_one_way(self, msk_method_takes_reserved(self->method, true)))) {
        return false;
    }
    unsigned n_left = count_left(self, &why);

    if (n_left > 0) {
        return msk_host_recovery_fail(
            self->recovery, MSK_HOST_TASK_EVACUATE, "not every instance was evacuated",
            g_strdup_printf("%u of %u instances of host '%s' were not moved: %s", n_left,
                            self->moves->len, self->name, why));
    }
    msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 1.0, "Evacuation process completed!");
    return true;
}

/* ---- the recovery ------------------------------------------------------------------------ */

/* Whether an earlier attempt had turned the host off, and a person has taken it back since. */
static bool
is_back(const Host *self)
{
    bool off = false;

    return msk_recovery_host_is_back(self->recovery) &&
           msk_store_host_is_off(self->recovery->context->store, self->name, &off, NULL) ==
               MSK_STORE_DONE &&
           off;
}

static void
recover(Host *self)
{
    const MskRecoveryFlow *tasks = NULL;
    int64_t age_us = 0;

    if (is_back(self)) {
        (void) msk_host_recovery_end_back(self->recovery);
        return;
    }
    if (!msk_host_recovery_begin(self->recovery)) {
        return;
    }
    g_autoptr(GPtrArray) known = msk_evacuations_load(self->recovery, &age_us);

    if (known != NULL && known->len > 0 && self->recovery->claim->attempt == 1) {
        msk_safety_gates_take_over(&self->gates, age_us);
    }
    tasks = self->recovery->tasks;
    /* Until it is known to be off, it may be a false alarm: its guests are looked after as before.
     */
    if (known == NULL || !msk_safety_gates_wait(&self->gates) ||
        !msk_host_recovery_put_on_maintenance(self->recovery) ||
        !run_hooks(self, MSK_HOST_TASK_DISABLE) || !run_hooks(self, MSK_HOST_TASK_PREPARE) ||
        !plan(self, known)) {
        return;
    }
    if (self->recovery->context->settings->dry_run) {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 1.0,
                         "Dry run: nothing was changed and nothing evacuated");
        (void) finish(self, true, "a dry run: nothing was evacuated");
        return;
    }
    if (!msk_recovery_flow_has(tasks, MSK_HOST_TASK_PREPARE) ||
        !msk_recovery_flow_has(tasks, MSK_HOST_TASK_EVACUATE)) {
        if (run_hooks(self, MSK_FLOW_MAX_TASKS)) {
            (void) finish(self, false, "the flow evacuates nothing");
        }
        return;
    }
    if (store_plan(self) && run_hooks(self, MSK_HOST_TASK_EVACUATE) &&
        (self->moves->len == 0 || evacuate(self)) && run_hooks(self, MSK_FLOW_MAX_TASKS)) {
        (void) finish(self, false, "every instance was evacuated");
    }
}

void
msk_recover_libvirt_host(MskRecovery *recovery)
{
    Host self = {.recovery = recovery,
                 .name = recovery->host->name,
                 .method = msk_recovery_method(recovery->host),
                 .one_asks = MSK_LIMIT(1),
                 .gates = {.recovery = recovery},
                 .moves = g_ptr_array_new_with_free_func(free_move)};

    g_mutex_init(&self.lock);
    recover(&self);
    g_ptr_array_unref(self.moves);
    g_clear_pointer(&self.guests, g_ptr_array_unref);
    g_clear_pointer(&self.peers, g_ptr_array_unref);
    g_mutex_clear(&self.lock);
}
