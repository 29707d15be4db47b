/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/storage/probe_main.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>
#include <sysexits.h>

#include "base/error.h"
#include "system/mounts.h"
#include "system/rados.h"

#define BLOCK 4096
/* All hosts ask for the same object. Otherwise one placement group that is stuck would look like
 * the fault of the hosts whose objects are in it. */
#define COMMON_OBJECT "rbd_directory"

static const char *
text_of(const json_t *input, const char *key)
{
    return json_string_value(json_object_get(input, key));
}

static void G_GNUC_PRINTF(3, 4)
    conclude(MskStorage *self, MskStorageHealth health, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    g_free(self->cause);
    self->cause = g_strdup_vprintf(format, arguments);
    self->health = health;
    va_end(arguments);
}

/* ---- directories and devices ------------------------------------------------------------- */

/* Any other error may come from a wrong path, from permissions or from a sandbox. */
static MskStorageHealth
health_of(int code)
{
    static const int failures[] = {EIO,          ESTALE,      ETIMEDOUT, ENOTCONN,     EHOSTDOWN,
                                   EHOSTUNREACH, ENETUNREACH, ENOLINK,   ECONNABORTED, EREMOTEIO};

    for (size_t i = 0; i < G_N_ELEMENTS(failures); i++) {
        if (code == failures[i]) {
            return MSK_STORAGE_FAILED;
        }
    }
    return MSK_STORAGE_UNKNOWN;
}

/* Returns: 0, or an errno. */
static int
write_and_remove(const char *path)
{
    static const char block[BLOCK] = {1};
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

    if (fd < 0) {
        return errno;
    }
    int code = write(fd, block, sizeof block) < 0 || fsync(fd) < 0 ? errno : 0;

    (void) close(fd);    /* fsync() has told of any error */
    (void) unlink(path); /* or the next probe does it */
    return code;
}

/* @is_hidden: the sandbox of the service has made the mount read-only. */
static void
probe_by_writing(const char *directory, const char *name, bool is_hidden, MskStorage *ret)
{
    g_autofree char *path = g_build_filename(directory, name, NULL);
    int code = write_and_remove(path);

    if (code == ENOSPC || code == EDQUOT || (code == EROFS && !is_hidden)) {
        conclude(ret, MSK_STORAGE_FULL, "%s", g_strerror(code));
    } else if (code != 0 && health_of(code) == MSK_STORAGE_FAILED) {
        conclude(ret, MSK_STORAGE_FAILED, "%s cannot be written: %s", path, g_strerror(code));
    } else if (code != 0) {
        ret->warning = g_strdup_printf(
            "it is only read, as %s cannot be written (%s); let the monitor's user write there, "
            "and add the directory to ReadWritePaths= of its service",
            path, g_strerror(code));
    }
}

/* A network file system asks its server for statvfs(), whatever it has cached. */
static void
probe_directory(const char *path, const char *name, MskStorage *ret)
{
    g_auto(GStrv) mounts = msk_mounts_read();
    g_auto(MskMount) mount = msk_mounts_find(mounts, path);
    struct statvfs status;

    ret->source = g_strdup(mount.source);
    if (statvfs(path, &status) < 0) {
        int code = errno;

        conclude(ret, health_of(code), "%s", g_strerror(code));
    } else if (g_strcmp0(mount.point, "/") == 0 && !mount.is_shared) {
        conclude(ret, MSK_STORAGE_UNKNOWN, "nothing is mounted there");
    } else if (mount.is_read_only) {
        conclude(ret, MSK_STORAGE_FAILED, "its file system is read-only on this host");
    } else if (name != NULL) {
        probe_by_writing(path, name, (status.f_flag & ST_RDONLY) != 0, ret);
    }
}

/* Past the page cache, which would answer for a device that does not. */
static void
probe_device(const char *path, MskStorage *ret)
{
    _Alignas(BLOCK) char block[BLOCK];
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT);
    int code = fd < 0 || read(fd, block, sizeof block) < 0 ? errno : 0;

    if (code != 0) {
        conclude(ret, health_of(code), "%s cannot be read: %s", path, g_strerror(code));
    }
    if (fd >= 0) {
        (void) close(fd); /* nothing was written to it */
    }
}

void
msk_probe_path(const json_t *input, MskStorage *ret)
{
    if (g_strcmp0(text_of(input, "kind"), "dir") == 0) {
        probe_directory(text_of(input, "path"), text_of(input, "write"), ret);
    } else {
        probe_device(text_of(input, "path"), ret);
    }
}

/* ---- Ceph -------------------------------------------------------------------------------- */

typedef struct {
    const json_t *input;
    MskRados *rados; /* (nullable) */
    bool cannot_break_locks;
} Pool;

