/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-manage's commands for planned work. engine/planned/work_commands.c orders it, and an
 * engine carries it out; these functions only show how far that has got. */

#include "manage/commands.h"

#include "base/error.h"
#include "base/host_name.h"
#include "base/text.h"
#include "bus/wakeup.h"
#include "engine/core/host_backend.h"
#include "engine/failure/host_fencing.h"
#include "engine/planned/work_commands.h"
#include "engine/planned/work_plan.h"
#include "program/find.h"
#include "program/service_options.h"
#include "store/records/host_states.h"
#include "store/records/kvm_hosts.h"

#define POLL_US        50000u
#define OUTAGE_POLL_US 2000000u

/* ---- progress ---------------------------------------------------------------------------- */

static bool
say_step(const MskWorkStep *step, GError **error)
{
    g_autofree char *text = msk_step_text(step);

    return msk_manage_say(error, "  %s", text);
}

/* @shown: (nullable) as it was at the last call. */
static bool
say_changes(const MskWork *work, const MskWork *shown, GError **error)
{
    for (unsigned i = 0; i < work->steps->len; i++) {
        const MskWorkStep *step = g_ptr_array_index(work->steps, i);
        const MskWorkStep *before =
            shown != NULL ? msk_work_find_step(shown, step->instance_uuid) : NULL;

        if ((before == NULL || before->state != step->state) && !say_step(step, error)) {
            return false;
        }
    }
    g_autofree char *reason = msk_printable(work->reason);

    return reason == NULL || work->state != MSK_WORK_OPEN ||
           (shown != NULL && g_strcmp0(shown->reason, work->reason) == 0) ||
           msk_manage_say(error, "Waiting: %s", reason);
}

static bool
say_end(const MskWork *work, MskWorkState wanted, GError **error)
{
    g_autofree char *title = msk_work_title(work);
    g_autofree char *reason = msk_printable(work->reason);

    if (work->state != MSK_WORK_DONE && work->state != wanted) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "the %s was not completed: %s%s", title,
                    reason,
                    work->kind == MSK_WORK_POWER_ON
                        ? ". Check its power supply and its BMC; 'masakari-status hosts' shows "
                          "whether instances wait for it"
                        : "");
        return false;
    }
    if (work->state == MSK_WORK_DONE && work->kind == MSK_WORK_DRAIN) {
        return msk_manage_say(error,
                              "Host %s was drained and put on maintenance. To undo that, run: "
                              "masakari-manage host return %s --move-back",
                              work->host, work->host);
    }
    return msk_manage_say(error, "The %s is %s.", title,
                          work->state == MSK_WORK_DONE ? "complete" : "cancelled");
}

/* The engines outlast an outage of the database, so this does too.
 * @shown: (transfer full) (nullable) @wanted: an end that is no failure, besides DONE. */
static bool
follow(MskCommandCall *call, const char *uuid, MskWork *shown, MskWorkState wanted, GError **error)
{
    g_autoptr(MskWork) last = shown;

    for (bool was_failing = false;; g_usleep(was_failing ? OUTAGE_POLL_US : POLL_US)) {
        g_autoptr(GError) outage = NULL;
        g_autoptr(MskWork) work = NULL;

        if (msk_store_work(call->store, uuid, &work, &outage) == MSK_STORE_NOT_FOUND) {
            g_set_error_literal(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                                "the work has ended, as its host was removed");
            return false;
        }
        if (work != NULL ? !say_changes(work, last, error)
                         : !was_failing && !msk_manage_say(error, "Waiting: %s", outage->message)) {
            return false;
        }
        was_failing = work == NULL;
        if (work != NULL && work->state != MSK_WORK_OPEN) {
            return say_end(work, wanted, error);
        }
        if (work != NULL) {
            msk_work_free(last);
            last = g_steal_pointer(&work);
        }
    }
}

/* @shown: as above. */
static bool
hand_over(MskCommandCall *call, const MskWork *work, MskWork *shown, MskWorkState wanted,
          GError **error)
{
    g_autoptr(MskWork) last = shown;
    g_autofree char *wakeup_dir = msk_service_wakeup_dir(call->config);
    bool has_engine = false;

    (void) msk_wakeup_send(wakeup_dir); /* engines on other machines poll */
    if (!msk_manage_has_engine(call, &has_engine, error) ||
        (!has_engine && work->state == MSK_WORK_OPEN &&
         !msk_manage_say(error,
                         "No masakari-engine is running; the work waits until one is started."))) {
        return false;
    }
    return msk_command_flag(call, "--no-wait") ||
           follow(call, work->uuid, g_steal_pointer(&last), wanted, error);
}

