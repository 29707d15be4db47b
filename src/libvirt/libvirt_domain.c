/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/libvirt_domain.h"

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/error.h"
#include "libvirt/libvirt_open.h"

#define LOG_NAME "masakari.io.libvirt"
#include "base/log.h"

#define MAX_LEFT_BEHIND     2u
#define GOOD_BYE_TIMEOUT_MS 500u
#define PROBE_INTERVAL_S    10
#define PROBE_COUNT         2u
#define MAX_METADATA_SIZE   65536u
#define OPEN_TIMEOUTS       4 /* so many call timeouts may pass until a connection is open */
#define GREET_INTERVAL_S    10

/* One daemon. Shared by the callers and the calls left behind; @lock covers what follows it. */
typedef struct {
    atomic_uint refs;
    atomic_bool given_up; /* another one has its URI */
    char *uri;
    pthread_mutex_t lock;
    pthread_cond_t changed; /* a slot became free, or opening ended */
    virConnectPtr conn;     /* (nullable) */
    unsigned generation;    /* of conn, above 0; one more each time it is dropped */
    GHashTable *failed;     /* uuids of domains that the daemon of conn has as failed */
    unsigned in_flight;
    unsigned left_behind; /* of those in flight, but for listings */
    unsigned lists_left_behind;
    bool opening;            /* by one call for all, */
    int64_t opening_mono_us; /* since then */
    unsigned n_given_up;     /* daemons of this URI before this one, since one was connected */
} Daemon;

struct MskLibvirt {
    MskLibvirtOptions options;
    pthread_mutex_t lock;
    GHashTable *daemons; /* uri to Daemon; covered by lock */
};

typedef enum {
    CALL_GET,
    CALL_DESTROY,
    CALL_START,
    CALL_SHUT_DOWN,
    CALL_GET_JOB,
    CALL_ABORT_JOB,
    CALL_PAUSE,
    CALL_RESUME,
    CALL_DEFINE,
    CALL_UNDEFINE,
    CALL_DISCARD_SAVE,
    CALL_SET_AUTOSTART,
    CALL_LIST,
    CALL_GET_NODE,
    CALL_GREET,
    CALL_HANG_UP,
} CallKind;

static const struct {
    const char *verb;  /* what is done to an instance, or to the daemon */
    bool of_daemon;    /* it is about no instance */
    unsigned patience; /* in call timeouts: a daemon may take its time to start or kill a QEMU */
} kinds[] = {
    [CALL_GET] = {"look at", false, 1},
    [CALL_DESTROY] = {"stop", false, 4},
    [CALL_START] = {"start", false, 4},
    [CALL_SHUT_DOWN] = {"shut down", false, 1},
    [CALL_GET_JOB] = {"query the migration of", false, 1},
    [CALL_ABORT_JOB] = {"abort the migration of", false, 1},
    [CALL_PAUSE] = {"pause", false, 1},
    [CALL_RESUME] = {"resume", false, 1},
    [CALL_DEFINE] = {"define", false, 1},
    [CALL_UNDEFINE] = {"undefine", false, 1},
    [CALL_DISCARD_SAVE] = {"remove the managed save image of", false, 1},
    [CALL_SET_AUTOSTART] = {"change the autostart of", false, 1},
    [CALL_LIST] = {"list the instances of", true, 1},
    [CALL_GET_NODE] = {"look at", true, 1},
    [CALL_GREET] = {"connect to", true, 1},
    [CALL_HANG_UP] = {"connect to", true, 1},
};

/* What a call needs to know besides the domain. */
typedef struct {
    char *definition;       /* of CALL_DEFINE */
    MskAutostart autostart; /* of CALL_SET_AUTOSTART */
} Request;

/* What it brings, as far as it is asked for. */
typedef struct {
    MskServer *server;
    GPtrArray *guests;
    MskNode node;
    bool has_job;
} Answer;

/* One call: shared by the caller and the thread that makes it. */
typedef struct {
    atomic_uint refs;
    CallKind kind;
    Daemon *daemon;
    char *uuid;
    Request request;
    unsigned generation; /* of the connection used, 0 before; covered by the daemon's lock */
    pthread_mutex_t lock;
    pthread_cond_t ended_cond;
    bool ended; /* the fields below are set; covered by lock, as left_behind */
    bool left_behind;
    int64_t progress_mono_us; /* when it was made, or a listing last got a domain */
    Answer answer;
    GError *error;
} Call;

/* ---- locks: pthread's, which the thread sanitizer can follow ------------------------------ */

static void
lock(pthread_mutex_t *mutex)
{
    g_assert(pthread_mutex_lock(mutex) == 0);
}

static void
unlock(pthread_mutex_t *mutex)
{
    g_assert(pthread_mutex_unlock(mutex) == 0);
}

static void
init_lock(pthread_mutex_t *mutex, pthread_cond_t *cond)
{
    pthread_condattr_t attributes;

    g_assert(pthread_mutex_init(mutex, NULL) == 0);
    if (cond != NULL) {
        g_assert(pthread_condattr_init(&attributes) == 0);
        g_assert(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0);
        g_assert(pthread_cond_init(cond, &attributes) == 0);
        (void) pthread_condattr_destroy(&attributes); /* cannot fail on a valid one */
    }
}

