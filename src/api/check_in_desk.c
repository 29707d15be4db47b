/* SPDX-License-Identifier: Apache-2.0 */
#include "api/check_in_desk.h"

#include <pthread.h>

#include "base/task.h"
#include "base/worker.h"
#include "system/machine.h"

#define LOG_NAME "masakari.api"
#include "base/log.h"

enum {
    TICK_MS = 1000,
    LAST_WRITE_MS = 2000,
    RETRY_S = 5,
    /* Also the wait after a start, in which senders that are still there check in again. */
    EXPIRY_S = 120,
    MAX_WRITERS = 4,
    MAX_WAITING = 200, /* each keeps a connection, and notifications need some too */
    MAX_WAIT_S = 5,
};

struct MskCheckInDesk {
    MskStore *store;
    MskStampBatch *stamps;
    MskKnownSenders *known;
    MskAccessNotes *notes;
    MskWorker *worker;

    pthread_mutex_t mutex;
    pthread_cond_t left;
    unsigned n_writers;
    unsigned n_waiting;

    /* Of the main loop. */
    char *name; /* NULL until it is open */
    MskMachine machine;
    const MskApiTls *tls; /* (nullable) */
    int64_t counter;
    int64_t certificate_end_us;
    int64_t check_in_mono_us;
    int64_t expiry_mono_us;
    unsigned timer;
    bool has_new_notes;
    bool is_writing;
    bool is_failing;
};

/* What the worker does in one tick. */
typedef struct {
    MskCheckInDesk *desk; /* for the main loop only */
    MskStore *store;
    MskStampBatch *stamps;
    MskKnownSenders *known;
    MskCheckIn *own; /* (nullable) */
    bool removes_expired;
    GError *error;
} Job;

static void
free_job(void *data)
{
    Job *self = data;

    msk_check_in_free(self->own);
    g_clear_error(&self->error);
    g_free(self);
}

static void
run_job(void *data)
{
    Job *self = data;
    bool done = true;

    if (self->own != NULL) {
        self->own->clock.wall_us = g_get_real_time();
        done = msk_store_check_in(self->store, self->own, self->stamps, NULL, &self->error) ==
               MSK_STORE_DONE;
    }
    done =
        done && msk_store_stamps_write(self->store, self->stamps, &self->error) == MSK_STORE_DONE;
    /* Also after a failure, so that the monitors do not go on being told that all is well. */
    done = msk_store_known_senders_verify(self->store, self->known, done ? &self->error : NULL) ==
               MSK_STORE_DONE &&
           done;
    if (done && self->removes_expired &&
        msk_store_senders_expire(self->store, &self->error) != MSK_STORE_DONE) {
        g_prefix_error(&self->error, "removing expired monitors: ");
    }
}

static void
on_job_done(void *data)
{
    Job *job = data;
    MskCheckInDesk *self = job->desk;
    int64_t now_mono_us = g_get_monotonic_time();

    if (job->error != NULL) {
        if (!self->is_failing) {
            log_warning("check-ins cannot be stored, so all monitors will seem silent: %s",
                        job->error->message);
        }
        self->check_in_mono_us = now_mono_us + (int64_t) RETRY_S * G_USEC_PER_SEC;
        self->expiry_mono_us = now_mono_us + (int64_t) EXPIRY_S * G_USEC_PER_SEC;
    } else if (self->is_failing) {
        log_info("check-ins are stored again");
    }
    self->is_failing = job->error != NULL;
    self->is_writing = false;
    free_job(job);
}

static MskCheckIn *
describe_self(MskCheckInDesk *self, bool has_changed, bool is_stopped)
{
    MskCheckIn *own =
        msk_check_in_new(MSK_SENDER_API, self->name, self->machine.id, self->machine.boot);
    int64_t end_us =
        self->tls != NULL ? msk_tls_credentials_expiry_us(msk_api_tls_credentials(self->tls)) : 0;

    if (self->counter == 0 || has_changed || end_us != self->certificate_end_us) {
        self->counter = MAX(self->counter + 1, msk_now_us());
        self->certificate_end_us = end_us;
    }
    if (self->tls != NULL) {
        g_autofree char *name =
            g_strconcat("the TLS certificate in ", msk_api_tls_cert_file(self->tls), NULL);

        msk_check_in_add_certificate(own, name, (MskWallTime){end_us});
    }
    msk_access_notes_describe(self->notes, own);
    own->machine_name = g_strdup(self->machine.name);
    own->version = g_strdup(MSK_VERSION);
    own->counter = self->counter;
    own->is_stopped = is_stopped;
    return own;
}

/* @own: (transfer full) (nullable) */
static void
push_job(MskCheckInDesk *self, MskCheckIn *own, bool removes_expired, MskWorkFunc done)
{
    Job *job = g_new0(Job, 1);

    *job = (Job){self, self->store, self->stamps, self->known, own, removes_expired, NULL};
    self->is_writing = true;
    msk_worker_push(self->worker, run_job, done, free_job, job);
}

