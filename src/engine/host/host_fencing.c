/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/host_fencing.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include "base/error.h"
#include "engine/core/permit.h"
#include "engine/core/time_limits.h"
#include "fence/fence_file.h"
#include "fence/fence_host.h"
#include "store/tables/host_rows.h"

#define LOG_NAME "masakari.engine.fencing"
#include "base/log.h"

typedef struct {
    MskEvacuation *evacuation;
    MskFenceRequest request;
    MskHostView view;
    MskRecordTime known_proof; /* of the proof that the host had before */
    _Atomic bool is_cancelled;
    MskProof proof;
    GError *error;
} Fencing;

static GPtrArray *
list_host_names(const void *data, GError **error)
{
    const MskRecovery *recovery = data;
    g_autoptr(GPtrArray) hosts = NULL;

    if (msk_store_host_list(recovery->context->store, NULL, NULL, &hosts, error) !=
        MSK_STORE_DONE) {
        return NULL;
    }
    return msk_host_list_names(hosts);
}

MskFencePlan *
msk_host_fence_plan(MskRecovery *recovery, GError **error)
{
    const MskHost *host = recovery->host;
    const MskFenceHost wanted = {host->name, host->control_attributes, list_host_names, recovery};
    MskFencePlan *plan = NULL;

    return msk_fence_file_load(recovery->context->settings->fence_file, &wanted, &plan, error)
               ? plan
               : NULL;
}

static bool
wait_for_next_run(int64_t delay_us, void *data)
{
    Fencing *self = data;
    MskRecovery *recovery = self->evacuation->recovery;
    int64_t until_us = msk_now_us() + delay_us;

    while (!self->is_cancelled && msk_now_us() < until_us &&
           msk_recovery_pause(recovery, MIN(until_us - msk_now_us(), MSK_HOST_TABLE_AGE_US))) {
    }
    return !self->is_cancelled && !msk_recovery_is_stopped(recovery);
}

static void
log_line(bool is_warning, const char *line, void *data)
{
    const Fencing *self = data;

    MSK_LOG_AT(is_warning ? MSK_LOG_WARNING : MSK_LOG_INFO, "Notification %s: %s",
               self->evacuation->recovery->claim->notification->uuid, line);
}

static void
run_agents(void *data, G_GNUC_UNUSED unsigned i)
{
    Fencing *self = data;

    if (!msk_act_fence(self->evacuation->recovery, &self->request, &self->proof, &self->error)) {
        self->proof = (MskProof){0};
    }
}

static void
cancel_if_pointless(void *data)
{
    Fencing *self = data;
    MskEvacuation *evacuation = self->evacuation;
    const MskHostView *view = &self->view;

    (void) msk_host_table_view(evacuation->recovery->context->hosts, evacuation->recovery->host,
                               &evacuation->settings, &self->view, NULL); /* else the last counts */
    if (msk_recovery_is_stopped(evacuation->recovery) ||
        (view->now.us != 0 &&
         (msk_evacuation_rule(evacuation, view, MSK_FOR_FENCING).kind != MSK_ALLOWED ||
          msk_is_later(view->status->evidence.proof_at, self->known_proof)))) {
        self->is_cancelled = true;
        (void) eventfd_write(self->request.cancel_fd, 1); /* else the agent runs to its limit */
    }
}

MskProof
msk_host_fence(MskEvacuation *evacuation, const MskFencePlan *plan, MskRecordTime known_proof,
               char **ret_failure)
{
    Fencing self = {.evacuation = evacuation, .known_proof = known_proof};

    self.request = (MskFenceRequest){
        .plan = plan,
        .host = evacuation->host,
        .agents_dir = evacuation->recovery->context->settings->fence_agents_dir,
        .cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
        .wait = wait_for_next_run,
        .log = log_line,
        .data = &self,
    };
    msk_recovery_each(evacuation->recovery, 1, 1, run_agents, cancel_if_pointless, &self);
    if (self.error != NULL && !self.is_cancelled && self.error->code != MSK_ERROR_CONFLICT) {
        *ret_failure = g_strdup(self.error->message);
    }
    (void) close(self.request.cancel_fd); /* nothing is lost by a failure */
    g_clear_error(&self.error);
    msk_host_view_clear(&self.view);
    return self.proof;
}
