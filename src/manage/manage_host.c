/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-manage's commands for failed hosts. engine/failure/operator_commands.c does the work. */

#include "manage/commands.h"

#include "base/datetime.h"
#include "base/error.h"
#include "base/log.h"
#include "base/text.h"
#include "bus/wakeup.h"
#include "engine/failure/operator_commands.h"
#include "program/find.h"
#include "program/operator_context.h"
#include "program/service_options.h"
#include "store/records/host_states.h"
#include "store/records/pauses.h"

/* Returns: (nullable) (transfer full) */
static MskHostRecord *
find_status(MskCommandCall *call, const char *name, GError **error)
{
    g_autoptr(MskHost) host = msk_command_find_host(call, name, error);

    return host != NULL ? msk_find_host_record(call->store, host, error) : NULL;
}

/* Wakes the engines, and says when something keeps them from carrying out the command. */
static bool
hand_to_engines(MskCommandCall *call, const MskHost *host, GError **error)
{
    g_auto(MskHostOverview) overview = {0};
    g_autofree char *wakeup_dir = msk_service_wakeup_dir(call->config);
    bool is_running = false;

    (void) msk_wakeup_send(wakeup_dir); /* engines on other machines poll */
    if (msk_store_host_overview(call->store, &overview, error) != MSK_STORE_DONE ||
        !msk_manage_has_engine(call, &is_running, error)) {
        return false;
    }
    if (msk_pause_find(overview.pauses, host->failover_segment_id) != NULL) {
        return msk_manage_say(error, "The recovery is paused; it continues after 'masakari-manage "
                                     "recovery resume'.");
    }
    return msk_manage_say(error, "%s",
                          is_running ? "'masakari-status hosts' shows how the recovery proceeds."
                                     : "No masakari-engine is running; the recovery continues when "
                                       "one is started.");
}

/* Pacemaker is not told from here: a cluster on this machine need not be that of the host. */
static bool
say_pacemaker_step(const char *name, GError **error)
{
    g_autofree char *quoted = msk_quoted(name);

    return msk_manage_say(error,
                          "If Pacemaker fences %s, it still tries to, and will power the host off "
                          "after its repair. While the host is off, run as root on a cluster "
                          "member: stonith_admin --confirm %s",
                          quoted, quoted);
}

bool
msk_manage_host_fence(MskCommandCall *call, GError **error)
{
    MskOperator who;
    g_autoptr(MskHostRecord) status = find_status(call, call->arguments[0], error);
    g_autoptr(MskOperatorContext) opened =
        status != NULL ? msk_manage_operator(call, &who, error) : NULL;

    return opened != NULL && msk_check_fence(&who, status, error) &&
           msk_manage_confirm(call, error,
                              "Fencing %s also ends its instances that do not use that storage.",
                              status->host->name) &&
           msk_request_fence(&who, status->host, error) &&
           msk_manage_say(error,
                          "Host %s will be fenced and evacuated unless its storage returns first. "
                          "Its monitor and other hosts have to confirm that only it has lost that "
                          "storage; 'masakari-status hosts' shows what it waits for.",
                          status->host->name) &&
           hand_to_engines(call, status->host, error);
}

bool
msk_manage_host_confirm_off(MskCommandCall *call, GError **error)
{
    MskOperator who;
    g_autoptr(MskHostRecord) status = find_status(call, call->arguments[0], error);
    g_autoptr(MskOperatorContext) opened =
        status != NULL ? msk_manage_operator(call, &who, error) : NULL;

    if (opened == NULL || !msk_check_confirm_off(&who, status, error)) {
        return false;
    }
    const char *name = status->host->name;

    /* The host may have been started while the question waited for its answer. */
    return msk_manage_confirm(call, error,
                              "Confirm only a host that you know is powered off. If %s is "
                              "running, its instances will run twice and corrupt their disks.",
                              name) &&
           (msk_command_flag(call, "--yes") || msk_check_confirm_off(&who, status, error)) &&
           msk_confirm_off(&who, status->host, error) &&
           msk_manage_say(error, "Host %s is confirmed off, so its instances can be evacuated.",
                          name) &&
           hand_to_engines(call, status->host, error) && say_pacemaker_step(name, error);
}

static gboolean
is_same_host(const void *a, const void *b)
{
    return g_str_equal(((const MskHostRecord *) a)->host->uuid,
                       ((const MskHostRecord *) b)->host->uuid);
}

/* All hosts are checked before the first is released. */
bool
msk_manage_recovery_release(MskCommandCall *call, GError **error)
{
    g_autoptr(GPtrArray) hosts =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_host_record_free);

    for (char **name = call->arguments; *name != NULL; name++) {
        g_autoptr(MskHostRecord) status = find_status(call, *name, error);

        if (status == NULL || !msk_check_release(status, error)) {
            return false;
        }
        if (!g_ptr_array_find_with_equal_func(hosts, status, is_same_host, NULL)) {
            g_ptr_array_add(hosts, g_steal_pointer(&status));
        }
    }
    const MskRecoveryContext context = {.store = call->store};
    const MskOperator who = {.context = &context, .user = msk_manage_user()};

    msk_log_set_level(MSK_LOG_WARNING);
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskHost *host = ((const MskHostRecord *) hosts->pdata[i])->host;

        if (!msk_release(&who, host, error) ||
            !msk_manage_say(error, "Host %s may pass the storm, storage and rate gates.",
                            host->name) ||
            (i + 1 == hosts->len && !hand_to_engines(call, host, error))) {
            return false;
        }
    }
    return true;
}