/* Ceph checks the caps before the address, which is no valid one, so this changes nothing. */
static bool
cannot_break_locks(MskRados *rados)
{
    int code = msk_rados_command(rados,
                                 json_pack("{s:s, s:s, s:s}", "prefix", "osd blocklist",
                                           "blocklistop", "add", "addr", "-/0"),
                                 NULL);

    return code == EACCES || code == EPERM;
}

/* Returns: 0, or an errno. */
static int
read_pool(const Pool *self)
{
    int code = msk_rados_open_pool(self->rados, text_of(self->input, "path"));

    return code != 0 ? code : msk_rados_stat(self->rados, COMMON_OBJECT);
}

/* A new connection shows whether the key is still valid. The old one is kept until then, because it
 * knows the monitors that have replaced those of the domain's definition. */
static int
reconnect_and_read(Pool *self, GError **error)
{
    const MskRadosAccess access = {.conf = text_of(self->input, "conf"),
                                   .monitors = text_of(self->input, "monitors"),
                                   .user = text_of(self->input, "user"),
                                   .key = text_of(self->input, "key")};
    MskRados *rados = msk_rados_connect(&access, error);

    if (rados == NULL) {
        return ENOTCONN;
    }
    msk_rados_free(self->rados);
    self->rados = rados;
    int code = read_pool(self);

    self->cannot_break_locks = code == 0 &&
                               json_is_true(json_object_get(self->input, "of_domain")) &&
                               cannot_break_locks(rados);
    return code;
}

/* The host reaches Ceph, so a write that fails or hangs is not its fault. */
static void
write_pool(const Pool *self, const char *object, MskStorage *ret)
{
    int code = msk_rados_write_and_remove(self->rados, object);

    if (code == ENOSPC || code == EDQUOT || code == ETIMEDOUT) {
        conclude(ret, MSK_STORAGE_FULL, "it takes no writes: %s", g_strerror(code));
    } else if (code != 0) {
        ret->warning = g_strdup_printf("it is only read, as the object %s cannot be written (%s); "
                                       "give the monitor's Ceph user the caps for that",
                                       object, g_strerror(code));
    }
}

static void
probe_pool(Pool *self, MskStorage *ret)
{
    g_autoptr(GError) error = NULL;
    const char *user = text_of(self->input, "user");
    int code = self->rados != NULL && read_pool(self) == 0 ? 0 : reconnect_and_read(self, &error);

    if (self->rados != NULL) {
        ret->source = msk_rados_fsid(self->rados);
        ret->address = msk_rados_address(self->rados);
    }
    if (error != NULL) {
        conclude(ret, error->code == MSK_ERROR_UNAVAILABLE ? MSK_STORAGE_HUNG : MSK_STORAGE_UNKNOWN,
                 "%s", error->message);
    } else if (code == ETIMEDOUT) {
        conclude(ret, MSK_STORAGE_HUNG, "Ceph's monitors answer, but the pool does not");
    } else if (code == ESHUTDOWN) {
        conclude(ret, MSK_STORAGE_FAILED, MSK_PROBE_BLOCKLISTED);
    } else if (code != 0) {
        conclude(ret, MSK_STORAGE_UNKNOWN, "%s",
                 code == ENOENT ? "Ceph has no such pool" : g_strerror(code));
    } else if (text_of(self->input, "write") != NULL) {
        write_pool(self, text_of(self->input, "write"), ret);
    }
    if (self->cannot_break_locks) {
        g_free(ret->warning);
        ret->warning = g_strdup_printf(
            "client.%s may not use Ceph's blocklist, so after a crash or an evacuation the new "
            "QEMU cannot break the old one's lock, and every write fails; give it the caps mon "
            "'profile rbd'",
            user != NULL ? user : "admin");
    }
}

/* ---- the program ------------------------------------------------------------------------- */

int
msk_probe_main(void)
{
    (void) prctl(PR_SET_NAME, "storage-probe"); /* only for ps */
    (void) prctl(PR_SET_PDEATHSIG, SIGKILL);    /* or its next line ends it */
    json_auto_t *input = json_loadf(stdin, 0, NULL);
    Pool pool = {.input = input};
    bool is_heard = text_of(input, "path") != NULL;

    while (is_heard) {
        g_autoptr(MskStorageReport) report = msk_storage_report_new();
        MskStorage found = {.name = g_strdup("probe")};

        if (g_strcmp0(text_of(input, "kind"), "rbd") == 0) {
            probe_pool(&pool, &found);
        } else {
            msk_probe_path(input, &found);
        }
        g_array_append_val(report->storages, found);
        json_auto_t *result = msk_storage_report_storages(report);
        g_autofree char *line = json_dumps(result, JSON_COMPACT);
        struct pollfd parent = {.fd = STDOUT_FILENO};

        is_heard = puts(line) != EOF && fflush(stdout) == 0 &&
                   poll(&parent, 1, MSK_STORAGE_PROBE_S * 1000) <= 0;
    }
    msk_rados_free(pool.rados);
    return EX_IOERR;
}
