/* SPDX-License-Identifier: Apache-2.0 */

/* The findings of doctor about recoveries that are held or paused. */

#include "checks/checks.h"

#include "engine/host/gates.h"
#include "engine/host/liveness.h"
#include "checks/host_advice.h"
#include "store/records/host_states.h"
#include "store/records/pauses.h"
#include "store/records/storage_reports.h"

#define MAX_HELD 10 /* hosts that get a finding of their own */

/* @ret_unknown, @ret_warned: (inout) */
static void
note_probes(const MskStorageReport *report, const char *host, MskNames *ret_unknown,
            MskNames *ret_warned)
{
    for (unsigned i = 0; report != NULL && i < report->storages->len; i++) {
        const MskStorage *one = &g_array_index(report->storages, MskStorage, i);

        if (one->health == MSK_STORAGE_UNKNOWN) {
            msk_names_add(ret_unknown, "%s on %s (%s)", one->name, host,
                          one->cause != NULL ? one->cause : "no result yet");
        }
        if (one->warning != NULL) {
            msk_names_add(ret_warned, "%s on %s (%s)", one->name, host, one->warning);
        }
    }
}

static void
check_storages(MskStore *store, GPtrArray *findings)
{
    g_autoptr(GPtrArray) records = NULL;
    g_autoptr(GHashTable) reports = NULL;
    g_auto(MskNames) unknown = {0};
    g_auto(MskNames) warned = {0};

    if (msk_store_host_records(store, NULL, &records, NULL) != MSK_STORE_DONE ||
        msk_store_storage_reports(store, false, &reports, NULL) != MSK_STORE_DONE) {
        return;
    }
    for (unsigned i = 0; i < records->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(records, i);
        g_autofree char *text = msk_host_storage_text(status);

        if (text != NULL) {
            msk_doctor_add(
                findings,
                status->storage.blocked_at.us != 0 ? MSK_FINDING_WARNING : MSK_FINDING_PROBLEM,
                "storage", "see 'masakari-status hosts'", "%s: %s", status->host->name, text);
        }
        note_probes(g_hash_table_lookup(reports, status->host->uuid), status->host->name, &unknown,
                    &warned);
    }
    if (unknown.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "storage",
                       "check [storage] in the configuration of the instance monitor",
                       "these probes cannot detect an outage: %s", msk_names_text(&unknown));
    }
    if (warned.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "storage", NULL,
                       "evacuated instances may not start: %s", msk_names_text(&warned));
    }
}

static void
check_instance_storages(MskStore *store, GPtrArray *findings)
{
    g_autoptr(GPtrArray) down = NULL;
    g_auto(MskNames) failed = {0};

    if (msk_store_down_list(store, NULL, &down, NULL) != MSK_STORE_DONE) {
        return;
    }
    for (unsigned i = 0; i < down->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(down, i);

        if (record->state == MSK_DOWN_STORAGE_FAILED) {
            msk_names_add_name(&failed, record->uuid);
        }
    }
    if (failed.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_PROBLEM, "recoveries",
                       "repair the storage; 'masakari-status hosts' shows their hosts",
                       "instances are down because their storage has failed: %s",
                       msk_names_text(&failed));
    }
}

void
msk_doctor_recoveries(MskStore *store, MskDoctorFacts *facts, GPtrArray *findings)
{
    g_auto(MskHostOverview) overview = {0};
    g_auto(MskNames) others = {0};
    g_auto(MskNames) missing = {0};
    unsigned n_held = 0;

    if (msk_store_host_overview(store, &overview, NULL) != MSK_STORE_DONE) {
        return; /* the check of the database tells of that */
    }
    facts->troubled = g_ptr_array_ref(overview.troubled);
    check_storages(store, findings);
    check_instance_storages(store, findings);
    for (unsigned i = 0; i < overview.pauses->len; i++) {
        const MskPause *pause = g_ptr_array_index(overview.pauses, i);
        g_autofree char *scope = msk_pause_scope(pause);
        g_autofree char *end = msk_pause_end(pause);
        g_autofree char *command = msk_resume_command(pause);
        g_autofree char *remedy =
            g_strconcat("when the planned work is done, run: ", command, NULL);

        msk_doctor_add(findings, MSK_FINDING_WARNING, "recoveries", remedy,
                       "%s has paused the recovery of %s %s", pause->user, scope, end);
    }
    for (unsigned i = 0; i < overview.troubled->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(overview.troubled, i);
        g_auto(MskHostAdvice) advice = msk_host_advise(status, overview.pauses);
        g_autofree char *remedy = msk_host_advice_remedy(&advice);

        if (advice.instances_wait && n_held++ < MAX_HELD) {
            msk_doctor_add(findings, MSK_FINDING_PROBLEM, "recoveries", remedy,
                           "the recovery of host %s is held: %s", status->host->name,
                           advice.waits_for);
        } else if (advice.instances_wait) {
            msk_names_add_name(&others, status->host->name);
        } else if (status->wish.maintenance && status->state != MSK_HOST_DOWN &&
                   !msk_host_is_alive(status)) {
            msk_names_add_name(&missing, status->host->name);
        }
    }
    if (missing.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "recoveries",
                       "start them before you end their maintenance, unless they are to be fenced "
                       "and evacuated",
                       "hosts on maintenance are missing: %s", msk_names_text(&missing));
    }
    if (others.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_PROBLEM, "recoveries", "run: masakari-status hosts",
                       "the recoveries of further hosts are held: %s", msk_names_text(&others));
    }
}
