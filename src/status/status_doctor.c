/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status doctor: whether this deployment is ready for a host failure. */

#include "base/error.h"
#include "base/log.h"
#include "base/task.h"
#include "checks/checks.h"
#include "checks/check_kvm.h"
#include "status/output.h"
#include "status/status_commands.h"
#include "system/machine.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT_S     30
#define MAX_TIMEOUT_S 600
#define MAX_NAMES     5  /* in one finding */
#define N_AT_ONCE     16 /* queries of one kind */

static const char *const level_names[] = {
    [MSK_FINDING_OK] = "OK",
    [MSK_FINDING_NOT_CHECKED] = "SKIPPED",
    [MSK_FINDING_WARNING] = "WARNING",
    [MSK_FINDING_PROBLEM] = "PROBLEM",
};

static const int exit_statuses[] = {[MSK_FINDING_WARNING] = 1, [MSK_FINDING_PROBLEM] = 2};

/* ---- findings ---------------------------------------------------------------------------- */

static void
free_finding(void *data)
{
    MskFinding *self = data;

    g_free(self->text);
    g_free(self->remedy);
    g_free(self);
}

void
msk_doctor_add(GPtrArray *findings, MskFindingLevel level, const char *subject, const char *remedy,
               const char *format, ...)
{
    MskFinding *finding = g_new0(MskFinding, 1);
    va_list args;

    va_start(args, format);
    finding->text = g_strdup_vprintf(format, args);
    va_end(args);
    finding->level = level;
    finding->subject = subject;
    finding->remedy = g_strdup(remedy);
    g_ptr_array_add(findings, finding);
}

void
msk_names_add(MskNames *self, const char *format, ...)
{
    va_list args;

    if (self->text == NULL) {
        self->text = g_string_new(NULL);
    }
    if (self->n++ < MAX_NAMES) {
        g_string_append(self->text, self->n > 1 ? ", " : "");
        va_start(args, format);
        g_string_append_vprintf(self->text, format, args);
        va_end(args);
        self->names_length = self->text->len;
    } else {
        g_string_truncate(self->text, self->names_length);
        g_string_append_printf(self->text, " and %u more", self->n - MAX_NAMES);
    }
}

void
msk_names_add_name(MskNames *self, const char *name)
{
    g_autofree char *quoted = msk_quoted(name);

    msk_names_add(self, "%s", quoted);
}

const char *
msk_names_text(const MskNames *self)
{
    return self->text->str;
}

void
msk_names_clear(MskNames *self)
{
    if (self->text != NULL) {
        g_string_free(self->text, TRUE);
    }
    *self = (MskNames){0};
}

/* ---- checks with a time limit ------------------------------------------------------------ */

/* Only a terminal gets it, on standard error. @subject: (nullable) NULL erases the line. */
static void
show_progress(const char *subject)
{
    if (isatty(STDERR_FILENO) == 1) {
        (void) fprintf(stderr, "\r\033[K%s%s%s", subject != NULL ? "Checking " : "",
                       subject != NULL ? subject : "", subject != NULL ? "..." : "");
    }
}

static void
run_check(void *data)
{
    MskDoctorCheck *self = data;

    self->run(self);
}

typedef struct {
    const GPtrArray *all;
    GFunc ask;
    void *data;
} Questions;

static void
ask_one(void *data, unsigned i)
{
    const Questions *self = data;

    self->ask(g_ptr_array_index(self->all, i), self->data);
}

void
msk_doctor_ask_each(GPtrArray *all, GFunc ask, void *data)
{
    msk_task_each(all->len, N_AT_ONCE, ask_one, &(Questions){all, ask, data});
}

#define TAKE(name) to->name = from->name != NULL ? from->name : to->name

static void
take_facts(MskDoctorFacts *to, const MskDoctorFacts *from)
{
    TAKE(segments);
    TAKE(hosts);
    TAKE(troubled);
    TAKE(services);
    TAKE(survey);
    TAKE(hypervisors);
    TAKE(cluster);
    to->may_have_cells = to->may_have_cells || from->may_have_cells;
    to->nova_answers = to->nova_answers || from->nova_answers;
}

