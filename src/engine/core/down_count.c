/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/down_count.h"

#include "engine/host/liveness.h"
#include "engine/host/override.h"
#include "engine/host/wait.h"
#include "store/records/history/event_rows.h"
#include "store/records/monitors/storage_reports.h"
#include "store/records/instances/stored_forecast.h"

#define ECHO_US (60 * G_TIME_SPAN_SECOND)

static void
free_host(void *data)
{
    MskDownHost *self = data;

    g_ptr_array_unref(self->instances);
    g_ptr_array_unref(self->overridable);
    msk_stranded_list_free(self->stored);
    g_free(self);
}

MskDownList *
msk_down_list_new(void)
{
    MskDownList *self = g_new0(MskDownList, 1);

    self->instances = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, g_free);
    self->hosts = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_host);
    self->records = g_ptr_array_new_with_free_func((GDestroyNotify) msk_instance_record_free);
    self->echoes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    self->strings = g_string_chunk_new(4096);
    return self;
}

void
msk_down_list_free(MskDownList *self)
{
    g_hash_table_unref(self->instances);
    g_hash_table_unref(self->hosts);
    g_ptr_array_unref(self->records);
    g_hash_table_unref(self->echoes);
    g_string_chunk_free(self->strings);
    g_free(self);
}

static MskDownHost *
add_host(MskDownList *self, const char *uuid)
{
    MskDownHost *host = g_hash_table_lookup(self->hosts, uuid);

    if (host == NULL) {
        host = g_new0(MskDownHost, 1);
        host->instances = g_ptr_array_new();
        host->overridable = g_ptr_array_new();
        g_hash_table_insert(self->hosts, g_strdup(uuid), host);
    }
    return host;
}

/* An instance that has moved can have a record on each of two hosts. The first one counts. */
static void
add(MskDownList *self, MskDownInstance down)
{
    if (g_hash_table_contains(self->instances, down.uuid)) {
        return;
    }
    char *uuid = g_string_chunk_insert(self->strings, down.uuid);
    MskDownInstance *copy = g_memdup2(&down, sizeof down);

    copy->uuid = uuid;
    copy->host_uuid = g_string_chunk_insert_const(self->strings, down.host_uuid);
    g_hash_table_insert(self->instances, uuid, copy);
    g_ptr_array_add(add_host(self, down.host_uuid)->instances, copy);
}

/* ---- what a host's record says ----------------------------------------------------------- */

bool
msk_host_strands_instances(const MskHostRecord *host)
{
    return !msk_host_is_serviced(host) &&
           (!msk_host_is_alive(host) || msk_host_lacks_storage(host));
}

MskRecordTime
msk_host_stranded_since(const MskHostRecord *host)
{
    return msk_host_is_alive(host) ? host->storage.lost_at : host->evidence.missing_since;
}

static bool
has_evacuation_begun(const MskHostRecord *host)
{
    return !msk_host_is_alive(host) &&
           !msk_is_later(host->evidence.missing_since, host->evacuating_at);
}

/* A host that has been off since its failure has lost its instances, whatever its power is now. */
static bool
may_run_its_instances(const MskHostRecord *host)
{
    bool was_off = host->evidence.proof_kind != NULL || host->power.started_at.us != 0 ||
                   msk_is_later(host->evidence.off_at, host->evidence.missing_since) ||
                   has_evacuation_begun(host);

    return !msk_host_is_alive(host) && !was_off && !host->storage.is_cause;
}

static MskCondition
condition_on(const MskHostRecord *host)
{
    return may_run_its_instances(host) && (host->power.had_power || msk_host_is_isolated(host))
               ? MSK_IS_UNREACHABLE
               : MSK_IS_DOWN;
}

static void
add_stranded(MskDownList *self, const MskHostRecord *host, const char *uuid)
{
    MskDownInstance down = {uuid, host->host->uuid, .condition = condition_on(host)};

    if (!msk_host_is_alive(host)) {
        down.kind = MSK_DOWN_HOST_MISSING;
        down.is_isolated = down.condition == MSK_IS_UNREACHABLE && msk_host_is_isolated(host);
        down.text = down.condition != MSK_IS_UNREACHABLE ? "its host is missing"
                    : down.is_isolated
                        ? "its host is isolated, so it is probably still running"
                        : "its host is missing but has power, so it may still be running";
        add(self, down);
    } else if (msk_host_stalls(host, uuid)) {
        down.kind = MSK_DOWN_NO_STORAGE;
        down.text = "its host cannot reach its disks";
        add(self, down);
    }
}

/* ---- the instances of one host ----------------------------------------------------------- */

