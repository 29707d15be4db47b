/* SPDX-License-Identifier: Apache-2.0 */

/* The doctor's view of the planner's forecast: which instances would stay down, and why. */

#include "base/error.h"
#include "engine/nova/nova_survey.h"
#include "engine/plan/forecast.h"
#include "program/compute_new.h"
#include "program/operator_context.h"
#include "checks/checks.h"
#include "store/db/store_options.h"

#define MIB_PER_GIB     1024.0
#define GATEWAY_TIMEOUT 504

/* ---- reading ----------------------------------------------------------------------------- */

static void
tell_unlisted(MskDoctorCheck *self, unsigned status, const GError *error)
{
    if (status == 0 || status == GATEWAY_TIMEOUT) {
        msk_doctor_add(
            self->findings, MSK_FINDING_WARNING, "Nova",
            "give it longer with --timeout, [nova] call_timeout, and in its load balancer",
            "%s: %s", self->unfinished, error->message);
    } else {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "Nova", MSK_DOCTOR_NOVA_REMEDY, "%s",
                       error->message);
    }
}

static unsigned
count_instances(const MskSurvey *survey)
{
    unsigned n = 0;

    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        const MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);

        n += host->instances != NULL ? host->instances->len : 0;
    }
    return n;
}

/* @store: (nullable) NULL takes the hosts from the facts. */
static bool
read_survey(const MskDoctor *doctor, MskStore *store, MskSurvey *survey, GError **error)
{
    g_autoptr(MskOperatorContext) opened =
        msk_operator_context_new(doctor->config, store, NULL, error);
    const GPtrArray *hosts = doctor->facts.hosts;

    if (opened == NULL || (store != NULL && msk_survey_load_hosts(survey, &opened->context,
                                                                  error) != MSK_STORE_DONE)) {
        return false;
    }
    for (unsigned i = 0; store == NULL && hosts != NULL && i < hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(hosts, i);

        (void) msk_survey_add_host(
            survey, host, host->on_maintenance ? MSK_HOST_MAINTENANCE : MSK_HOST_IN_SERVICE);
    }
    return msk_survey_read(survey, &opened->context, error);
}

void
msk_doctor_kvm_survey(MskDoctorCheck *self)
{
    MskStoreOptions options = msk_store_options(self->doctor->config);
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    g_autoptr(GError) error = NULL;
    g_autoptr(MskStore) store = msk_store_open(&options, &error);

    if (store == NULL || !read_survey(self->doctor, store, survey, &error)) {
        msk_doctor_add(self->findings, MSK_FINDING_WARNING, "protection", NULL, "not known: %s",
                       error->message);
        return;
    }
    self->facts.survey = g_steal_pointer(&survey);
}

/* Python Masakari's database has no states of hosts, and with Nova nothing else of it is needed. */
void
msk_doctor_nova_survey(MskDoctorCheck *self)
{
    MskStoreOptions options = msk_store_options(self->doctor->config);
    g_autoptr(MskStore) store = msk_store_open(&options, NULL);
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    g_autoptr(GError) error = NULL;

    survey->skips_placement = true;
    if (!read_survey(self->doctor, store, survey, &error)) {
        tell_unlisted(self, survey->call.status, error);
        return;
    }
    msk_doctor_add(self->findings, MSK_FINDING_OK, "Nova", NULL, "%u instances on %u hosts",
                   count_instances(survey), self->doctor->facts.services->len);
    for (unsigned i = 0; i < survey->gaps->len; i++) {
        msk_doctor_add(self->findings, MSK_FINDING_WARNING, "protection", MSK_DOCTOR_NOVA_REMEDY,
                       "the forecast does not know %s", (const char *) survey->gaps->pdata[i]);
    }
    self->facts.survey = g_steal_pointer(&survey);
}

void
msk_doctor_placement(MskDoctorCheck *self)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskCompute) nova = msk_compute_new(self->doctor->config, &error);

    self->facts.hypervisors = nova != NULL ? msk_nova_read_placement(nova, &error) : NULL;
    if (self->facts.hypervisors == NULL) {
        msk_doctor_add(self->findings, MSK_FINDING_WARNING, "room",
                       "see that Placement runs, and that [DEFAULT] os_privileged_user_* has the "
                       "role admin",
                       "not known: %s", error->message);
    }
}

/* ---- instances --------------------------------------------------------------------------- */

static const char *
name_of(const MskInstance *instance)
{
    return instance->name != NULL ? instance->name : instance->uuid;
}

