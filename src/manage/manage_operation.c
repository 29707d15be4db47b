/* SPDX-License-Identifier: Apache-2.0 */

/* Runs a command of src/operate: it turns the command line into arguments, asks before a dangerous
 * act, prints the messages or the answer, and follows planned work until it has ended. */

#include "manage/commands.h"

#include "base/datetime.h"
#include "base/error.h"
#include "base/log.h"
#include "base/task.h"
#include "base/text.h"
#include "operate/commands/command_table.h"

#include <stdio.h>
#include <string.h>

#define POLL_US          50000u
#define OUTAGE_POLL_US   2000000u
#define FIRST_RETRY_US   G_TIME_SPAN_SECOND
#define LONGEST_RETRY_US (15 * G_TIME_SPAN_SECOND)

/* ---- the arguments ----------------------------------------------------------------------- */

/* @value: (transfer full) */
static void
set_argument(json_t *arguments, const char *form, json_t *value)
{
    (void) json_object_set_new(arguments, msk_argument_key(form), value); /* needs only memory */
}

static json_t *
list_of(char **words)
{
    json_t *list = json_array();

    for (; *words != NULL; words++) {
        (void) json_array_append_new(list, msk_json_text(*words)); /* needs only memory */
    }
    return list;
}

static json_t *
read_arguments(const MskCommandCall *call)
{
    const MskCommand *command = call->command;
    json_t *arguments = json_object();

    for (size_t i = 0; i < MSK_COMMAND_MAX_ARGUMENTS && command->arguments[i] != NULL &&
                       call->arguments[i] != NULL;
         i++) {
        set_argument(arguments, command->arguments[i],
                     g_str_has_suffix(command->arguments[i], "...")
                         ? list_of(call->arguments + i)
                         : msk_json_text(call->arguments[i]));
    }
    for (size_t i = 0; i < MSK_COMMAND_MAX_OPTIONS && command->options[i].form != NULL; i++) {
        const char *form = command->options[i].form;
        g_autofree char *name = g_strndup(form, strcspn(form, " "));
        const char *value = msk_command_option(call, name, NULL);

        if (value != NULL) {
            set_argument(arguments, form,
                         g_str_equal(form, name) ? json_true() : msk_json_text(value));
        }
    }
    return arguments;
}

static bool
has_option(const MskCommand *command, const char *form)
{
    for (size_t i = 0; i < MSK_COMMAND_MAX_OPTIONS; i++) {
        if (g_strcmp0(command->options[i].form, form) == 0) {
            return true;
        }
    }
    return false;
}

/* With --json the messages come only with the answer, and a wait must not look like a hang. */
static void
say_wait(MskOperation *op, const char *reason)
{
    msk_operation_say(op, "Waiting: %s", reason);
    if (op->on_message == NULL) {
        g_autofree char *text = msk_printable(reason);

        (void) fprintf(stderr, "Waiting: %s\n", text); /* the answer says how it has ended */
    }
}

/* ---- planned work ------------------------------------------------------------------------ */

static void
say_what_stays(MskOperation *op, const MskWork *drain)
{
    unsigned n_running = 0;
    unsigned n_off = 0;

    for (unsigned i = 0; i < drain->steps->len; i++) {
        const MskWorkStep *step = g_ptr_array_index(drain->steps, i);

        n_running += step->is_left_running ? 1 : 0;
        n_off += step->action == MSK_STEP_SHUT_DOWN && step->state == MSK_STEP_DONE ? 1 : 0;
    }
    if (n_running > 0) {
        msk_operation_say(op, "Warning: %u %s on the host.", n_running,
                          n_running == 1 ? "instance still runs" : "instances still run");
    }
    if (n_off > 0) {
        msk_operation_say(op, "%u %s shut down, and will be started when the host returns.", n_off,
                          n_off == 1 ? "instance was" : "instances were");
    }
}

static bool
say_end(MskOperation *op, const MskWork *work, GError **error)
{
    g_autofree char *title = msk_work_title(work);
    g_autofree char *reason = msk_printable(work->reason);
    bool is_wanted = work->state == MSK_WORK_CANCELLED && g_str_equal(op->command, "work cancel");

    if (work->state != MSK_WORK_DONE && !is_wanted) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "the %s was not completed: %s%s", title,
                    reason,
                    work->kind == MSK_WORK_POWER_ON
                        ? ". Check its power supply and its BMC; 'masakari-status hosts' shows "
                          "whether instances wait for it"
                        : "");
        return false;
    }
    if (work->state == MSK_WORK_DONE && work->kind == MSK_WORK_DRAIN) {
        say_what_stays(op, work);
        msk_operation_say(op,
                          "Host %s was drained and put on maintenance. To undo that, run: "
                          "masakari-manage host return %s --move-back",
                          work->host, work->host);
    } else {
        msk_operation_say(op, "The %s is %s.", title, is_wanted ? "cancelled" : "complete");
    }
    op->result = MSK_OPERATION_DONE;
    return true;
}

/* The engines outlast an outage of the database, so this does too.
 * @unwritten: ends it, because nobody reads the progress any more. */
