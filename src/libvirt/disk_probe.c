/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/disk_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <libvirt/virterror.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/error.h"
#include "base/task.h"
#include "libvirt/domain_xml.h"
#include "libvirt/libvirt_open.h"

#define BLOCK      4096
#define STAT_BLOCK 512
/* A guest that is resumed with less room than this is paused again at once. */
#define ROOM_BYTES (UINT64_C(64) << 20)
#define ROOM_SHARE 20 /* of a small file system, a twentieth is enough */

/* libvirtd has 20 workers by default, and needs most of them for Nova. A call that touches a disk
 * holds its worker while the storage hangs, so those have a limit of their own, and never keep
 * another probe from reading its domain. */
static MskLimit queries = MSK_LIMIT(4);
static MskLimit disk_calls = MSK_LIMIT(4);

typedef struct {
    char *alias;  /* "virtio-disk0"; empty while the domain is off */
    char *target; /* "vda" */
    char *path;   /* empty for a network disk */
    bool is_file;
    bool is_raw;
    bool is_volume; /* Nova connects it to the host when it starts the instance */
} Disk;

typedef struct {
    const char *uri;
    const char *uuid;
    GPtrArray *disks; /* Disk: those that the guest can write to */
    bool is_off;
    bool is_paused_by_error;
} Domain;

static MskStorageHealth
conclude(MskStorageHealth health, const char *subject, const char *cause, char **ret_cause)
{
    g_free(*ret_cause);
    *ret_cause = g_strdup_printf("%s: %s", subject, cause);
    return health;
}

/* ---- by this process --------------------------------------------------------------------- */

/* Permissions, a container and the sandbox of the service hide a disk, but say nothing about it. */
static bool
is_hidden(int code)
{
    return code == EACCES || code == EPERM || code == ENOENT;
}

static MskStorageHealth
conclude_from_errno(const char *path, int code, char **ret_cause)
{
    return conclude(is_hidden(code) ? MSK_STORAGE_UNKNOWN : MSK_STORAGE_FAILED, path,
                    g_strerror(code), ret_cause);
}

bool
msk_mounts_are_read_only(const char *mountinfo, dev_t device)
{
    g_autofree char *number = g_strdup_printf("%u:%u", major(device), minor(device));
    g_auto(GStrv) lines = g_strsplit(mountinfo, "\n", 0);

    for (size_t i = 0; lines[i] != NULL; i++) {
        g_auto(GStrv) fields = g_strsplit(lines[i], " ", 0);
        unsigned n = g_strv_length(fields);

        if (n > 3 && g_str_equal(fields[2], number)) {
            g_auto(GStrv) options = g_strsplit(fields[n - 1], ",", 0);

            return g_strv_contains((const char *const *) options, "ro") ||
                   g_strv_contains((const char *const *) options, "emergency_ro");
        }
    }
    return false;
}

/* statvfs() cannot tell: in the sandbox of the service every mount is read-only. */
static bool
is_read_only(dev_t device)
{
    g_autofree char *mounts = NULL;

    return g_file_get_contents("/proc/self/mountinfo", &mounts, NULL, NULL) &&
           msk_mounts_are_read_only(mounts, device);
}

static MskStorageHealth
check_file_system(const char *path, const struct stat *file, bool is_raw, char **ret_cause)
{
    bool can_grow = !is_raw || file->st_blocks * STAT_BLOCK < file->st_size;
    struct statvfs status;

    if (statvfs(path, &status) < 0) {
        return conclude_from_errno(path, errno, ret_cause);
    }
    if (is_read_only(file->st_dev)) {
        return conclude(MSK_STORAGE_FAILED, path, "its file system is read-only", ret_cause);
    }
    uint64_t needed = MIN(ROOM_BYTES, (uint64_t) status.f_blocks * status.f_frsize / ROOM_SHARE);

    if (can_grow && (uint64_t) status.f_bavail * status.f_frsize < needed) {
        return conclude(MSK_STORAGE_FAILED, path, "its file system is full", ret_cause);
    }
    return MSK_STORAGE_OK;
}

