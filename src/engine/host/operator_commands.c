/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/operator_commands.h"

#include <stdarg.h>

#include "base/error.h"
#include "engine/core/time_limits.h"
#include "engine/host/host_backend.h"
#include "engine/host/transitions.h"
#include "store/tables/notification_rows.h"

typedef struct {
    const MskOperator *who;
    GError *refusal;
    MskProof proof;
    bool needs_notification;
} Command;

/* @format: follows "host NAME ". Returns: false. */
static bool G_GNUC_PRINTF(3, 4)
    refuse(const MskHostRecord *status, GError **error, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    g_autofree char *text = g_strdup_vprintf(format, arguments);

    va_end(arguments);
    g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "host %s %s", status->host->name, text);
    return false;
}

static void
say(const MskOperator *self, const MskHostRecord *status, const char *text)
{
    g_autofree char *line = g_strdup_printf("Host %s: %s.", status->host->name, text);

    if (self->say != NULL) {
        self->say(line);
    }
}

static bool
store(const MskHost *host, MskHostChanger changer, Command *command, GError **error)
{
    const MskRecoveryContext *context = command->who->context;
    g_auto(MskHostChanged) changed = {0};
    MskStoreResult result =
        msk_store_host_change(context->store, NULL, host->uuid, changer, command, &changed, error);

    if (result == MSK_STORE_DONE) {
        msk_host_announce(context, &changed);
    } else if (result == MSK_STORE_IN_USE) {
        g_propagate_error(error, g_steal_pointer(&command->refusal));
    } else if (result == MSK_STORE_NOT_FOUND) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "host %s has just been removed by another operator", host->name);
    }
    g_clear_error(&command->refusal);
    return result == MSK_STORE_DONE;
}

/* Begins a transaction of a command, which may run more than once. */
static GError **
begin(MskHostChange *change, Command *command)
{
    change->user = command->who->user;
    g_clear_error(&command->refusal);
    return &command->refusal;
}

static void
sleep_for(int64_t duration_us)
{
    GMutex lock = {0};
    GCond never = {0};

    g_mutex_lock(&lock);
    (void) msk_task_wait(&never, &lock, msk_now_us() + duration_us); /* nobody wakes it */
    g_mutex_unlock(&lock);
}

static MskLife
read_life(const MskOperator *self, const MskHostRecord *status)
{
    return self->context->host_backend->liveness(self->context, status->host->name, 0);
}

/* Returns: whether a sign of life comes within the backend's interval. */
static bool
wait_for_sign(const MskOperator *self, const MskHostRecord *status, int64_t since_us, MskLife *life)
{
    int64_t until_us = since_us + self->context->host_backend->heartbeat_us;

    if (life->alive_after_us < since_us && msk_now_us() < until_us) {
        say(self, status, "watching for a heartbeat of its nova-compute");
    }
    while (life->alive_after_us < since_us && (msk_now_us() < until_us || life->is_undecided)) {
        sleep_for(MSK_MOVE_POLL_US);
        *life = read_life(self, status);
    }
    return life->alive_after_us >= since_us;
}

/* ---- confirm-off ------------------------------------------------------------------------- */

static bool
can_be_confirmed(const MskHostRecord *status, int64_t now_us, GError **error)
{
    MskProof proof = msk_host_proof(status);

    if (status->state == MSK_HOST_MAINTENANCE) {
        return refuse(status, error,
                      "is on maintenance, so it is not recovered. To have it evacuated, end that "
                      "first with 'masakari-manage host maintenance'");
    }
    if (status->state == MSK_HOST_DOWN) {
        return refuse(status, error, "is down and has been evacuated; there is nothing to confirm");
    }
    if (status->host->segment != NULL && !status->host->segment->enabled) {
        return refuse(status, error, "is not recovered, as its segment %s is disabled",
                      status->host->segment->name);
    }
    if (msk_host_state_is_failed(status->state) && proof.kind == MSK_PROOF_CONFIRMED &&
        msk_proof_holds(&proof, status->alive_us, now_us) && msk_proof_is_fresh(&proof, now_us)) {
        return refuse(status, error,
                      "was already confirmed off by %s; 'masakari-status hosts' shows its recovery",
                      proof.source);
    }
    return true;
}

