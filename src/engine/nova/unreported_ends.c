/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/unreported_ends.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/core/records.h"
#include "engine/instance/instance_backend.h"
#include "engine/nova/instance_actions.h"
#include "engine/nova/nova_state.h"
#include "engine/plan/instance_rules.h"
#include "engine/plan/planner.h"
#include "engine/settings/time_limits.h"
#include "store/records/hosts/host_states.h"
#include "store/records/instances/instance_records.h"
#include "store/records/monitors/monitors.h"
#include "store/tables/host_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define POLL_US MSK_SECONDS(120)

/* The functions that check something return false if Nova or the database do not answer. Other jobs
 * log that outage, and the next check covers its time too. */

static bool
store_undecided(MskRecordChange *change, void *reason)
{
    MskInstanceRecord *record = change->instance;

    if (record->state != MSK_AT_REST || record->is_given_up) {
        return false;
    }
    msk_note_from_engine(record, MSK_NOTICE_UNDECIDED, change->wall, change->now);
    record->need = MSK_NEED_RESTART_AFTER_CRASH;
    msk_instance_record_enter(record, MSK_DOWN_UNDECIDED, reason, change->now);
    return true;
}

/* @when: continues "it has ended". */
static bool
note_undecided(const MskJob *job, const MskInstanceRecord *record, const char *when)
{
    const MskRecordScope scope = {.host_uuid = record->host_uuid, .instance_uuid = record->uuid};
    g_autofree char *reason = g_strdup_printf(
        "it has ended %s, and it is not known whether it has crashed or was shut down; hard-reboot "
        "it, or leave it off with 'masakari-manage instance give-up'",
        when);
    MskStoreResult result =
        msk_records_change(job->context, &job->lease, &scope, store_undecided, reason, NULL, NULL);

    if (result == MSK_STORE_DONE) {
        log_warning("Instance %s is down: %s", record->uuid, reason);
    }
    return result != MSK_STORE_FAILED && result != MSK_STORE_LOST;
}

/* ---- live migrations --------------------------------------------------------------------- */

/* @ret: (out) (transfer full) NULL for a host outside the segments. */
static bool
read_record(MskStore *store, const char *name, const char *uuid, MskInstanceRecord **ret)
{
    g_autoptr(MskHost) host = NULL;
    MskStoreResult result = msk_store_host_get_by_name(store, name, &host, NULL);

    return result == MSK_STORE_NOT_FOUND ||
           (result == MSK_STORE_DONE &&
            msk_store_instance_record(store, host->uuid, uuid, ret, NULL) == MSK_STORE_DONE);
}

/* Whether the monitor of the source has said how the process has ended. A monitor that does not
 * number the runs reports no start, so an end that is older than the migration says nothing. */
static bool
is_end_reported(const MskInstanceRecord *on_source, const MskMigration *migration)
{
    const MskRun *run = &on_source->run;

    return on_source->state != MSK_AT_REST || on_source->is_given_up ||
           (run->state > MSK_RUN_RUNNING && run->state != MSK_RUN_OUTDATED &&
            (run->number != 0 ||
             run->changed_at.wall_us > migration->created_us - MSK_CLOCK_SKEW_US));
}

static bool
has_arrived_empty(const MskServer *server, const MskMigration *migration)
{
    return g_strcmp0(server->host, migration->dest_host) == 0 && server->task_state == NULL &&
           (server->vm_state == MSK_VM_ACTIVE || server->vm_state == MSK_VM_ERROR) &&
           server->power_state == MSK_POWER_UNKNOWN;
}

static bool
check_migration(const MskJob *job, const MskMigration *migration)
{
    const MskRecoveryContext *context = job->context;
    const char *uuid = migration->instance_uuid;
    g_autoptr(MskInstanceRecord) on_source = NULL;
    g_autoptr(MskInstanceRecord) on_target = NULL;
    g_autoptr(GError) error = NULL;

    if (!read_record(context->store, migration->source_host, uuid, &on_source) ||
        !read_record(context->store, migration->dest_host, uuid, &on_target)) {
        return false;
    }
    if (on_target == NULL || (on_source != NULL && is_end_reported(on_source, migration))) {
        return true;
    }
    g_autoptr(MskServer) server =
        msk_compute_get_server(context->compute, NULL, &(MskServerRef){.uuid = uuid}, &error);

    if (server == NULL) {
        return error->code != MSK_ERROR_UNAVAILABLE;
    }
    return !has_arrived_empty(server, migration) || !msk_is_restarted(context->settings, server) ||
           note_undecided(job, on_target, "during a live migration");
}