/* Past the page cache, which would answer for a storage that does not. Returns: 0, or errno. */
static int
read_first_block(const char *path)
{
    _Alignas(BLOCK) char block[BLOCK];
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT);

    if (fd < 0 && errno == EINVAL) { /* the file system has no direct I/O */
        fd = open(path, O_RDONLY | O_CLOEXEC);
    }
    if (fd < 0) {
        return errno;
    }
    int code = TEMP_FAILURE_RETRY(read(fd, block, sizeof block)) < 0 ? errno : 0;

    (void) close(fd); /* nothing was written to it */
    return code;
}

MskStorageHealth
msk_disk_probe_path(const char *path, bool is_raw, bool *ret_was_read, char **ret_cause)
{
    struct stat status;
    int code = read_first_block(path);

    *ret_was_read = code == 0;
    if (code != 0 && !is_hidden(code)) {
        return conclude_from_errno(path, code, ret_cause);
    }
    if (stat(path, &status) < 0) {
        return conclude_from_errno(path, errno, ret_cause);
    }
    if (S_ISREG(status.st_mode)) {
        return check_file_system(path, &status, is_raw, ret_cause);
    }
    return code == 0 ? MSK_STORAGE_OK : conclude_from_errno(path, code, ret_cause);
}

/* ---- the disks of a domain --------------------------------------------------------------- */

static void
free_disk(void *data)
{
    Disk *self = data;

    g_free(self->alias);
    g_free(self->target);
    g_free(self->path);
    g_free(self);
}

static Disk *
parse_disk(const MskDomainXml *node)
{
    g_autofree char *type = msk_domain_xml_text(node, "@type");
    g_autofree char *format = msk_domain_xml_text(node, "driver/@type");
    g_autofree char *serial = msk_domain_xml_text(node, "serial");
    Disk *disk = g_new0(Disk, 1);

    disk->alias = msk_domain_xml_text(node, "alias/@name");
    disk->target = msk_domain_xml_text(node, "target/@dev");
    disk->path = msk_domain_xml_text(node, "source/@file | source/@dev");
    disk->is_file = g_str_equal(type, "file");
    disk->is_raw = g_str_equal(format, "raw");
    disk->is_volume = g_uuid_string_is_valid(serial);
    return disk;
}

/* Returns: (transfer full) (nullable) of Disk; NULL with libvirt's last error. */
static GPtrArray *
list_disks(virDomainPtr domain)
{
    char *xml = virDomainGetXMLDesc(domain, 0);

    if (xml == NULL) {
        return NULL;
    }
    g_autoptr(MskDomainXml) parsed = msk_domain_xml_parse(xml, strlen(xml));
    g_autoptr(GPtrArray) nodes =
        msk_domain_xml_find(parsed, "/domain/devices/disk[source][not(readonly)]");
    GPtrArray *disks = g_ptr_array_new_with_free_func(free_disk);

    for (unsigned i = 0; i < nodes->len; i++) {
        g_ptr_array_add(disks, parse_disk(nodes->pdata[i]));
    }
    free(xml); /* libvirt's, allocated by malloc */
    return disks;
}

/* ---- calls of libvirt -------------------------------------------------------------------- */

static virConnectPtr
connect_to(const char *uri)
{
    msk_libvirt_silence_errors();
    virConnectPtr conn = msk_libvirt_open(uri, 0);

    return conn != NULL ? conn : msk_libvirt_open(uri, VIR_CONNECT_RO);
}

/* A connection that lasts for one step, so that a probe that hangs in this process holds none. */
typedef struct {
    MskLimit *limit;
    virConnectPtr conn;  /* (nullable) */
    virDomainPtr domain; /* (nullable) NULL with libvirt's last error */
} Session;