static void
clear_facts(MskDoctorFacts *self)
{
    g_clear_pointer(&self->segments, g_ptr_array_unref);
    g_clear_pointer(&self->hosts, g_ptr_array_unref);
    g_clear_pointer(&self->troubled, g_ptr_array_unref);
    g_clear_pointer(&self->services, g_ptr_array_unref);
    g_clear_pointer(&self->survey, msk_survey_free);
    g_clear_pointer(&self->hypervisors, g_ptr_array_unref);
    g_clear_pointer(&self->cluster, msk_cluster_state_free);
}

/* Moves what @check has found to @findings. */
static void
take_findings(GPtrArray *findings, GPtrArray *found)
{
    g_ptr_array_extend_and_steal(findings, found);
}

/* Runs checks side by side. Returns: whether all have ended; the memory of others is left to them.
 */
static bool
run_checks(MskDoctor *doctor, const MskDoctorCheck *kinds, size_t n, GPtrArray *findings)
{
    g_autofree MskDoctorCheck **checks = g_new0(MskDoctorCheck *, n);
    g_autofree MskTask **tasks = g_new0(MskTask *, n);
    int64_t until_us = msk_now_us() + (int64_t) doctor->timeout_s * G_USEC_PER_SEC;
    bool all_ended = true;

    for (size_t i = 0; i < n; i++) {
        checks[i] = g_memdup2(&kinds[i], sizeof kinds[i]);
        checks[i]->doctor = doctor;
        checks[i]->findings = g_ptr_array_new_with_free_func(free_finding);
        tasks[i] = msk_task_start("check", run_check, checks[i]);
    }
    for (size_t i = 0; i < n; i++) {
        int64_t left_ms = MAX(until_us - msk_now_us(), 0) / 1000;

        show_progress(kinds[i].subject);
        if (msk_task_leave(tasks[i], (unsigned) left_ms)) {
            continue;
        }
        if (kinds[i].unfinished != NULL) {
            msk_doctor_add(findings, MSK_FINDING_WARNING, kinds[i].subject,
                           "give it longer with --timeout", "%s within %u s", kinds[i].unfinished,
                           doctor->timeout_s);
        } else {
            msk_doctor_add(findings, MSK_FINDING_PROBLEM, kinds[i].subject,
                           "check whether the service hangs, or allow more time with --timeout",
                           "no answer within %u s", doctor->timeout_s);
        }
        checks[i] = NULL;
        all_ended = false;
    }
    show_progress(NULL);
    for (size_t i = 0; i < n; i++) {
        if (checks[i] != NULL) {
            take_findings(findings, checks[i]->findings);
            take_facts(&doctor->facts, &checks[i]->facts);
            g_free(checks[i]);
        }
    }
    return all_ended;
}

static bool
examine_cloud(MskDoctor *doctor, GPtrArray *findings)
{
    static const MskDoctorCheck lists[] = {
        {.subject = "Nova",
         .run = msk_doctor_nova_survey,
         .unfinished = "protection, disks and room are not checked: it answers, but has not listed "
                       "all servers"},
        {.subject = "room",
         .run = msk_doctor_placement,
         .unfinished = "not known: Nova and Placement have not listed all hosts"},
    };
    static const MskDoctorCheck permissions = {.subject = "permissions",
                                               .run = msk_doctor_permissions,
                                               .unfinished =
                                                   "not checked: Nova has not answered all calls"};
    bool all_ended = true;

    if (doctor->facts.services != NULL) {
        all_ended = run_checks(doctor, lists, G_N_ELEMENTS(lists), findings) && all_ended;
    }
    if (doctor->facts.nova_answers) {
        all_ended = run_checks(doctor, &permissions, 1, findings) && all_ended;
    }
    return all_ended;
}

static bool
examine_kvm_hosts(MskDoctor *doctor, GPtrArray *findings)
{
    static const MskDoctorCheck libvirt = {.subject = "libvirt", .run = msk_doctor_libvirt};
    static const MskDoctorCheck kvm = {.subject = "hosts", .run = msk_doctor_kvm_site};
    static const MskDoctorCheck inventory = {.subject = "protection", .run = msk_doctor_kvm_survey};
    bool all_ended = run_checks(doctor, &libvirt, 1, findings);

    all_ended = run_checks(doctor, &kvm, 1, findings) && all_ended;
    return (doctor->facts.hosts == NULL || run_checks(doctor, &inventory, 1, findings)) &&
           all_ended;
}

