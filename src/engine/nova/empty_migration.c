/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/empty_migration.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/core/records.h"
#include "engine/nova/nova_state.h"
#include "engine/plan/planner.h"
#include "engine/settings/time_limits.h"
#include "store/records/instance_records.h"
#include "store/tables/host_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define POLL_US MSK_SECONDS(120)
/* The migration may have ended while no engine ran. A give-up is remembered for as long. */
#define FIRST_LOOK_BACK_US MSK_SECONDS(24 * 3600)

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
has_no_process(const MskServer *server, const MskMigration *migration)
{
    return g_strcmp0(server->host, migration->dest_host) == 0 && server->task_state == NULL &&
           (server->vm_state == MSK_VM_ACTIVE || server->vm_state == MSK_VM_ERROR) &&
           server->power_state == MSK_POWER_UNKNOWN;
}

static bool
note_undecided(MskRecordChange *change, G_GNUC_UNUSED void *data)
{
    MskInstanceRecord *record = change->instance;

    if (record->state != MSK_AT_REST || record->is_given_up) {
        return false;
    }
    msk_note_from_engine(record, MSK_NOTICE_UNDECIDED, change->wall, change->now);
    record->need = MSK_NEED_RESTART_AFTER_CRASH;
    msk_instance_record_enter(
        record, MSK_DOWN_UNDECIDED,
        "it has ended during a live migration, and it is not known whether it has crashed or was "
        "shut down; hard-reboot it, or leave it off with 'masakari-manage instance give-up'",
        change->now);
    return true;
}

/* Returns: false if Nova or the database do not answer. */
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
    if (!has_no_process(server, migration) ||
        !(context->settings->process_all_instances ||
          msk_server_is_marked(server, context->settings->ha_enabled_key))) {
        return true;
    }
    const MskRecordScope scope = {.host_uuid = on_target->host_uuid, .instance_uuid = uuid};
    MskStoreResult result =
        msk_records_change(context, &job->lease, &scope, note_undecided, NULL, NULL, NULL);

    if (result == MSK_STORE_DONE) {
        log_warning("Instance %s has ended during its live migration from host %s to host %s, and "
                    "no monitor has reported why. Hard-reboot it, or run 'masakari-manage instance "
                    "give-up'",
                    uuid, migration->source_host, migration->dest_host);
    }
    return result != MSK_STORE_FAILED && result != MSK_STORE_LOST;
}

/* Other jobs log an outage of Nova or the database, and the next check covers its time. */
static void
check_migrations(const MskJob *job)
{
    MskNovaState *state = msk_nova_state(job->context);
    int64_t began_us = msk_now_us();
    /* The periods overlap, as Nova may write the server a moment after its migration. */
    int64_t since_us =
        g_get_real_time() - (state->migrations_us != 0
                                 ? began_us - state->migrations_us + MSK_CLOCK_SKEW_US
                                 : FIRST_LOOK_BACK_US);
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
    state->migrations_us = is_complete ? began_us : state->migrations_us;
}

/* After an engine's start, the monitors first get time to deliver what they have kept. */
void
msk_nova_watch_empty_migrations(const MskRecoveryContext *context, MskJobs *jobs)
{
    if (msk_now_us() - msk_nova_state(context)->opened_us >= POLL_US &&
        msk_jobs_is_due(jobs, "empty migrations", POLL_US)) {
        msk_jobs_start(jobs, "empty migrations", check_migrations, NULL, NULL);
    }
}