static gboolean
on_tick(void *data)
{
    MskCheckInDesk *self = data;
    int64_t now_mono_us = g_get_monotonic_time();

    self->has_new_notes |= msk_access_notes_review(self->notes, now_mono_us);
    bool checks_in =
        now_mono_us >= self->check_in_mono_us || (self->has_new_notes && !self->is_failing);
    bool removes_expired = checks_in && now_mono_us >= self->expiry_mono_us;

    if (self->is_writing || (!checks_in && msk_stamp_batch_is_empty(self->stamps))) {
        return G_SOURCE_CONTINUE;
    }
    if (checks_in) {
        self->check_in_mono_us =
            now_mono_us + (int64_t) (MSK_CHECK_IN_OFTEN_S - 1) * G_USEC_PER_SEC;
    }
    if (removes_expired) {
        self->expiry_mono_us = now_mono_us + (int64_t) EXPIRY_S * G_USEC_PER_SEC;
    }
    push_job(self, checks_in ? describe_self(self, self->has_new_notes, false) : NULL,
             removes_expired, on_job_done);
    self->has_new_notes = self->has_new_notes && !checks_in;
    return G_SOURCE_CONTINUE;
}

MskCheckInDesk *
msk_check_in_desk_new(MskStore *store, MskAccessNotes *notes)
{
    MskCheckInDesk *self = g_new0(MskCheckInDesk, 1);
    pthread_condattr_t attributes;

    self->store = store;
    self->notes = notes;
    self->stamps = msk_stamp_batch_new();
    self->known = msk_known_senders_new();
    self->worker = msk_worker_new("check-ins");
    /* None of these fails with such arguments. */
    (void) pthread_mutex_init(&self->mutex, NULL);
    (void) pthread_condattr_init(&attributes);
    (void) pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    (void) pthread_cond_init(&self->left, &attributes);
    (void) pthread_condattr_destroy(&attributes);
    return self;
}

void
msk_check_in_desk_open(MskCheckInDesk *self, const char *name, const MskApiTls *tls)
{
    self->name = g_utf8_make_valid(name, (gssize) MIN(strlen(name), MSK_MAX_NAME_BYTES / 3));
    self->tls = tls;
    msk_machine_read(&self->machine);
    self->expiry_mono_us = g_get_monotonic_time() + (int64_t) EXPIRY_S * G_USEC_PER_SEC;
    self->timer = g_timeout_add(TICK_MS, on_tick, self);
    (void) on_tick(self); /* its result is for the timer */
}

bool
msk_check_in_desk_free(MskCheckInDesk *self)
{
    if (self == NULL) {
        return true;
    }
    g_clear_handle_id(&self->timer, g_source_remove);
    if (self->name != NULL) {
        push_job(self, describe_self(self, true, true), false, NULL);
    }
    bool is_idle = msk_worker_wait(self->worker, LAST_WRITE_MS);

    msk_worker_free(self->worker);
    if (is_idle) {
        msk_stamp_batch_free(self->stamps);
        msk_known_senders_free(self->known);
    }
    (void) pthread_cond_destroy(&self->left); /* nobody waits */
    (void) pthread_mutex_destroy(&self->mutex);
    msk_machine_clear(&self->machine);
    g_free(self->name);
    g_free(self);
    return is_idle;
}

MskStampBatch *
msk_check_in_desk_stamps(const MskCheckInDesk *self)
{
    return self->stamps;
}

MskKnownSenders *
msk_check_in_desk_known(const MskCheckInDesk *self)
{
    return self->known;
}

bool
msk_check_in_desk_enter(MskCheckInDesk *self)
{
    struct timespec until;
    int status = 0;

    (void) clock_gettime(CLOCK_MONOTONIC, &until); /* that clock always exists */
    until.tv_sec += MAX_WAIT_S;
    (void) pthread_mutex_lock(&self->mutex); /* a plain mutex has no errors */
    while (status == 0 && self->n_writers >= MAX_WRITERS && self->n_waiting < MAX_WAITING) {
        self->n_waiting++;
        status = pthread_cond_timedwait(&self->left, &self->mutex, &until);
        self->n_waiting--;
    }
    bool has_turn = self->n_writers < MAX_WRITERS;

    self->n_writers += has_turn ? 1 : 0;
    (void) pthread_mutex_unlock(&self->mutex);
    return has_turn;
}

void
msk_check_in_desk_leave(MskCheckInDesk *self)
{
    (void) pthread_mutex_lock(&self->mutex); /* a plain mutex has no errors */
    self->n_writers--;
    (void) pthread_cond_signal(&self->left);
    (void) pthread_mutex_unlock(&self->mutex);
}