static Session
open_session(const Domain *domain, MskLimit *limit)
{
    Session self = {.limit = limit};

    msk_limit_enter(limit);
    self.conn = connect_to(domain->uri);
    self.domain = self.conn != NULL ? virDomainLookupByUUIDString(self.conn, domain->uuid) : NULL;
    return self;
}

static void
close_session(Session *self)
{
    if (self->domain != NULL) {
        (void) virDomainFree(self->domain); /* a local object */
    }
    if (self->conn != NULL) {
        (void) virConnectClose(self->conn); /* the count of references left is of no interest */
    }
    msk_limit_leave(self->limit);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Session, close_session)

/* Leaves the disks NULL if it fails, or if the domain does not exist. */
static MskStorageHealth
read_domain(Domain *self, char **ret_cause)
{
    g_auto(Session) session = open_session(self, &queries);
    int state = VIR_DOMAIN_NOSTATE;
    int reason = 0;

    if (session.domain != NULL && virDomainGetState(session.domain, &state, &reason, 0) == 0) {
        self->is_off = state == VIR_DOMAIN_SHUTOFF;
        self->is_paused_by_error =
            state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_IOERROR;
        self->disks = list_disks(session.domain);
    }
    return self->disks != NULL || virGetLastErrorCode() == VIR_ERR_NO_DOMAIN
               ? MSK_STORAGE_OK
               : conclude(MSK_STORAGE_UNKNOWN, self->uri, virGetLastErrorMessage(), ret_cause);
}

/* libvirtd sees the paths that QEMU sees, so a file that it cannot find is a failure. A refusal, as
 * on a read-only connection or by NFS, says nothing about the disk. */
static MskStorageHealth
read_by_libvirtd(const Domain *domain, const Disk *disk, char **ret_cause)
{
    if (!domain->is_off && !disk->is_raw) {
        return MSK_STORAGE_UNKNOWN;
    }
    g_auto(Session) session = open_session(domain, &disk_calls);
    virDomainBlockInfo info;
    char block[BLOCK];

    if (session.domain == NULL) {
        return MSK_STORAGE_UNKNOWN;
    }
    /* For a domain that is off, the size of an image comes from its header. */
    if ((domain->is_off
             ? virDomainGetBlockInfo(session.domain, disk->target, &info, 0)
             : virDomainBlockPeek(session.domain, disk->target, 0, sizeof block, block, 0)) == 0) {
        return MSK_STORAGE_OK;
    }
    const virError *last = virGetLastError();

    if (last == NULL || last->code != VIR_ERR_SYSTEM_ERROR || last->domain == VIR_FROM_RPC ||
        last->int1 == EACCES || last->int1 == EPERM ||
        (last->int1 == ENOENT && domain->is_off && disk->is_volume)) {
        return MSK_STORAGE_UNKNOWN;
    }
    return conclude(MSK_STORAGE_FAILED, disk->path, last->message, ret_cause);
}

/* QEMU counts only the writes that have succeeded. A new QEMU counts from zero. */
static bool
has_guest_written(const Domain *domain, const Disk *disk, json_t *failed)
{
    if (domain->is_off || domain->is_paused_by_error) {
        return false;
    }
    g_auto(Session) session = open_session(domain, &disk_calls);
    const json_t *before = json_object_get(failed, disk->alias);
    virDomainBlockStatsStruct now;

    if (session.domain == NULL ||
        virDomainBlockStats(session.domain, disk->target, &now, sizeof now) < 0) {
        return false;
    }
    if (json_is_integer(before) && now.wr_req >= json_integer_value(before)) {
        return now.wr_req > json_integer_value(before);
    }
    (void) json_object_set_new(failed, disk->alias, json_integer(now.wr_req)); /* needs memory */
    return false;
}

/* ---- probes ------------------------------------------------------------------------------ */