/* ---- ordering ---------------------------------------------------------------------------- */

static bool
say_plan(const MskOperator *who, const MskWork *work, GError **error)
{
    g_autofree char *title = msk_work_title(work);

    if (!msk_manage_say(error, "Plan for the %s:", title) || !say_changes(work, NULL, error)) {
        return false;
    }
    if (work->steps->len == 0 &&
        !msk_manage_say(error, "  %s",
                        work->kind == MSK_WORK_POWER_ON ? "its fence devices switch it on"
                                                        : "no instance has to move")) {
        return false;
    }
    g_autofree char *risk = work->kind == MSK_WORK_DRAIN && msk_check_plan(work, NULL)
                                ? msk_find_drain_risk(who->context, work)
                                : NULL;

    return risk == NULL || msk_manage_say(error, "Warning: %s.", risk);
}

/* @work: (nullable) NULL if it could not be prepared. */
static bool
order_prepared(MskCommandCall *call, const MskOperator *who, const MskWork *work, GError **error)
{
    if (work == NULL) {
        return msk_command_failed(error);
    }
    if (!say_plan(who, work, error) || !msk_check_plan(work, error)) {
        return false;
    }
    if (msk_command_flag(call, "--dry-run")) {
        return msk_manage_say(error, "This was a dry run; nothing was changed.");
    }
    if (work->kind == MSK_WORK_MOVE_BACK && work->steps->len == 0) {
        return true;
    }
    g_autofree char *name = msk_quoted(call->arguments[0]);

    return msk_order_work(who, work, error) &&
           msk_manage_say(error,
                          "This goes on if the command is interrupted. To cancel it, run: "
                          "masakari-manage work cancel %s",
                          name) &&
           hand_over(call, work, msk_work_copy(work), MSK_WORK_DONE, error);
}

static bool
order(MskCommandCall *call, const MskOperator *who, const MskWork *wanted, GError **error)
{
    g_autoptr(MskWork) work =
        msk_prepare_work(who, wanted, msk_command_flag(call, "--stop-unmovable"), error);

    return order_prepared(call, who, work, error);
}

static bool
order_for_host(MskCommandCall *call, const MskOperator *who, MskWorkKind kind, const MskHost *host,
               GError **error)
{
    g_autoptr(MskWork) wanted = msk_work_new(kind, host, who->user);

    return order(call, who, wanted, error);
}

bool
msk_manage_host_drain(MskCommandCall *call, GError **error)
{
    MskOperator who;
    g_autoptr(MskHost) host = msk_command_find_host(call, call->arguments[0], error);
    g_autoptr(MskOperatorContext) opened =
        host != NULL ? msk_manage_operator(call, &who, error) : NULL;

    return opened != NULL && order_for_host(call, &who, MSK_WORK_DRAIN, host, error);
}

/* A move back can be repeated, or added to a return that has been made without it. */
static bool
move_back_later(MskCommandCall *call, const MskOperator *who, const MskHost *host, GError **error)
{
    g_autoptr(MskWork) wanted = msk_work_new(MSK_WORK_MOVE_BACK, host, who->user);
    g_autoptr(MskWork) work = msk_prepare_work(who, wanted, false, error);

    if (work == NULL || msk_work_count_steps(work, MSK_STEP_SKIPPED) < work->steps->len) {
        return order_prepared(call, who, work, error);
    }
    if (say_changes(work, NULL, error)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "host %s is already in service, and no instance has to move back; nothing was "
                    "changed",
                    host->name);
    }
    return false;
}

