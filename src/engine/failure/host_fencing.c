/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/host_fencing.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/error.h"
#include "engine/core/answer_log.h"
#include "engine/core/life_check.h"
#include "engine/core/permit.h"
#include "engine/failure/blocklist_watch.h"
#include "engine/host/gates.h"
#include "engine/host/liveness.h"
#include "engine/settings/time_limits.h"
#include "fence/blocklist.h"
#include "fence/device_check.h"
#include "fence/fence_host.h"
#include "fence/fence_survey.h"
#include "store/tables/host_rows.h"

#define LOG_NAME "masakari.engine.fencing"
#include "base/log.h"

#define RELEASE_TIMEOUT_S 6u /* the evacuation waits for that */
#define BUSY_PAUSE_US     MSK_SECONDS(2)

typedef struct {
    MskEvacuation *evacuation;
    MskFenceRequest request;
    MskHostView view;
    MskRecordTime known_proof; /* of the proof that the host had before */
    MskMonoTime checked_at;    /* for signs of life */
    _Atomic bool is_cancelled;
    const MskPowerOffFacts *allowed; /* (nullable) NULL unless it is a power-off */
    _Atomic bool is_held;            /* by the storm gate, or by power_off.h */
    MskFenced result;
} Fencing;

static GPtrArray *
list_host_names(const void *data, GError **error)
{
    const MskRecoveryContext *context = data;
    g_autoptr(GPtrArray) hosts = NULL;

    if (msk_store_host_list(context->store, NULL, NULL, &hosts, error) != MSK_STORE_DONE) {
        return NULL;
    }
    return msk_host_list_names(hosts);
}

/* @ret: (out) (transfer full) (nullable) */
static bool
load_file(const MskRecoveryContext *context, MskFenceFile **ret, GError **error)
{
    const char *path = context->settings->fence_file;
    g_autoptr(GError) reason = NULL;

    *ret = path != NULL ? msk_fence_file_in_force(path, &reason) : NULL;
    if (path != NULL && *ret == NULL) {
        g_propagate_error(error, g_steal_pointer(&reason));
        return false;
    }
    return true;
}

/* @ret_file: (out) (transfer full) (nullable) */
static MskFencePlan *
load_plan(const MskRecoveryContext *context, const MskHost *host, MskFenceFile **ret_file,
          GError **error)
{
    const MskFenceHost wanted = {host->name, host->control_attributes, list_host_names, context};
    MskFencePlan *plan = NULL;

    return load_file(context, ret_file, error) &&
                   msk_fence_file_find(*ret_file, &wanted, &plan, error)
               ? plan
               : NULL;
}

MskFenceDevice *
msk_host_heartbeat_reader(const MskRecoveryContext *context, const MskHost *host, GError **error)
{
    const MskFenceHost wanted = {host->name, host->control_attributes, list_host_names, context};
    g_autoptr(MskFenceFile) file = NULL;
    MskFenceDevice *reader = NULL;

    return load_file(context, &file, error) &&
                   msk_fence_file_find_reader(file, &wanted, &reader, error)
               ? reader
               : NULL;
}

static const MskFenceDevice *
last_device(const MskFencePlan *plan)
{
    return g_ptr_array_index(plan->devices, plan->devices->len - 1);
}

MskFencePlan *
msk_host_fence_plan(const MskRecoveryContext *context, const MskHost *host, bool with_blocklist,
                    GError **error)
{
    g_autoptr(MskFenceFile) file = NULL;
    g_autoptr(MskFencePlan) plan = load_plan(context, host, &file, error);
    g_autoptr(MskFenceDevice) blocklist = plan != NULL ? msk_fence_plan_take_blocklist(plan) : NULL;

    if (blocklist != NULL && with_blocklist) {
        if (plan->devices->len > 0) {
            blocklist->level = MAX(blocklist->level, last_device(plan)->level + 1);
        }
        g_ptr_array_add(plan->devices, g_steal_pointer(&blocklist));
    }
    return plan != NULL && plan->devices->len > 0 &&
                   msk_fence_survey_host(context->store, file, host, plan, error)
               ? g_steal_pointer(&plan)
               : NULL;
}