bool
msk_check_confirm_off(const MskOperator *self, const MskHostRecord *status, GError **error)
{
    int64_t since_us = msk_now_us();

    if (!can_be_confirmed(status, g_get_real_time(), error)) {
        return false;
    }
    MskLife life = read_life(self, status);

    if (life.verdict == MSK_LIFE_UNREACHABLE || life.verdict == MSK_LIFE_NO_SERVICE) {
        g_autofree char *text = g_strconcat("cannot check for signs of life: ", life.reason, NULL);

        say(self, status, text);
        return true;
    }
    /* Nova shows a dead host up for a minute, and a living one down while it is forced down. */
    bool may_be_forced_down = status->host->on_maintenance;

    if ((life.verdict == MSK_LIFE_UP || may_be_forced_down) &&
        wait_for_sign(self, status, since_us, &life)) {
        return refuse(status, error,
                      "shows signs of life, so its instances may be running; nothing was changed. "
                      "Power it off first");
    }
    return true;
}

static bool
store_confirmation(MskHostChange *change, void *data)
{
    Command *command = data;
    MskHostRecord *status = change->status;

    if (!can_be_confirmed(status, change->now_us, begin(change, command))) {
        return false;
    }
    if (!msk_host_state_is_failed(status->state)) {
        (void) msk_host_apply(change, MSK_INPUT_NEEDS_PROOF, "an operator says that it is off");
    }
    command->proof = msk_proof_make(MSK_PROOF_CONFIRMED, change->user, change->now_us);
    command->needs_notification = status->notification_uuid == NULL;
    change->retry_now = status->recovery_status != MSK_NOTIFICATION_RUNNING;
    msk_host_add_proof(status, &command->proof);
    g_ptr_array_add(change->events, msk_event_new(MSK_EVENT_CONFIRMED_OFF, NULL));
    return true;
}

/* As a host monitor would. */
static bool
report(const MskOperator *self, const MskHost *host, const MskProof *proof, GError **error)
{
    g_autoptr(MskNotification) notification = g_new0(MskNotification, 1);
    json_auto_t *payload = json_pack("{s:s, s:s, s:s}", "event", "STOPPED", "cluster_status",
                                     "OFFLINE", "host_status", "NORMAL");

    msk_proof_to_payload(proof, payload);
    notification->type = g_strdup("COMPUTE_HOST");
    notification->payload = json_dumps(payload, 0);
    notification->generated_time_us = proof->when_us;
    MskStoreResult result =
        msk_store_notification_create(self->context->store, host->name, 0, notification, error);

    if (result != MSK_STORE_DONE && result != MSK_STORE_FAILED) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "host %s has just been changed by another operator, and no recovery was "
                    "started; see 'masakari-status hosts'",
                    host->name);
    }
    return result == MSK_STORE_DONE;
}

bool
msk_confirm_off(const MskOperator *self, const MskHost *host, GError **error)
{
    Command command = {.who = self};

    return store(host, store_confirmation, &command, error) &&
           (!command.needs_notification || report(self, host, &command.proof, error));
}

/* ---- release ----------------------------------------------------------------------------- */

bool
msk_check_release(const MskHostRecord *status, GError **error)
{
    if (status->state != MSK_HOST_SUSPECT) {
        return refuse(status, error,
                      "is in state %s, and only a suspect host can be held by the storm, storage "
                      "and rate gates; 'masakari-status hosts' shows what it waits for",
                      msk_host_state_name(status->state));
    }
    return status->release != MSK_RELEASE_GRANTED ||
           refuse(status, error,
                  "was already released; 'masakari-status hosts' shows what it waits for");
}