static void
clear_lock(pthread_mutex_t *mutex, pthread_cond_t *cond)
{
    g_assert(pthread_mutex_destroy(mutex) == 0);
    if (cond != NULL) {
        g_assert(pthread_cond_destroy(cond) == 0);
    }
}

static void
wake_all(pthread_cond_t *cond)
{
    g_assert(pthread_cond_broadcast(cond) == 0);
}

/* Returns: false once the deadline has passed. */
static bool
wait_until(pthread_cond_t *cond, pthread_mutex_t *mutex, int64_t deadline_mono_us)
{
    struct timespec deadline = {.tv_sec = deadline_mono_us / G_USEC_PER_SEC,
                                .tv_nsec = (deadline_mono_us % G_USEC_PER_SEC) * 1000};

    return pthread_cond_timedwait(cond, mutex, &deadline) == 0;
}

/* ---- the daemon's connection --------------------------------------------------------------- */

static Daemon *
daemon_new(const char *uri)
{
    Daemon *self = g_new0(Daemon, 1);

    atomic_init(&self->refs, 1);
    self->uri = g_strdup(uri);
    self->generation = 1;
    self->failed = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    init_lock(&self->lock, &self->changed);
    return self;
}

static void
daemon_unref(Daemon *self)
{
    if (atomic_fetch_sub(&self->refs, 1) > 1) {
        return;
    }
    if (self->conn != NULL) {
        (void) virConnectClose(self->conn); /* the count of references left is of no interest */
    }
    clear_lock(&self->lock, &self->changed);
    g_hash_table_unref(self->failed);
    g_free(self->uri);
    g_free(self);
}

/* With the lock held. Closing may have to wait for calls on it, so it is the caller's, after. */
static virConnectPtr
daemon_take_connection(Daemon *self)
{
    self->generation++;
    g_hash_table_remove_all(self->failed);
    return g_steal_pointer(&self->conn);
}

/* Drops the connection of @generation, or with @any whichever is open. */
static void
daemon_drop(Daemon *self, unsigned generation, bool any)
{
    virConnectPtr conn = NULL;

    lock(&self->lock);
    if (any || generation == self->generation) {
        conn = daemon_take_connection(self);
    }
    unlock(&self->lock);
    if (conn != NULL) {
        (void) virConnectClose(conn); /* as above */
    }
}

static bool
is_remote(const char *uri)
{
    g_autoptr(GUri) parsed = g_uri_parse(uri, G_URI_FLAGS_NONE, NULL);

    return parsed != NULL && g_uri_get_host(parsed) != NULL && *g_uri_get_host(parsed) != '\0';
}

static virConnectPtr
open_connection(const char *uri)
{
    virConnectPtr conn = msk_libvirt_open(uri, 0);

    if (conn != NULL && is_remote(uri) &&
        virConnectSetKeepAlive(conn, PROBE_INTERVAL_S, PROBE_COUNT) < 0) {
        log_debug("%s: connections are not probed: %s", uri, virGetLastErrorMessage());
    }
    return conn;
}

/* Returns: (transfer full) a reference to the open connection; NULL with libvirt's last error. */
static virConnectPtr
daemon_connect(Daemon *self, unsigned *ret_generation)
{
    virConnectPtr conn = NULL;
    virConnectPtr stale = NULL;

    lock(&self->lock);
    while (self->opening) {
        g_assert(pthread_cond_wait(&self->changed, &self->lock) == 0);
    }
    if (self->conn != NULL && virConnectIsAlive(self->conn) != 1) {
        stale = daemon_take_connection(self);
    }
    if (self->conn == NULL) {
        self->opening = true;
        self->opening_mono_us = g_get_monotonic_time();
        unlock(&self->lock);
        if (stale != NULL) {
            (void) virConnectClose(stale); /* as above */
        }
        conn = open_connection(self->uri);
        lock(&self->lock);
        self->opening = false;
        self->conn = conn;
        self->n_given_up = conn != NULL ? 0 : self->n_given_up;
        wake_all(&self->changed);
    }
    if (self->conn != NULL) {
        (void) virConnectRef(self->conn); /* fails for no connection only */
    }
    conn = self->conn;
    *ret_generation = self->generation;
    unlock(&self->lock);
    return conn;
}

/* ---- errors ------------------------------------------------------------------------------ */

/* QEMU does not start with a disk that another one has open. libvirt has no code for that. */
static bool
is_locked(const virError *failure)
{
    return failure->message != NULL &&
           strstr(failure->message, "Is another process using the image") != NULL;
}

static MskErrorCode
map_error(const virError *failure)
{
    if (failure->domain == VIR_FROM_RPC || failure->domain == VIR_FROM_REMOTE) {
        return failure->code == VIR_ERR_AUTH_FAILED || failure->code == VIR_ERR_AUTH_CANCELLED ||
                       failure->code == VIR_ERR_AUTH_UNAVAILABLE
                   ? MSK_ERROR_DENIED
                   : MSK_ERROR_UNAVAILABLE;
    }
    switch (failure->code) {
    case VIR_ERR_NO_DOMAIN:
        return MSK_ERROR_NOT_FOUND;
    case VIR_ERR_OPERATION_INVALID:
        return MSK_ERROR_CONFLICT;
    case VIR_ERR_AUTH_FAILED:
    case VIR_ERR_AUTH_CANCELLED:
    case VIR_ERR_AUTH_UNAVAILABLE:
    case VIR_ERR_ACCESS_DENIED:
    case VIR_ERR_OPERATION_DENIED:
        return MSK_ERROR_DENIED;
    case VIR_ERR_OPERATION_TIMEOUT:
    case VIR_ERR_RESOURCE_BUSY:
    case VIR_ERR_NO_CONNECT:
    case VIR_ERR_RPC:
        return MSK_ERROR_UNAVAILABLE;
    default:
        return is_locked(failure) ? MSK_ERROR_CONFLICT : MSK_ERROR_INTERNAL;
    }
}