/* All of these build (element-type char *) the uuids of the instances that should run on it. */

static void
set_member(GPtrArray *uuids, const char *uuid, bool is_member)
{
    unsigned index = 0;
    bool was_member = g_ptr_array_find_with_equal_func(uuids, uuid, g_str_equal, &index);

    if (is_member && !was_member) {
        g_ptr_array_add(uuids, g_strdup(uuid));
    } else if (was_member && !is_member) {
        g_ptr_array_remove_index(uuids, index);
    }
}

static GPtrArray *
list_stored(const MskStrandedList *stored)
{
    GPtrArray *uuids = g_ptr_array_new_with_free_func(g_free);

    for (unsigned i = 0; i < stored->instances->len; i++) {
        const MskListedInstance *one = g_ptr_array_index(stored->instances, i);

        if (one->should_run) {
            g_ptr_array_add(uuids, g_strdup(one->uuid));
        }
    }
    return uuids;
}

static bool
list_storage_users(MskStore *store, const MskHostRecord *host, GPtrArray **ret, GError **error)
{
    g_autoptr(MskStorageReport) report = NULL;

    if (msk_store_storage_report(store, host->host->uuid, &report, error) != MSK_STORE_DONE) {
        return false;
    }
    *ret = g_ptr_array_new_with_free_func(g_free);
    for (unsigned i = 0; report != NULL && i < report->users->len; i++) {
        const MskStorageUser *user = &g_array_index(report->users, MskStorageUser, i);

        set_member(*ret, user->uuid, user->runs);
    }
    return true;
}

static bool
has_left(const MskEvent *event)
{
    const char *reason = msk_event_get(event, "reason");

    return event->kind == MSK_EVENT_MOVE_SUCCEEDED ||
           (event->kind == MSK_EVENT_MOVE_IGNORED &&
            (reason == NULL || !g_str_has_prefix(reason, MSK_STAYS_ON_HOST)));
}

static bool
ends_move(const MskEvent *event)
{
    return event->kind == MSK_EVENT_MOVE_SUCCEEDED || event->kind == MSK_EVENT_MOVE_IGNORED ||
           event->kind == MSK_EVENT_MOVE_FAILED;
}

static void *
copy_text(const void *text, [[maybe_unused]] void *data)
{
    return g_strdup(text);
}

/* During an attempt the events know better than any list: Nova shows an instance on its target
 * before it runs, and in error after a failed move. Afterwards such an instance has a record.
 * @uuids: (inout) (nullable) */
static void
follow_evacuation(const MskHostRecord *host, const GPtrArray *events, GPtrArray **uuids)
{
    bool is_moving =
        host->state == MSK_HOST_EVACUATING && host->attempts.is_claimed && !host->wish.is_cancelled;
    bool has_list = *uuids != NULL;
    g_autoptr(GPtrArray) named = NULL; /* by the last round */
    g_autoptr(GPtrArray) gone = g_ptr_array_new_with_free_func(g_free);
    /* An engine that takes over does not name them again if Nova has them on their targets. */
    g_autoptr(GPtrArray) under_way = g_ptr_array_new_with_free_func(g_free);

    for (unsigned i = 0; i < events->len; i++) {
        const MskEvent *event = g_ptr_array_index(events, i);
        const char *uuid = msk_event_get(event, "instance");

        if (event->kind == MSK_EVENT_INSTANCES_FOUND) {
            g_clear_pointer(&named, g_ptr_array_unref);
            named = g_ptr_array_copy(under_way, copy_text, NULL);
        }
        if (uuid == NULL || named == NULL) {
            continue;
        }
        if (event->kind == MSK_EVENT_MOVE_STARTED || ends_move(event)) {
            set_member(under_way, uuid,
                       !ends_move(event) &&
                           g_ptr_array_find_with_equal_func(named, uuid, g_str_equal, NULL));
        }
        if (event->kind == MSK_EVENT_INSTANCE_DOWN || has_left(event)) {
            set_member(named, uuid, !has_left(event));
            set_member(gone, uuid, has_left(event));
        } else if (event->kind == MSK_EVENT_MOVE_FAILED && !is_moving) {
            set_member(named, uuid, false);
        }
    }
    if (!has_list) {
        *uuids = g_steal_pointer(&named);
        return;
    }
    for (unsigned i = 0; is_moving && named != NULL && i < named->len; i++) {
        set_member(*uuids, g_ptr_array_index(named, i), true);
    }
    for (unsigned i = 0; i < gone->len; i++) {
        set_member(*uuids, g_ptr_array_index(gone, i), false);
    }
}

