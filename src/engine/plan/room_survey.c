/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/room_survey.h"

#include "base/error.h"
#include "engine/core/host_backend.h"
#include "engine/core/work_backend.h"
#include "engine/plan/live_doubts.h"
#include "engine/settings/time_limits.h"

#define LISTING_THREADS 4u
/* Each finds at least one more instance that cannot be live-migrated. */
#define MAX_SEARCHES 20u

static GHashTable *
new_set(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
}

MskRoomSurvey
msk_room_survey(const MskRecoveryContext *context)
{
    return (MskRoomSurvey){
        .context = context, .failed = new_set(), .listed = new_set(), .unmovable = new_set()};
}

static void
forget_reading(MskRoomSurvey *self)
{
    g_clear_pointer(&self->verdicts, g_array_unref);
    g_clear_pointer(&self->survey, msk_survey_free);
}

void
msk_room_survey_clear(MskRoomSurvey *self)
{
    forget_reading(self);
    g_hash_table_unref(self->failed);
    g_hash_table_unref(self->listed);
    g_hash_table_unref(self->unmovable);
}

bool
msk_host_may_get_room(const MskHostRecord *host)
{
    return host->state == MSK_HOST_EVACUATING && !host->wish.is_cancelled &&
           !host->wish.maintenance;
}

/* ---- reading ----------------------------------------------------------------------------- */

void
msk_room_survey_add_failed(MskRoomSurvey *self, const char *host)
{
    g_hash_table_add(self->failed, g_strdup(host));
}

void
msk_room_survey_add_sources(MskRoomSurvey *self, const MskRoomProposal *proposal)
{
    for (unsigned i = 0; proposal != NULL && i < proposal->n_moves; i++) {
        g_hash_table_add(self->listed, g_strdup(proposal->moves[i].source));
    }
}

void
msk_room_survey_add_search(MskRoomSurvey *self, const MskRoomSearch *search)
{
    g_autoptr(GPtrArray) hosts = msk_room_search_hosts(search);

    for (unsigned i = 0; i < hosts->len; i++) {
        g_hash_table_add(self->listed, g_strdup(((const MskTarget *) hosts->pdata[i])->name));
    }
    msk_room_survey_add_sources(self, search->earlier);
}

typedef struct {
    const MskRecoveryContext *context;
    const GPtrArray *hosts; /* MskTarget */
    GError **errors;        /* one for each */
} Listings;

static void
list_host(void *data, unsigned i)
{
    const Listings *self = data;
    const MskHostBackend *backend = self->context->host_backend;
    MskTarget *host = g_ptr_array_index(self->hosts, i);
    MskComputeCall call = {0};

    host->instances = host->is_failed
                          ? backend->instances(self->context, &call, host->name, &self->errors[i])
                          : backend->work->residents(self->context, host->name, &self->errors[i]);
}

/* The survey itself would take a host for empty that it has failed to list. */
static bool
list_hosts(const MskRoomSurvey *self, GError **error)
{
    const GPtrArray *all = self->survey->cloud.hosts;
    g_autoptr(GPtrArray) hosts = g_ptr_array_new();
    g_autofree GError **errors = g_new0(GError *, all->len + 1);
    bool is_listed = true;

    for (unsigned i = 0; i < all->len; i++) {
        MskTarget *host = g_ptr_array_index(all, i);
        bool is_failed = g_hash_table_contains(self->failed, host->name);

        host->is_failed = host->is_failed || is_failed;
        if (is_failed || (host->is_in_service && g_hash_table_contains(self->listed, host->name))) {
            g_ptr_array_add(hosts, host);
        }
    }
    msk_task_each(hosts->len, LISTING_THREADS, list_host,
                  &(Listings){self->context, hosts, errors});
    for (unsigned i = 0; i < hosts->len; i++) {
        if (errors[i] != NULL) {
            g_propagate_error(is_listed ? error : NULL, errors[i]);
            is_listed = false;
        }
    }
    return is_listed;
}

static bool
is_any_leaving(const GArray *verdicts)
{
    for (unsigned i = 0; i < verdicts->len; i++) {
        if (g_array_index(verdicts, MskVerdict, i).instance->is_leaving) {
            return true;
        }
    }
    return false;
}

