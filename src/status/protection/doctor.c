/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status doctor: runs the table of checks, and prints the results. */

#include "base/error.h"
#include "base/log.h"
#include "checks/checks.h"
#include "status/common/open_findings.h"
#include "status/common/output.h"
#include "status/common/commands.h"

#include <stdio.h>
#include <unistd.h>

#define TIMEOUT_S     30
#define MAX_TIMEOUT_S 600
#define MAX_LINES     10 /* of one name and level */

/* Scripts know four words, so a critical finding is a problem whose text says that it is critical.
 */
static const char *const level_names[] = {
    [MSK_FINDING_OK] = "OK",
    [MSK_FINDING_NOT_CHECKED] = "SKIPPED",
    [MSK_FINDING_WARNING] = "WARNING",
    [MSK_FINDING_PROBLEM] = "PROBLEM",
    [MSK_FINDING_CRITICAL] = "PROBLEM",
};

static const int exit_statuses[] = {
    [MSK_FINDING_WARNING] = 1, [MSK_FINDING_PROBLEM] = 2, [MSK_FINDING_CRITICAL] = 2};

/* ---- lines ------------------------------------------------------------------------------- */

/* One result, or those that differ only in their hosts. */
typedef struct {
    const MskResult *first;
    MskNames hosts;
    bool is_rest; /* it stands for the findings beyond MAX_LINES */
} Line;

static void
free_line(void *data)
{
    Line *self = data;

    msk_names_clear(&self->hosts);
    g_free(self);
}

static char *
key_of(const MskResult *result, const char *pattern)
{
    const MskFinding *finding = &result->finding;
    g_autofree char *acknowledged = msk_acknowledged_text(finding);

    return g_strdup_printf("%s %d %s\n%s", finding->name, (int) finding->level,
                           acknowledged != NULL ? acknowledged : "", pattern);
}

/* Returns: (transfer full) (element-type Line) */
static GPtrArray *
make_lines(const GPtrArray *results)
{
    g_autoptr(GHashTable) by_key = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GHashTable) counts = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    GPtrArray *lines = g_ptr_array_new_with_free_func(free_line);

    for (unsigned i = 0; i < results->len; i++) {
        const MskResult *result = g_ptr_array_index(results, i);
        const char *host = result->finding.host;
        g_autofree char *kind = host != NULL ? key_of(result, "") : NULL;
        g_autofree char *key = result->pattern != NULL ? key_of(result, result->pattern) : NULL;
        Line *line = key != NULL ? g_hash_table_lookup(by_key, key) : NULL;
        unsigned n_lines = kind != NULL ? GPOINTER_TO_UINT(g_hash_table_lookup(counts, kind)) : 0;

        if (line == NULL && n_lines >= MAX_LINES) {
            g_free(key);
            key = g_strdup(kind);
            line = g_hash_table_lookup(by_key, key);
        }
        if (line == NULL) {
            line =
                g_memdup2(&(Line){.first = result, .is_rest = n_lines >= MAX_LINES}, sizeof *line);
            g_ptr_array_add(lines, line);
            if (key != NULL) {
                g_hash_table_insert(by_key, g_steal_pointer(&key), line);
            }
            if (kind != NULL) {
                g_hash_table_insert(counts, g_steal_pointer(&kind), GUINT_TO_POINTER(n_lines + 1));
            }
        }
        if (host != NULL) {
            msk_names_add_name(&line->hosts, host);
        }
    }
    return lines;
}

static void
append_line(GString *out, const Line *line)
{
    const MskResult *first = line->first;
    g_autofree char *acknowledged = msk_acknowledged_text(&first->finding);
    g_autofree char *text = NULL;
    g_autofree char *remedy = NULL;

    if (line->is_rest) {
        text = g_strdup_printf("further hosts have the finding %s: %s", first->finding.name,
                               msk_names_text(&line->hosts));
        remedy = g_strdup("list them with --json");
    } else if (line->hosts.n > 1) {
        text = msk_fill_in_host(first->pattern, msk_names_text(&line->hosts));
        remedy = msk_fill_in_host(first->remedy_pattern, "HOST");
    } else {
        text = g_strdup(first->finding.text);
        remedy = g_strdup(first->finding.remedy);
    }
    g_autofree char *whole = g_strdup_printf(
        "%-7s %s: %s%s%s%s%s%s", level_names[first->finding.level], first->subject,
        first->finding.level == MSK_FINDING_CRITICAL ? "CRITICAL: " : "", text,
        acknowledged != NULL ? "; acknowledged " : "", acknowledged != NULL ? acknowledged : "",
        remedy != NULL ? "; remedy: " : "", remedy != NULL ? remedy : "");
    g_autofree char *printable = msk_printable(whole);

    g_string_append_printf(out, "%s\n", printable);
}