/* A host that boots during its evacuation has Nova show the waiting instances as stopped. If it
 * fails again, its new list lacks them, although the recovery goes on to move and start them. */
static void
add_open_moves(const GPtrArray *events, GPtrArray *uuids)
{
    g_autoptr(GPtrArray) open = g_ptr_array_new_with_free_func(g_free);

    for (unsigned i = 0; i < events->len; i++) {
        const MskEvent *event = g_ptr_array_index(events, i);
        const char *uuid = msk_event_get(event, "instance");
        bool is_named = event->kind == MSK_EVENT_INSTANCE_DOWN;

        if (uuid != NULL && (is_named || ends_move(event) || event->kind == MSK_EVENT_LEFT_OFF)) {
            set_member(open, uuid, is_named);
        }
    }
    for (unsigned i = 0; i < open->len; i++) {
        set_member(uuids, g_ptr_array_index(open, i), true);
    }
}

/* A dry run names the instances too, and an evacuation goes on if its host is back for a moment. */
static bool
are_current(const MskHostRecord *host, const GPtrArray *events)
{
    const MskEvent *last = events->len > 0 ? g_ptr_array_index(events, events->len - 1) : NULL;

    return host->attempts.is_claimed ||
           (last != NULL &&
            last->at_us >= msk_to_wall(host->evidence.missing_since, host->ahead_us).wall_us);
}

/* An instance that may still run needs no evacuation. */
static void
list_overridable(MskDownHost *host, const MskHostOverview *overview, const MskHostRecord *record)
{
    if (!msk_check_override(record, overview->work, overview->now, NULL)) {
        return;
    }
    for (unsigned i = 0; host->stored != NULL && i < host->stored->instances->len; i++) {
        MskListedInstance *one = g_ptr_array_index(host->stored->instances, i);

        if (one->override != NULL && one->should_run && host->condition == MSK_IS_DOWN &&
            !msk_host_overrides(record, one->uuid)) {
            g_ptr_array_add(host->overridable, one);
        }
    }
}

/* @live: (transfer full) (nullable) */
static bool
read_host(MskDownList *self, MskStore *store, const MskHostOverview *overview,
          const MskHostRecord *record, GPtrArray *live, GError **error)
{
    MskDownHost *host = add_host(self, record->host->uuid);
    g_autoptr(GPtrArray) uuids = live;
    g_autoptr(GPtrArray) events = NULL;

    if (msk_store_stranded(store, record->host->uuid, &host->stored, error) != MSK_STORE_DONE) {
        return false;
    }
    /* An evacuation can take several notifications, and only the last one's events are read. */
    bool has_ended = record->state == MSK_HOST_DOWN || msk_host_record_awaits_boot(record);

    if (host->stored != NULL &&
        msk_is_later(has_ended ? record->since : msk_host_stranded_since(record),
                     host->stored->listed_at)) {
        g_clear_pointer(&host->stored, msk_stranded_list_free);
    }
    /* The monitor of a living host reports more often than the engine lists it. */
    if (uuids == NULL && host->stored != NULL && !msk_host_is_alive(record)) {
        uuids = list_stored(host->stored);
    }
    if (uuids == NULL && msk_host_is_alive(record) &&
        !list_storage_users(store, record, &uuids, error)) {
        return false;
    }
    bool has_begun = has_evacuation_begun(record);
    bool may_go_on = !has_begun && record->evacuating_at.us != 0 && record->attempts.is_claimed &&
                     !record->wish.is_cancelled;

    if (record->notification_uuid != NULL &&
        (has_begun ? !(has_ended && uuids != NULL && uuids->len == 0)
                   : (uuids == NULL || may_go_on) && !msk_host_is_alive(record))) {
        if (msk_store_events_of(store, record->notification_uuid, &events, error) !=
            MSK_STORE_DONE) {
            return false;
        }
        if (may_go_on && uuids != NULL) {
            add_open_moves(events, uuids);
        } else if (has_begun || are_current(record, events)) {
            follow_evacuation(record, events, &uuids);
        }
    }
    host->condition = condition_on(record);
    host->is_presumed = host->condition == MSK_IS_DOWN && may_run_its_instances(record);
    host->is_listed = uuids != NULL;
    host->is_uncounted = uuids == NULL && !has_ended;
    for (unsigned i = 0; uuids != NULL && i < uuids->len; i++) {
        add_stranded(self, record, g_ptr_array_index(uuids, i));
    }
    list_overridable(host, overview, record);
    return true;
}

/* A host can be back before its evacuation has ended. Unless its monitor reports the boot, no
 * record names the instances that are still on their way. */