bool
msk_manage_host_return(MskCommandCall *call, GError **error)
{
    MskOperator who;
    bool moves_back = msk_command_flag(call, "--move-back");
    g_autoptr(MskHost) host = msk_command_find_host(call, call->arguments[0], error);
    g_autoptr(MskHostRecord) status =
        host != NULL ? msk_find_host_record(call->store, host, error) : NULL;
    g_autoptr(MskOperatorContext) opened =
        status != NULL ? msk_manage_operator(call, &who, error) : NULL;

    if (opened == NULL) {
        return false;
    }
    bool is_dry_run = msk_command_flag(call, "--dry-run");
    bool is_in_use = (moves_back || is_dry_run) && msk_host_is_in_use(&who, status);

    if (is_in_use && moves_back) {
        return move_back_later(call, &who, host, error);
    }
    if (is_in_use) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "host %s is already in service; nothing was changed", host->name);
        return false;
    }
    return (is_dry_run || msk_return_host(&who, status, error)) &&
           msk_manage_say(error, "Host %s %s.", host->name,
                          is_dry_run ? "would be taken back, if it is alive and has no recovery"
                                     : "is back in service") &&
           (!moves_back || order_for_host(call, &who, MSK_WORK_MOVE_BACK, host, error));
}

/* The engine's fence devices are often readable only for its own user. It has the last word. */
bool
msk_manage_host_power_on(MskCommandCall *call, GError **error)
{
    MskOperator who;
    g_autoptr(MskHost) host = msk_command_find_host(call, call->arguments[0], error);
    g_autoptr(MskOperatorContext) opened =
        host != NULL ? msk_manage_operator(call, &who, error) : NULL;
    g_autoptr(GError) unreadable = NULL;
    g_autoptr(MskFencePlan) plan =
        opened != NULL ? msk_host_fence_plan(who.context, host, false, &unreadable) : NULL;

    if (opened != NULL && plan == NULL && unreadable == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "the engine has no fence device for host %s; nothing was changed. Switch it on "
                    "at its BMC, or add a device to [fencing] devices_file",
                    host->name);
        return false;
    }
    return opened != NULL && order_for_host(call, &who, MSK_WORK_POWER_ON, host, error);
}

/* ---- instances --------------------------------------------------------------------------- */

/* Returns: (transfer full) (nullable) the placement of the one instance with this name or UUID. */
static MskPlacement *
find_instance(MskStore *store, const char *name, GError **error)
{
    g_auto(MskKvmHosts) hosts = {0};
    g_autoptr(MskPlacement) found = NULL;
    g_autoptr(GString) candidates = g_string_new(NULL);
    g_autofree char *quoted = msk_quoted(name);
    unsigned n_found = 0;

    if (msk_store_kvm_hosts(store, &hosts, error) != MSK_STORE_DONE) {
        return NULL;
    }
    for (unsigned i = 0; i < hosts.hosts->len; i++) {
        const MskKvmHost *host = g_ptr_array_index(hosts.hosts, i);
        g_auto(MskPlacements) rows = {0};

        if (msk_store_placements_of_host(store, host->uuid, &rows, error) != MSK_STORE_DONE) {
            return NULL;
        }
        for (unsigned k = 0; host->segment_uuid != NULL && k < rows.placements->len; k++) {
            const MskPlacement *one = g_ptr_array_index(rows.placements, k);

            if (g_str_equal(one->name, name) || g_ascii_strcasecmp(one->uuid, name) == 0) {
                g_string_append_printf(candidates, "%s%s on %s", n_found++ > 0 ? ", " : "",
                                       one->uuid, host->name);
                msk_placement_free(found);
                found = msk_placement_copy(one);
            }
        }
    }
    if (n_found == 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "no host has an instance %s; 'masakari-status instances' lists them. A running "
                    "masakari-engine records a new one within seconds",
                    quoted);
    } else if (n_found > 1) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "several instances are named %s: %s; give the UUID", quoted, candidates->str);
    }
    return n_found == 1 ? g_steal_pointer(&found) : NULL;
}