static void
tell_reason(const MskDoctor *doctor, const GArray *verdicts, MskReason reason, MskFate fate,
            GPtrArray *findings)
{
    const MskReasonType *type = msk_reason_type(reason);
    const char *key = doctor->engine != NULL ? doctor->engine->host.ha_key : NULL;
    g_autoptr(GString) remedy = g_string_new(type->remedy);
    g_auto(MskNames) names = {0};

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        if (verdict->reason == reason && verdict->fate == fate) {
            g_autofree char *name = msk_quoted(name_of(verdict->instance));

            msk_names_add(&names, "%s on %s", name, verdict->source->name);
        }
    }
    if (key != NULL) {
        (void) g_string_replace(remedy, "HA_Enabled", key, 1); /* most remedies have none */
    }
    if (names.n > 0) {
        msk_doctor_add(findings, remedy->len > 0 ? MSK_FINDING_WARNING : MSK_FINDING_OK,
                       "protection", remedy->len > 0 ? remedy->str : NULL,
                       "%u of %u instances %s down when their host fails (%s): %s", names.n,
                       verdicts->len, fate == MSK_FATE_STAYS ? "stay" : "may stay", type->text,
                       msk_names_text(&names));
    }
}

/* Missing room is told for each segment, and room that is not known by the check that reads it. */
static void
tell_protection(const MskDoctor *doctor, const GArray *verdicts, GPtrArray *findings)
{
    unsigned n_recovered = 0;
    unsigned n_excluded = 0;

    for (MskReason reason = MSK_REASON_NONE + 1; reason < MSK_N_REASONS; reason++) {
        if (reason != MSK_REASON_NO_ROOM && reason != MSK_REASON_ROOM_UNKNOWN) {
            tell_reason(doctor, verdicts, reason, MSK_FATE_STAYS, findings);
            tell_reason(doctor, verdicts, reason, MSK_FATE_UNCERTAIN, findings);
        }
    }
    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        n_recovered += verdict->fate == MSK_FATE_RECOVERED ? 1 : 0;
        n_excluded += msk_reason_type(verdict->reason)->cause == MSK_CAUSE_EXCLUSION ? 1 : 0;
    }
    if (n_recovered > 0 && n_recovered + n_excluded == verdicts->len) {
        msk_doctor_add(findings, MSK_FINDING_OK, "protection", NULL,
                       "all %u %sinstances are evacuated when their host fails", n_recovered,
                       n_excluded > 0 ? "other " : "");
    }
}

static void
tell_bad_metadata(const GArray *verdicts, GPtrArray *findings)
{
    g_auto(MskNames) names = {0};

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskInstance *instance = g_array_index(verdicts, MskVerdict, i).instance;

        if (instance->bad_metadata != NULL) {
            g_autofree char *name = msk_quoted(name_of(instance));

            msk_names_add(&names, "%s of %s", instance->bad_metadata, name);
        }
    }
    if (names.n > 0) {
        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "metadata",
            "give a priority as a whole number, a mark or an exclusion as True or False, "
            "and a group as a name",
            "%u instances have metadata that cannot be read and are ignored: %s", names.n,
            msk_names_text(&names));
    }
}

static void
tell_local_disks(const MskDoctor *self, const GArray *verdicts, GPtrArray *findings)
{
    g_auto(MskNames) local = {0};
    g_auto(MskNames) ephemeral = {0};

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskInstance *instance = g_array_index(verdicts, MskVerdict, i).instance;

        if (instance->disk_loss != MSK_DISK_KEPT &&
            msk_reason_type(instance->obstacle)->cause != MSK_CAUSE_EXCLUSION) {
            msk_names_add_name(instance->disk_loss == MSK_DISK_FROM_IMAGE ? &local : &ephemeral,
                               name_of(instance));
        }
    }
    if (local.n + ephemeral.n == 0 || self->shared_storage) {
        msk_doctor_add(findings, MSK_FINDING_OK, "disks", NULL,
                       local.n + ephemeral.n == 0
                           ? "every instance that is evacuated has its disks on volumes"
                           : "all hosts share the instances' disks, as you say");
        return;
    }
    if (local.n > 0) {
        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "disks",
            "boot such instances from volumes, or set [host_failure] evacuate_local_disk_instances "
            "= false; if all hosts share Nova's disks (Ceph, NFS), say so with --shared-storage",
            "%u instances have a local disk: an evacuation rebuilds them from their image, "
            "and THEIR DATA IS LOST: %s",
            local.n, msk_names_text(&local));
    }
    if (ephemeral.n > 0) {
        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "disks",
            "keep important data on volumes, or set [host_failure] evacuate_local_disk_instances = "
            "false; if all hosts share Nova's disks (Ceph, NFS), say so with --shared-storage",
            "%u instances boot from a volume, but their flavor has an ephemeral disk: an "
            "evacuation "
            "gives them an empty one, and ITS DATA IS LOST: %s",
            ephemeral.n, msk_names_text(&ephemeral));
    }
}

/* ---- room -------------------------------------------------------------------------------- */

/* The failure of one host. */
typedef struct {
    const MskTarget *host; /* (nullable) */
    unsigned first;        /* its verdicts */
    unsigned n;
    unsigned n_moved; /* instances that need a host */
    unsigned n_left;  /* those that find no room */
    int64_t memory_mib;
} Failure;