static bool
read_moves_under_way(MskDownList *self, MskStore *store, const MskHostRecord *host, GError **error)
{
    g_autoptr(GPtrArray) events = NULL;
    g_autoptr(GPtrArray) named = g_ptr_array_new_with_free_func(g_free);

    if (host->state != MSK_HOST_RETURNING || !host->has_open_moves || !host->attempts.is_claimed ||
        host->wish.is_cancelled || host->notification_uuid == NULL) {
        return true;
    }
    if (msk_store_events_of(store, host->notification_uuid, &events, error) != MSK_STORE_DONE) {
        return false;
    }
    add_open_moves(events, named);
    for (unsigned i = 0; i < events->len; i++) {
        const MskEvent *event = g_ptr_array_index(events, i);
        const char *uuid = msk_event_get(event, "instance");

        if (event->kind == MSK_EVENT_MOVE_STARTED && uuid != NULL &&
            g_ptr_array_find_with_equal_func(named, uuid, g_str_equal, NULL)) {
            add(self, (MskDownInstance){uuid, host->host->uuid, MSK_DOWN_HOST_MISSING, MSK_IS_DOWN,
                                        .text = "its evacuation has not ended yet"});
        }
    }
    return true;
}

/* The last forecast says about how many instances a host has, and that a drained one has none. */
static bool
estimate(MskDownList *self, MskStore *store, const MskHostOverview *overview, GError **error)
{
    g_autoptr(MskStoredForecast) forecast = NULL;

    if (msk_store_forecast(store, &forecast, error) != MSK_STORE_DONE) {
        return false;
    }
    msk_stored_forecast_expire(forecast, overview->wall);
    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(overview->troubled, i);
        const MskHostCounts *counts = g_hash_table_lookup(forecast->hosts, record->host->uuid);
        MskDownHost *host = g_hash_table_lookup(self->hosts, record->host->uuid);

        if (counts != NULL && host != NULL && host->is_uncounted) {
            host->n_estimated = counts->n[MSK_COUNT_RUNNING];
            host->is_listed = host->n_estimated == 0 && record->wish.maintenance &&
                              !msk_host_state_is_failed(record->state);
            host->is_uncounted = !host->is_listed;
        }
    }
    return true;
}

/* ---- the list ---------------------------------------------------------------------------- */

static gboolean
was_moved_away(const void *item, const void *uuid)
{
    const MskOrigin *origin = item;

    return origin->place != NULL && g_str_equal(origin->instance_uuid, uuid);
}

static gboolean
was_started_elsewhere(const void *item, const void *uuid)
{
    return was_moved_away(item, uuid) && !((const MskOrigin *) item)->is_off;
}

/* An evacuated host that boots reports the instances that it had, and sends what its spool has
 * kept. Each has a record until the engine has looked it up, a moment later. The old copies on a
 * host that the blocklist has fenced are also reported as lacking their storage. */
static bool
may_be_echo(const MskInstanceRecord *record, MskRecordTime now)
{
    if (record->state == MSK_DOWN_STORAGE_FAILED) {
        return !record->has_left;
    }
    return (record->state == MSK_DOWN_WAITING || record->state == MSK_DOWN_RECOVERING) &&
           record->attempts.n_failed == 0 && msk_age_us(record->since, now) <= ECHO_US;
}

/* A restart that hangs on a dying host outlasts the evacuation, and ends with its next attempt. */
static bool
may_be_overtaken(const MskInstanceRecord *record, const MskHostRecord *host)
{
    return msk_down_has_crashed(record) && msk_is_later(host->evacuating_at, record->reported_at);
}

static bool
remove_echoes(MskDownList *self, MskStore *store, const MskHostRecord *host, MskRecordTime now,
              GError **error)
{
    g_autoptr(GPtrArray) origins = NULL;

    for (unsigned i = self->records->len; i > 0; i--) {
        const MskInstanceRecord *record = g_ptr_array_index(self->records, i - 1);
        GEqualFunc proves_echo = may_be_echo(record, now)         ? was_moved_away
                                 : may_be_overtaken(record, host) ? was_started_elsewhere
                                                                  : NULL;

        if (proves_echo == NULL || !g_str_equal(record->host_uuid, host->host->uuid)) {
            continue;
        }
        if (origins == NULL &&
            msk_store_origins(store, host->host->uuid, &origins, error) != MSK_STORE_DONE) {
            return false;
        }
        if (g_ptr_array_find_with_equal_func(origins, record->uuid, proves_echo, NULL)) {
            g_hash_table_add(self->echoes, g_strdup(record->uuid));
            g_ptr_array_remove_index(self->records, i - 1);
        }
    }
    return true;
}

