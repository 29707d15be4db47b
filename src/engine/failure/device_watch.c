/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/device_watch.h"

#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/core/answer_log.h"
#include "engine/core/host_backend.h"
#include "engine/host/silence.h"
#include "engine/settings/time_limits.h"
#include "fence/agent_options.h"
#include "fence/bmc_uuid.h"
#include "fence/device_check.h"
#include "fence/fence_agent.h"
#include "fence/fence_survey.h"
#include "fence/identity.h"
#include "store/records/host_devices.h"
#include "store/records/host_states.h"
#include "store/tables/host_rows.h"

#define LOG_NAME "masakari.engine.fencing"
#include "base/log.h"

#define KEY           "fence devices"
#define MAX_DOUBLINGS 16u

struct MskDeviceWatch {
    int64_t began_us;
    int stop_fd; /* -1: an agent runs to its time limit */
    /* Of the job. */
    MskFenceFile *file; /* (nullable) the version in force */
    char *file_error;   /* (nullable) as it was logged */
    GHashTable *logged; /* set of the messages about the configuration */
    int64_t cleaned_us;
};

MskDeviceWatch *
msk_device_watch_new(void)
{
    MskDeviceWatch *self = g_new0(MskDeviceWatch, 1);

    self->began_us = self->cleaned_us = msk_now_us();
    self->stop_fd = eventfd(0, EFD_CLOEXEC);
    self->logged = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return self;
}

void
msk_device_watch_free(MskDeviceWatch *self)
{
    if (self->stop_fd >= 0) {
        (void) close(self->stop_fd); /* nothing is lost by a failure */
    }
    msk_fence_file_unref(self->file);
    g_hash_table_unref(self->logged);
    g_free(self->file_error);
    g_free(self);
}

void
msk_device_watch_stop(MskDeviceWatch *self)
{
    (void) eventfd_write(self->stop_fd, 1); /* else the engine leaves the job behind */
}

/* ---- the configuration ------------------------------------------------------------------- */

/* Returns: when it was last changed, since the epoch; or 0. */
static int64_t
read_file(MskDeviceWatch *self, const char *path)
{
    g_autoptr(GError) error = NULL;
    struct stat status;

    if (path == NULL) {
        return 0;
    }
    int64_t changed_us = stat(path, &status) == 0
                             ? MSK_SECONDS(status.st_mtim.tv_sec) + status.st_mtim.tv_nsec / 1000
                             : 0;

    msk_fence_file_unref(self->file);
    self->file = msk_fence_file_in_force(path, &error);
    msk_fence_count_invalid_file(error != NULL);
    if (error != NULL && g_strcmp0(error->message, self->file_error) != 0) {
        log_error("%s. %s", error->message,
                  self->file != NULL ? "The last valid version stays in force until the engine "
                                       "stops; it will not start with this one"
                                     : "No host can be fenced until that is corrected");
    } else if (error == NULL && self->file_error != NULL) {
        log_info("[fencing] devices_file %s is valid again", path);
    }
    g_free(self->file_error);
    self->file_error = error != NULL ? g_strdup(error->message) : NULL;
    return changed_us;
}

static bool
is_new(MskDeviceWatch *self, const char *message)
{
    return message != NULL && g_hash_table_add(self->logged, g_strdup(message));
}

static void
log_mistakes(MskDeviceWatch *self, const GPtrArray *hosts, const GPtrArray *survey)
{
    g_autoptr(GPtrArray) names = msk_host_list_names(hosts);
    g_autoptr(GPtrArray) strays =
        self->file != NULL ? msk_fence_file_list_strays(self->file, names) : g_ptr_array_new();

    for (unsigned i = 0; i < strays->len; i++) {
        const char *message = g_ptr_array_index(strays, i);

        if (is_new(self, message)) {
            log_warning("%s; name the section as the host is named in its segment", message);
        }
    }
    for (unsigned i = 0; i < survey->len; i++) {
        const MskHostDevices *one = g_ptr_array_index(survey, i);

        if (is_new(self, one->mistake)) {
            log_error("Host %s cannot be fenced: %s", one->host->name, one->mistake);
        }
        for (unsigned k = 0; one->plan != NULL && k < one->plan->devices->len; k++) {
            const MskFenceDevice *device = g_ptr_array_index(one->plan->devices, k);

            if (is_new(self, device->distrust)) {
                log_error("%s. It is not used until its address is corrected", device->distrust);
            }
        }
    }
}

