/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/instance/restriction_log.h"

#include "base/worker.h"
#include "monitor/instance/restrictions.h"
#include "system/machine.h"

#define LOG_NAME "masakari.monitor.instance"
#include "base/log.h"

struct MskRestrictionLog {
    char *uri;
    MskWorker *worker;
    unsigned n_checks; /* on the worker */
    bool is_done;
    MskRestrictions logged;
};

typedef struct {
    MskRestrictionLog *log; /* for the main loop only */
    char *uri;
    MskRestrictions found;
} Check;

static void
free_check(void *data)
{
    Check *self = data;

    g_free(self->uri);
    msk_restrictions_clear(&self->found);
    g_free(self);
}

static void
run_check(void *data)
{
    Check *self = data;

    (void) msk_restrictions_find(self->uri, &self->found,
                                 NULL); /* the monitor logs a lost libvirt */
}

static void
on_checked(void *data)
{
    Check *check = data;
    MskRestrictionLog *self = check->log;

    for (size_t i = 0; i < MSK_N_RESTRICTIONS; i++) {
        const MskRestriction *one = &check->found.of[i];

        if (one->text == NULL || self->logged.of[i].text != NULL) {
            continue;
        }
        self->logged.of[i] = (MskRestriction){g_strdup(one->text), one->remedy};
        if (one->remedy != NULL) {
            log_warning("in this container, %s; %s", one->text, one->remedy);
        } else {
            log_info("in this container, %s", one->text);
        }
    }
    self->n_checks--;
    self->is_done = self->is_done || check->found.is_complete;
    free_check(check);
}

void
msk_restriction_log_check(MskRestrictionLog *self)
{
    /* The one that runs may be too early; the one behind it serves all later calls. */
    if (self->is_done || self->n_checks >= 2) {
        return;
    }
    Check *check = g_new0(Check, 1);

    check->log = self;
    check->uri = g_strdup(self->uri);
    self->n_checks++;
    msk_worker_push(self->worker, run_check, on_checked, free_check, check);
}

void
msk_restriction_log_describe(const MskRestrictionLog *self, MskCheckIn *check_in)
{
    for (size_t i = 0; i < MSK_N_RESTRICTIONS; i++) {
        const MskRestriction *one = &self->logged.of[i];

        if (one->text != NULL && one->remedy != NULL) {
            g_autofree char *cause = g_strconcat("in its container, ", one->text, NULL);

            msk_check_in_add_problem(check_in, MSK_PROBLEM_LIMITED, cause, one->remedy);
        }
    }
}

MskRestrictionLog *
msk_restriction_log_new(const char *uri)
{
    MskRestrictionLog *self = g_new0(MskRestrictionLog, 1);

    self->uri = g_strdup(uri);
    self->worker = msk_worker_new("restrictions");
    self->is_done = !msk_runs_in_container();
    return self;
}

void
msk_restriction_log_free(MskRestrictionLog *self)
{
    if (self == NULL) {
        return;
    }
    msk_worker_free(self->worker);
    msk_restrictions_clear(&self->logged);
    g_free(self->uri);
    g_free(self);
}