/* "cannot start instance UUID at URI" */
static char *
describe_failure(const Call *call)
{
    return kinds[call->kind].of_daemon
               ? g_strdup_printf("cannot %s %s", kinds[call->kind].verb, call->daemon->uri)
               : g_strdup_printf("cannot %s instance %s at %s", kinds[call->kind].verb, call->uuid,
                                 call->daemon->uri);
}

/* @conn: (nullable) as it was for the call. */
static void
set_error(const Call *call, virConnectPtr conn, GError **error)
{
    const virError *failure = virGetLastError();
    MskErrorCode code = failure != NULL ? map_error(failure) : MSK_ERROR_INTERNAL;
    /* Asking whether the connection lives makes libvirt forget the error. */
    g_autofree char *message = g_strdup(virGetLastErrorMessage());

    if (code != MSK_ERROR_DENIED && (conn == NULL || virConnectIsAlive(conn) != 1)) {
        code = MSK_ERROR_UNAVAILABLE;
    }
    g_autofree char *what = describe_failure(call);

    g_set_error(error, MSK_ERROR, code, "%s: %s", what, message);
}

/* ---- what a domain is -------------------------------------------------------------------- */

static MskVmState
map_paused(int reason)
{
    switch (reason) {
    case VIR_DOMAIN_PAUSED_IOERROR:
    case VIR_DOMAIN_PAUSED_WATCHDOG:
    case VIR_DOMAIN_PAUSED_CRASHED:
    case VIR_DOMAIN_PAUSED_POSTCOPY_FAILED:
        return MSK_VM_ERROR;
    case VIR_DOMAIN_PAUSED_MIGRATION:
    case VIR_DOMAIN_PAUSED_SAVE:
    case VIR_DOMAIN_PAUSED_DUMP:
    case VIR_DOMAIN_PAUSED_SHUTTING_DOWN:
    case VIR_DOMAIN_PAUSED_SNAPSHOT:
    case VIR_DOMAIN_PAUSED_STARTING_UP:
    case VIR_DOMAIN_PAUSED_POSTCOPY:
        return MSK_VM_OTHER;
    default:
        return MSK_VM_PAUSED;
    }
}

static MskStopReason
map_shutoff(int reason)
{
    switch (reason) {
    case VIR_DOMAIN_SHUTOFF_SHUTDOWN:
    case VIR_DOMAIN_SHUTOFF_DESTROYED:
        return MSK_STOP_ORDERED;
    case VIR_DOMAIN_SHUTOFF_CRASHED:
    case VIR_DOMAIN_SHUTOFF_FAILED:
    case VIR_DOMAIN_SHUTOFF_DAEMON:
        return MSK_STOP_FAILURE;
    case VIR_DOMAIN_SHUTOFF_MIGRATED:
        return MSK_STOP_MIGRATED;
    case VIR_DOMAIN_SHUTOFF_SAVED:
    case VIR_DOMAIN_SHUTOFF_FROM_SNAPSHOT:
        return MSK_STOP_SAVED;
    default:
        return MSK_STOP_UNKNOWN;
    }
}

MskVmState
msk_libvirt_map_state(int state, int reason, MskStopReason *ret_stop_reason)
{
    *ret_stop_reason = MSK_STOP_UNKNOWN;
    switch (state) {
    case VIR_DOMAIN_RUNNING:
    case VIR_DOMAIN_BLOCKED:
        return MSK_VM_ACTIVE;
    case VIR_DOMAIN_PAUSED:
        return map_paused(reason);
    case VIR_DOMAIN_SHUTOFF:
        *ret_stop_reason = map_shutoff(reason);
        return MSK_VM_STOPPED;
    case VIR_DOMAIN_CRASHED:
        return MSK_VM_ERROR;
    case VIR_DOMAIN_PMSUSPENDED:
        return MSK_VM_SUSPENDED;
    default: /* being shut down, no state */
        return MSK_VM_OTHER;
    }
}

/* ---- one call ---------------------------------------------------------------------------- */

static void
clear_answer(Answer *self)
{
    g_clear_pointer(&self->server, msk_server_free);
    g_clear_pointer(&self->guests, g_ptr_array_unref);
}

static void
call_unref(Call *self)
{
    if (atomic_fetch_sub(&self->refs, 1) > 1) {
        return;
    }
    clear_lock(&self->lock, &self->ended_cond);
    daemon_unref(self->daemon);
    clear_answer(&self->answer);
    g_clear_error(&self->error);
    g_free(self->request.definition);
    g_free(self->uuid);
    g_free(self);
}

/* As long as a daemon runs it remembers that a domain has failed. One that it has as off without a
 * reason after that was defined anew: its owner has taken care of it. */