static void
append_text(GString *out, const GPtrArray *results)
{
    g_autoptr(GPtrArray) lines = make_lines(results);

    for (unsigned i = 0; i < lines->len; i++) {
        append_line(out, g_ptr_array_index(lines, i));
    }
}

/* A line that is no finding has the four keys of earlier releases only. */
static void
append_json(GString *out, const GPtrArray *results)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < results->len; i++) {
        const MskResult *result = g_ptr_array_index(results, i);
        const MskFinding *one = &result->finding;
        g_autofree char *text = msk_printable(one->text);
        json_t *object =
            json_pack("{s:s, s:s, s:s, s:o}", "level", level_names[one->level], "subject",
                      result->subject, "text", text, "remedy", msk_json_text(one->remedy));

        if (one->name != NULL) {
            msk_finding_add_json(object, one);
            (void) json_object_set_new(object, "critical", /* fails for lack of memory only */
                                       json_boolean(one->level == MSK_FINDING_CRITICAL));
        }
        msk_json_push(list, object);
    }
    msk_json_append(out, list);
}

/* ---- the command ------------------------------------------------------------------------- */

/* Only a terminal gets it, on standard error. @subject: (nullable) NULL erases the line. */
static void
show_progress(const char *subject)
{
    if (isatty(STDERR_FILENO) == 1) {
        (void) fprintf(stderr, "\r\033[K%s%s%s", subject != NULL ? "Checking " : "",
                       subject != NULL ? subject : "", subject != NULL ? "..." : "");
    }
}

/* The records have only UUIDs, and are read before the instances are listed. @survey: (nullable) */
static void
name_instances(const MskCommandCall *call, const MskSurvey *survey, GPtrArray *results)
{
    g_autoptr(MskInstanceNames) names = msk_instance_names_new(call->config, call->store);

    for (unsigned i = 0; survey != NULL && i < survey->cloud.hosts->len; i++) {
        msk_instance_names_add(names, ((MskTarget *) survey->cloud.hosts->pdata[i])->instances);
    }
    for (unsigned i = 0; i < results->len; i++) {
        MskResult *one = g_ptr_array_index(results, i);

        if (g_str_equal(one->subject, "recoveries")) {
            g_autofree char *text = one->finding.text;

            one->finding.text = msk_instance_names_put_in(names, text);
        }
    }
}

static int
exit_status_of(const MskResult *result)
{
    /* The first of these only sums up other findings, which may be acknowledged. The second is a
     * guess about an owner's intent. */
    return result->finding.acknowledged_by != NULL ||
                   msk_result_is(result, MSK_FOUND_PROTECTION_LAPSED) ||
                   msk_result_is(result, MSK_FOUND_METADATA_MISSPELLED)
               ? 0
               : exit_statuses[result->finding.level];
}

static MskCheckMode
mode_of(const char *only)
{
    return only == NULL                   ? MSK_BY_DOCTOR
           : g_str_equal(only, "cluster") ? MSK_ON_CLUSTER
           : g_str_equal(only, "host")    ? MSK_ON_KVM_HOST
                                          : MSK_BESIDE_MONITOR;
}

bool
msk_status_doctor(MskCommandCall *call, GError **error)
{
    int64_t timeout_s = TIMEOUT_S;

    if (!msk_command_int_option(call, "--timeout", &timeout_s, error)) {
        return false;
    }
    if (timeout_s < 1 || timeout_s > MAX_TIMEOUT_S) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "doctor: --timeout has to be from 1 to %d seconds", MAX_TIMEOUT_S);
        return false;
    }
    g_autoptr(MskCheckSession) session = msk_check_session_new();
    g_autoptr(MskCheckRun) run =
        msk_check_run_new(session, call->config, mode_of(msk_command_option(call, "--only", NULL)),
                          (unsigned) timeout_s);
    g_autoptr(GString) out = g_string_new(NULL);

    msk_log_set_level(MSK_LOG_ERROR); /* the findings say it */
    run->shared_storage |= msk_command_flag(call, "--shared-storage");
    run->show_progress = show_progress;
    msk_check_run(run, MSK_ALL_CHECKS);
    g_autoptr(GPtrArray) results = msk_check_run_results(run, MSK_N_CHECKS);

    name_instances(call, run->facts.survey, results);
    for (unsigned i = results->len; i > 0; i--) {
        int status = exit_status_of(g_ptr_array_index(results, i - 1));

        call->exit_status = MAX(call->exit_status, status);
        if (status == 0 && msk_command_flag(call, "--quiet")) {
            (void) g_ptr_array_remove_index(results, i - 1);
        }
    }
    if (msk_command_flag(call, "--json")) {
        append_json(out, results);
    } else {
        append_text(out, results);
    }
    if (!msk_print(out->str, error)) {
        return false;
    }
    if (!msk_check_session_drain(session, 0)) {
        _exit(call->exit_status); /* the libraries must not be shut down under a check that hangs */
    }
    return true;
}
