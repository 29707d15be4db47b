/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/storage_step.h"

#include "engine/host/holds.h"
#include "engine/host/liveness.h"
#include "engine/settings/time_limits.h"
#include "store/records/monitors/storage_reports.h"

/* A host that reaches a storage. */
typedef struct {
    const MskStorageReport *report;
    const MskStorage *storage;
} Witness;

typedef struct {
    const char *segment_uuid;
    const char *name;   /* one of those that its hosts have for it */
    unsigned n_hosts;   /* that report it */
    unsigned n_working; /* by the last word of their hosts, however old */
    unsigned n_lost;
    unsigned n_lost_earlier; /* by hosts that have not reported for a while */
    bool is_blamed;          /* see blames_the_storage() */
    bool was_blamed;         /* by a host that has not reported for a while */
    GArray *witnesses;       /* Witness */
} Tally;

struct MskStorageCensus {
    GHashTable *reports; /* (nullable) of the overview */
    GHashTable *tallies; /* the segment and the identity, or the name, to Tally */
    GHashTable *aliases; /* the segment, a name and a source or none to the identity, or to "" */
    GPtrArray *outages;  /* Tally: those of the storages that are at fault */
};

/* ---- the census -------------------------------------------------------------------------- */

static void
free_tally(void *data)
{
    g_array_unref(((Tally *) data)->witnesses);
    g_free(data);
}

static char *
alias_of(const MskStorageReport *report, const char *name, const char *source)
{
    return g_strconcat(report->segment_uuid, "\n", name, "\n", source, NULL);
}

/* @alias: (transfer full) It stands for nothing if the hosts disagree. */
static void
add_alias(const MskStorageCensus *self, char *alias, const char *identity)
{
    const char *other = g_hash_table_lookup(self->aliases, alias);

    (void) g_hash_table_replace(
        self->aliases, alias, /* it may be there */
        g_strdup(other == NULL || g_str_equal(other, identity) ? identity : ""));
}

static void
add_aliases(const MskStorageCensus *self, const MskStorageReport *report)
{
    for (unsigned i = 0; i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);

        if (storage->identity != NULL) {
            add_alias(self, alias_of(report, storage->name, storage->source), storage->identity);
            add_alias(self, alias_of(report, storage->name, NULL), storage->identity);
        }
    }
}

static Tally *
tally_of(const MskStorageCensus *self, const MskStorageReport *report, const MskStorage *storage)
{
    g_autofree char *alias = alias_of(report, storage->name, storage->source);
    const char *identity =
        storage->identity != NULL ? storage->identity : g_hash_table_lookup(self->aliases, alias);
    g_autofree char *key = identity != NULL && *identity != '\0'
                               ? g_strconcat(report->segment_uuid, " is ", identity, NULL)
                               : g_strconcat(report->segment_uuid, " named ", storage->name, NULL);
    Tally *tally = g_hash_table_lookup(self->tallies, key);

    if (tally == NULL) {
        tally = g_new0(Tally, 1);
        tally->segment_uuid = report->segment_uuid;
        tally->name = storage->name;
        tally->witnesses = g_array_new(FALSE, FALSE, sizeof(Witness));
        (void) g_hash_table_insert(self->tallies, g_steal_pointer(&key), tally); /* it is new */
    }
    return tally;
}

static int
weight_of(const MskStorage *storage)
{
    return msk_storage_is_broken(storage->known) ? 2 * (int) storage->known + storage->is_used
                                                 : storage->health == MSK_STORAGE_OK;
}

/* A host can reach one storage in several ways, such as a pool as two Ceph users. It has one vote,
 * which is that of its worst result. */
static bool
has_vote(const MskStorageCensus *self, const MskStorageReport *report, unsigned index)
{
    const MskStorage *storage = &g_array_index(report->storages, MskStorage, index);

    for (unsigned i = 0; i < report->storages->len; i++) {
        const MskStorage *other = &g_array_index(report->storages, MskStorage, i);

        if (i != index && weight_of(other) + (i < index ? 1 : 0) > weight_of(storage) &&
            tally_of(self, report, other) == tally_of(self, report, storage)) {
            return false;
        }
    }
    return true;
}

/* One such report is enough, whatever the other hosts say. */
static bool
blames_the_storage(const MskStorage *storage)
{
    return storage->known == MSK_STORAGE_FULL ||
           g_strcmp0(storage->cause, MSK_STORAGE_STALLED) == 0;
}

/* The last word of a host that has just died still counts against the storage. One that is out of
 * service says nothing about it, unless instances have stayed there. @record: (nullable) NULL if it
 * is at rest. */