static MskStopReason
compare_with_failure(const Call *call, const char *uuid, MskVmState state, MskStopReason reason)
{
    Daemon *daemon = call->daemon;

    lock(&daemon->lock);
    if (call->generation != daemon->generation) {
        /* the daemon may be another one by now */
    } else if (state != MSK_VM_STOPPED) {
        (void) g_hash_table_remove(daemon->failed, uuid); /* it may not be there */
    } else if (reason == MSK_STOP_FAILURE) {
        (void) g_hash_table_add(daemon->failed, g_strdup(uuid)); /* it may be there */
    } else if (reason == MSK_STOP_UNKNOWN && g_hash_table_contains(daemon->failed, uuid)) {
        reason = MSK_STOP_ORDERED;
    }
    unlock(&daemon->lock);
    return reason;
}

static MskServer *
describe(const Call *call, virDomainPtr domain, const char *uuid)
{
    g_autoptr(MskServer) server = msk_server_new(uuid);
    int state = VIR_DOMAIN_NOSTATE;
    int reason = 0;

    if (virDomainGetState(domain, &state, &reason, 0) < 0) {
        return NULL;
    }
    server->is_held_by_migration =
        state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_MIGRATION;
    server->is_transient = state != VIR_DOMAIN_SHUTOFF && virDomainIsPersistent(domain) == 0;
    server->domain_id = virDomainGetID(domain) != UINT_MAX ? virDomainGetID(domain) : 0;
    server->name = g_strdup(virDomainGetName(domain));
    server->vm_state = msk_libvirt_map_state(state, reason, &server->stop_reason);
    if (state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_IOERROR) {
        server->power_state = MSK_POWER_PAUSED; /* the only kind of error that a resume ends */
    }
    MskStopReason stated = server->stop_reason;

    server->stop_reason = compare_with_failure(call, uuid, server->vm_state, stated);
    server->is_redefined = server->stop_reason != stated;

    char *xml = virDomainGetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, MSK_LIBVIRT_METADATA_URI,
                                     VIR_DOMAIN_AFFECT_CURRENT);

    if (xml == NULL) {
        const virError *failure = virGetLastError();

        if (failure == NULL || failure->code != VIR_ERR_NO_DOMAIN_METADATA) {
            return NULL;
        }
    } else if (strlen(xml) > MAX_METADATA_SIZE ||
               !msk_libvirt_parse_metadata(xml, server->metadata)) {
        log_debug("instance %s: its metadata element cannot be read", uuid);
    }
    free(xml); /* libvirt's, allocated by malloc */
    return g_steal_pointer(&server);
}

/* Returns: (nullable) NULL with libvirt's last error. */
static MskGuest *
describe_guest(const Call *call, virDomainPtr domain)
{
    g_autoptr(MskGuest) guest = g_new0(MskGuest, 1);
    char uuid[VIR_UUID_STRING_BUFLEN];
    int autostart = 0;
    virDomainInfo info;

    if (virDomainGetUUIDString(domain, uuid) < 0 || virDomainGetAutostart(domain, &autostart) < 0 ||
        virDomainGetInfo(domain, &info) < 0) {
        return NULL;
    }
    guest->server = describe(call, domain, uuid);
    char *xml = virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);

    guest->definition = g_strdup(xml);
    free(xml); /* libvirt's, allocated by malloc */
    if (guest->server == NULL || guest->definition == NULL) {
        return NULL;
    }
    guest->server->vcpus = info.nrVirtCpu;
    guest->server->memory_mib = info.memory / 1024; /* what its balloon leaves it */
    guest->autostart = autostart != 0;
    guest->remembers_autostart = strstr(guest->definition, MSK_LIBVIRT_AUTOSTART_URI) != NULL;
    guest->saved =
        guest->server->vm_state == MSK_VM_STOPPED && virDomainHasManagedSaveImage(domain, 0) == 1;
    return g_steal_pointer(&guest);
}

static void
free_guest(void *data)
{
    msk_guest_free(data);
}

/* Returns: whether the caller still waits. */
static bool
note_progress(Call *call)
{
    lock(&call->lock);
    bool is_awaited = !call->left_behind;

    call->progress_mono_us = g_get_monotonic_time();
    unlock(&call->lock);
    return is_awaited;
}

/* A domain that is undefined meanwhile is left out. */
static GPtrArray *
list_guests(Call *call, virConnectPtr conn, GError **error)
{
    g_autoptr(GPtrArray) guests = g_ptr_array_new_with_free_func(free_guest);
    virDomainPtr *domains = NULL;
    int n = virConnectListAllDomains(conn, &domains, 0);
    bool failed = n < 0;

    if (failed) {
        set_error(call, conn, error);
    }
    for (int i = 0; i < n; i++) {
        if (!failed && !note_progress(call)) {
            g_set_error_literal(error, MSK_ERROR, MSK_ERROR_INTERNAL, "its caller has given up");
            failed = true;
        }
        MskGuest *guest = failed ? NULL : describe_guest(call, domains[i]);

        if (guest != NULL) {
            g_ptr_array_add(guests, guest);
        } else if (!failed && virGetLastErrorCode() != VIR_ERR_NO_DOMAIN) {
            set_error(call, conn, error);
            failed = true;
        }
        (void) virDomainFree(domains[i]); /* a local object */
    }
    free(domains); /* as above */
    return failed ? NULL : g_steal_pointer(&guests);
}