/* @openstack: the command that does the same with Nova. */
static bool
order_for_instance(MskCommandCall *call, MskWorkKind kind, MskStepAction action,
                   const char *openstack, GError **error)
{
    MskOperator who;
    const char *target_name = call->arguments[1];
    g_autoptr(MskOperatorContext) opened = msk_manage_operator(call, &who, error);

    if (opened == NULL) {
        return false;
    }
    if (!who.context->host_backend->has_placements) {
        g_autofree char *name = msk_quoted(call->arguments[0]);
        g_autofree char *host = target_name != NULL ? msk_quoted(target_name) : NULL;

        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "Nova manages the instances of this site; nothing was changed. Run: openstack "
                    "%s %s%s%s",
                    openstack, name, host != NULL ? " --os-compute-api-version 2.30 --host " : "",
                    host != NULL ? host : "");
        return false;
    }
    g_autoptr(MskPlacement) instance = find_instance(call->store, call->arguments[0], error);
    g_autoptr(MskHost) host =
        instance != NULL ? msk_command_find_host(call, instance->host_uuid, error) : NULL;
    g_autoptr(MskHost) target = host != NULL && target_name != NULL
                                    ? msk_command_find_host(call, target_name, error)
                                    : NULL;

    if (host == NULL || (target_name != NULL && target == NULL)) {
        return false;
    }
    if (target != NULL && g_str_equal(target->uuid, host->uuid)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "the instance is already on host %s; nothing was changed", host->name);
        return false;
    }
    g_autoptr(MskWork) wanted = msk_work_new(kind, host, who.user);

    msk_work_add_step(wanted, action, instance->uuid, instance->name, host->name)->target =
        target != NULL ? g_strdup(target->name) : NULL;
    return order(call, &who, wanted, error);
}

bool
msk_manage_instance_move(MskCommandCall *call, GError **error)
{
    return order_for_instance(call, MSK_WORK_MOVE, MSK_STEP_MIGRATE,
                              "server migrate --live-migration", error);
}

bool
msk_manage_instance_start(MskCommandCall *call, GError **error)
{
    return order_for_instance(call, MSK_WORK_START, MSK_STEP_START, "server start", error);
}

bool
msk_manage_instance_stop(MskCommandCall *call, GError **error)
{
    return order_for_instance(call, MSK_WORK_STOP,
                              msk_command_flag(call, "--force") ? MSK_STEP_POWER_OFF
                                                                : MSK_STEP_SHUT_DOWN,
                              "server stop", error);
}

/* ---- work that was ordered --------------------------------------------------------------- */

static bool
is_named(const MskWork *work, const char *name)
{
    if (msk_work_is_for_host(work)) {
        return msk_host_name_equal(work->host, name) ||
               g_ascii_strcasecmp(work->host_uuid, name) == 0;
    }
    const MskWorkStep *step = g_ptr_array_index(work->steps, 0);

    return g_str_equal(step->name, name) || g_ascii_strcasecmp(step->instance_uuid, name) == 0;
}

/* Returns: (transfer full) (nullable) the open work of that name, or else the last one. */
static MskWork *
find_work(MskCommandCall *call, GError **error)
{
    g_autoptr(GPtrArray) all = NULL;
    g_autofree char *name = msk_quoted(call->arguments[0]);
    const MskWork *found = NULL;

    if (msk_command_store(call, error) == NULL ||
        msk_store_work_list(call->store, &all, error) != MSK_STORE_DONE) {
        return NULL;
    }
    for (unsigned i = 0; i < all->len; i++) {
        const MskWork *work = g_ptr_array_index(all, i);

        if (!is_named(work, call->arguments[0])) {
            continue;
        }
        if (found != NULL && work->state == MSK_WORK_OPEN &&
            !(msk_work_is_for_host(work) && msk_work_is_for_host(found) &&
              g_str_equal(work->host_uuid, found->host_uuid))) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                        "%s fits the work of several hosts or instances; give the UUID of one",
                        name);
            return NULL;
        }
        found = found != NULL ? found : work;
    }
    if (found == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "there is no planned work for a host or an instance %s; 'masakari-status work' "
                    "lists it",
                    name);
    }
    return found != NULL ? msk_work_copy(found) : NULL;
}

bool
msk_manage_work_follow(MskCommandCall *call, GError **error)
{
    g_autoptr(MskWork) work = find_work(call, error);

    return work != NULL && hand_over(call, work, NULL, MSK_WORK_DONE, error);
}

bool
msk_manage_work_cancel(MskCommandCall *call, GError **error)
{
    MskOperator who;
    g_autoptr(MskWork) work = find_work(call, error);
    g_autoptr(MskOperatorContext) opened =
        work != NULL ? msk_manage_operator(call, &who, error) : NULL;

    return opened != NULL && msk_cancel_work(&who, work, error) &&
           hand_over(call, work, msk_work_copy(work), MSK_WORK_CANCELLED, error);
}