/* Each host takes two requests to Placement, so only those with listed instances are read again. */
static void
keep_room(MskSurvey *survey, const MskSurvey *earlier)
{
    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);
        const MskTarget *known = g_hash_table_lookup(earlier->by_name, host->name);

        if (host->instances == NULL && !host->is_failed && known != NULL && known->is_room_known) {
            host->is_room_known = true;
            host->free = known->free;
            host->total = known->total;
            host->most = known->most;
        }
    }
}

bool
msk_room_survey_read(MskRoomSurvey *self, GError **error)
{
    /* Only the allocations of its target may show that an instance is leaving. */
    bool keeps_room = self->verdicts != NULL && self->survey->cloud.has_scheduler &&
                      !is_any_leaving(self->verdicts);
    g_autoptr(MskSurvey) earlier = g_steal_pointer(&self->survey);

    forget_reading(self);
    self->survey = msk_survey_new(MSK_SURVEY_RECOVERY);
    if (msk_survey_load_hosts(self->survey, self->context, error) != MSK_STORE_DONE ||
        !list_hosts(self, error)) {
        return false;
    }
    if (keeps_room) {
        keep_room(self->survey, earlier);
    }
    self->survey->until_us = msk_now_us() + MSK_ROOM_SURVEY_US;
    if (!msk_survey_read(self->survey, self->context, error) ||
        !msk_survey_recall_migrations(self->survey, self->context->store, error)) {
        return false;
    }
    /* A plain KVM host that does not answer is simply no target. */
    if (self->survey->cloud.has_scheduler && self->survey->gaps->len > 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "the planner does not know %s",
                    (const char *) self->survey->gaps->pdata[0]);
        return false;
    }
    msk_survey_apply_records(self->survey, self->context->store);
    self->verdicts = msk_survey_plan(self->survey);
    return true;
}

MskRoomSearch
msk_room_survey_search(const MskRoomSurvey *self, const char *instance_uuid)
{
    MskRoomSearch search = {
        .cloud = &self->survey->cloud, .verdicts = self->verdicts, .unmovable = self->unmovable};

    for (unsigned i = 0; i < self->verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);

        if (g_str_equal(verdict->instance->uuid, instance_uuid)) {
            search.waiting = verdict;
        }
    }
    return search;
}

/* ---- proposing --------------------------------------------------------------------------- */

static MskMobility
examine(const MskRoomSurvey *self, MskWorkStep *step)
{
    const MskTarget *source = msk_survey_host(self->survey, step->source);
    MskMobility mobility = {0};

    self->context->host_backend->work->examine(
        self->context, msk_target_find_instance(source, step->instance_uuid), step, &mobility);
    return mobility;
}

void
msk_room_survey_add_step(const MskRoomSurvey *self, MskWork *work, const MskRoomMove *move)
{
    MskWorkStep *step =
        msk_work_add_step(work, MSK_STEP_MIGRATE, move->uuid, move->name, move->source);

    step->source_uuid = g_strdup(msk_survey_host(self->survey, move->source)->uuid);
    step->target = g_strdup(move->target);
    (void) examine(self, step); /* it completes the step; the proposal has passed this check */
}

/* That can take a query, so only the instances of a proposal are examined. */
static bool
verify_mobility(MskRoomSurvey *self, const MskRoomProposal *proposal)
{
    bool can_all_move = true;

    for (unsigned i = 0; i < proposal->n_moves; i++) {
        const MskRoomMove *move = &proposal->moves[i];
        MskWorkStep step = {
            .instance_uuid = move->uuid, .name = move->name, .source = move->source};
        const MskMobility mobility = examine(self, &step);

        if (mobility.obstacles[MSK_METHOD_LIVE] != NULL ||
            mobility.doubts[MSK_METHOD_LIVE] != NULL) {
            g_hash_table_add(self->unmovable, g_strdup(move->uuid));
            can_all_move = false;
        }
    }
    return can_all_move;
}

MskRoomProposal *
msk_room_survey_propose(MskRoomSurvey *self, MskRoomSearch search, GError **error)
{
    for (unsigned i = 0; i < MAX_SEARCHES; i++) {
        g_autoptr(MskRoomProposal) proposal = msk_room_search_run(&search, error);

        if (proposal == NULL || verify_mobility(self, proposal)) {
            return g_steal_pointer(&proposal);
        }
    }
    search.moves_nothing = true;
    return msk_room_search_run(&search, error);
}