static void
explain_start_waits(const MskDownList *self, const MskHostOverview *overview)
{
    g_autoptr(GPtrArray) waits = msk_overview_start_waits(overview, NULL);

    for (unsigned i = 0; i < waits->len; i++) {
        const MskStartEntry *entry = g_ptr_array_index(waits, i);
        MskDownInstance *down = g_hash_table_lookup(self->instances, entry->uuid);
        g_autofree char *reason = msk_start_entry_reason(entry);

        if (down != NULL && g_str_equal(down->host_uuid, entry->host_uuid)) {
            down->text = g_string_chunk_insert_const(self->strings, reason);
            down->waits_for_other = true;
        }
    }
}

bool
msk_down_list_read(MskDownList *self, MskStore *store, const MskHostOverview *overview,
                   MskListRunning list_running, void *data, GError **error)
{
    GPtrArray *records = NULL;

    if (msk_store_down_and_crashed(store, &records, error) != MSK_STORE_DONE) {
        return false;
    }
    g_ptr_array_unref(self->records);
    self->records = records;
    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(overview->troubled, i);
        /* A late report of its failure can follow its boot. */
        MskHostState state = msk_host_record_state_if_alive(host);

        if ((state == MSK_HOST_DOWN || state == MSK_HOST_RETURNING) &&
            !remove_echoes(self, store, host, overview->now, error)) {
            return false;
        }
    }
    for (unsigned i = 0; i < records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(records, i);

        add(self,
            (MskDownInstance){record->uuid, record->host_uuid, (MskDownKind) record->state,
                              record->state == MSK_DOWN_UNDECIDED ? MSK_IS_UNDECIDED : MSK_IS_DOWN,
                              msk_down_describe(record), .record = record});
    }
    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(overview->troubled, i);

        if (msk_host_strands_instances(host)
                ? !read_host(self, store, overview, host,
                             list_running != NULL ? list_running(data, host) : NULL, error)
                : !read_moves_under_way(self, store, host, error)) {
            return false;
        }
    }
    explain_start_waits(self, overview);
    return msk_down_list_totals(self).n_uncounted_hosts == 0 ||
           estimate(self, store, overview, error);
}

/* A host reports its instances when it begins to shut down, and their guests take a while. */
static bool
may_still_work(const MskDownHost *host, const MskDownInstance *one)
{
    return one->kind == (MskDownKind) MSK_DOWN_HOST_STOPPING ||
           (one->kind == MSK_DOWN_HOST_MISSING && host->is_presumed);
}

void
msk_down_totals_add(MskDownTotals *self, const MskDownHost *host)
{
    if (host == NULL) {
        return;
    }
    for (unsigned i = 0; i < host->instances->len; i++) {
        const MskDownInstance *one = g_ptr_array_index(host->instances, i);
        bool is_presumed = may_still_work(host, one);

        self->n[one->condition]++;
        self->n_presumed += is_presumed;
        self->n_certain += !is_presumed && one->condition != MSK_IS_UNREACHABLE;
        self->n_crashed += one->kind == MSK_DOWN_CRASHED;
        self->n_isolated += one->is_isolated;
    }
    self->n_all += host->instances->len;
    self->n_uncounted_hosts += host->is_uncounted;
    self->n_powered_hosts += host->is_uncounted && host->condition == MSK_IS_UNREACHABLE;
    self->n_estimated += host->n_estimated;
    self->n_presumed += host->condition == MSK_IS_DOWN ? host->n_estimated : 0;
}

MskDownTotals
msk_down_list_totals(const MskDownList *self)
{
    MskDownTotals totals = {0};
    GHashTableIter iter;
    void *host = NULL;

    g_hash_table_iter_init(&iter, self->hosts);
    while (g_hash_table_iter_next(&iter, NULL, &host)) {
        msk_down_totals_add(&totals, host);
    }
    return totals;
}

const MskDownHost *
msk_down_list_host(const MskDownList *self, const char *host_uuid)
{
    return g_hash_table_lookup(self->hosts, host_uuid);
}

const MskDownInstance *
msk_down_list_find(const MskDownList *self, const char *uuid)
{
    return g_hash_table_lookup(self->instances, uuid);
}

unsigned
msk_down_list_count(const MskDownList *self)
{
    return g_hash_table_size(self->instances);
}

const char *
msk_down_kind_name(MskDownKind kind)
{
    return kind == MSK_DOWN_CRASHED        ? "crashed"
           : kind == MSK_DOWN_HOST_MISSING ? "host_missing"
           : kind == MSK_DOWN_NO_STORAGE   ? "no_storage"
                                           : msk_down_state_name((MskDownState) kind);
}