static bool
store_release(MskHostChange *change, void *data)
{
    if (!msk_check_release(change->status, begin(change, data))) {
        return false;
    }
    change->status->release = MSK_RELEASE_GRANTED;
    change->retry_now = change->status->recovery_status != MSK_NOTIFICATION_RUNNING;
    g_ptr_array_add(change->events, msk_event_new(MSK_EVENT_RELEASED, NULL));
    return true;
}

bool
msk_release(const MskOperator *self, const MskHost *host, GError **error)
{
    return store(host, store_release, &(Command){.who = self}, error);
}

/* ---- return ------------------------------------------------------------------------------ */

static bool
can_return(const MskHostRecord *status, GError **error)
{
    if (status->state == MSK_HOST_IN_SERVICE) {
        return refuse(status, error, "is already in service; nothing was changed");
    }
    return status->recovery_status != MSK_NOTIFICATION_RUNNING ||
           refuse(status, error,
                  "is being recovered. Wait for that to end, or run: masakari-manage recovery "
                  "cancel %s",
                  status->notification_uuid);
}

static bool
store_sign_of_life(MskHostChange *change, void *data)
{
    if (!can_return(change->status, begin(change, data))) {
        return false;
    }
    change->status->alive_us = change->now_us;
    (void) msk_host_apply(change, MSK_INPUT_ALIVE, "it gives signs of life"); /* or it was known */
    return true;
}

static bool
store_return(MskHostChange *change, void *data)
{
    GError **refusal = begin(change, data);
    g_autofree char *cause = g_strconcat(change->user, " took it back", NULL);

    return can_return(change->status, refusal) &&
           (msk_host_apply(change, MSK_INPUT_RESTORED, cause) ||
            refuse(change->status, refusal, "has failed again; see 'masakari-status hosts'"));
}

static bool
restore(const MskOperator *self, const MskHostRecord *status, GError **error)
{
    const MskJob job = {.context = self->context};
    const MskRestoreRequest request = {.status = status, .job = &job, .by_operator = true};
    int64_t deadline_us = msk_now_us() + MSK_RESTORE_US;
    g_autofree char *said = NULL;

    for (;;) {
        g_autofree char *text = NULL;
        MskRestore result = self->context->host_backend->restore(&request, &text);

        if (result == MSK_RESTORE_DONE) {
            return true;
        }
        if (result == MSK_RESTORE_REFUSED || msk_now_us() > deadline_us) {
            return refuse(status, error,
                          "is not back in service yet: %s. Then run this command again", text);
        }
        if (g_strcmp0(said, text) != 0) {
            g_autofree char *line =
                g_strconcat(result == MSK_RESTORE_WAITING ? "waiting, as " : "", text, NULL);

            say(self, status, line);
            g_free(said);
            said = g_steal_pointer(&text);
        }
        sleep_for(result == MSK_RESTORE_WAITING ? MSK_GATE_POLL_US : 0);
    }
}

bool
msk_return_host(const MskOperator *self, const MskHostRecord *status, GError **error)
{
    Command command = {.who = self};
    int64_t since_us = msk_now_us();

    if (!can_return(status, error)) {
        return false;
    }
    MskLife life = read_life(self, status);
    bool is_up = life.verdict == MSK_LIFE_UP && !msk_host_state_is_failed(status->state);

    if (!is_up && !wait_for_sign(self, status, since_us, &life)) {
        return refuse(status, error,
                      "shows no sign of life: %s. Start the host%s, then run this command again",
                      life.verdict == MSK_LIFE_UP ? "no heartbeat has come" : life.reason,
                      self->context->host_backend->has_services ? " and its nova-compute" : "");
    }
    if (!store(status->host, store_sign_of_life, &command, error)) {
        return false;
    }
    /* A false alarm has ended with that. */
    bool is_back = (status->state == MSK_HOST_SUSPECT || status->state == MSK_HOST_FENCING) &&
                   status->state_if_alive == MSK_HOST_IN_SERVICE;

    return is_back ||
           (restore(self, status, error) && store(status->host, store_return, &command, error));
}