MskFenceDevice *
msk_host_blocklist(const MskRecoveryContext *context, const MskHost *host, GError **error)
{
    g_autoptr(MskFenceFile) file = NULL;
    g_autoptr(MskFencePlan) plan = load_plan(context, host, &file, error);

    return plan != NULL ? msk_fence_plan_take_blocklist(plan) : NULL;
}

void
msk_distrust_unidentified(MskFencePlan *plan, const MskHostRecord *suspect)
{
    for (unsigned i = 0; i < plan->devices->len; i++) {
        MskFenceDevice *device = g_ptr_array_index(plan->devices, i);

        if (msk_is_unidentified_switch(device) && device->distrust == NULL) {
            g_autofree char *name = msk_fence_device_name(device);

            device->distrust = g_strdup_printf("%s is not identified, and is not used while the "
                                               "fence device of host %s is suspect",
                                               name, suspect->host->name);
        }
    }
}

/* @request: without its plan. */
static MskFencePower
query_power(const MskRecoveryContext *context, const MskHostRecord *record, MskFenceRequest request,
            MskProof *ret_proof, char **ret_said)
{
    const MskHost *host = record->host;
    g_autoptr(GError) error = NULL;
    g_autoptr(MskFencePlan) plan = msk_host_fence_plan(context, host, false, &error);

    *ret_proof = (MskProof){0};
    if (plan == NULL && error == NULL) {
        *ret_said = g_strdup("it has no fence device");
        return MSK_FENCE_POWER_UNKNOWN;
    }
    if (plan != NULL && record->evidence.is_unreported) {
        (void) msk_fence_plan_keep_verified(plan, host->name); /* else they all say why not */
    }
    if (plan != NULL && record->power.victim != NULL) {
        msk_distrust_unidentified(plan, record);
    }
    MskFencePower power = MSK_FENCE_POWER_UNKNOWN;

    if (plan != NULL) {
        request.plan = plan;
        power = msk_fence_query_power(&request, ret_proof, ret_said);
    } else {
        *ret_said = g_strdup(error->message);
    }
    if (power == MSK_FENCE_POWER_UNKNOWN && !msk_is_cancelled(request.cancel_fd)) {
        log_warning("Host %s is missing, and its fence devices do not say whether it is off: %s",
                    host->name, *ret_said);
    }
    return power;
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

typedef struct {
    MskAnswerLog *log;
    const MskHost *host;
    int cancel_fd;
} Asked;

bool
msk_is_cancelled(int cancel_fd)
{
    return cancel_fd >= 0 && poll(&(struct pollfd){.fd = cancel_fd, .events = POLLIN}, 1, 0) > 0;
}

static void
note_answer(const MskFenceDevice *device, MskDeviceWord word, const char *failure, int64_t took_us,
            void *data)
{
    const Asked *self = data;

    /* An agent that was killed says nothing about its device. */
    if (!msk_is_cancelled(self->cancel_fd)) {
        msk_answer_log_add(self->log, self->host->uuid, device, word, failure, took_us);
    }
}

static void
note_answer_of_fencing(const MskFenceDevice *device, MskDeviceWord word, const char *failure,
                       int64_t took_us, void *data)
{
    Fencing *self = data;
    const MskRecovery *recovery = self->evacuation->recovery;

    note_answer(device, word, failure, took_us,
                &(Asked){recovery->context->answers, recovery->host, self->request.cancel_fd});
    if (word == MSK_SAID_ON && !g_str_equal(device->agent, MSK_BLOCKLIST_AGENT)) {
        self->result.has_power = true;
    }
}

static void
run_agents(void *data, G_GNUC_UNUSED unsigned i)
{
    Fencing *self = data;
    MskRecovery *recovery = self->evacuation->recovery;
    MskFenced *result = &self->result;
    g_autoptr(GError) error = NULL;

    if (!msk_act_fence(recovery, &self->request, &result->proof, &error)) {
        result->proof = (MskProof){0};
        result->failure = error->code != MSK_ERROR_CONFLICT ? g_strdup(error->message) : NULL;
    }
    result->ended_at.mono_us = msk_now_us();
}

/* An agent can hang for minutes, and the next one must not fence a host that has lived since. */
static void
check_life_when_due(Fencing *self)
{
    MskRecovery *recovery = self->evacuation->recovery;
    MskLifeCheck unused = {0};

    if (msk_now_us() - self->checked_at.mono_us >= MSK_FENCE_AGAIN_US &&
        self->view.status != NULL &&
        !msk_is_later(self->view.status->evidence.fresh_until, self->view.now)) {
        (void) msk_check_life(recovery->context, &recovery->ref, recovery->host,
                              &self->evacuation->settings, MSK_GATE_POLL_US, &self->view, &unused,
                              NULL); /* else the next check finds it */
        self->checked_at = (MskMonoTime){msk_now_us()};
    }
}

/* The BMC may be behind the switch that has failed. While its agent waits, further hosts are found
 * missing, and then the outlet of the next level must stay on. */
static bool
has_to_wait_now(const Fencing *self)
{
    g_autoptr(GPtrArray) others = NULL;

    if (self->allowed == NULL ||
        msk_host_table_list_lost(self->evacuation->recovery->context->hosts, &others, NULL) !=
            MSK_STORE_DONE) {
        return false; /* the permit needs the database too */
    }
    MskPowerOffFacts facts = *self->allowed;

    facts.others = others;
    facts.now = self->view.now;
    g_auto(MskGateAnswer) answer = msk_judge_power_off(&facts);

    return answer.position != MSK_GATE_NEEDS_FENCING;
}

static bool
has_been_found_isolated(const Fencing *self)
{
    const MskHostRecord *now = self->view.status;

    return self->allowed != NULL && now->wish.fence == MSK_FENCE_BY_RULES &&
           msk_is_later(now->evidence.isolated_at, self->allowed->host->evidence.isolated_at);
}

/* The query that had begun before the agents has ended: with a proof, or because no device answers.
 * Proof can come from elsewhere too. */
static bool
is_overtaken(const Fencing *self)
{
    const MskHostRecord *now = self->view.status;

    return msk_is_later(now->evidence.proof_at, self->known_proof) ||
           (self->allowed != NULL && msk_spares_unreachable_devices(now) &&
            !msk_spares_unreachable_devices(self->allowed->host));
}

/* A storm does not end an agent that is running, because the host may be off by now, and its
 * instances need that proof. */
static void
hold_further_devices(Fencing *self)
{
    const MskGateFacts facts = {.settings = &self->evacuation->settings,
                                .view = &self->view,
                                .proof = msk_host_valid_proof(self->view.status, self->view.now),
                                .beat = self->allowed != NULL ? self->allowed->beat : (MskBeat){0}};

    self->is_held =
        msk_is_held_by_storm(&facts) || has_been_found_isolated(self) || has_to_wait_now(self);
}

static bool
is_permitted(const Fencing *self)
{
    return msk_evacuation_rule(self->evacuation, &self->view, MSK_FOR_FENCING).kind == MSK_ALLOWED;
}

static void
cancel_if_pointless(void *data)
{
    Fencing *self = data;
    MskEvacuation *evacuation = self->evacuation;
    const MskHostView *view = &self->view;

    check_life_when_due(self);
    (void) msk_host_table_view(evacuation->recovery->context->hosts, evacuation->recovery->host,
                               &evacuation->settings, &self->view, NULL); /* else the last counts */
    if (msk_recovery_is_stopped(evacuation->recovery) ||
        (view->now.us != 0 && (!is_permitted(self) || is_overtaken(self)))) {
        self->is_cancelled = true;
        (void) eventfd_write(self->request.cancel_fd, 1); /* else the agent runs to its limit */
    } else if (view->status != NULL) {
        hold_further_devices(self);
    }
}

void
msk_fenced_clear(MskFenced *self)
{
    g_clear_pointer(&self->failure, g_free);
    g_clear_pointer(&self->cut_off, g_free);
}

/* Runs the agents on another thread, and watches the record meanwhile. */
static MskFenced
supervise(Fencing self, const MskHostRecord *record, const MskFencePlan *plan)
{
    MskRecovery *recovery = self.evacuation->recovery;
    bool may_run = !g_str_equal(last_device(plan)->agent, MSK_BLOCKLIST_AGENT);

    self.known_proof = record->evidence.proof_at;
    self.result.ended_at = self.checked_at = (MskMonoTime){msk_now_us()};
    if (!may_run &&
        (!msk_recovery_change(recovery, msk_note_blocking, &may_run, NULL) || !may_run)) {
        return self.result;
    }
    self.request = (MskFenceRequest){
        .plan = plan,
        .host = self.evacuation->host,
        .agents_dir = recovery->context->settings->fence_agents_dir,
        .cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
        .is_held = &self.is_held,
        .wait = wait_for_next_run,
        .log = log_line,
        .answered = note_answer_of_fencing,
        .answered_data = &self,
        .data = &self,
        .ret_cut_off = &self.result.cut_off,
        .ret_switched = &self.result.switched,
    };
    msk_recovery_each(recovery, 1, NULL, run_agents, cancel_if_pointless, &self);
    if (self.is_cancelled || self.result.proof.kind != MSK_PROOF_NONE) {
        g_clear_pointer(&self.result.failure, g_free);
    }
    (void) close(self.request.cancel_fd); /* nothing is lost by a failure */
    msk_host_view_clear(&self.view);
    return self.result;
}

MskFenced
msk_host_fence(MskEvacuation *evacuation, const MskPowerOffFacts *facts)
{
    return supervise((Fencing){.evacuation = evacuation, .allowed = facts}, facts->host,
                     facts->devices);
}

/* A host that is only rebooting would find itself on the blocklist. */
void
msk_host_release_locks(MskEvacuation *evacuation)
{
    MskRecovery *recovery = evacuation->recovery;
    g_autoptr(MskFenceDevice) device = msk_host_blocklist(recovery->context, recovery->host, NULL);
    g_auto(MskHostView) view = {0};

    if (device == NULL || !msk_evacuation_read_view(evacuation, &view) || view.status == NULL) {
        return;
    }
    MskProof proof = msk_host_proof(view.status);
    g_autoptr(MskFencePlan) plan = msk_fence_plan_new();

    if (!msk_proof_stays_off(&proof) ||
        msk_age_us(view.status->evacuating_at, view.now) >= MSK_CEPH_WATCH_US) {
        return;
    }
    device->timeout_s = MIN(device->timeout_s, RELEASE_TIMEOUT_S);
    g_ptr_array_add(plan->devices, g_steal_pointer(&device));
    g_auto(MskFenced) fenced = supervise((Fencing){.evacuation = evacuation}, view.status, plan);

    if (fenced.proof.kind != MSK_PROOF_NONE) {
        msk_recovery_event(recovery, MSK_EVENT_HOST_BLOCKED, NULL);
    } else if (fenced.failure != NULL) {
        log_warning("Notification %s: the locks of host %s in Ceph were not released, so its "
                    "instances may wait for them for 30 s: %s",
                    recovery->ref.notification_uuid, evacuation->host, fenced.failure);
    }
}

static bool
sleep_between_queries(int64_t delay_us, void *asked)
{
    GMutex lock = {0};
    GCond never = {0};

    g_mutex_lock(&lock);
    (void) msk_task_wait(&never, &lock, msk_now_us() + delay_us); /* nobody wakes it */
    g_mutex_unlock(&lock);
    return asked == NULL || !msk_is_cancelled(((const Asked *) asked)->cancel_fd);
}

MskFencePower
msk_host_query_power(const MskRecoveryContext *context, const MskHostRecord *record, int cancel_fd,
                     MskProof *ret_proof, char **ret_said)
{
    Asked asked = {context->answers, record->host, cancel_fd};
    const MskFenceRequest request = {.host = record->host->name,
                                     .agents_dir = context->settings->fence_agents_dir,
                                     .cancel_fd = cancel_fd,
                                     .wait = sleep_between_queries,
                                     .data = &asked,
                                     .answered = note_answer,
                                     .answered_data = &asked};

    return query_power(context, record, request, ret_proof, ret_said);
}

/* An outlet that is on says nothing beside a BMC, which may have switched the host off. */
static const MskFenceDevice *
find_witness(const MskFencePlan *plan)
{
    const MskFenceDevice *found = NULL;
    unsigned n_switches = 0;

    for (unsigned i = 0; i < plan->devices->len; i++) {
        const MskFenceDevice *device = g_ptr_array_index(plan->devices, i);

        if (msk_fence_agent_is_bmc(device->agent)) {
            return device;
        }
        if (msk_fence_agent_proves(device->agent) == MSK_PROOF_POWERED_OFF) {
            found = device;
            n_switches++;
        }
    }
    return n_switches == 1 ? found : NULL;
}

/* If the database fails, the device counts as one that has never answered. */
static MskLastPower
last_power_of(const MskRecoveryContext *context, const MskHost *host, const MskFenceDevice *device)
{
    g_autofree char *name = msk_fence_device_name(device);
    MskLastPower last = {0};

    return msk_store_last_power(context->store, host->uuid, name, &last, NULL) == MSK_STORE_DONE
               ? last
               : (MskLastPower){0};
}

static MskFenceResult
query_within(const MskRecoveryContext *context, const MskFenceDevice *witness, unsigned timeout_s,
             char **ret_said)
{
    g_autoptr(MskFenceDevice) device = msk_fence_device_copy(witness);
    const MskFenceAgentRun run = {.directory = context->settings->fence_agents_dir,
                                  .device = device,
                                  .verb = MSK_FENCE_VERB_STATUS,
                                  .cancel_fd = -1};

    device->timeout_s = MIN(device->timeout_s, timeout_s);
    return msk_fence_agent_run(&run, ret_said);
}

/* Many BMCs serve one session at a time, and an engine may be querying this one right now. */
MskFenceResult
msk_host_query_witness(const MskRecoveryContext *context, const MskHost *host,
                       const MskFenceDevice *witness, char **ret_said)
{
    MskLastPower before = last_power_of(context, host, witness);
    unsigned timeout_s = msk_fence_patience_s(before.usual_us, MSK_CONFIRM_QUERY_S);
    MskFenceResult result = query_within(context, witness, timeout_s, ret_said);

    if (result == MSK_FENCE_ERROR && before.word != MSK_SAID_NOTHING &&
        sleep_between_queries(BUSY_PAUSE_US, NULL)) {
        g_free(*ret_said);
        result = query_within(context, witness, timeout_s, ret_said);
    }
    if (result == MSK_FENCE_DONE || result == MSK_FENCE_IS_OFF) {
        return result;
    }
    MskLastPower after = last_power_of(context, host, witness);

    return after.word == MSK_SAID_ON && msk_is_later(after.at, before.at) ? MSK_FENCE_DONE : result;
}

char *
msk_host_contradict_off(const MskRecoveryContext *context, const MskHost *host)
{
    /* A file that cannot be used contradicts nothing, and is a finding. */
    g_autoptr(MskFencePlan) plan = msk_host_fence_plan(context, host, false, NULL);
    const MskFenceDevice *witness = plan != NULL ? find_witness(plan) : NULL;

    if (witness == NULL || witness->distrust != NULL) {
        return NULL;
    }
    unsigned timeout_s =
        msk_fence_patience_s(last_power_of(context, host, witness).usual_us, MSK_COMPARE_PROOF_S);
    g_autofree char *said = NULL;

    if (query_within(context, witness, timeout_s, &said) != MSK_FENCE_DONE) {
        return NULL;
    }
    g_autofree char *name = msk_fence_device_name(witness);

    return g_strdup_printf("%s says that its power is on", name);
}

/* An outlet stays on when its host is switched off, so it counts only if there is nothing else. */
MskFenceDevice *
msk_find_power_witness(const MskFencePlan *plan)
{
    MskFenceDevice *last = NULL;
    unsigned n_switches = 0;

    for (unsigned i = 0; i < plan->devices->len; i++) {
        MskFenceDevice *device = g_ptr_array_index(plan->devices, i);

        if (msk_fence_agent_is_bmc(device->agent) && device->trust != MSK_DEVICE_UNVERIFIED &&
            device->distrust == NULL) {
            return device;
        }
        if (msk_fence_agent_proves(device->agent) == MSK_PROOF_POWERED_OFF) {
            last = device;
            n_switches++;
        }
    }
    return n_switches == 1 && last->distrust == NULL ? last : NULL;
}

bool
msk_host_witness_says_on(const MskRecoveryContext *context, const MskHost *host)
{
    g_autoptr(MskFencePlan) plan = msk_host_fence_plan(context, host, false, NULL); /* as above */
    const MskFenceDevice *witness = plan != NULL ? msk_find_power_witness(plan) : NULL;
    g_autofree char *said = NULL;

    return witness != NULL &&
           msk_host_query_witness(context, host, witness, &said) == MSK_FENCE_DONE;
}