/* ---- one device -------------------------------------------------------------------------- */

typedef struct {
    const MskJob *job;
    MskDeviceWatch *watch;
    MskAgentOptions *options;
    const MskHostOverview *overview;
    int64_t file_changed_us;
    bool can_identify;
} Round;

/* Returns: whether the host looks alive. @ret_heard_us: (out) it has certainly lived after this
 * time, on msk_now_us(). */
static bool
read_life(const MskJob *job, const MskHost *host, int64_t max_age_us, int64_t *ret_heard_us)
{
    MskLife life = job->context->host_backend->liveness(job->context, host->name, max_age_us);
    MskHostContact contact = {0};

    *ret_heard_us = life.alive_after_us;
    /* The engine logs that the database does not answer. */
    if (msk_store_host_contact(job->context->store, host->uuid, &contact, NULL) == MSK_STORE_DONE &&
        contact.seen_at.us != 0) {
        *ret_heard_us = MAX(*ret_heard_us, msk_now_us() - MSK_SETTLE_US -
                                               msk_age_us(contact.seen_at, contact.now));
    }
    return (life.verdict == MSK_LIFE_UP && life.signs != MSK_SIGNS_STOPPED) ||
           (life.is_forced_down && life.signs == MSK_SIGNS_STEADY) ||
           msk_contact_is_on_time(&contact);
}

static MskFenceResult
query(const Round *self, const MskHost *host, const MskFenceDevice *device, char **ret_failure)
{
    return msk_fence_device_query(device, host->name,
                                  self->job->context->settings->fence_agents_dir,
                                  self->watch->stop_fd, ret_failure);
}

/* The device has just said "off". The host may have died a moment ago, or have been switched on
 * since. But it cannot give a sign of life between two such answers. */
static bool
lives_while_off(const Round *self, const MskHost *host, const MskFenceDevice *device)
{
    int64_t answered_us = msk_now_us();
    int64_t heard_us = 0;
    g_autofree char *failure = NULL;

    while (read_life(self->job, host, MSK_GATE_POLL_US, &heard_us) && heard_us < answered_us &&
           msk_now_us() - answered_us < MSK_PROOF_FRESH_US &&
           msk_job_sleep(self->job, 2 * MSK_GATE_POLL_US)) {
    }
    return heard_us >= answered_us && query(self, host, device, &failure) == MSK_FENCE_IS_OFF;
}

/* Many BMCs cannot tell a UUID, so that is no failure of the check. */
static void
update_uuid(const Round *self, const MskHost *host, MskFenceDevice *device)
{
    g_autoptr(GError) error = NULL;

    if (!self->can_identify || !msk_bmc_can_tell_uuid(device) ||
        msk_bmc_update_uuid(device, self->watch->stop_fd, &error)) {
        return;
    }
    g_autofree char *name = msk_fence_device_name(device);
    g_autofree char *message = g_strdup_printf(
        "%s, a fence device of host %s, does not tell its machine's UUID", name, host->name);

    if (msk_job_sleep(self->job, 0) && is_new(self->watch, message)) {
        log_info("%s: %s", message, error->message);
    }
}

/* Only a power switch says "on" or "off". */
static void
note_answer(const MskRecoveryContext *context, const MskHost *host, const MskFenceDevice *device,
            MskFenceResult result, const char *failure, int64_t took_us)
{
    MskDeviceWord word = result == MSK_FENCE_DONE     ? MSK_SAID_ON
                         : result == MSK_FENCE_IS_OFF ? MSK_SAID_OFF
                                                      : MSK_SAID_NOTHING;

    if (msk_fence_agent_proves(device->agent) == MSK_PROOF_POWERED_OFF &&
        result != MSK_FENCE_NO_STATUS) {
        msk_answer_log_add(context->answers, host->uuid, device, word, failure, took_us);
    }
}

