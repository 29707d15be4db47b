/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/hooks.h"

#include <string.h>

#include "base/datetime.h"
#include "config/log_mask.h"
#include "system/child_process.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define TICK_US    INT64_C(200000)
#define MAX_LINE   4096u /* longer ones are cut */
#define MAX_LINES  40u
#define MAX_ERRORS 1024u

/* ---- one run of a program ------------------------------------------------------------------ */

typedef struct {
    MskRecovery *recovery;
    const char *name;
    double progress;
    unsigned n_lines;
    GString *line;   /* the one that has not ended yet */
    GString *errors; /* the end of standard error */
} Run;

static void
record_line(Run *self)
{
    MskExecLine line = msk_exec_line_parse(self->line->str, self->line->len);
    g_autofree char *text = line.text;

    g_string_truncate(self->line, 0);
    if ((*text != '\0' || line.progress >= 0.0) && self->n_lines++ < MAX_LINES) {
        self->progress = line.progress >= 0.0 ? line.progress : self->progress;
        msk_recovery_hook_event(self->recovery, self->name, MSK_PROGRESS_RUNNING, self->progress,
                                text);
    }
}

static void
on_output(const char *bytes, size_t length, bool errors, void *data)
{
    Run *self = data;

    if (errors) {
        g_string_append_len(self->errors, bytes, (ssize_t) length);
        msk_keep_end(self->errors, MAX_ERRORS);
        return;
    }
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] == '\n') {
            record_line(self);
        } else if (self->line->len < MAX_LINE) {
            g_string_append_c(self->line, bytes[i]);
        }
    }
}

/* Saves the progress. Returns: whether the program may continue. */
static bool
watch(void *data)
{
    MskRecovery *recovery = ((Run *) data)->recovery;

    return msk_recovery_pause(recovery, 0) && msk_now_us() < *recovery->context->lease_until_us;
}

/* Returns: (transfer full) (nullable) why it failed. */
static char *
failure_of(const MskExecProgram *program, const Run *run, MskChildEnd end, int status)
{
    const char *errors = g_strchomp(run->errors->str);
    const char *last = strrchr(errors, '\n') != NULL ? strrchr(errors, '\n') + 1 : errors;
    MskExecLine line = msk_exec_line_parse(last, strlen(last));
    g_autofree char *text = line.text;
    const char *colon = *text != '\0' ? ": " : "";

    switch (end) {
    case MSK_CHILD_EXITED:
        return status == 0 ? NULL : g_strdup_printf("exit status %d%s%s", status, colon, text);
    case MSK_CHILD_SIGNALLED:
        return g_strdup_printf("ended by signal %d%s%s", status, colon, text);
    case MSK_CHILD_TIMEOUT:
        return g_strdup_printf("killed, because it did not end within %u s%s%s", program->timeout_s,
                               colon, text);
    case MSK_CHILD_NOT_STARTED:
        return g_strdup_printf("%s cannot be run: %s", program->path, g_strerror(status));
    case MSK_CHILD_CANCELLED:
        return g_strdup("it was killed, because the engine could not renew its lease in time");
    }
    g_assert_not_reached();
}

/* Returns: (transfer full) (nullable) why it failed; NULL as well when the recovery is stopped. */
static char *
run_program(MskRecovery *recovery, const char *name, const MskExecProgram *program,
            const char *input)
{
    Run run = {.recovery = recovery,
               .name = name,
               .line = g_string_new(NULL),
               .errors = g_string_new(NULL)};
    const MskChildRun child = {.path = program->path,
                               .input = input,
                               .input_length = strlen(input),
                               .timeout_ms = program->timeout_s * 1000u,
                               .cancel_fd = recovery->stop_fd,
                               .output = on_output,
                               .watch = watch,
                               .data = &run};
    MskComputeCall unused;
    char *failure = NULL;

    if (msk_recovery_may_change(recovery, &unused)) {
        int status = 0;
        MskChildEnd end = msk_child_process_run(&child, &status);

        record_line(&run); /* one without a line end */
        if (run.n_lines > MAX_LINES) {
            g_autofree char *text =
                g_strdup_printf("%u more lines were left out", run.n_lines - MAX_LINES);

            msk_recovery_hook_event(recovery, name, MSK_PROGRESS_RUNNING, run.progress, text);
        }
        if (!msk_recovery_is_stopped(recovery)) {
            failure = failure_of(program, &run, end, status);
        }
    }
    g_string_free(run.line, TRUE);
    g_string_free(run.errors, TRUE);
    return failure;
}

/* ---- the programs of a flow ----------------------------------------------------------------- */

static const MskExecTask *
next_hook(const MskRecovery *recovery, unsigned before)
{
    const GPtrArray *hooks = recovery->tasks->tasks;
    const MskExecTask *hook =
        recovery->next_hook < hooks->len ? g_ptr_array_index(hooks, recovery->next_hook) : NULL;

    return hook != NULL && hook->slot <= before ? hook : NULL;
}

bool
msk_hooks_due(const MskRecovery *recovery, unsigned before)
{
    return !recovery->context->settings->observes && next_hook(recovery, before) != NULL;
}

static json_t *
describe_notification(const MskNotification *notification)
{
    g_autofree char *time = msk_datetime_format_rest(notification->generated_time_us);
    json_t *payload = json_loads(notification->payload != NULL ? notification->payload : "{}",
                                 JSON_DECODE_ANY, NULL);

    return json_pack("{s:s, s:s, s:s, s:o}", "uuid", notification->uuid, "type", notification->type,
                     "generated_time", time, "payload", payload != NULL ? payload : json_object());
}

