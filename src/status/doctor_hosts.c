/* SPDX-License-Identifier: Apache-2.0 */

/* The findings of doctor about recoveries that are held or paused. */

#include "status/doctor.h"

#include "engine/host/gates.h"
#include "engine/host/liveness.h"
#include "status/host_advice.h"
#include "store/records/host_states.h"
#include "store/records/pauses.h"

#define MAX_HELD 10 /* hosts that get a finding of their own */

void
msk_doctor_recoveries(MskStore *store, GPtrArray *findings)
{
    g_auto(MskHostOverview) overview = {0};
    g_auto(MskNames) others = {0};
    g_auto(MskNames) missing = {0};
    unsigned n_held = 0;

    if (msk_store_host_overview(store, &overview, NULL) != MSK_STORE_DONE) {
        return; /* the check of the database tells of that */
    }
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
        g_auto(MskHostAdvice) advice = msk_host_advise(status);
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
