/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status report: the failures of a period, or the one of a notification. */

#include "base/error.h"
#include "status/common/commands.h"
#include "status/common/query.h"
#include "status/history/report.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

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

/* Returns: (transfer full) (nullable) */
static char *
format_report(const MskCommandCall *call, const MskViewQuery *query, GError **error)
{
    bool is_terminal = !msk_command_flag(call, "--output") && isatty(STDOUT_FILENO) == 1;
    const char *format = msk_command_option(call, "--format", is_terminal ? "text" : "html");
    g_auto(MskReport) report = {0};

    if (!msk_command_flag(call, "--json") && !g_str_equal(format, "json")) {
        return !msk_report_read(query, &report, error) ? NULL
               : g_str_equal(format, "text")           ? msk_report_text(&report)
                                                       : msk_report_page(&report);
    }
    json_t *root = msk_view_outages(query, error);

    if (root == NULL) {
        return NULL;
    }
    GString *out = g_string_new(NULL);

    msk_json_append(out, root);
    return g_string_free(out, FALSE);
}

bool
msk_status_report(MskCommandCall *call, GError **error)
{
    g_auto(MskViewQuery) query = {0};
    g_autofree char *text = msk_status_read_options(call, &query, error) &&
                                    msk_report_check_query(&query, error) &&
                                    msk_status_open(call, &query, error)
                                ? format_report(call, &query, error)
                                : NULL;

    return text != NULL && save(text, msk_command_option(call, "--output", NULL), error);
}