static bool
read_free_memory(virConnectPtr conn, uint64_t *ret_mib)
{
    static const int all = VIR_NODE_MEMORY_STATS_ALL_CELLS;
    int n = 0;
    uint64_t kib = 0;

    if (virNodeGetMemoryStats(conn, all, NULL, &n, 0) < 0) { /* how many there are */
        return false;
    }
    g_autofree virNodeMemoryStats *stats = g_new0(virNodeMemoryStats, n);

    if (virNodeGetMemoryStats(conn, all, stats, &n, 0) < 0) {
        return false;
    }
    for (int i = 0; i < n; i++) {
        kib += strcmp(stats[i].field, VIR_NODE_MEMORY_STATS_TOTAL) != 0 ? stats[i].value : 0;
    }
    *ret_mib = kib / 1024;
    return true;
}

/* What all its processors have done and not done since it booted, by their number. */
static bool
read_uptime(virConnectPtr conn, int64_t *ret_s)
{
    static const int all = VIR_NODE_CPU_STATS_ALL_CPUS;
    int n_cpus = virNodeGetCPUMap(conn, NULL, NULL, 0);
    int n = 0;
    uint64_t ns = 0;

    if (n_cpus < 1 || virNodeGetCPUStats(conn, all, NULL, &n, 0) < 0) { /* how many there are */
        return false;
    }
    g_autofree virNodeCPUStats *stats = g_new0(virNodeCPUStats, n);

    if (virNodeGetCPUStats(conn, all, stats, &n, 0) < 0) {
        return false;
    }
    for (int i = 0; i < n; i++) {
        ns += stats[i].value;
    }
    *ret_s = (int64_t) (ns / (uint64_t) n_cpus / G_USEC_PER_SEC / 1000);
    return true;
}

static bool
discard_save(virDomainPtr domain)
{
    int has_image = virDomainHasManagedSaveImage(domain, 0);

    return has_image == 0 || (has_image == 1 && virDomainManagedSaveRemove(domain, 0) == 0);
}

/* The daemon looks into the disks of a domain that is off. A start would load the memory that an
 * earlier domain has left, which no longer matches those disks. */
static bool
define(const Call *call, virConnectPtr conn, GError **error)
{
    virDomainPtr domain = virDomainDefineXML(conn, call->request.definition);
    g_auto(GStrv) disks = msk_libvirt_list_disks(call->request.definition);
    bool done = domain != NULL && discard_save(domain);

    for (char **disk = disks; done && *disk != NULL; disk++) {
        virDomainBlockInfo info;

        done = virDomainGetBlockInfo(domain, *disk, &info, 0) == 0;
    }
    if (!done) {
        set_error(call, conn, error);
    }
    if (domain != NULL) {
        (void) virDomainFree(domain); /* a local object */
    }
    return done;
}

/* libvirt before 8.9 always deletes the state of a TPM, and with shared storage that is the state
 * of the running instance. It refuses the flag, so such a domain stays defined there. */
static bool
undefine(virDomainPtr domain)
{
    unsigned flags = VIR_DOMAIN_UNDEFINE_MANAGED_SAVE | VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |
                     VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA | VIR_DOMAIN_UNDEFINE_KEEP_NVRAM;
    char *xml = virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE);

    if (xml == NULL) {
        return false;
    }
    g_autoptr(MskDomainXml) parsed = msk_domain_xml_parse(xml, strlen(xml));

    flags |= msk_domain_xml_has(parsed, "/domain/devices/tpm") ? VIR_DOMAIN_UNDEFINE_KEEP_TPM : 0;
    free(xml); /* libvirt's, allocated by malloc */
    return virDomainUndefineFlags(domain, flags) == 0;
}

static bool
set_autostart_note(virDomainPtr domain, bool is_there)
{
    return virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT,
                                is_there ? "<autostart/>" : NULL, "masakari_autostart",
                                MSK_LIBVIRT_AUTOSTART_URI, VIR_DOMAIN_AFFECT_CONFIG) == 0;
}

/* The new setting is made first, so that the autostart is not lost if the second call fails. */
static bool
set_autostart(virDomainPtr domain, MskAutostart autostart)
{
    if (autostart == MSK_AUTOSTART_REMEMBERED) {
        return set_autostart_note(domain, true) && virDomainSetAutostart(domain, 0) == 0;
    }
    return virDomainSetAutostart(domain, autostart == MSK_AUTOSTART_ON) == 0 &&
           set_autostart_note(domain, false);
}

static bool
get_job(virDomainPtr domain, bool *ret)
{
    virDomainJobInfo info = {0};

    /* A domain that is off has none. */
    if (virDomainGetJobInfo(domain, &info) < 0 &&
        virGetLastErrorCode() != VIR_ERR_OPERATION_INVALID) {
        return false;
    }
    *ret = info.type != VIR_DOMAIN_JOB_NONE;
    return true;
}

static bool
act(const Call *call, virDomainPtr domain, Answer *answer)
{
    switch (call->kind) {
    case CALL_GET:
        answer->server = describe(call, domain, call->uuid);
        return answer->server != NULL;
    case CALL_DESTROY:
        return virDomainDestroy(domain) == 0;
    case CALL_START:
        return virDomainCreate(domain) == 0;
    case CALL_SHUT_DOWN:
        return virDomainShutdown(domain) == 0;
    case CALL_GET_JOB:
        return get_job(domain, &answer->has_job);
    case CALL_ABORT_JOB:
        return virDomainAbortJob(domain) == 0;
    case CALL_PAUSE:
        return virDomainSuspend(domain) == 0;
    case CALL_RESUME:
        return virDomainResume(domain) == 0;
    case CALL_UNDEFINE:
        return undefine(domain);
    case CALL_DISCARD_SAVE:
        return discard_save(domain);
    case CALL_SET_AUTOSTART:
        return set_autostart(domain, call->request.autostart);
    case CALL_DEFINE:
    case CALL_LIST:
    case CALL_GET_NODE:
    case CALL_GREET:
    case CALL_HANG_UP:
        break;
    }
    g_assert_not_reached();
}