static bool
check_migrations(const MskJob *job, int64_t period_us)
{
    int64_t since_us = g_get_real_time() - period_us;
    g_autoptr(GPtrArray) changed =
        msk_compute_list_changed_live_migrations(job->context->compute, NULL, since_us, NULL);
    bool is_complete = changed != NULL;

    for (unsigned i = 0; changed != NULL && i < changed->len; i++) {
        const MskMigration *one = g_ptr_array_index(changed, i);

        /* Before microversion 2.59, Nova also lists those that have not changed. */
        if (one->state != MSK_MIGRATION_UNDER_WAY && one->source_host != NULL &&
            one->dest_host != NULL && one->updated_us > since_us - MSK_STALLED_US) {
            is_complete = check_migration(job, one) && is_complete;
        }
    }
    return is_complete;
}

/* ---- monitors that are back -------------------------------------------------------------- */

/* Ended runs expire, so an older start may have been reported and forgotten. */
static bool
is_recent(const MskRecoveryContext *context, int64_t time_us)
{
    return g_get_real_time() - time_us < context->settings->expiry_age_us;
}

/* It would then have reported a later run too. */
static bool
has_seen_end(const MskSender *monitor, const MskInstanceRecord *record)
{
    MskWallTime back_at = msk_to_wall(monitor->unbroken_since, record->ahead_us);

    return record->run.state == MSK_RUN_STOPPED &&
           record->run.changed_at.wall_us > back_at.wall_us + MSK_CLOCK_SKEW_US;
}

static bool
check_server(const MskJob *job, const MskServer *server, const MskSender *monitor)
{
    const MskRecoveryContext *context = job->context;
    g_autoptr(MskInstanceRecord) record = NULL;
    g_autoptr(GError) error = NULL;
    MskBackendFacts facts = {0};
    bool runs = false;
    bool may_run = server->vm_state == MSK_VM_ACTIVE || server->vm_state == MSK_VM_RESIZED;

    /* One without a power state has never run here; check_migration() knows more about it. */
    if ((!may_run && server->vm_state != MSK_VM_STOPPED) ||
        server->power_state == MSK_POWER_UNKNOWN || !is_recent(context, server->updated_us) ||
        !msk_is_restarted(context->settings, server)) {
        return true;
    }
    if (msk_store_instance_record(context->store, monitor->host_uuid, server->uuid, &record,
                                  NULL) != MSK_STORE_DONE) {
        return false;
    }
    /* Facts that Nova's policy hides would keep the check open for ever. */
    if (record->state != MSK_AT_REST || record->run.state == MSK_RUN_RUNNING ||
        has_seen_end(monitor, record) ||
        !context->instance_backend->read_facts(context, record, server, &facts) ||
        facts.wish != MSK_WISH_RUNNING || !is_recent(context, facts.started_at.wall_us) ||
        (record->run.state != MSK_RUN_OUTDATED &&
         !msk_was_started_unreported(&record->run, &facts))) {
        return true;
    }
    if (server->task_state != NULL) {
        return false; /* the next check sees what that operation has left */
    }
    if (may_run && !msk_compute_is_running(context->compute, NULL, server->uuid, &runs, &error)) {
        return error->code != MSK_ERROR_UNAVAILABLE;
    }
    return runs || note_undecided(job, record, "while the monitor of its host was not running");
}

static bool
check_host(const MskJob *job, const MskSender *monitor)
{
    g_autoptr(GPtrArray) servers =
        msk_compute_list_servers(job->context->compute, NULL, monitor->host_name, NULL);
    bool is_complete = servers != NULL;

    for (unsigned i = 0; servers != NULL && i < servers->len; i++) {
        is_complete = check_server(job, g_ptr_array_index(servers, i), monitor) && is_complete;
    }
    return is_complete;
}

static bool
reports_runs(const MskSender *sender)
{
    return sender->check_in->kind == MSK_SENDER_INSTANCE_MONITOR && sender->host_uuid != NULL &&
           !sender->is_foreign && !sender->is_silent && sender->state == MSK_SENDER_RUNNING;
}

/* A monitor that is back first gets the time to report what it has found. */
static bool
check_returned_monitors(const MskJob *job, const MskSenders *all, int64_t period_us)
{
    bool is_complete = true;

    for (unsigned i = 0; i < all->senders->len; i++) {
        const MskSender *one = g_ptr_array_index(all->senders, i);
        int64_t age_us = msk_age_us(one->unbroken_since, all->now) - MSK_IN_FLIGHT_US;

        if (reports_runs(one) && age_us >= 0 && age_us < period_us) {
            is_complete = check_host(job, one) && is_complete;
        }
    }
    return is_complete;
}

/* ---- returning hosts --------------------------------------------------------------------- */