static Failure
sum_up_host(const GArray *verdicts, unsigned first)
{
    Failure failure = {.host = g_array_index(verdicts, MskVerdict, first).source, .first = first};

    for (unsigned i = first; i < verdicts->len; i++, failure.n++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        if (verdict->source != failure.host) {
            break;
        }
        if (verdict->target != NULL || msk_verdict_lacks_host(verdict)) {
            failure.n_moved++;
            failure.n_left += verdict->reason == MSK_REASON_NO_ROOM ? 1 : 0;
            failure.memory_mib += verdict->instance->needs.of[MSK_AMOUNT_MEMORY_MIB];
        }
    }
    return failure;
}

static void
tell_missing_room(const GArray *verdicts, const Failure *failure, GPtrArray *findings)
{
    const MskTarget *host = failure->host;
    bool only_reserved = host->ways[0] == MSK_WAY_RESERVED && host->ways[1] == MSK_WAY_NONE;
    g_auto(MskNames) names = {0};
    unsigned lacks = 0;

    for (unsigned i = failure->first; i < failure->first + failure->n; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        if (verdict->reason == MSK_REASON_NO_ROOM) {
            msk_names_add_name(&names, name_of(verdict->instance));
            lacks |= verdict->lacks;
        }
    }
    g_autofree char *amounts = msk_amounts_text(lacks);

    msk_doctor_add(
        findings, MSK_FINDING_WARNING, "room",
        only_reserved ? "one reserved host takes them all: add one that has room for "
                        "all, or choose the method rh_priority"
                      : msk_reason_type(MSK_REASON_NO_ROOM)->remedy,
        "segment %s has no room for %u of %u instances of its host %s (%.1f GiB in all): "
        "%s; too little is free: %s",
        host->segment_name, failure->n_left, failure->n_moved, host->name,
        (double) failure->memory_mib / MIB_PER_GIB, msk_names_text(&names),
        lacks != 0 ? amounts : "no host has enough of everything");
}

/* Reports the host that leaves most instances without room, or else the largest. */
static void
tell_room(const MskSegmentForecast *segment, const GArray *verdicts, GHashTable *failures,
          GPtrArray *findings)
{
    Failure worst = {0};

    for (unsigned i = 0; i < segment->hosts->len; i++) {
        const Failure *one = g_hash_table_lookup(failures, g_ptr_array_index(segment->hosts, i));

        if (one != NULL && one->n_moved > 0 &&
            (worst.host == NULL || one->n_left > worst.n_left ||
             (one->n_left == worst.n_left && one->memory_mib > worst.memory_mib))) {
            worst = *one;
        }
    }
    if (worst.host != NULL && worst.n_left > 0) {
        tell_missing_room(verdicts, &worst, findings);
    } else if (segment->awaits_room) {
        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "room",
            "make room or add a host; 'masakari-status instances' says what each one needs",
            "instances of a failed host of segment %s find no other host", segment->name);
    } else if (worst.host != NULL && segment->n_tolerated > 0) {
        msk_doctor_add(
            findings, MSK_FINDING_OK, "room", NULL,
            "segment %s has room for the instances of its largest host %s, %.1f GiB, and "
            "tolerates the failure of %u of its %u hosts",
            segment->name, worst.host->name, (double) worst.memory_mib / MIB_PER_GIB,
            segment->n_tolerated, segment->hosts->len);
    }
}

static void
tell_segments(const MskCloud *cloud, const GArray *verdicts, GPtrArray *findings)
{
    g_autoptr(GPtrArray) segments = msk_forecast_segments(cloud, verdicts);
    g_autoptr(GHashTable) failures = g_hash_table_new_full(NULL, NULL, NULL, g_free);

    for (unsigned i = 0; i < verdicts->len;) {
        Failure failure = sum_up_host(verdicts, i);

        g_hash_table_insert(failures, (void *) (uintptr_t) failure.host,
                            g_memdup2(&failure, sizeof failure));
        i += failure.n;
    }
    for (unsigned i = 0; i < segments->len; i++) {
        tell_room(g_ptr_array_index(segments, i), verdicts, failures, findings);
    }
}

void
msk_doctor_compare_forecast(const MskDoctor *self, GPtrArray *findings)
{
    MskSurvey *survey = self->facts.survey;

    if (self->facts.hypervisors != NULL) {
        msk_nova_add_placement(survey, self->facts.hypervisors);
    }
    g_autoptr(GArray) verdicts = msk_forecast_each_host(&survey->cloud);

    if (self->site->may_rebuild_disks) {
        tell_local_disks(self, verdicts, findings);
    }
    tell_protection(self, verdicts, findings);
    tell_bad_metadata(verdicts, findings);
    if (self->site->has_room_in_survey || self->facts.hypervisors != NULL) {
        tell_segments(&survey->cloud, verdicts, findings);
    }
}