/* Then nothing more is done for it: a stop that comes late could hit a new life of the domain. */
static bool
is_left_behind(Call *call)
{
    lock(&call->lock);
    bool left_behind = call->left_behind;
    unlock(&call->lock);
    return left_behind;
}

/* Returns: whether it went through. */
static bool
attempt(Call *call, Answer *answer, GError **error)
{
    virConnectPtr conn = daemon_connect(call->daemon, &call->generation);
    virDomainPtr domain = NULL;
    bool done = false;

    if (conn == NULL) {
        set_error(call, NULL, error);
        return false;
    }
    if (call->kind == CALL_GREET || is_left_behind(call)) {
        done = true;
    } else if (call->kind == CALL_LIST) {
        answer->guests = list_guests(call, conn, error);
        done = answer->guests != NULL;
    } else if (call->kind == CALL_GET_NODE) {
        done = read_free_memory(conn, &answer->node.free_mib) &&
               read_uptime(conn, &answer->node.uptime_s);
    } else if (call->kind == CALL_DEFINE) {
        done = define(call, conn, error);
    } else {
        domain = virDomainLookupByUUIDString(conn, call->uuid);
        if (domain != NULL && call->kind == CALL_UNDEFINE && virDomainIsActive(domain) == 1) {
            /* It would go on, and be forgotten when it ends. */
            g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "instance %s runs at %s", call->uuid,
                        call->daemon->uri);
        } else {
            done = domain != NULL && (is_left_behind(call) || act(call, domain, answer));
        }
    }
    if (!done && *error == NULL) {
        set_error(call, conn, error);
    }
    if (domain != NULL) {
        (void) virDomainFree(domain); /* a local object */
    }
    (void) virConnectClose(conn); /* our reference only */
    return done;
}

/* Looking twice does no harm. */
static bool
only_reads(CallKind kind)
{
    return kind == CALL_GET || kind == CALL_GET_JOB || kind == CALL_LIST || kind == CALL_GET_NODE;
}

/* A listing hangs when one of its domains does, and comes again every two seconds. So listings have
 * an allowance of their own, and cannot use up that of recoveries. The daemon's lock is held. */
static unsigned *
count_left_behind(const Call *call)
{
    return call->kind == CALL_LIST ? &call->daemon->lists_left_behind : &call->daemon->left_behind;
}

static void *
run_call(void *data)
{
    Call *call = data;
    Daemon *daemon = call->daemon;
    Answer answer = {.server = NULL};
    GError *error = NULL;

    virResetLastError();
    if (call->kind == CALL_HANG_UP) {
        daemon_drop(daemon, 0, true);
    } else if (!attempt(call, &answer, &error) && error->code == MSK_ERROR_UNAVAILABLE) {
        /* The daemon may have been restarted since the last call. */
        daemon_drop(daemon, call->generation, false);
        if (only_reads(call->kind)) {
            g_clear_error(&error);
            (void) attempt(call, &answer, &error); /* @error tells */
        }
    }

    lock(&call->lock);
    call->ended = true;
    call->answer = answer;
    call->error = error;
    bool left_behind = call->left_behind;
    wake_all(&call->ended_cond);
    unlock(&call->lock);

    lock(&daemon->lock);
    daemon->in_flight--;
    *count_left_behind(call) -= left_behind ? 1 : 0;
    wake_all(&daemon->changed);
    unlock(&daemon->lock);
    call_unref(call);
    return NULL;
}

static void
start_thread(void *(*run)(void *), void *data)
{
    pthread_attr_t detached;
    pthread_t thread;

    /* These two do not fail on Linux. */
    (void) pthread_attr_init(&detached);
    (void) pthread_attr_setdetachstate(&detached, PTHREAD_CREATE_DETACHED);
    int failure = pthread_create(&thread, &detached, run, data);

    if (failure != 0) {
        /* As GLib does when out of memory: nothing that follows would work. */
        g_error("starting a thread for libvirt: %s", g_strerror(failure));
    }
    (void) pthread_attr_destroy(&detached);
}

/* ---- the callers' side ------------------------------------------------------------------- */

static bool
take_slot(const MskLibvirtOptions *options, const Call *call, int64_t deadline_mono_us,
          GError **error)
{
    Daemon *daemon = call->daemon;
    bool taken = false;
    bool hangs = false;

    lock(&daemon->lock);
    for (;;) {
        hangs = MAX(daemon->left_behind, *count_left_behind(call)) >= MAX_LEFT_BEHIND;
        taken = !hangs && daemon->in_flight < options->max_calls_per_host;
        if (hangs || taken || !wait_until(&daemon->changed, &daemon->lock, deadline_mono_us)) {
            break;
        }
    }
    daemon->in_flight += taken ? 1 : 0;
    unlock(&daemon->lock);
    if (!taken) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                    hangs ? "%s does not answer: earlier calls have not returned"
                          : "%s is busy: earlier calls did not leave room for this one in time",
                    daemon->uri);
    }
    return taken;
}

