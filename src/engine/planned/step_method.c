/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/planned/step_method.h"

#define MIN_TRIES 3u
/* A filter of Nova's scheduler may exclude hundreds of hosts. */
#define MAX_TRIES 8u

static MskDrainMethod
method_of(const MskWorkStep *step)
{
    MskStepAction kind = msk_step_kind(step);

    return kind == MSK_STEP_MIGRATE     ? MSK_METHOD_LIVE
           : kind <= MSK_STEP_RELOCATE  ? MSK_METHOD_COLD
           : kind == MSK_STEP_SHUT_DOWN ? MSK_METHOD_STOP
                                        : MSK_METHOD_LEAVE;
}

static MskStepAction
action_of(MskDrainMethod method, bool is_running)
{
    static const MskStepAction actions[MSK_N_METHODS][2] = {
        [MSK_METHOD_LIVE] = {MSK_STEP_MIGRATE, MSK_STEP_MIGRATE},
        [MSK_METHOD_COLD] = {MSK_STEP_RELOCATE, MSK_STEP_COLD_MIGRATE},
        [MSK_METHOD_STOP] = {MSK_STEP_LEAVE, MSK_STEP_SHUT_DOWN},
        [MSK_METHOD_LEAVE] = {MSK_STEP_LEAVE, MSK_STEP_LEAVE},
    };

    return actions[method][is_running];
}

static unsigned
methods_after(MskDrainMethod method)
{
    return MSK_METHOD_BIT(MSK_N_METHODS) - MSK_METHOD_BIT(method + 1);
}

/* @later: the fallbacks that could work. */
static void
append_doubt(GString *text, const char *doubt, unsigned later)
{
    static const char *const results[MSK_N_METHODS] = {[MSK_METHOD_COLD] = "cold-migrated",
                                                       [MSK_METHOD_STOP] = "shut down",
                                                       [MSK_METHOD_LEAVE] = "left on the host"};
    const char *separator = "; it is then ";

    g_string_append_printf(text, "this may fail, as %s", doubt);
    for (MskDrainMethod method = MSK_METHOD_COLD; method <= MSK_METHOD_STOP; method++) {
        if ((later & MSK_METHOD_BIT(method)) != 0) {
            g_string_append_printf(text, "%s%s", separator, results[method]);
            separator = ", or else ";
        }
    }
    if ((later & ~MSK_METHOD_BIT(MSK_METHOD_COLD)) == MSK_METHOD_BIT(MSK_METHOD_LEAVE)) {
        g_string_append_printf(text, "%s%s", separator, results[MSK_METHOD_LEAVE]);
    }
}

/* @cause: (nullable) why it is not the method that was chosen first. */
static void
set_method(MskWorkStep *step, MskDrainMethod method, bool is_running, const char *doubt,
           const char *cause)
{
    g_autoptr(GString) text = g_string_new(cause);
    bool moves = method <= MSK_METHOD_COLD;

    step->action = action_of(method, is_running);
    step->is_left_running = step->action == MSK_STEP_LEAVE && is_running;
    step->is_doubtful = moves && (doubt != NULL || step->failed_methods != 0);
    if (step->action == MSK_STEP_LEAVE) {
        g_string_append(text, text->len > 0 ? "; " : "");
        g_string_append(text, is_running ? "it goes on running there, and is not protected during "
                                           "the maintenance"
                                         : "it is off");
    } else if (doubt != NULL && moves) {
        g_string_append(text, text->len > 0 ? "; " : "");
        append_doubt(text, doubt, step->fallbacks & step->possible & methods_after(method));
    } else if (doubt != NULL) {
        g_string_append_printf(text, "%s%s", text->len > 0 ? "; " : "", doubt);
    }
    if (!moves) {
        g_clear_pointer(&step->target, g_free);
    }
    msk_step_set(step, step->action == MSK_STEP_LEAVE ? MSK_STEP_SKIPPED : MSK_STEP_PENDING,
                 text->len > 0 ? text->str : NULL);
}