static bool
follow(MskOperation *op, GError *const *unwritten, GError **error)
{
    /* A command that has changed the work has shown its steps. */
    g_autoptr(MskWork) shown =
        op->result == MSK_OPERATION_ACCEPTED ? msk_work_copy(op->work) : NULL;

    for (bool was_failing = false; *unwritten == NULL;
         g_usleep(was_failing ? OUTAGE_POLL_US : POLL_US)) {
        g_autoptr(GError) outage = NULL;
        g_autoptr(MskWork) work = NULL;

        if (msk_store_work(op->store, op->work->uuid, &work, &outage) == MSK_STORE_NOT_FOUND) {
            g_set_error_literal(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                                "the work has ended, as its host was removed");
            return false;
        }
        if (work == NULL && !was_failing) {
            say_wait(op, outage->message);
        }
        was_failing = work == NULL;
        if (work == NULL) {
            continue;
        }
        msk_operation_say_steps(op, work, shown);
        if (work->state != MSK_WORK_OPEN || (work->is_stale && work->cancelled_by == NULL)) {
            return say_end(op, work, error);
        }
        msk_work_free(shown);
        shown = g_steal_pointer(&work);
    }
    return true;
}

/* ---- the command ------------------------------------------------------------------------- */

/* @data: a GError *, for the first failure. */
static void
print_message(const char *line, void *data)
{
    GError **unwritten = data;

    if (*unwritten == NULL) {
        (void) msk_manage_say(unwritten, "%s", line); /* it is reported at the end */
    }
}

/* The command checks everything again afterwards, as the question can wait long for its answer. */
static bool
ask(MskOperation *op, json_t *arguments, GError **error)
{
    set_argument(arguments, "--dry-run", json_true());
    if (!msk_operation_run(op, error) ||
        (op->warning != NULL && !msk_manage_confirm(op->warning, error))) {
        return false;
    }
    set_argument(arguments, "--dry-run", json_false());
    msk_operation_clear(op);
    return true;
}

static bool
open_operation(MskCommandCall *call, MskOperation *op, GError **error)
{
    op->store = msk_command_store(call, error);
    if (op->store == NULL) {
        return false;
    }
    /* Listeners select these events by their publisher, which upstream is always the API. */
    call->events = msk_event_notifier_new(call->config, "masakari-api", error);
    op->events = (MskEventSource){.notifier = call->events,
                                  .context = {.user_name = op->actor.name,
                                              .request_id = op->actor.request_id,
                                              .time_us = g_get_real_time()}};
    msk_log_set_level(MSK_LOG_WARNING); /* the command says itself what it does */
    return call->events != NULL;
}

/* --timeout repeats a command that does not apply yet, also through an outage of the database. */
static bool
run_until_timeout(MskCommandCall *call, MskOperation *op, json_t *arguments, GError **error)
{
    const char *timeout = msk_command_option(call, "--timeout", NULL);
    bool asks = has_option(call->command, "--yes") && !msk_command_flag(call, "--yes") &&
                !json_is_true(json_object_get(arguments, "dry_run"));
    int64_t limit_us = 0;
    int64_t began_us = msk_now_us();
    g_autofree char *said = NULL;

    if (timeout != NULL && !msk_duration_parse(timeout, &limit_us)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "--timeout '%s' is not a duration; write a number and a unit, such as 90s, 30m "
                    "or 2h",
                    timeout);
        return false;
    }
    for (;; msk_operation_clear(op)) {
        g_autoptr(GError) refusal = NULL;

        if ((call->events != NULL || open_operation(call, op, &refusal)) &&
            (!asks || ask(op, arguments, &refusal)) && msk_operation_run(op, &refusal)) {
            return true;
        }
        int64_t waited_us = msk_now_us() - began_us;

        if (waited_us >= limit_us ||
            !(g_error_matches(refusal, MSK_ERROR, MSK_ERROR_CONFLICT) ||
              g_error_matches(refusal, MSK_ERROR, MSK_ERROR_UNAVAILABLE))) {
            g_propagate_error(error, g_steal_pointer(&refusal));
            return false;
        }
        if (g_strcmp0(said, refusal->message) != 0) {
            say_wait(op, refusal->message);
            g_free(said);
            said = g_strdup(refusal->message);
        }
        g_usleep((gulong) CLAMP(waited_us / 10, FIRST_RETRY_US, LONGEST_RETRY_US));
    }
}

bool
msk_manage_operate(MskCommandCall *call, GError **error)
{
    json_auto_t *arguments = read_arguments(call);
    g_autoptr(GError) unwritten = NULL;
    bool is_json = msk_command_flag(call, "--json");
    g_auto(MskOperation) op = {.command = call->command->name,
                               .arguments = arguments,
                               .actor = msk_manage_actor(call),
                               .config = call->config,
                               .may_query = true,
                               .on_message = is_json ? NULL : print_message,
                               .data = &unwritten};
    bool is_done = run_until_timeout(call, &op, arguments, error) &&
                   (op.work == NULL || op.result == MSK_OPERATION_DRY_RUN ||
                    msk_command_flag(call, "--no-wait") || follow(&op, &unwritten, error));

    if (is_done && !is_json && op.result == MSK_OPERATION_DRY_RUN && op.warning != NULL) {
        print_message(op.warning, &unwritten);
    }
    if (!is_done && is_json) {
        msk_operation_explain(&op, error);
    } else if (is_json) {
        return msk_manage_print_json(msk_operation_answer(&op), error);
    } else if (is_done && unwritten != NULL) {
        g_propagate_error(error, g_steal_pointer(&unwritten));
        return false;
    }
    return is_done;
}