static const MskDoctorSite cloud = {
    .first_check = msk_doctor_nova,
    .examine = examine_cloud,
    .may_rebuild_disks = true,
    .noauth_remedy =
        "set [DEFAULT] auth_strategy = keystone, or let only the hosts' own network reach the API",
    .segment_remedy = "openstack segment update --is_enabled True SEGMENT",
    .unknown_fencing = MSK_FINDING_NOT_CHECKED, /* the engine is rarely on a host of the cluster */
    .no_fence_device = MSK_FINDING_WARNING,
    .no_fence_device_risk =
        "a host that only lost its network runs on, and its instances run twice",
};

static const MskDoctorSite kvm_hosts = {
    .examine = examine_kvm_hosts,
    .has_room_in_survey = true,
    .may_serve_locally = true,
    .noauth_remedy = "run an API on each host with [DEFAULT] masakari_api_listen = 127.0.0.1, or "
                     "let only the hosts reach it",
    .segment_remedy = "curl -X PUT -H 'Content-Type: application/json' -H 'OpenStack-API-Version: "
                      "instance-ha 1.2' "
                      "-d '{\"segment\": {\"enabled\": true}}' http://API:15868/v1/segments/UUID",
    .unknown_fencing = MSK_FINDING_WARNING,
    .no_fence_device = MSK_FINDING_PROBLEM,
    .no_fence_device_risk = "nothing is moved from a host that is not known to be off",
};

static bool
examine(MskDoctor *doctor, GPtrArray *findings)
{
    const MskDoctorCheck first[] = {
        {.subject = "database", .run = msk_doctor_database},
        {.subject = "broker", .run = msk_doctor_broker},
        {.subject = "Keystone", .run = msk_doctor_keystone},
        {.subject = "quorum", .run = msk_doctor_cluster},
        {.subject = "host monitor", .run = msk_doctor_host_monitor},
        {.subject = "Nova", .run = doctor->site->first_check},
    };
    static const MskDoctorCheck fencing = {.subject = "fencing", .run = msk_doctor_fencing};
    static const MskDoctorCheck container = {.subject = "container", .run = msk_doctor_container};
    bool all_ended = run_checks(
        doctor, first, G_N_ELEMENTS(first) - (doctor->site->first_check != NULL ? 0 : 1), findings);

    if (msk_runs_in_container()) {
        all_ended = run_checks(doctor, &container, 1, findings) && all_ended;
    }
    all_ended = doctor->site->examine(doctor, findings) && all_ended;
    msk_doctor_compare(doctor, findings);
    return run_checks(doctor, &fencing, 1, findings) && all_ended;
}

static bool
examine_cluster(MskDoctor *doctor, GPtrArray *findings)
{
    static const MskDoctorCheck quorum = {.subject = "quorum", .run = msk_doctor_cluster};
    static const MskDoctorCheck fencing = {.subject = "fencing", .run = msk_doctor_cluster_fencing};

    return run_checks(doctor, &quorum, 1, findings) &&
           (doctor->facts.cluster == NULL || run_checks(doctor, &fencing, 1, findings));
}

static bool
examine_host(MskDoctor *doctor, GPtrArray *findings)
{
    static const MskDoctorCheck host = {.subject = "hosts", .run = msk_doctor_kvm_host};
    bool all_ended = examine_cluster(doctor, findings);

    return run_checks(doctor, &host, 1, findings) && all_ended;
}

static bool
examine_instance_monitor(MskDoctor *doctor, GPtrArray *findings)
{
    static const MskDoctorCheck monitor = {.subject = "instance monitor",
                                           .run = msk_doctor_instance_monitor};

    return run_checks(doctor, &monitor, 1, findings);
}

/* ---- output ------------------------------------------------------------------------------ */

/* The records have only UUIDs, and are read before the instances are listed. @survey: (nullable) */
static void
name_instances(const MskCommandCall *call, const MskSurvey *survey, GPtrArray *findings)
{
    g_autoptr(MskInstanceNames) names = msk_instance_names_new(call);

    for (unsigned i = 0; survey != NULL && i < survey->cloud.hosts->len; i++) {
        msk_instance_names_add(names, ((MskTarget *) survey->cloud.hosts->pdata[i])->instances);
    }
    for (unsigned i = 0; i < findings->len; i++) {
        MskFinding *one = g_ptr_array_index(findings, i);

        if (g_str_equal(one->subject, "recoveries")) {
            g_autofree char *text = one->text;

            one->text = msk_instance_names_put_in(names, text);
        }
    }
}