static void
check_device(const Round *self, const MskHostDevices *of, MskFenceDevice *device)
{
    const MskHost *host = of->host;
    bool was_wrong = device->trust == MSK_DEVICE_WRONG_HOST;
    const MskRecoveryContext *context = self->job->context;
    g_autofree char *key = msk_fence_device_key(device);
    g_autofree char *failure = NULL;
    MskDeviceCheck check = {.host_uuid = host->uuid,
                            .device = key,
                            .trust = was_wrong ? MSK_DEVICE_UNVERIFIED : device->trust,
                            .checked_at = device->checked_at,
                            .n_failed = device->n_failed_checks,
                            .bmc_uuid = device->bmc_uuid,
                            .system_uuid = of->system_uuid};
    bool switches_power = msk_fence_agent_proves(device->agent) == MSK_PROOF_POWERED_OFF;
    int64_t unused_us = 0;
    g_autoptr(GError) error = NULL;

    /* The engine logs that the database does not answer, and a later round checks the device. */
    if (msk_store_device_check_begin(context->store, &check, NULL) != MSK_STORE_DONE) {
        return;
    }
    int64_t began_us = msk_now_us();
    MskFenceResult result = query(self, host, device, &failure);
    int64_t took_us = msk_now_us() - began_us;
    g_autofree char *mistake = msk_agent_options_find_mistake(self->options, device, host->name);

    if (switches_power && result == MSK_FENCE_DONE && check.trust != MSK_DEVICE_VERIFIED &&
        read_life(self->job, host, MSK_RETURN_POLL_US, &unused_us)) {
        check.trust = MSK_DEVICE_VERIFIED;
    } else if (switches_power && result == MSK_FENCE_IS_OFF &&
               check.trust != MSK_DEVICE_DISAGREES && lives_while_off(self, host, device)) {
        check.trust = MSK_DEVICE_DISAGREES;
    }
    if (result == MSK_FENCE_DONE || result == MSK_FENCE_IS_OFF) {
        update_uuid(self, host, device);
    }
    if (!msk_job_sleep(self->job, 0)) {
        return; /* the agent was killed */
    }
    note_answer(context, host, device, result, failure, took_us);
    if (failure != NULL && g_strcmp0(failure, device->failure) != 0) {
        log_error("%s; check the device, and its address, user name and password", failure);
    }
    if (mistake != NULL && g_strcmp0(mistake, device->mistake) != 0) {
        log_warning("%s", mistake);
    }
    if (failure == NULL && !was_wrong &&
        (!switches_power || result == MSK_FENCE_NO_STATUS ||
         (result == MSK_FENCE_DONE && check.trust == MSK_DEVICE_VERIFIED))) {
        check.n_failed = 0;
    }
    check.bmc_uuid = device->bmc_uuid;
    check.failure = failure;
    check.mistake = mistake;
    MskStoreResult stored = msk_store_device_check_end(context->store, &check, &error);

    msk_outage_log_add(context->outages, stored, error);
}

/* ---- all devices ------------------------------------------------------------------------- */

/* Returns: (nullable) NULL while the host is at rest. */
static const MskHostRecord *
find_record(const MskHostOverview *overview, const MskHost *host)
{
    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(overview->troubled, i);

        if (g_str_equal(record->host->uuid, host->uuid)) {
            return record;
        }
    }
    return NULL;
}