bool
msk_manage_instance_give_up(MskCommandCall *call, GError **error)
{
    if (msk_command_store(call, error) == NULL) {
        return false;
    }
    g_autoptr(MskInstanceNames) names = msk_instance_names_new(call->config, call->store);
    g_autofree char *typed = msk_quoted(call->arguments[0]);

    msk_log_set_level(MSK_LOG_WARNING);
    g_autoptr(GPtrArray) records = msk_find_down(call->store, names, call->arguments[0], error);

    if (records == NULL) {
        return false;
    }
    if (records->len == 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "no instance with the UUID or the name %s waits for its recovery; nothing was "
                    "changed. 'masakari-status hosts' lists those that do. An instance of a dead "
                    "host waits only after an attempt to evacuate it",
                    typed);
        return false;
    }
    const MskRecoveryContext context = {.store = call->store};
    const MskOperator who = {.context = &context, .user = msk_manage_user()};

    for (unsigned i = 0; i < records->len; i++) {
        g_autoptr(GError) refusal = NULL;

        if (!msk_give_up_instance(&who, g_ptr_array_index(records, i), &refusal)) {
            g_autofree char *text = msk_instance_names_put_in(names, refusal->message);

            g_set_error_literal(error, refusal->domain, refusal->code, text);
            return false;
        }
    }
    return msk_manage_say(error, "Instance %s is not recovered from its present failure.", typed);
}

/* ---- pauses ------------------------------------------------------------------------------ */

/* @ret: (out) (transfer full) NULL without --segment. */
static bool
read_segment(MskCommandCall *call, MskSegment **ret, GError **error)
{
    const char *name = msk_command_option(call, "--segment", NULL);

    return msk_command_store(call, error) != NULL &&
           (name == NULL || (*ret = msk_command_find_segment(call, name, error)) != NULL);
}

bool
msk_manage_recovery_pause(MskCommandCall *call, GError **error)
{
    const char *duration = msk_command_option(call, "--for", NULL);
    g_autoptr(MskSegment) segment = NULL;
    int64_t duration_us = 0;
    MskPause *pause = NULL;

    if (duration != NULL && (!msk_duration_parse(duration, &duration_us) || duration_us == 0)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "--for '%s' is not a duration; write a number above 0 and a unit, such as 90s, "
                    "30m, 2h or 1d",
                    duration);
        return false;
    }
    if (!read_segment(call, &segment, error)) {
        return false;
    }
    MskStoreResult result =
        msk_store_pause(call->store, segment, duration_us, msk_manage_user(), &pause, error);

    if (result == MSK_STORE_FAILED) {
        return false;
    }
    g_autofree char *scope = msk_pause_scope(pause);
    g_autofree char *end = msk_pause_end(pause);

    if (result == MSK_STORE_IN_USE) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "%s has already paused the recovery of %s %s; nothing was changed. To replace "
                    "that pause, run 'masakari-manage recovery resume'%s first",
                    pause->user, scope, end, pause->segment != NULL ? " with --segment" : "");
    }
    msk_pause_free(pause);
    return result == MSK_STORE_DONE &&
           msk_manage_say(error,
                          "The recovery of %s is paused %s: none is fenced or evacuated. Crashed "
                          "instances are still restarted.",
                          scope, end);
}

static bool
say_pauses(const GPtrArray *pauses, const char *state, GError **error)
{
    for (unsigned i = 0; i < pauses->len; i++) {
        const MskPause *pause = g_ptr_array_index(pauses, i);
        g_autofree char *scope = msk_pause_scope(pause);

        if (!msk_manage_say(error, "The recovery of %s, paused by %s, is %s.", scope, pause->user,
                            state)) {
            return false;
        }
    }
    return true;
}

bool
msk_manage_recovery_resume(MskCommandCall *call, GError **error)
{
    g_autoptr(MskSegment) segment = NULL;
    g_autoptr(GPtrArray) ended = NULL;
    g_auto(MskHostOverview) left = {0};

    if (!read_segment(call, &segment, error) ||
        msk_store_resume(call->store, segment, msk_manage_user(), &ended, error) !=
            MSK_STORE_DONE ||
        msk_store_host_overview(call->store, &left, error) != MSK_STORE_DONE) {
        return false;
    }
    if (ended->len == 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "%s; nothing was changed%s",
                    segment != NULL ? "this segment has no pause of its own"
                                    : "no recovery is paused",
                    left.pauses->len > 0 ? ". Without --segment, every pause ends" : "");
        return false;
    }
    return say_pauses(ended, "resumed", error) && say_pauses(left.pauses, "still paused", error);
}