void
msk_step_choose_method(MskWorkStep *step, MskDrainMethod wanted, bool is_running,
                       const MskMobility *mobility)
{
    unsigned allowed = MSK_METHOD_BIT(wanted) | (step->fallbacks & methods_after(wanted));
    const char *cause = step->failure;

    step->possible = 0;
    for (MskDrainMethod method = 0; method < MSK_N_METHODS; method++) {
        step->possible |= mobility->obstacles[method] == NULL ? MSK_METHOD_BIT(method) : 0;
    }
    for (MskDrainMethod method = wanted; method < MSK_N_METHODS; method++) {
        if ((allowed & ~step->failed_methods & MSK_METHOD_BIT(method)) == 0) {
            continue;
        }
        if (mobility->obstacles[method] == NULL) {
            set_method(step, method, is_running, mobility->doubts[method], cause);
            return;
        }
        cause = cause != NULL ? cause : mobility->obstacles[method];
    }
    step->action = action_of(wanted, is_running);
    step->is_doubtful = false;
    msk_step_set(step, MSK_STEP_FAILED, cause);
}

/* @later: as of append_doubt(). */
static void
add_to_message(MskWorkStep *step, const char *doubt, unsigned later)
{
    g_autoptr(GString) text = g_string_new(step->message);

    g_string_append(text, text->len > 0 ? "; " : "");
    if (step->is_doubtful) {
        g_string_append_printf(text, "besides, %s", doubt);
    } else {
        append_doubt(text, doubt, later);
    }
    msk_step_set(step, step->state, text->str);
}

void
msk_step_add_doubt(MskWorkStep *step, const char *doubt)
{
    add_to_message(step, doubt, step->fallbacks & step->possible & methods_after(method_of(step)));
    step->is_doubtful = true;
}

void
msk_step_add_warning(MskWorkStep *step, const char *warning)
{
    add_to_message(step, warning, 0);
}

void
msk_step_limit_fallbacks(MskWorkStep *step)
{
    if (!step->is_doubtful) {
        step->fallbacks &= ~methods_after(method_of(step));
    }
}

bool
msk_step_fall_back(MskWorkStep *step, const char *why)
{
    MskDrainMethod method = method_of(step);

    if (!step->is_doubtful || (step->fallbacks & methods_after(method)) == 0) {
        return false;
    }
    g_autofree char *failure = g_strdup_printf("its %s migration has failed: %s",
                                               method == MSK_METHOD_LIVE ? "live" : "cold", why);

    g_free(step->failure);
    step->failure = g_utf8_make_valid(failure, -1);
    step->failed_methods |= MSK_METHOD_BIT(method);
    step->n_tries = 0;
    g_clear_pointer(&step->refused_by, g_strfreev);
    return true;
}

bool
msk_step_next_stage(MskWorkStep *step, const char *failure)
{
    bool is_shut_down = step->action == MSK_STEP_SHUT_DOWN;

    if (!step->is_staged || step->action == MSK_STEP_START || (is_shut_down && failure != NULL)) {
        return false;
    }
    step->action = is_shut_down ? MSK_STEP_RELOCATE : MSK_STEP_START;
    step->is_undone = failure != NULL;
    step->n_tries = 0;
    msk_step_set(step, MSK_STEP_PENDING, failure);
    return true;
}

void
msk_step_strand(MskWorkStep *step, const char *why)
{
    g_autofree char *text = g_strdup_printf("it was shut down, and is still off: %s. To start it, "
                                            "run: masakari-manage instance start %s",
                                            why, step->instance_uuid);

    step->n_tries = MAX(step->n_tries, 1);
    step->is_harmed = true;
    msk_step_set(step, MSK_STEP_FAILED, text);
}

unsigned
msk_step_max_tries(const MskWorkStep *step)
{
    return CLAMP(msk_step_count_refusals(step) + 1, MIN_TRIES, MAX_TRIES);
}

bool
msk_step_was_refused_by(const MskWorkStep *step, const char *host)
{
    return step->refused_by != NULL &&
           g_strv_contains((const char *const *) step->refused_by, host);
}

void
msk_step_note_refusal(MskWorkStep *step)
{
    unsigned n = msk_step_count_refusals(step);

    if (step->is_steered && !msk_step_was_refused_by(step, step->target)) {
        step->refused_by = g_renew(char *, step->refused_by, n + 2);
        step->refused_by[n] = g_strdup(step->target);
        step->refused_by[n + 1] = NULL;
    }
}
