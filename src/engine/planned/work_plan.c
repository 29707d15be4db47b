/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/planned/work_plan.h"

#include "base/error.h"
#include "engine/core/host_backend.h"
#include "engine/core/work_backend.h"
#include "engine/plan/forecast.h"
#include "engine/settings/time_limits.h"

typedef struct {
    const MskRecoveryContext *context;
    const MskWorkBackend *backend;
    MskSurvey *survey;
    MskWork *plan;
    GPtrArray *sources; /* MskTarget */
} Planning;

/* ---- which instances --------------------------------------------------------------------- */

/* Only an operator gets back what a drain has stopped: the plan shows it first. */
static bool
add_origins(const Planning *self, GError **error)
{
    MskWork *plan = self->plan;
    g_autoptr(GPtrArray) origins = NULL;

    if (msk_store_origins(self->context->store, plan->host_uuid, &origins, error) !=
        MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < origins->len; i++) {
        const MskOrigin *origin = g_ptr_array_index(origins, i);

        if (origin->place != NULL && !g_str_equal(origin->place, plan->host)) {
            msk_work_add_step(plan, MSK_STEP_MIGRATE, origin->instance_uuid, origin->name,
                              origin->place)
                ->target = g_strdup(plan->host);
        } else if (origin->place == NULL && !plan->is_automatic) {
            (void) msk_work_add_step(plan, MSK_STEP_START, origin->instance_uuid, origin->name,
                                     plan->host); /* it needs no more */
        }
    }
    return true;
}

/* The planner takes the sources for failed hosts that may use any host but the reserved ones. */
static bool
add_source(const Planning *self, MskTarget *host, GError **error)
{
    if (g_ptr_array_find(self->sources, host, NULL)) {
        return true;
    }
    host->instances = self->backend->residents(self->context, host->name, error);
    if (host->instances == NULL) {
        return false;
    }
    host->is_failed = true;
    host->obstacle = MSK_REASON_NONE;
    host->ways[0] = MSK_WAY_ANY_HOST;
    host->ways[1] = MSK_WAY_NONE;
    g_ptr_array_add(self->sources, host);
    return true;
}

static bool
add_drained(const Planning *self, GError **error)
{
    MskTarget *host = msk_survey_host(self->survey, self->plan->host);

    if (!add_source(self, host, error)) {
        return false;
    }
    msk_plan_sort(host->instances);
    for (unsigned i = 0; i < host->instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(host->instances, i);

        if (instance->should_run) {
            (void) msk_work_add_step(self->plan, MSK_STEP_MIGRATE, instance->uuid, instance->name,
                                     host->name); /* as above */
        }
    }
    return true;
}

/* Returns: (nullable) */
static const MskInstance *
find_instance(const MskTarget *host, const char *uuid)
{
    for (unsigned i = 0; host->instances != NULL && i < host->instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(host->instances, i);

        if (g_str_equal(instance->uuid, uuid)) {
            return instance;
        }
    }
    return NULL;
}

static bool
examine(const Planning *self, MskWorkStep *step, GError **error)
{
    MskTarget *host = msk_survey_host(self->survey, step->source);
    bool is_known = host->uuid != NULL || self->context->host_backend->chooses_targets;

    if (host->is_suspected) {
        msk_step_set(step, MSK_STEP_FAILED, "its host has failed");
        return true;
    }
    if (self->plan->kind == MSK_WORK_MOVE_BACK && host->uuid != NULL && !host->must_answer) {
        msk_step_set(step, MSK_STEP_FAILED, "its host is not in service; take that one back first");
        return true;
    }
    if (is_known && !add_source(self, host, error)) {
        return false;
    }
    const MskInstance *instance = find_instance(host, step->instance_uuid);

    if (instance == NULL) {
        g_autofree char *text = g_strdup_printf("it no longer runs on %s", step->source);

        msk_step_set(step, MSK_STEP_SKIPPED, text);
    } else if (!instance->should_run && self->plan->kind != MSK_WORK_MOVE) {
        g_auto(MskSeen) seen = {0};

        if (self->plan->kind == MSK_WORK_MOVE_BACK) {
            self->backend->observe(self->context, step, &seen);
        }
        if (seen.kind == MSK_SEEN_CRASHED) {
            msk_step_set(step, MSK_STEP_FAILED, MSK_CRASHED_OBSTACLE);
        } else {
            msk_step_set(step, MSK_STEP_SKIPPED, "it is not running");
        }
    } else {
        step->action = instance->should_run ? MSK_STEP_MIGRATE : MSK_STEP_RELOCATE;
        self->backend->examine(self->context, instance, step);
    }
    return true;
}

/* ---- where they go ----------------------------------------------------------------------- */

/* The others were needed only for their groups. What excludes an instance from evacuations does not
 * keep it on a host that is to be empty, and those of failed hosts get their room first. */
static void
keep_pending(const Planning *self, MskTarget *host)
{
    for (unsigned i = host->instances->len; i > 0; i--) {
        MskInstance *instance = g_ptr_array_index(host->instances, i - 1);
        const MskWorkStep *step = msk_work_find_step(self->plan, instance->uuid);

        instance->obstacle = MSK_REASON_NONE;
        instance->is_marked = false;
        instance->priority += INT64_MIN / 2;
        if (step == NULL || step->state != MSK_STEP_PENDING ||
            !g_str_equal(step->source, host->name)) {
            g_ptr_array_remove_index(host->instances, i - 1);
        }
    }
}