static void
count_report(const MskStorageCensus *self, const MskStorageReport *report,
             const MskHostRecord *record, MskRecordTime now)
{
    bool is_alive = record == NULL || msk_host_is_alive(record);
    bool is_fresh = msk_storage_report_is_fresh(report, MSK_STORAGE_REPORT_S, now);
    bool is_on_maintenance = record != NULL && record->wish.maintenance;
    /* Otherwise maintenance on some hosts of a common outage would put the blame on the rest. */
    bool is_planned = is_on_maintenance && !(record->storage.is_shared_outage &&
                                             msk_is_later(record->since, record->storage.lost_at));
    bool has_guests = record != NULL && !is_planned && record->state != MSK_HOST_EVACUATING &&
                      record->state != MSK_HOST_DOWN;

    for (unsigned i = 0; i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);
        Tally *tally = tally_of(self, report, storage);
        bool is_in_use = has_guests && (record->state != MSK_HOST_RETURNING || storage->is_used);

        if (!has_vote(self, report, i)) {
            continue;
        }
        tally->n_hosts++;
        tally->n_working += storage->health == MSK_STORAGE_OK ? 1 : 0;
        if (msk_storage_is_broken(storage->known) && is_in_use) {
            tally->n_lost += is_fresh ? 1 : 0;
            tally->n_lost_earlier += is_fresh ? 0 : 1;
            if (blames_the_storage(storage) && is_alive && !is_on_maintenance) {
                *(is_fresh ? &tally->is_blamed : &tally->was_blamed) = true;
            }
        } else if (storage->health == MSK_STORAGE_OK && is_alive && is_fresh) {
            Witness witness = {report, storage};

            g_array_append_val(tally->witnesses, witness);
        }
    }
}

/* Dead hosts never take back their last word, so it counts only until a host reaches the storage.
 */
static bool
is_at_fault(const Tally *tally)
{
    unsigned n_witnesses = tally->witnesses->len;
    unsigned n_lost = tally->n_lost + (n_witnesses == 0 ? tally->n_lost_earlier : 0);

    return tally->is_blamed || (tally->was_blamed && n_witnesses == 0) ||
           (n_lost > 1 && n_lost > n_witnesses);
}

MskStorageCensus *
msk_storage_census_new(const MskHostOverview *overview)
{
    MskStorageCensus *self = g_new0(MskStorageCensus, 1);
    GHashTableIter iter;
    void *value = NULL;

    self->reports = overview->storage_reports;
    self->tallies = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_tally);
    self->aliases = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    self->outages = g_ptr_array_new();
    if (self->reports == NULL) {
        return self;
    }
    g_autoptr(GHashTable) records = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; i < overview->troubled->len; i++) {
        MskHostRecord *record = g_ptr_array_index(overview->troubled, i);

        (void) g_hash_table_insert(records, record->host->uuid, record); /* each host once */
    }
    g_hash_table_iter_init(&iter, self->reports);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        add_aliases(self, value);
    }
    g_hash_table_iter_init(&iter, self->reports);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        const MskStorageReport *report = value;

        count_report(self, report, g_hash_table_lookup(records, report->host_uuid), overview->now);
    }
    g_hash_table_iter_init(&iter, self->tallies);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        if (is_at_fault(value)) {
            g_ptr_array_add(self->outages, value);
        }
    }
    return self;
}

void
msk_storage_census_free(MskStorageCensus *self)
{
    if (self != NULL) {
        g_ptr_array_unref(self->outages);
        g_hash_table_unref(self->tallies);
        g_hash_table_unref(self->aliases);
        g_free(self);
    }
}

/* Returns: (nullable) */
static const MskStorageReport *
report_of(const MskStorageCensus *self, const MskHost *host)
{
    return self->reports != NULL ? g_hash_table_lookup(self->reports, host->uuid) : NULL;
}

/* Returns: whether it is at fault, or may be, as nothing but its name is known of it. */
static bool
is_out(const MskStorageCensus *self, const MskStorageReport *report, const MskStorage *storage)
{
    for (unsigned i = 0; !msk_storage_is_identified(storage) && i < self->outages->len; i++) {
        const Tally *tally = g_ptr_array_index(self->outages, i);

        if (g_strcmp0(tally->segment_uuid, report->segment_uuid) == 0 &&
            g_str_equal(tally->name, storage->name)) {
            return true;
        }
    }
    return is_at_fault(tally_of(self, report, storage));
}