/* The call goes on, but nobody waits for it any more. */
static void
leave_behind(Call *call)
{
    Daemon *daemon = call->daemon;
    virConnectPtr conn = NULL;

    lock(&daemon->lock);
    ++*count_left_behind(call);
    /* Only the connection that it hangs on: others may have got a new one meanwhile. */
    if (call->generation == daemon->generation) {
        conn = daemon_take_connection(daemon);
    }
    wake_all(&daemon->changed);
    unlock(&daemon->lock);
    if (conn != NULL) {
        (void) virConnectClose(conn); /* calls under way hold references of their own */
    }
}

/* A host that dies while it is connected to never answers, and libvirt waits for ever. Each time
 * threads are left behind, so each time takes twice as long. */
static bool
is_given_up(const MskLibvirtOptions *options, Daemon *daemon, unsigned *ret_n)
{
    int64_t patience_us = (int64_t) options->call_timeout_ms * 1000 * OPEN_TIMEOUTS;

    lock(&daemon->lock);
    daemon->given_up = daemon->opening && g_get_monotonic_time() - daemon->opening_mono_us >
                                              patience_us << MIN(daemon->n_given_up, 16u);
    *ret_n = daemon->n_given_up + 1;
    unlock(&daemon->lock);
    return daemon->given_up;
}

static Daemon *
find_daemon(MskLibvirt *self, const char *uri)
{
    unsigned n_given_up = 0;

    lock(&self->lock);
    Daemon *daemon = g_hash_table_lookup(self->daemons, uri);

    if (daemon == NULL || is_given_up(&self->options, daemon, &n_given_up)) {
        daemon = daemon_new(uri);
        daemon->n_given_up = n_given_up;
        g_hash_table_replace(self->daemons, daemon->uri, daemon);
    }
    atomic_fetch_add(&daemon->refs, 1);
    unlock(&self->lock);
    return daemon;
}

/* @daemon: (transfer full). @request: (nullable). @ret: (out) (nullable) */
static bool
call_daemon(const MskLibvirtOptions *options, CallKind kind, Daemon *daemon, const char *uuid,
            const Request *request, Answer *ret, GError **error)
{
    int64_t timeout_ms = (int64_t) options->call_timeout_ms * kinds[kind].patience;
    Call *call = g_new0(Call, 1);
    bool done = false;

    atomic_init(&call->refs, 1);
    init_lock(&call->lock, &call->ended_cond);
    call->kind = kind;
    call->progress_mono_us = g_get_monotonic_time();
    call->uuid = g_strdup(uuid);
    call->daemon = daemon;
    if (request != NULL) {
        call->request = *request;
        call->request.definition = g_strdup(request->definition);
    }
    if (!take_slot(options, call, call->progress_mono_us + timeout_ms * 1000, error)) {
        call_unref(call);
        return false;
    }
    atomic_fetch_add(&call->refs, 1);
    start_thread(run_call, call);

    lock(&call->lock);
    while (!call->ended && g_get_monotonic_time() < call->progress_mono_us + timeout_ms * 1000) {
        /* The condition above tells why it has returned. */
        (void) wait_until(&call->ended_cond, &call->lock,
                          call->progress_mono_us + timeout_ms * 1000);
    }
    if (!call->ended) {
        g_autofree char *what = describe_failure(call);

        call->left_behind = true;
        leave_behind(call);
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                    "%s: it did not answer within %" G_GINT64_FORMAT " ms", what, timeout_ms);
    } else if (call->error != NULL) {
        g_propagate_error(error, g_steal_pointer(&call->error));
    } else {
        done = true;
        if (ret != NULL) {
            *ret = call->answer;
            call->answer = (Answer){.server = NULL};
        }
    }
    unlock(&call->lock);
    call_unref(call);
    return done;
}

static bool
make_call(MskLibvirt *self, CallKind kind, const char *uri, const char *uuid,
          const Request *request, Answer *ret, GError **error)
{
    return call_daemon(&self->options, kind, find_daemon(self, uri), uuid, request, ret, error);
}

/* ---- the first connection ---------------------------------------------------------------- */

typedef struct {
    MskLibvirtOptions options;
    Daemon *daemon;
} Greeting;

static void *
greet(void *data)
{
    Greeting *self = data;
    g_autofree char *told = NULL;

    /* Once only this thread knows the daemon, whoever wanted it is gone. */
    while (atomic_load(&self->daemon->refs) > 1 && !self->daemon->given_up) {
        g_autoptr(GError) error = NULL;

        atomic_fetch_add(&self->daemon->refs, 1);
        if (call_daemon(&self->options, CALL_GREET, self->daemon, "", NULL, NULL, &error)) {
            log_info("connected to %s", self->daemon->uri);
            break;
        }
        if (g_strcmp0(told, error->message) != 0) {
            log_warning("%s. No instance there can be recovered until it answers; trying again "
                        "every %d s",
                        error->message, GREET_INTERVAL_S);
            g_free(told);
            told = g_strdup(error->message);
        }
        g_usleep((gulong) GREET_INTERVAL_S * G_USEC_PER_SEC);
    }
    daemon_unref(self->daemon);
    g_free(self);
    return NULL;
}

void
msk_libvirt_greet(MskLibvirt *self, const char *uri)
{
    Greeting *greeting = g_new0(Greeting, 1);

    greeting->options = self->options;
    greeting->daemon = find_daemon(self, uri);
    start_thread(greet, greeting);
}

