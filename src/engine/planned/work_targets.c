/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/planned/work_targets.h"

#include "base/error.h"
#include "base/host_name.h"
#include "base/text.h"
#include "engine/core/host_backend.h"
#include "engine/plan/live_doubts.h"
#include "engine/plan/steering.h"
#include "engine/planned/step_method.h"
#include "engine/settings/time_limits.h"

typedef struct {
    MskSurvey *survey;
    GPtrArray *sources; /* MskTarget */
    MskWork *plan;
    const MskTarget *last_resort; /* (nullable) */

    /* Of the present round. */
    MskTarget *only; /* (nullable) the target that its steps name */
    GArray *verdicts;
    bool is_steered;
} Placing;

/* Returns: (nullable) a host that the scheduler could choose, and that must get no instance. */
static const MskTarget *
find_last_resort(const MskCloud *cloud)
{
    for (unsigned i = 0; cloud->has_scheduler && i < cloud->hosts->len; i++) {
        const MskTarget *host = g_ptr_array_index(cloud->hosts, i);
        /* The engine disables such a host only after a while, and never one on maintenance. */
        bool is_to_be_closed =
            (host->lacks_storage || (host->lacks_uplink && host->is_reachable)) &&
            !host->is_disabled;

        if (!host->is_failed &&
            (is_to_be_closed || (host->is_usable && host->drawback != MSK_REASON_NONE))) {
            return host;
        }
    }
    return NULL;
}

static const char *
describe_closed(const MskTarget *host)
{
    return host->obstacle == MSK_REASON_MAINTENANCE ? "is on maintenance"
           : host->is_draining                      ? "is being drained"
           : host->lacks_storage                    ? "does not reach its storage"
           : host->lacks_uplink                     ? "has a dead uplink"
           : host->is_disabled                      ? "is disabled in Nova"
           : host->uuid == NULL                     ? "is down in Nova"
           : host->is_in_service && !host->is_reachable
               ? "does not answer, or is in another segment"
               : "is not fully in service";
}

static bool
is_pending_move(const MskWorkStep *step)
{
    return step != NULL && step->state == MSK_STEP_PENDING && step->action <= MSK_STEP_RELOCATE;
}

/* ---- one verdict ------------------------------------------------------------------------- */

static char *
explain(const Placing *self, const MskVerdict *verdict)
{
    MskVerdict certain = *verdict;
    const char *group = verdict->instance->group != NULL ? verdict->instance->group->name : "";
    const char *target = self->only != NULL ? self->only->name : NULL;

    if (verdict->reason == MSK_REASON_AFFINITY) {
        return g_strdup_printf("its affinity group '%s' ties it to its host", group);
    }
    if (target != NULL && verdict->reason == MSK_REASON_ANTI_AFFINITY) {
        return g_strdup_printf("%s has a member of its anti-affinity group '%s'", target, group);
    }
    if (target != NULL && verdict->reason == MSK_REASON_TRAITS) {
        return g_strdup_printf("its required or forbidden traits rule out %s", target);
    }
    if (target != NULL && verdict->reason == MSK_REASON_NO_ROOM) {
        return g_strdup_printf("%s has no room for it", target);
    }
    if (target != NULL && verdict->reason == MSK_REASON_NO_HOST) {
        return g_strdup_printf("%s does not answer, takes no instances, or is in another segment",
                               target);
    }
    certain.fate = MSK_FATE_STAYS;
    g_autofree char *text = msk_verdict_text(&certain);

    return target == NULL && self->last_resort != NULL
               ? g_strdup_printf("%s; %s %s, so it does not count", text, self->last_resort->name,
                                 describe_closed(self->last_resort))
               : g_steal_pointer(&text);
}

/* The planner does not see all that a host can refuse an instance for.
 * Returns: (nullable) the best host that has not refused it. */
