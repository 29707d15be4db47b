/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/fence_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/host_name.h"

#define MAX_BYTES 4194304u

static bool
fail(const char *path, int number, GError **error)
{
    g_set_error(error, MSK_ERROR,
                number == ENOENT   ? MSK_ERROR_NOT_FOUND
                : number == EACCES ? MSK_ERROR_DENIED
                                   : MSK_ERROR_UNAVAILABLE,
                "[fencing] devices_file %s cannot be read: %s", path, g_strerror(number));
    return false;
}

static bool
check_mode(const char *path, int fd, GError **error)
{
    struct stat status;

    if (fstat(fd, &status) != 0) {
        return fail(path, errno, error);
    }
    if (!S_ISREG(status.st_mode)) {
        return fail(path, EINVAL, error);
    }
    if ((status.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_DENIED,
                    "[fencing] devices_file %s is open to others than its owner (mode %04o) and "
                    "holds secrets: chown it to the user of masakari-engine, then chmod 600",
                    path, (unsigned) (status.st_mode & 07777));
        return false;
    }
    return true;
}

static bool
read_all(const char *path, int fd, GString *text, GError **error)
{
    char part[8192];
    ssize_t n;

    while ((n = read(fd, part, sizeof part)) != 0) {
        if (n < 0 && errno != EINTR) {
            return fail(path, errno, error);
        }
        if (n > 0) {
            g_string_append_len(text, part, n);
        }
        if (text->len > MAX_BYTES) {
            return fail(path, EFBIG, error);
        }
    }
    return true;
}

static bool
read_file(const char *path, GString *text, GError **error)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool done;

    if (fd < 0) {
        return fail(path, errno, error);
    }
    done = check_mode(path, fd, error) && read_all(path, fd, text, error);
    (void) close(fd); /* it was only read */
    return done;
}

static MskFencePlan *
plan_of_file(const char *path, const char *host, GError **error)
{
    g_autoptr(GString) content = g_string_new(NULL);
    GError *reason = NULL;
    MskFencePlan *plan;
    const char *text;
    size_t length;

    if (!read_file(path, content, error)) {
        return NULL;
    }
    length = content->len;
    text = msk_file_text(path, content->str, &length, error);
    if (text == NULL || !msk_file_check_utf8(path, text, length, error)) {
        g_prefix_error(error, "[fencing] devices_file ");
        return NULL;
    }
    plan = msk_fence_plan_from_file(text, length, host, &reason);
    if (plan == NULL) {
        g_propagate_prefixed_error(error, reason, "[fencing] devices_file %s: ", path);
    }
    return plan;
}

/* @similar_names: see MskFencePlan. @ret: (out) (transfer full) (nullable) NULL when those sections
 * are other hosts'. */
static bool
plan_of_similar_name(const char *path, const MskFenceHost *host, const GPtrArray *similar_names,
                     MskFencePlan **ret, GError **error)
{
    g_autoptr(GPtrArray) hosts = host->list_names(host->data, error);
    g_autoptr(GPtrArray) unclaimed = g_ptr_array_new();

    if (hosts == NULL) {
        return false;
    }
    for (unsigned i = 0; i < similar_names->len; i++) {
        char *name = g_ptr_array_index(similar_names, i);

        if (msk_host_name_match(name, msk_host_name_find(hosts, name)) <
            MSK_HOST_NAME_SAME_LABELS) {
            g_ptr_array_add(unclaimed, name);
        }
    }
    if (unclaimed->len == 0) {
        *ret = NULL;
        return true;
    }
    const char *section = msk_host_name_translate(host->name, hosts, unclaimed);

    if (section == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "[fencing] devices_file %s: section [%s] may or may not mean host %s, because "
                    "the short name fits several hosts; name each section exactly as its host is "
                    "named in its segment",
                    path, (const char *) g_ptr_array_index(unclaimed, 0), host->name);
        return false;
    }
    *ret = plan_of_file(path, section, error);
    return *ret != NULL;
}

bool
msk_fence_file_load(const char *path, const MskFenceHost *host, MskFencePlan **ret, GError **error)
{
    g_autoptr(MskFencePlan) of_file = NULL;
    g_autoptr(MskFencePlan) plan = NULL;

    if (path != NULL &&
        (of_file = plan_of_file(path, host != NULL ? host->name : NULL, error)) == NULL) {
        return false;
    }
    if (of_file != NULL && of_file->devices->len > 0) {
        *ret = g_steal_pointer(&of_file);
        return true;
    }
    plan = msk_fence_plan_from_attributes(host != NULL ? host->attributes : NULL, error);
    if (plan == NULL) {
        return false;
    }
    if (host != NULL && plan->devices->len == 0 && of_file != NULL &&
        of_file->similar_names->len > 0) {
        g_clear_pointer(&plan, msk_fence_plan_free);
        if (!plan_of_similar_name(path, host, of_file->similar_names, &plan, error)) {
            return false;
        }
    }
    *ret = plan != NULL && plan->devices->len > 0 ? g_steal_pointer(&plan) : NULL;
    return true;
}