static MskStorageHealth
read_disk(const Domain *domain, const Disk *disk, char **ret_cause)
{
    bool was_read = false;

    if (*disk->path == '\0') {
        return conclude(MSK_STORAGE_UNKNOWN, disk->target, "only QEMU can open this disk",
                        ret_cause);
    }
    MskStorageHealth seen = msk_disk_probe_path(disk->path, disk->is_raw, &was_read, ret_cause);

    if (was_read || seen == MSK_STORAGE_FAILED) {
        return seen;
    }
    MskStorageHealth read = read_by_libvirtd(domain, disk, ret_cause);

    return read != MSK_STORAGE_UNKNOWN ? read : seen;
}

MskDiskFinding
msk_disk_probe(const char *uri, const char *uuid, json_t *failed)
{
    Domain domain = {.uri = uri, .uuid = uuid};
    MskDiskFinding worst = {0};

    worst.health = read_domain(&domain, &worst.cause);
    if (domain.disks == NULL) {
        return worst;
    }
    worst.guest = domain.is_off || domain.is_paused_by_error ? MSK_PROBED_GUEST_STALLED
                                                             : MSK_PROBED_GUEST_ALIVE;
    g_autoptr(GPtrArray) disks = domain.disks;
    bool suspects_all = domain.is_off || json_object_size(failed) == 0;

    for (unsigned i = 0; i < disks->len && worst.health != MSK_STORAGE_FAILED; i++) {
        const Disk *disk = g_ptr_array_index(disks, i);
        bool is_suspect = suspects_all || json_object_get(failed, disk->alias) != NULL;
        g_autofree char *cause = NULL;
        MskStorageHealth health = read_disk(&domain, disk, &cause);

        if (health == MSK_STORAGE_UNKNOWN &&
            (!is_suspect || has_guest_written(&domain, disk, failed))) {
            continue;
        }
        if (health > worst.health) {
            g_free(worst.cause);
            worst.cause = g_steal_pointer(&cause);
            worst.health = health;
        }
    }
    return worst;
}

/* ---- the survey -------------------------------------------------------------------------- */

void
msk_disk_survey_clear(MskDiskSurvey *self)
{
    g_clear_pointer(&self->uuid, g_free);
    g_clear_pointer(&self->hidden_path, g_free);
}

static void
survey_domain(virDomainPtr domain, MskDiskSurvey *survey)
{
    g_autoptr(GPtrArray) disks = survey->hidden_path == NULL ? list_disks(domain) : NULL;
    char uuid[VIR_UUID_STRING_BUFLEN];

    if (survey->uuid == NULL && virDomainGetUUIDString(domain, uuid) == 0) {
        survey->uuid = g_strdup(uuid);
    }
    for (unsigned i = 0; disks != NULL && i < disks->len && survey->hidden_path == NULL; i++) {
        const Disk *disk = g_ptr_array_index(disks, i);
        struct stat status;

        /* libvirtd reads a raw image in our place. */
        if (disk->is_file && !disk->is_raw && stat(disk->path, &status) < 0 && is_hidden(errno)) {
            survey->hidden_path = g_strdup(disk->path);
        }
    }
}

bool
msk_disk_survey(const char *uri, MskDiskSurvey *ret, GError **error)
{
    virConnectPtr conn = connect_to(uri);
    virDomainPtr *domains = NULL;
    int n = conn != NULL ? virConnectListAllDomains(conn, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE)
                         : -1;

    if (n < 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "libvirt at %s: %s", uri,
                    virGetLastErrorMessage());
    } else {
        *ret = (MskDiskSurvey){0};
    }
    for (int i = 0; i < n; i++) {
        survey_domain(domains[i], ret);
        (void) virDomainFree(domains[i]); /* a local object */
    }
    free((void *) domains); /* libvirt's, allocated by malloc */
    if (conn != NULL) {
        (void) virConnectClose(conn); /* the count of references left is of no interest */
    }
    return n >= 0;
}