static bool
is_due(const Round *self, const MskHost *host, const MskFenceDevice *device)
{
    const MskHostOverview *overview = self->overview;
    const MskHostRecord *record = find_record(overview, host);
    int64_t age_us = msk_age_us(device->checked_at, overview->now);
    int64_t pause_us = self->job->context->settings->device_check_us;
    int64_t edit_age_us = MIN(g_get_real_time() - self->file_changed_us,
                              overview->wall.wall_us - host->meta.updated_at_us);

    if (device->trust == MSK_DEVICE_SHARED) {
        return false;
    }
    if (record != NULL && msk_is_later(record->evidence.refuted_at, device->checked_at)) {
        return true; /* it may be the device that has given the false proof */
    }
    /* A host in repair may be unplugged, and the devices of a missing one are in use. */
    if (host->on_maintenance || (record != NULL && !msk_host_is_alive(record))) {
        return false;
    }
    if (device->n_failed_checks > 0) {
        pause_us =
            MIN(pause_us, MSK_CHECK_AGAIN_US << MIN(device->n_failed_checks - 1, MAX_DOUBLINGS));
    } else if (device->trust == MSK_DEVICE_WRONG_HOST) {
        pause_us = MIN(pause_us, MSK_CHECK_AGAIN_US); /* it may be corrected in DNS or at the BMC */
    }
    /* No options are stored, so an edit of the file makes all of its devices due. */
    bool may_have_changed = edit_age_us >= 0 && edit_age_us < age_us;

    return device->checked_at.us == 0 || age_us >= pause_us || may_have_changed ||
           (device->is_outdated && msk_bmc_can_tell_uuid(device));
}

typedef struct {
    const MskHostDevices *of;
    MskFenceDevice *device;
} Due;

static int
oldest_first(const void *a, const void *b)
{
    MskRecordTime left = ((const Due *) a)->device->checked_at;
    MskRecordTime right = ((const Due *) b)->device->checked_at;

    return (int) msk_is_later(left, right) - (int) msk_is_later(right, left);
}

/* A round is kept short, so that the file is read again and a new device comes first.
 * Returns: whether any device was due. */
static bool
check_devices(const Round *self, const GPtrArray *survey)
{
    g_autoptr(GArray) due = g_array_new(FALSE, FALSE, sizeof(Due));
    int64_t until_us = msk_now_us() + MSK_DEVICE_ROUND_US;

    for (unsigned i = 0; i < survey->len; i++) {
        const MskHostDevices *one = g_ptr_array_index(survey, i);

        for (unsigned k = 0; one->plan != NULL && k < one->plan->devices->len; k++) {
            Due next = {one, g_ptr_array_index(one->plan->devices, k)};

            if (is_due(self, one->host, next.device)) {
                g_array_append_val(due, next);
            }
        }
    }
    g_array_sort(due, oldest_first);
    for (unsigned i = 0; i < due->len && msk_now_us() < until_us && msk_job_sleep(self->job, 0);
         i++) {
        check_device(self, g_array_index(due, Due, i).of, g_array_index(due, Due, i).device);
    }
    return due->len > 0;
}

/* Another engine may have another file for a while, so a row is kept for a day. */
static void
forget_removed_devices(const Round *self, const GPtrArray *survey)
{
    MskStore *store = self->job->context->store;
    g_autoptr(GPtrArray) checks = NULL;
    g_autoptr(GHashTable) present = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);

    for (unsigned i = 0; i < survey->len; i++) {
        const MskHostDevices *one = g_ptr_array_index(survey, i);

        for (unsigned k = 0; one->plan != NULL && k < one->plan->devices->len; k++) {
            g_autofree char *key = msk_fence_device_key(g_ptr_array_index(one->plan->devices, k));

            (void) g_hash_table_add(present, g_strconcat(one->host->uuid, key, NULL)); /* a set */
        }
    }
    /* What fails here is done in a later round. */
    MskStoreResult result = msk_store_device_checks(store, NULL, &checks, NULL);

    for (unsigned i = 0; result == MSK_STORE_DONE && i < checks->len; i++) {
        const MskDeviceCheck *check = g_ptr_array_index(checks, i);
        g_autofree char *key = g_strconcat(check->host_uuid, check->device, NULL);

        if (!g_hash_table_contains(present, key) &&
            msk_age_us(check->checked_at, self->overview->now) > G_TIME_SPAN_DAY) {
            result = msk_store_device_check_forget(store, check, NULL);
        }
    }
}