static void
be_quiet(void *data, virErrorPtr error)
{
    (void) data;
    (void) error;
}

static void *
prepare_libvirt(void *data)
{
    (void) data;
    virSetErrorFunc(NULL, be_quiet); /* errors are returned, not printed */
    if (virInitialize() < 0 || virEventRegisterDefaultImpl() < 0) {
        log_debug("libvirt cannot be prepared: %s", virGetLastErrorMessage());
    }
    return NULL;
}

MskLibvirt *
msk_libvirt_new(const MskLibvirtOptions *options)
{
    static GOnce prepared = G_ONCE_INIT;
    MskLibvirt *self = g_new0(MskLibvirt, 1);

    g_assert(options->call_timeout_ms > 0 && options->max_calls_per_host > MAX_LEFT_BEHIND);
    g_once(&prepared, prepare_libvirt, NULL);
    self->options = *options;
    init_lock(&self->lock, NULL);
    self->daemons =
        g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify) daemon_unref);
    return self;
}

void
msk_libvirt_free(MskLibvirt *self)
{
    GHashTableIter iter;
    void *daemon = NULL;

    if (self == NULL) {
        return;
    }
    /* Good-bye is a call, too: a daemon that hangs must not hold up our end. */
    self->options.call_timeout_ms = MIN(self->options.call_timeout_ms, GOOD_BYE_TIMEOUT_MS);
    g_hash_table_iter_init(&iter, self->daemons);
    while (g_hash_table_iter_next(&iter, NULL, &daemon)) {
        atomic_fetch_add(&((Daemon *) daemon)->refs, 1);
        /* Or it is left behind. */
        (void) call_daemon(&self->options, CALL_HANG_UP, daemon, "", NULL, NULL, NULL);
    }
    g_hash_table_unref(self->daemons);
    clear_lock(&self->lock, NULL);
    g_free(self);
}

MskServer *
msk_libvirt_get_domain(MskLibvirt *self, const char *uri, const char *uuid, GError **error)
{
    Answer answer = {.server = NULL};

    return make_call(self, CALL_GET, uri, uuid, NULL, &answer, error) ? answer.server : NULL;
}

bool
msk_libvirt_destroy_domain(MskLibvirt *self, const char *uri, const char *uuid, GError **error)
{
    return make_call(self, CALL_DESTROY, uri, uuid, NULL, NULL, error);
}

bool
msk_libvirt_start_domain(MskLibvirt *self, const char *uri, const char *uuid, GError **error)
{
    return make_call(self, CALL_START, uri, uuid, NULL, NULL, error);
}

bool
msk_libvirt_set_paused(MskLibvirt *self, const char *uri, const char *uuid, bool paused,
                       GError **error)
{
    return make_call(self, paused ? CALL_PAUSE : CALL_RESUME, uri, uuid, NULL, NULL, error);
}

GPtrArray *
msk_libvirt_list_guests(MskLibvirt *self, const char *uri, GError **error)
{
    Answer answer = {.server = NULL};

    return make_call(self, CALL_LIST, uri, "", NULL, &answer, error) ? answer.guests : NULL;
}

bool
msk_libvirt_get_node(MskLibvirt *self, const char *uri, MskNode *ret, GError **error)
{
    Answer answer = {.server = NULL};

    if (!make_call(self, CALL_GET_NODE, uri, "", NULL, &answer, error)) {
        return false;
    }
    *ret = answer.node;
    return true;
}

bool
msk_libvirt_define_domain(MskLibvirt *self, const char *uri, const char *uuid,
                          const char *definition, GError **error)
{
    g_autofree char *copy = g_strdup(definition);
    Request request = {.definition = copy};

    return make_call(self, CALL_DEFINE, uri, uuid, &request, NULL, error);
}

bool
msk_libvirt_discard_save(MskLibvirt *self, const char *uri, const char *uuid, GError **error)
{
    return make_call(self, CALL_DISCARD_SAVE, uri, uuid, NULL, NULL, error);
}

bool
msk_libvirt_undefine_domain(MskLibvirt *self, const char *uri, const char *uuid, GError **error)
{
    return make_call(self, CALL_UNDEFINE, uri, uuid, NULL, NULL, error);
}

bool
msk_libvirt_set_autostart(MskLibvirt *self, const char *uri, const char *uuid,
                          MskAutostart autostart, GError **error)
{
    Request request = {.autostart = autostart};

    return make_call(self, CALL_SET_AUTOSTART, uri, uuid, &request, NULL, error);
}

bool
msk_libvirt_shut_down_domain(MskLibvirt *self, const char *uri, const char *uuid, GError **error)
{
    return make_call(self, CALL_SHUT_DOWN, uri, uuid, NULL, NULL, error);
}

bool
msk_libvirt_has_job(MskLibvirt *self, const char *uri, const char *uuid, bool *ret, GError **error)
{
    Answer answer = {.server = NULL};

    if (!make_call(self, CALL_GET_JOB, uri, uuid, NULL, &answer, error)) {
        return false;
    }
    *ret = answer.has_job;
    return true;
}

bool
msk_libvirt_abort_job(MskLibvirt *self, const char *uri, const char *uuid, GError **error)
{
    return make_call(self, CALL_ABORT_JOB, uri, uuid, NULL, NULL, error);
}