/* nova-compute logs a stop without a user when it finds that a QEMU process has ended. */
static bool
was_found_off_since(const GPtrArray *actions, int64_t since_us)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (msk_action_does(action, MSK_ACTION_STOPS | MSK_ACTION_STARTS)) {
            return !action->by_user && action->start_us > since_us;
        }
    }
    return false;
}

/* Whether @record has nothing about the run that has begun with the last start. */
static bool
has_missed_last_run(const MskInstanceRecord *record, const MskBackendFacts *facts)
{
    int64_t known_us = MAX(record->run.changed_at.wall_us, record->failed_at.wall_us);

    return known_us == 0 || msk_is_later(record->started_at, record->reported_at) ||
           facts->started_at.wall_us > known_us + MSK_SYNCED_SKEW_US;
}

static bool
check_stopped_server(const MskJob *job, const MskServer *server, const MskHostRecord *host)
{
    const MskRecoveryContext *context = job->context;
    MskHostSettings settings = msk_records_settings(context, host);
    int64_t since_us = msk_to_wall(host->evacuating_at, host->ahead_us).wall_us - MSK_CLOCK_SKEW_US;
    g_autoptr(MskInstanceRecord) record = NULL;
    MskBackendFacts facts = {0};

    if (server->vm_state != MSK_VM_STOPPED || server->task_state != NULL ||
        server->updated_us <= since_us ||
        (!settings.evacuate_all_instances && !msk_server_is_marked(server, settings.ha_key))) {
        return true;
    }
    if (msk_store_instance_record(context->store, host->host->uuid, server->uuid, &record, NULL) !=
        MSK_STORE_DONE) {
        return false;
    }
    if (record->state != MSK_AT_REST || record->is_given_up ||
        !context->instance_backend->read_facts(context, record, server, &facts) ||
        facts.wish != MSK_WISH_RUNNING || !has_missed_last_run(record, &facts)) {
        return true;
    }
    g_autoptr(GPtrArray) actions =
        msk_compute_list_actions(context->compute, NULL, server->uuid, NULL);

    return actions != NULL &&
           (!was_found_off_since(actions, since_us) ||
            note_undecided(job, record, "with no notification, before its host was taken back"));
}

static bool
has_monitor_with_runs(const MskSenders *all, const MskHostRecord *host)
{
    for (unsigned i = 0; i < all->senders->len; i++) {
        const MskSender *one = g_ptr_array_index(all->senders, i);

        if (reports_runs(one) && g_str_equal(one->host_uuid, host->host->uuid)) {
            return true;
        }
    }
    return false;
}

/* A host is checked for as long as it is returning, so the next job repeats what has failed. */
static void
check_returning_hosts(const MskJob *job, const MskSenders *all)
{
    const MskRecoveryContext *context = job->context;
    g_autoptr(GPtrArray) hosts = NULL;

    if (context->settings->observes ||
        msk_store_host_records(context->store, NULL, &hosts, NULL) != MSK_STORE_DONE) {
        return;
    }
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(hosts, i);
        g_autoptr(GPtrArray) servers =
            host->state == MSK_HOST_RETURNING && !has_monitor_with_runs(all, host)
                ? msk_compute_list_servers(context->compute, NULL, host->host->name, NULL)
                : NULL;

        for (unsigned k = 0; servers != NULL && k < servers->len; k++) {
            if (!check_stopped_server(job, g_ptr_array_index(servers, k), host)) {
                return;
            }
        }
    }
}

/* ---- the job ----------------------------------------------------------------------------- */

static void
run_job(const MskJob *job)
{
    MskNovaState *state = msk_nova_state(job->context);
    int64_t began_us = msk_now_us();
    /* The periods overlap, as Nova may write a server a moment after its migration. The first one
     * goes back as far as the records do. */
    int64_t period_us = state->ends_us != 0 ? began_us - state->ends_us + MSK_CLOCK_SKEW_US
                                            : job->context->settings->expiry_age_us;
    bool has_migrations = check_migrations(job, period_us);
    g_auto(MskSenders) all = {0};

    if (msk_store_senders(job->context->store, &all, NULL) != MSK_STORE_DONE) {
        return;
    }
    if (check_returned_monitors(job, &all, period_us) && has_migrations) {
        state->ends_us = began_us;
    }
    check_returning_hosts(job, &all);
}

/* After an engine's start, the monitors first get time to deliver what they have kept. */
void
msk_nova_watch_unreported_ends(const MskRecoveryContext *context, MskJobs *jobs)
{
    if (msk_now_us() - msk_nova_state(context)->opened_us >= POLL_US &&
        msk_jobs_is_due(jobs, "unreported ends", POLL_US)) {
        msk_jobs_start(jobs, "unreported ends", run_job, NULL, NULL);
    }
}