static void
count_devices(const GPtrArray *survey)
{
    unsigned n_ok = 0;
    unsigned n_failed = 0;

    for (unsigned i = 0; i < survey->len; i++) {
        const MskHostDevices *one = g_ptr_array_index(survey, i);

        if (one->host->on_maintenance) {
            continue;
        }
        n_failed += one->mistake != NULL ? 1 : 0;
        for (unsigned k = 0; one->plan != NULL && k < one->plan->devices->len; k++) {
            const MskFenceDevice *device = g_ptr_array_index(one->plan->devices, k);
            bool has_failed = device->failure != NULL || device->distrust != NULL;

            n_failed += has_failed ? 1 : 0;
            n_ok += !has_failed && device->checked_at.us != 0 ? 1 : 0;
        }
    }
    msk_fence_count_devices(n_ok, n_failed);
}

/* What fails here is done in a later round. */
static void
store_for_views(const MskRecoveryContext *context, const GPtrArray *survey)
{
    g_autoptr(GHashTable) stored = NULL;
    g_autoptr(GHashTable) changed = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, g_free);
    g_autoptr(GError) error = NULL;

    if (msk_store_host_devices(context->store, &stored, NULL) != MSK_STORE_DONE) {
        return;
    }
    for (unsigned i = 0; i < survey->len; i++) {
        const MskHostDevices *one = g_ptr_array_index(survey, i);
        const char *before = g_hash_table_lookup(stored, one->host->uuid);

        if (before == NULL && one->plan == NULL) {
            continue;
        }
        json_auto_t *list = msk_host_devices_json(one);
        g_autofree char *text = json_dumps(list, JSON_COMPACT | JSON_ENSURE_ASCII);

        if (g_strcmp0(text, before) != 0) {
            g_hash_table_insert(changed, one->host->uuid, g_steal_pointer(&text));
        }
    }
    if (g_hash_table_size(changed) > 0) {
        MskStoreResult result = msk_store_host_devices_set(context->store, changed, &error);

        msk_outage_log_add(context->outages, result, error);
    }
}

static void
run(const MskJob *job)
{
    MskDeviceWatch *self = job->data;
    const MskEngineSettings *settings = job->context->settings;
    MskStore *store = job->context->store;
    g_auto(MskHostOverview) overview = {0};
    g_autoptr(GPtrArray) hosts = NULL;
    g_autoptr(GPtrArray) survey = NULL;
    g_autoptr(MskAgentOptions) options =
        msk_agent_options_new(settings->fence_agents_dir, self->stop_fd);
    Round round = {job, self, options, &overview, read_file(self, settings->fence_file), false};

    /* The engine logs that the database does not answer. */
    if (msk_store_host_list(store, NULL, NULL, &hosts, NULL) != MSK_STORE_DONE ||
        (survey = msk_fence_survey(store, self->file, hosts, NULL)) == NULL) {
        return;
    }
    log_mistakes(self, hosts, survey);
    store_for_views(job->context, survey);
    /* An engine that starts may have recoveries to take over first. */
    if (settings->device_check_us == 0 ||
        msk_now_us() - self->began_us < MIN(settings->device_check_us, MSK_DEVICE_ROUND_US) ||
        msk_store_host_overview(store, &overview, NULL) != MSK_STORE_DONE) {
        return;
    }
    count_devices(survey);
    round.can_identify = msk_fence_can_identify(survey);
    g_autoptr(GPtrArray) checked =
        check_devices(&round, survey) ? msk_fence_survey(store, self->file, hosts, NULL) : NULL;

    if (checked != NULL) {
        store_for_views(job->context, checked);
    }
    if (msk_now_us() - self->cleaned_us > G_TIME_SPAN_HOUR) {
        forget_removed_devices(&round, survey);
        self->cleaned_us = msk_now_us();
    }
}

void
msk_watch_devices(MskDeviceWatch *self, const MskRecoveryContext *context, MskJobs *jobs)
{
    int64_t check_us = context->settings->device_check_us;

    if ((check_us > 0 || context->settings->fence_file != NULL) &&
        msk_jobs_is_due(jobs, KEY,
                        check_us > 0 ? MIN(check_us, MSK_DEVICE_ROUND_US) : MSK_DEVICE_ROUND_US)) {
        msk_jobs_start(jobs, KEY, run, self, NULL);
    }
}