static char *
explain(const MskVerdict *verdict, const char *target)
{
    MskVerdict certain = *verdict;
    const char *group = verdict->instance->group != NULL ? verdict->instance->group->name : "";

    if (verdict->reason == MSK_REASON_AFFINITY) {
        return g_strdup_printf("its affinity group '%s' ties it to its host", group);
    }
    if (target != NULL && verdict->reason == MSK_REASON_ANTI_AFFINITY) {
        return g_strdup_printf("%s has a member of its anti-affinity group '%s'", target, group);
    }
    if (target != NULL && verdict->reason == MSK_REASON_NO_ROOM) {
        return g_strdup_printf("%s has no room for it", target);
    }
    if (target != NULL && verdict->reason == MSK_REASON_NO_HOST) {
        return g_strdup_printf("%s does not answer, takes no instances, or is in another segment",
                               target);
    }
    certain.fate = MSK_FATE_STAYS;
    return msk_verdict_text(&certain);
}

/* Without a scheduler, no instance goes where the estimate says that there is no room. */
static void
follow_verdict(const Planning *self, const MskVerdict *verdict)
{
    MskWorkStep *step = msk_work_find_step(self->plan, verdict->instance->uuid);
    bool has_scheduler = self->survey->cloud.has_scheduler;

    step->is_grouped = has_scheduler && verdict->instance->group != NULL;
    if (verdict->target == NULL && (!has_scheduler || verdict->fate == MSK_FATE_STAYS)) {
        g_autofree char *text = explain(verdict, step->target);

        msk_step_set(step, MSK_STEP_FAILED, text);
    } else if (verdict->target != NULL && !has_scheduler && step->target == NULL) {
        step->target = g_strdup(verdict->target->name);
    }
}

/* @only: (nullable) the one target. It may be reserved, or about to be taken back; the permit
 * decides whether it is ready. */
static bool
place(const Planning *self, MskTarget *only, GError **error)
{
    const GPtrArray *hosts = self->survey->cloud.hosts;
    bool is_assumed = only != NULL && (!only->is_in_service || only->is_reserved);

    if (is_assumed) {
        only->is_in_service = true;
        only->is_suspected = false;
    }
    if (!msk_survey_read(self->survey, self->context, error)) {
        return false;
    }
    for (unsigned i = 0; only != NULL && i < hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(hosts, i);

        host->is_usable = host == only && (host->is_usable || is_assumed);
    }
    for (unsigned i = 0; i < self->sources->len; i++) {
        keep_pending(self, g_ptr_array_index(self->sources, i));
    }
    g_autoptr(GArray) verdicts = msk_survey_plan(self->survey);

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        if (g_ptr_array_find(self->sources, verdict->source, NULL)) {
            follow_verdict(self, verdict);
        }
    }
    return true;
}

MskWork *
msk_plan_work(const MskRecoveryContext *context, const MskWork *work, GError **error)
{
    g_autoptr(MskWork) plan = msk_work_copy(work);
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_RECOVERY);
    g_autoptr(GPtrArray) sources = g_ptr_array_new();
    const Planning self = {context, context->host_backend->work, survey, plan, sources};
    MskTarget *only = NULL;
    unsigned n_moves = 0;

    if (work->kind != MSK_WORK_MOVE) {
        g_ptr_array_set_size(plan->steps, 0);
    }
    if (msk_survey_load_hosts(survey, context, error) != MSK_STORE_DONE ||
        (work->kind == MSK_WORK_DRAIN && !add_drained(&self, error)) ||
        (work->kind == MSK_WORK_MOVE_BACK && !add_origins(&self, error))) {
        return NULL;
    }
    for (unsigned i = 0; i < plan->steps->len; i++) {
        MskWorkStep *step = g_ptr_array_index(plan->steps, i);

        if (step->action != MSK_STEP_START && !examine(&self, step, error)) {
            return NULL;
        }
        n_moves += step->action != MSK_STEP_START && step->state == MSK_STEP_PENDING ? 1 : 0;
        only = step->target != NULL ? msk_survey_host(survey, step->target) : only;
    }
    survey->until_us = msk_now_us() + MSK_SURVEY_US;
    return n_moves == 0 || place(&self, only, error) ? g_steal_pointer(&plan) : NULL;
}

/* ---- what is left of the segment --------------------------------------------------------- */

static unsigned
count_without_host(const MskCloud *cloud, MskTarget *drained, MskTarget *other)
{
    g_autoptr(GPtrArray) missing = g_ptr_array_new();
    unsigned n = 0;

    g_ptr_array_add(missing, drained);
    g_ptr_array_add(missing, other);
    g_autoptr(GArray) verdicts = msk_plan(cloud, missing);

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        n += msk_verdict_lacks_host(verdict) && verdict->instance->should_run ? 1 : 0;
    }
    return n;
}

char *
msk_find_drain_risk(const MskRecoveryContext *context, const MskWork *drain)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    g_autoptr(GError) error = NULL;

    if (msk_survey_load_hosts(survey, context, &error) != MSK_STORE_DONE ||
        !msk_survey_read(survey, context, &error)) {
        return g_strconcat(
            "it is not known whether the rest of the segment survives a host failure: ",
            error->message, NULL);
    }
    MskTarget *drained = msk_survey_host(survey, drain->host);

    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        MskTarget *other = g_ptr_array_index(survey->cloud.hosts, i);
        bool can_fail = other != drained && other->must_answer && !other->is_reserved &&
                        g_strcmp0(other->segment_uuid, drain->segment_uuid) == 0;

        drained->obstacle = other->obstacle = MSK_REASON_NONE; /* only the room counts here */
        unsigned n = can_fail ? count_without_host(&survey->cloud, drained, other) : 0;

        if (n > 0) {
            return g_strdup_printf(
                "without %s the segment does not survive a host failure: if %s fails, %u %s no "
                "host. Keep the maintenance short, or add a host first",
                drain->host, other->name, n, n == 1 ? "instance finds" : "instances find");
        }
    }
    return NULL;
}