const char *
msk_storage_find_outage(const MskStorageCensus *self, const MskHost *host)
{
    const MskStorageReport *report = report_of(self, host);

    for (unsigned i = 0; report != NULL && i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);

        if (storage->is_used && is_out(self, report, storage)) {
            return storage->name;
        }
    }
    for (unsigned i = 0; report == NULL && i < self->outages->len; i++) {
        const Tally *tally = g_ptr_array_index(self->outages, i);

        if (g_strcmp0(tally->segment_uuid, host->failover_segment_id) == 0) {
            return tally->name;
        }
    }
    return NULL;
}

GStrv
msk_storage_list_spared(const MskStorageCensus *self, const MskHost *host)
{
    const MskStorageReport *report = report_of(self, host);
    g_autoptr(GStrvBuilder) spared = g_strv_builder_new();
    uint32_t doubted = 0;
    bool has_any = false;

    for (unsigned i = 0; report != NULL && i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);

        if (!msk_storage_is_identified(storage) || is_out(self, report, storage)) {
            doubted |= UINT32_C(1) << i;
        }
    }
    for (unsigned i = 0; report != NULL && i < report->users->len; i++) {
        const MskStorageUser *user = &g_array_index(report->users, MskStorageUser, i);
        bool has_unknown_disk = user->has_other_disk && !user->has_local_disk;

        if ((user->storages & doubted) == 0 && !has_unknown_disk) {
            g_strv_builder_add(spared, user->uuid);
            has_any = true;
        }
    }
    return has_any ? g_strv_builder_end(spared) : NULL;
}

bool
msk_storage_is_shared_outage(const MskStorageCensus *self, const MskHostRecord *record)
{
    const MskStorageReport *report = report_of(self, record->host);
    bool is_shared = report != NULL && msk_host_lacks_storage(record);

    for (unsigned i = 0; is_shared && i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);
        const Tally *tally = tally_of(self, report, storage);

        /* Nothing speaks against its only user, and no other host's instances need it. One that
         * is missing everywhere may have been retired. */
        is_shared = !msk_storage_is_lost(storage) || is_at_fault(tally) || tally->n_hosts == 1 ||
                    (!msk_storage_is_broken(storage->known) && tally->n_working == 0);
    }
    return is_shared;
}

/* ---- fencing ----------------------------------------------------------------------------- */

/* A mount that hangs can silence libvirtd or nova-compute, while the monitor goes on reporting. */
bool
msk_storage_may_fail(const MskHostRecord *record)
{
    return msk_host_is_alive(record) ? !msk_host_state_is_failed(record->state)
                                     : record->evidence.absence == MSK_ABSENCE_SILENT &&
                                           msk_host_state_is_undecided(record->state);
}

/* At the beginning of a common outage a witness may not have noticed it yet, and at its end the
 * hosts come back one by one. So a witness must have reached the very same storage well after the
 * loss began, and for the whole waiting time. */
static bool
is_reached_by_others(const MskStorageFacts *facts, const MskStorageReport *report,
                     const MskStorage *storage, int64_t wait_us)
{
    const Tally *tally = tally_of(facts->census, report, storage);
    MskRecordTime known_at =
        msk_time_add(report->reported_at, MSK_STORAGE_KNOWN_US - storage->lasted_us);
    unsigned n = 0;

    for (unsigned i = 0; i < tally->witnesses->len; i++) {
        const Witness *one = &g_array_index(tally->witnesses, Witness, i);

        n += msk_is_later(one->report->reported_at, known_at) &&
                     one->storage->lasted_us >= wait_us &&
                     msk_storage_is_same(one->storage, storage)
                 ? 1
                 : 0;
    }
    return n > 0 && n >= tally->n_lost + tally->n_lost_earlier;
}

static const char *
object_by_evidence(const MskStorageFacts *facts)
{
    const MskStorageReport *report = report_of(facts->census, facts->record->host);
    bool is_requested = facts->record->storage.wish == MSK_LOSS_FENCE;
    int64_t wait_us = is_requested ? MSK_STORAGE_KNOWN_US : facts->settings->storage_loss_us;
    const char *objection = "its monitor does not confirm the outage any more";

    if (report == NULL ||
        !msk_storage_report_is_fresh(report, MSK_STORAGE_OUTAGE_REPORT_S, facts->now)) {
        return objection;
    }
    for (unsigned i = 0; i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);

        if (storage->health != MSK_STORAGE_HUNG && storage->health != MSK_STORAGE_FAILED &&
            !storage->is_missing) {
            continue;
        }
        if (storage->is_missing && !is_requested) {
            objection = "that storage has not worked since its monitor started, which may be a "
                        "mistake in the settings";
        } else if (!storage->is_used && !is_requested) {
            objection = "none of its instances uses that storage";
        } else if (storage->lasted_us < wait_us) {
            objection = is_requested ? "the outage has to last for 30 s first"
                                     : "the outage has not lasted for [host_failure] "
                                       "storage_loss_timeout yet";
        } else if (!msk_storage_is_identified(storage)) {
            objection = MSK_STORAGE_UNIDENTIFIED;
        } else if (is_reached_by_others(facts, report, storage, wait_us)) {
            return NULL;
        } else {
            objection = "too few other hosts have confirmed that they reach that storage; list it "
                        "in [storage] probes on all hosts";
        }
    }
    return objection;
}