static const MskTarget *
find_untried(const Placing *self, const MskVerdict *verdict, const MskWorkStep *step)
{
    const MskCloud *cloud = &self->survey->cloud;

    if (!msk_step_was_refused_by(step, verdict->target->name)) {
        return verdict->target;
    }
    g_autoptr(GPtrArray) hosts = msk_plan_alternatives(cloud, self->verdicts, verdict);

    for (unsigned i = 0; i < hosts->len; i++) {
        const MskTarget *host = g_ptr_array_index(hosts, i);

        if (host->is_usable && !msk_step_was_refused_by(step, host->name) &&
            (cloud->has_scheduler ||
             g_strcmp0(host->segment_uuid, verdict->source->segment_uuid) == 0)) {
            return host;
        }
    }
    return NULL;
}

/* Later rounds plan with what is left. */
static void
take_room(MskTarget *host, const MskInstance *instance)
{
    for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
        host->free.of[i] -= instance->needs.of[i];
    }
    if (instance->group != NULL) {
        g_ptr_array_add(instance->group->hosts, host);
    }
}

/* @target: that the planner has chosen, even if the request does not name it. */
static void
tell_doubts(MskWorkStep *step, const MskVerdict *verdict, const MskTarget *target)
{
    const MskTarget *source = verdict->source;

    if (msk_has_older_hypervisor(target, source)) {
        g_autofree char *doubt = msk_describe_older_hypervisor(target, source);

        msk_step_add_doubt(step, doubt);
    } else if (msk_has_refused_migration(target, source)) {
        g_autofree char *warning =
            g_strdup_printf("a live migration from %s to %s has failed within the last hour",
                            source->name, target->name);

        msk_step_add_warning(step, warning);
    } else if (msk_has_failed_to_migrate(verdict->instance, source)) {
        msk_step_add_warning(step,
                             "its live migration has failed or was aborted within the last hour");
    }
}

static void
tell_aggregate(const Placing *self, MskWorkStep *step, const MskVerdict *verdict)
{
    g_autofree char *doubt =
        self->only != NULL
            ? g_strdup_printf("%s is outside its flavor's aggregate", self->only->name)
            : msk_verdict_text(verdict);

    msk_step_add_doubt(step, doubt);
}

/* Without a scheduler, no instance goes where the estimate says that there is no room. */
static void
follow_verdict(const Placing *self, const MskVerdict *verdict)
{
    MskWorkStep *step = msk_work_find_step(self->plan, verdict->instance->uuid);
    bool has_scheduler = self->survey->cloud.has_scheduler;
    bool may_try = has_scheduler && (self->only != NULL || self->last_resort == NULL);

    step->is_grouped = has_scheduler && verdict->instance->group != NULL;
    if (verdict->target == NULL) {
        if (verdict->fate == MSK_FATE_STAYS || (!may_try && !verdict->instance->is_leaving)) {
            g_autofree char *text = explain(self, verdict);

            msk_step_set(step, MSK_STEP_FAILED, text);
        }
    } else if (self->only != NULL) {
        take_room(self->only, verdict->instance);
    } else if (self->is_steered) {
        const MskTarget *target = find_untried(self, verdict, step);

        step->is_steered = target != NULL || !may_try;
        if (step->is_steered) {
            step->target = g_strdup((target != NULL ? target : verdict->target)->name);
        }
    }
    if (verdict->leaves_aggregate) {
        tell_aggregate(self, step, verdict);
    }
    if (verdict->target != NULL && step->action == MSK_STEP_MIGRATE) {
        tell_doubts(step, verdict,
                    step->target != NULL ? msk_survey_host(self->survey, step->target)
                                         : verdict->target);
    }
}

/* ---- all of them ------------------------------------------------------------------------- */

/* The others were needed only for their groups. What excludes an instance from evacuations does not
 * keep it on a host that is to be empty, and those of failed hosts get their room first. */
static void
keep_pending(const Placing *self, MskTarget *host)
{
    for (unsigned i = host->instances->len; i > 0; i--) {
        MskInstance *instance = g_ptr_array_index(host->instances, i - 1);
        const MskWorkStep *step = msk_work_find_step(self->plan, instance->uuid);

        instance->obstacle = MSK_REASON_NONE;
        instance->is_marked = false;
        instance->priority += INT64_MIN / 2;
        if (!is_pending_move(step) || !g_str_equal(step->source, host->name)) {
            g_ptr_array_remove_index(host->instances, i - 1);
        } else {
            instance->avoids_doubtful_targets = step->action == MSK_STEP_MIGRATE;
        }
    }
}