static char *
make_input(const MskRecovery *recovery, const MskExecTask *hook, bool repeated, json_t *subject)
{
    json_auto_t *input = json_pack(
        "{s:i, s:s, s:s, s:s, s:I, s:b, s:o}", "version", 1, "task",
        hook->name + strlen(MSK_EXEC_PREFIX), "flow", msk_flow_option(recovery->tasks->kind),
        "stage", hook->stage, "attempt", (json_int_t) recovery->claim->attempt, "repeated",
        repeated, "notification", describe_notification(recovery->claim->notification));

    (void) json_object_update(input, subject); /* fails for lack of memory only */
    char *text = json_dumps(input, JSON_COMPACT);
    char *line = g_strconcat(text, "\n", NULL);

    free(text);
    return line;
}

/* What is known of earlier runs of the program for this notification. */
static MskExecHistory
history_of(MskRecovery *recovery, const char *name)
{
    GHashTable *earlier = recovery->earlier_hooks;
    int state = earlier != NULL ? GPOINTER_TO_INT(g_hash_table_lookup(earlier, name)) - 1 : -1;
    MskProgressState now = msk_flow_progress_task(recovery->progress, name)->state;

    if (now == MSK_PROGRESS_SUCCESS) {
        return MSK_EXEC_SUCCEEDED;
    }
    if (now != MSK_PROGRESS_PENDING) {
        state = (int) now;
    }
    if (state < 0 || state == MSK_PROGRESS_PENDING) {
        return MSK_EXEC_NEVER;
    }
    if (state == MSK_PROGRESS_SUCCESS) {
        return MSK_EXEC_SUCCEEDED_ONCE;
    }
    return state == MSK_PROGRESS_FAILURE ? MSK_EXEC_FAILED : MSK_EXEC_UNKNOWN;
}

/* Returns: (transfer full) (nullable) why it failed, or must not be run. */
static char *
run_unless_done(MskRecovery *recovery, const MskExecTask *hook, const MskExecProgram *program,
                json_t *subject)
{
    MskExecHistory history = history_of(recovery, hook->name);
    bool repeated = history != MSK_EXEC_NEVER;

    switch (msk_exec_decide(history, program->repeatable)) {
    case MSK_EXEC_SKIP:
        if (history == MSK_EXEC_SUCCEEDED_ONCE) {
            msk_recovery_hook_event(recovery, hook->name, MSK_PROGRESS_SUCCESS, 1.0,
                                    "Not run again: it succeeded before");
        }
        return NULL;
    case MSK_EXEC_REFUSE:
        return g_strdup(history == MSK_EXEC_FAILED
                            ? "it failed before, and is not repeatable"
                            : "an engine that has since died started it, its result is unknown, "
                              "and it is not repeatable");
    case MSK_EXEC_RUN:
        break;
    }
    msk_recovery_hook_event(recovery, hook->name, MSK_PROGRESS_RUNNING, 0.0,
                            repeated ? "Running once more, as the task is repeatable" : "Running");
    if (!msk_recovery_save_progress(recovery)) {
        return NULL;
    }
    g_autofree char *input = make_input(recovery, hook, repeated, subject);
    char *failure = run_program(recovery, hook->name, program, input);

    if (failure == NULL && !msk_recovery_is_stopped(recovery)) {
        msk_recovery_hook_event(recovery, hook->name, MSK_PROGRESS_SUCCESS, 1.0, "Succeeded");
    }
    return failure;
}

/* Returns: (transfer full) (nullable) why the recovery has to fail. */
static char *
run_hook(MskRecovery *recovery, const MskExecTask *hook, json_t *subject)
{
    const MskExecProgram *program =
        msk_engine_flows_program(recovery->context->settings->flows, hook->name);
    g_autofree char *failure = run_unless_done(recovery, hook, program, subject);

    if (failure == NULL) {
        return NULL;
    }
    g_autofree char *text = g_strdup_printf(
        "Failed: %s%s", failure,
        program->optional ? "; the recovery continues, because the task is optional" : "");

    msk_recovery_hook_event(recovery, hook->name, MSK_PROGRESS_FAILURE, 1.0, text);
    return program->optional ? NULL : g_strdup_printf("Task '%s' failed: %s", hook->name, failure);
}

bool
msk_run_next_hook(MskRecovery *recovery, unsigned before, json_t *subject, const char *what)
{
    MskEngineFlows *flows = recovery->context->settings->flows;
    const MskExecTask *hook = next_hook(recovery, before);

    g_assert(hook != NULL);
    if (!msk_limit_try(&flows->running)) {
        return msk_recovery_pause(recovery, TICK_US);
    }
    g_autofree char *failure = run_hook(recovery, hook, subject);

    msk_limit_leave(&flows->running);
    if (failure != NULL) {
        /* Instances stay down behind any hook but those that end the flow. */
        if (before < MSK_FLOW_MAX_TASKS &&
            msk_engine_flows_program(flows, hook->name)->repeatable) {
            recovery->try_again = true;
        }
        return msk_recovery_end(recovery, MSK_NOTIFICATION_ERROR, true, "a task of the flow failed",
                                g_strdup_printf("%s: %s", what, failure));
    }
    if (!msk_recovery_save_progress(recovery)) {
        return false;
    }
    recovery->next_hook++;
    return true;
}

void
msk_skip_hooks(MskRecovery *recovery, unsigned before)
{
    while (msk_hooks_due(recovery, before)) {
        recovery->next_hook++;
    }
}