static const char *
object_by_wishes(const MskStorageFacts *facts)
{
    const MskHostRecord *record = facts->record;
    const MskHostSettings *settings = facts->settings;
    MskHolds holds = msk_holds(record, facts->is_paused, settings);

    if (msk_host_loss_wish(record) == MSK_LOSS_KEEP) {
        return "an operator has cancelled its recovery";
    }
    if (holds & MSK_HOLD_MAINTENANCE) {
        return "it is on maintenance";
    }
    if (holds & MSK_HOLD_SEGMENT) {
        return "its failover segment is disabled";
    }
    if (record->storage.wish != MSK_LOSS_FENCE && !settings->fences_on_storage_loss) {
        return "[host_failure] fence_on_storage_loss is false";
    }
    if (holds & MSK_HOLD_OBSERVER) {
        return "the engine only observes";
    }
    if (holds & MSK_HOLDS_THAT_WAIT) {
        return "the recovery of hosts is paused, disarmed or in a dry run";
    }
    return NULL;
}

const char *
msk_storage_objection(const MskStorageFacts *facts)
{
    const MskHostRecord *record = facts->record;

    if (!msk_host_lacks_storage(record)) {
        return "it has not lost a storage";
    }
    if (msk_storage_is_shared_outage(facts->census, record) ||
        msk_storage_find_outage(facts->census, record->host) != NULL) {
        return "the storage itself is at fault, so its instances could not run elsewhere";
    }
    if (record->evidence.alive_source == MSK_SIGN_ENGINE &&
        msk_is_later(record->evidence.alive_at, record->storage.lost_at)) {
        return msk_sign_text(MSK_SIGN_ENGINE);
    }
    const char *objection = object_by_wishes(facts);

    return objection != NULL ? objection : object_by_evidence(facts);
}

bool
msk_storage_refuses_fence(const MskHostRecord *record)
{
    return msk_host_is_alive(record) && msk_host_lacks_storage(record) &&
           record->storage.wait_reason != NULL && record->storage.is_fence_refused;
}

/* ---- new instances ----------------------------------------------------------------------- */

bool
msk_storage_may_close(const MskHostRecord *record)
{
    return (msk_host_is_no_target(record) || msk_host_lacks_uplink(record)) &&
           !record->wish.maintenance &&
           (record->host->segment == NULL || record->host->segment->enabled) &&
           (msk_host_is_alive(record) || record->storage.is_cause);
}

/* The hosts of a common outage lose the storage or the uplink, and get it back, one by one. The
 * waits keep their services from being changed for that. */
MskClosure
msk_storage_wanted_closure(const MskHostRecord *record, const MskHostSettings *settings,
                           MskRecordTime now)
{
    const MskHostStorage *storage = &record->storage;
    int64_t steady_us = msk_age_us(msk_later_of(storage->lost_at, storage->back_at), now);
    int64_t uplink_steady_us = msk_age_us(record->uplink.changed_at, now);
    bool is_known = (msk_host_is_no_target(record) && steady_us >= MSK_STORAGE_KNOWN_US) ||
                    (msk_host_lacks_uplink(record) && uplink_steady_us >= MSK_STORAGE_KNOWN_US);

    if (msk_storage_may_close(record) && !settings->dry_run && is_known) {
        return MSK_HOST_CLOSED;
    }
    if (msk_host_lacks_uplink(record) || uplink_steady_us < MSK_STORAGE_RETRY_US) {
        return storage->closure;
    }
    bool is_well = !msk_host_lacks_storage(record) && !msk_host_is_no_target(record) &&
                   steady_us >= MSK_STORAGE_RETRY_US;

    return (is_well || (storage->is_shared_outage && !msk_host_is_no_target(record))) &&
                   msk_host_record_shown_state(record) == MSK_HOST_IN_SERVICE
               ? MSK_HOST_OPEN
               : storage->closure;
}