/* Returns: whether any instance is left in. */
static bool
hold_other_rounds(const Placing *self)
{
    const char *target = self->only != NULL ? self->only->name : NULL;
    bool has_any = false;

    for (unsigned i = 0; i < self->sources->len; i++) {
        const GPtrArray *instances = ((const MskTarget *) self->sources->pdata[i])->instances;

        for (unsigned k = 0; k < instances->len; k++) {
            MskInstance *instance = g_ptr_array_index(instances, k);

            instance->is_held =
                g_strcmp0(msk_work_find_step(self->plan, instance->uuid)->target, target) != 0;
            has_any = has_any || !instance->is_held;
        }
    }
    return has_any;
}

static bool
has_doubtful_target(const MskCloud *cloud, const MskTarget *source)
{
    for (unsigned i = 0; i < cloud->hosts->len; i++) {
        if (msk_is_doubtful_target(g_ptr_array_index(cloud->hosts, i), source)) {
            return true;
        }
    }
    return false;
}

/* Returns: whether an instance without a likely target may now go to further hosts. */
static bool
allow_doubtful_targets(const Placing *self, const GArray *verdicts)
{
    bool has_allowed = false;

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        if ((verdict->target == NULL || verdict->leaves_aggregate) &&
            verdict->instance->avoids_doubtful_targets &&
            has_doubtful_target(&self->survey->cloud, verdict->source)) {
            msk_target_find_instance(verdict->source, verdict->instance->uuid)
                ->avoids_doubtful_targets = false;
            has_allowed = true;
        }
    }
    return has_allowed;
}

/* A doubtful target is tried before an instance counts as unmovable.
 * Returns: (transfer full) (element-type MskVerdict) */
static GArray *
plan_round(const Placing *self)
{
    GArray *verdicts = msk_survey_plan(self->survey);

    while (allow_doubtful_targets(self, verdicts)) {
        g_array_unref(verdicts);
        verdicts = msk_survey_plan(self->survey);
    }
    return verdicts;
}

/* Nova passes over an older hypervisor by itself, but would choose such a host again. */
static bool
was_any_refused(const Placing *self)
{
    for (unsigned i = 0; i < self->sources->len; i++) {
        if (((const MskTarget *) self->sources->pdata[i])->refused_by != NULL) {
            return true;
        }
    }
    return false;
}

/* Plans the steps that name @only, or with NULL those that name no target. */
static void
run_round(Placing *self, MskTarget *only, bool is_assumed)
{
    const MskCloud *cloud = &self->survey->cloud;
    g_autofree bool *was_usable = g_new0(bool, cloud->hosts->len);

    self->only = only;
    if (!hold_other_rounds(self)) {
        return;
    }
    for (unsigned i = 0; i < cloud->hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(cloud->hosts, i);

        was_usable[i] = host->is_usable;
        if (only != NULL) {
            host->is_usable = host == only && (host->is_usable || is_assumed);
        }
    }
    g_autoptr(GArray) verdicts = self->verdicts = plan_round(self);

    self->is_steered =
        only == NULL && (!cloud->has_scheduler || self->last_resort != NULL ||
                         was_any_refused(self) || msk_plan_needs_steering(cloud, verdicts));
    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        if (g_ptr_array_find(self->sources, verdict->source, NULL)) {
            follow_verdict(self, verdict);
        }
    }
    for (unsigned i = 0; i < cloud->hosts->len; i++) {
        ((MskTarget *) cloud->hosts->pdata[i])->is_usable = was_usable[i];
    }
}

/* Returns: (transfer container) (element-type MskTarget) */
static GPtrArray *
list_named(const Placing *self)
{
    GPtrArray *hosts = g_ptr_array_new();

    for (unsigned i = 0; i < self->plan->steps->len; i++) {
        const MskWorkStep *step = g_ptr_array_index(self->plan->steps, i);
        MskTarget *host = is_pending_move(step) && step->target != NULL
                              ? msk_survey_host(self->survey, step->target)
                              : NULL;

        if (host != NULL && !g_ptr_array_find(hosts, host, NULL)) {
            g_ptr_array_add(hosts, host);
        }
    }
    return hosts;
}

