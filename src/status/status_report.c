/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status report: the failures of a period, or the one of a notification. */

#include "base/error.h"
#include "base/log.h"
#include "status/report.h"
#include "status/status_commands.h"
#include "store/tables/notification_rows.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define DAY_US (INT64_C(86400) * G_USEC_PER_SEC)

static bool
read_period(const MskCommandCall *call, MskReport *report, GError **error)
{
    report->until_us = report->now_us;
    if (!msk_time_option(call, "--until", &report->until_us, error)) {
        return false;
    }
    report->since_us = MAX(report->until_us - DAY_US, 1);
    if (!msk_time_option(call, "--since", &report->since_us, error)) {
        return false;
    }
    if (report->since_us >= report->until_us) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "the period ends before it begins; --since has to be before --until");
        return false;
    }
    return true;
}

static bool
check_notification(const MskCommandCall *call, const char *uuid, GError **error)
{
    if (msk_command_flag(call, "--since") || msk_command_flag(call, "--until")) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "--notification cannot be combined with --since or --until");
        return false;
    }
    if (!g_uuid_string_is_valid(uuid)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "'%s' is not a notification UUID; 'masakari-status notifications' lists them",
                    uuid);
        return false;
    }
    return true;
}

/* @ret_nothing: (out) (transfer full) what to say if it has no failure. */
static bool
read_notification(MskHistory *history, MskStore *store, const char *uuid, char **ret_nothing,
                  GError **error)
{
    g_autoptr(MskNotification) one = NULL;
    MskStoreResult result = msk_store_notification_get(store, uuid, &one, error);

    if (result == MSK_STORE_NOT_FOUND) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "there is no notification %s; 'masakari-status notifications' lists them",
                    uuid);
    }
    /* Its time is cut to seconds, and a late one can belong to a failure that had ended. */
    if (result != MSK_STORE_DONE ||
        !msk_history_read(history, store, one->meta.created_at_us - DAY_US, 0, error)) {
        return false;
    }
    g_autofree char *text = g_strdup_printf(
        "No failure is on record for notification %s. Its status is %s%s%s", uuid,
        msk_notification_status_name(one->status), one->message != NULL ? ": " : ".",
        one->message != NULL ? one->message : "");

    msk_history_keep_notification(history, one->uuid);
    *ret_nothing = msk_printable(text);
    return true;
}

/* @output: (nullable) */
static bool
save(const char *text, const char *output, GError **error)
{
    FILE *file = output != NULL ? fopen(output, "we") : stdout;
    bool ok = file != NULL && fputs(text, file) != EOF && fflush(file) == 0;
    int reason = errno;

    if (file != NULL && output != NULL && fclose(file) != 0 && ok) {
        ok = false;
        reason = errno;
    }
    if (!ok) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write the report to %s: %s",
                    output != NULL ? output : "standard output", g_strerror(reason));
    }
    return ok;
}

static char *
format_report(const MskCommandCall *call, const MskReport *report)
{
    bool is_terminal = !msk_command_flag(call, "--output") && isatty(STDOUT_FILENO) == 1;
    const char *format = msk_command_option(call, "--format", is_terminal ? "text" : "html");

    if (msk_command_flag(call, "--json") || g_str_equal(format, "json")) {
        return msk_report_json(report);
    }
    return g_str_equal(format, "text") ? msk_report_text(report) : msk_report_page(report);
}

static GPtrArray *
list_instances(void *names, const char *host)
{
    return msk_instance_names_list(names, host);
}

bool
msk_status_report(MskCommandCall *call, GError **error)
{
    const char *uuid = msk_command_option(call, "--notification", NULL);
    g_autoptr(MskHistory) history = msk_history_new();
    g_autofree char *nothing = NULL;
    MskReport report = {.history = history, .now_us = g_get_real_time()};

    if (uuid != NULL ? !check_notification(call, uuid, error)
                     : !read_period(call, &report, error)) {
        return false;
    }
    MskStore *store = msk_command_store(call, error);
    g_autoptr(MskInstanceNames) names = msk_instance_names_new(call->config, call->store);
    /* A monitor's clock may be ahead of this machine's. */
    int64_t until_us = msk_command_flag(call, "--until") ? report.until_us : 0;

    history->list_instances = list_instances;
    history->list_data = names;
    msk_log_set_level(MSK_LOG_CRITICAL); /* what fails is shown */
    if (store == NULL ||
        (uuid != NULL ? !read_notification(history, store, uuid, &nothing, error)
                      : !msk_history_read(history, store, report.since_us, until_us, error))) {
        return false;
    }
    msk_instance_names_learn(names, history->events);
    report.names = names;
    report.nothing = nothing != NULL ? nothing : "No failure is on record for this period.";
    g_autofree char *text = format_report(call, &report);

    return save(text, msk_command_option(call, "--output", NULL), error);
}