static void
print_lines(const GPtrArray *findings)
{
    for (unsigned i = 0; i < findings->len; i++) {
        const MskFinding *one = g_ptr_array_index(findings, i);
        g_autofree char *text = msk_printable(one->text);
        g_autofree char *remedy = msk_printable(one->remedy != NULL ? one->remedy : "");

        (void) printf("%-7s %s: %s%s%s\n", level_names[one->level], one->subject, text,
                      *remedy != '\0' ? "; remedy: " : "", remedy); /* checked at the end */
    }
}

static void
print_json(const GPtrArray *findings)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < findings->len; i++) {
        const MskFinding *one = g_ptr_array_index(findings, i);
        g_autofree char *text = msk_printable(one->text);

        (void) json_array_append_new(/* fails for lack of memory only */
                                     list,
                                     json_pack("{s:s, s:s, s:s, s:o}", "level",
                                               level_names[one->level], "subject", one->subject,
                                               "text", text, "remedy", msk_json_text(one->remedy)));
    }
    (void) json_dumpf(list, stdout, JSON_INDENT(2) | JSON_ENSURE_ASCII); /* checked at the end */
    (void) putchar('\n');
    json_decref(list);
}

/* ---- the command ------------------------------------------------------------------------- */

static void
load_settings(MskDoctor *doctor, MskEngineSettings *settings, GPtrArray *findings)
{
    g_autoptr(GError) error = NULL;

    if (!msk_engine_settings_load(doctor->config, settings, &error)) {
        msk_doctor_add(findings, MSK_FINDING_PROBLEM, "configuration",
                       "correct that option; masakari-engine does not start until you do", "%s",
                       error->message);
        return;
    }
    doctor->engine = settings;
    if (settings->host.disarmed != NULL) {
        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "configuration", "remove that option when you are done",
            "recovery of hosts is turned off by [host_failure] %s", settings->host.disarmed);
    }
    if (settings->host.dry_run) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "configuration", "set it to false",
                       "[host_failure] dry_run is set, so no host is recovered");
    }
}

bool
msk_status_doctor(MskCommandCall *call, GError **error)
{
    const char *only = msk_command_option(call, "--only", NULL);
    MskConfig *config = call->config;
    int64_t timeout_s = TIMEOUT_S;

    if (!msk_command_int_option(call, "--timeout", &timeout_s, error)) {
        return false;
    }
    if (timeout_s < 1 || timeout_s > MAX_TIMEOUT_S) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "doctor: --timeout has to be from 1 to %d seconds", MAX_TIMEOUT_S);
        return false;
    }
    g_autoptr(GPtrArray) findings = g_ptr_array_new_with_free_func(free_finding);
    g_auto(MskEngineSettings) settings = {0};
    MskDoctor doctor = {
        .config = config,
        .site = g_str_equal(msk_config_string(config, "DEFAULT", "compute_driver"), "nova")
                    ? &cloud
                    : &kvm_hosts,
        .shared_storage = msk_command_flag(call, "--shared-storage") ||
                          msk_config_bool(config, "host_failure", "shared_instance_disks"),
        .only_cluster = g_strcmp0(only, "cluster") == 0,
        .timeout_s = (unsigned) timeout_s,
    };

    msk_log_set_level(MSK_LOG_ERROR); /* the findings say it */
    if (only == NULL) {
        load_settings(&doctor, &settings, findings);
    }
    bool all_ended = only == NULL                ? examine(&doctor, findings)
                     : doctor.only_cluster       ? examine_cluster(&doctor, findings)
                     : g_str_equal(only, "host") ? examine_host(&doctor, findings)
                                                 : examine_instance_monitor(&doctor, findings);

    name_instances(call, doctor.facts.survey, findings);
    for (unsigned i = 0; i < findings->len; i++) {
        call->exit_status =
            MAX(call->exit_status, exit_statuses[((MskFinding *) findings->pdata[i])->level]);
    }
    if (msk_command_flag(call, "--json")) {
        print_json(findings);
    } else {
        print_lines(findings);
    }
    if (fflush(stdout) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write to standard output");
        return false;
    }
    if (!all_ended) {
        _exit(call->exit_status); /* threads still use what would be freed now */
    }
    clear_facts(&doctor.facts);
    return true;
}