/* Otherwise the instances would count as unmovable, and get the fallbacks. */
static bool
check_named(const MskTarget *host, bool is_assumed, GError **error)
{
    if ((host->is_usable || is_assumed) && host->drawback == MSK_REASON_NONE) {
        return true;
    }
    g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                "the target %s %s; nothing was changed. Name another host, or none", host->name,
                describe_closed(host));
    return false;
}

bool
msk_find_targets(const MskRecoveryContext *context, MskSurvey *survey, GPtrArray *sources,
                 MskWork *plan, GError **error)
{
    Placing self = {.survey = survey, .sources = sources, .plan = plan};
    g_autoptr(GPtrArray) named = list_named(&self);
    bool is_drain = plan->kind == MSK_WORK_DRAIN;
    bool has_scheduler = context->host_backend->chooses_targets;
    /* It may be reserved, or about to be taken back; the permit decides whether it is ready. */
    MskTarget *first = named->len > 0 && !is_drain ? named->pdata[0] : NULL;
    bool is_first_assumed = first != NULL && (!first->is_in_service || first->is_reserved);

    if (is_first_assumed) {
        first->is_to_return = !first->is_in_service;
        first->is_in_service = true;
        first->is_suspected = false;
    }
    /* Otherwise only the room of some hosts is read in a large cloud. */
    if (is_drain && has_scheduler && named->len > 0) {
        survey->scope = MSK_SURVEY_FAILED;
    }
    survey->until_us = msk_now_us() + MSK_SURVEY_US;
    if (!msk_survey_read(survey, context, error) ||
        !msk_survey_recall_migrations(survey, context->store, error)) {
        return false;
    }
    if (first != NULL) {
        first->drawback = MSK_REASON_NONE;
    }
    survey->cloud.spares_last_resort = true;
    self.last_resort = find_last_resort(&survey->cloud);
    for (unsigned i = 0; i < sources->len; i++) {
        keep_pending(&self, g_ptr_array_index(sources, i));
    }
    for (unsigned i = 0; i < named->len; i++) {
        MskTarget *host = g_ptr_array_index(named, i);
        bool is_assumed = is_drain ? !has_scheduler && host->is_reserved && host->is_in_service &&
                                         host->is_reachable
                                   : is_first_assumed;

        if (is_drain && msk_work_is_new(plan) && !check_named(host, is_assumed, error)) {
            return false;
        }
        run_round(&self, host, is_assumed);
    }
    run_round(&self, NULL, false);
    return true;
}

char *
msk_find_compute_host(const MskRecoveryContext *context, const char *typed, GError **error)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_HOSTS);
    MskHostNameSearch search = {.wanted = typed};

    if (!msk_survey_read(survey, context, error)) {
        return NULL;
    }
    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        const MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);

        msk_host_name_search_offer(&search, host->name, host);
    }
    if (msk_host_name_search_result(&search) != NULL) {
        return g_strdup(search.name);
    }
    g_autofree char *name = msk_printable(typed);

    g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                "Nova has %s '%s'; nothing was changed. Give the name that 'openstack compute "
                "service list' shows",
                search.is_ambiguous ? "several compute hosts named" : "no compute host", name);
    return NULL;
}

bool
msk_check_scheduler(const MskRecoveryContext *context, GError **error)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_HOSTS);
    bool is_all_in_service = true;

    if (msk_survey_load_hosts(survey, context, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        const MskTarget *one = g_ptr_array_index(survey->cloud.hosts, i);

        is_all_in_service &= one->is_in_service && !one->lacks_uplink && !one->lacks_storage;
    }
    if (is_all_in_service) {
        return true;
    }
    if (!msk_survey_read(survey, context, error)) {
        return false;
    }
    const MskTarget *host = find_last_resort(&survey->cloud);

    if (host != NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "%s %s, so it needs a new plan",
                    host->name, describe_closed(host));
    }
    return host == NULL;
}
