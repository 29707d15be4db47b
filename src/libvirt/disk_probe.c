/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/disk_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <libvirt/virterror.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/error.h"
#include "libvirt/libvirt_open.h"

#define BLOCK      4096
#define STAT_BLOCK 512
/* A guest that is resumed with less room than this is paused again at once. */
#define ROOM_BYTES (UINT64_C(64) << 20)
#define ROOM_SHARE 20 /* of a small file system, a twentieth is enough */

static bool
fail(GError **error, const char *path, const char *cause)
{
    g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "%s: %s", path, cause);
    return false;
}

/* ---- by this process --------------------------------------------------------------------- */

/* The service has these directories of its own (PrivateDevices, PrivateTmp). */
static bool
is_private(const char *path)
{
    return g_str_has_prefix(path, "/dev/") || g_str_has_prefix(path, "/tmp/") ||
           g_str_has_prefix(path, "/var/tmp/");
}

/* Permissions and the sandbox of the service hide a disk, but say nothing about it. */
static bool
is_hidden(const char *path, int code)
{
    return code == EACCES || code == EPERM || (code == ENOENT && is_private(path));
}

static bool
check_room(const char *path, GError **error)
{
    g_autofree char *place = g_strdup(path);
    struct statvfs status;

    while (statvfs(place, &status) < 0) {
        int code = errno;
        g_autofree char *tried = place;

        place = g_path_get_dirname(tried);
        if (code != EACCES || g_str_equal(place, tried)) {
            return fail(error, path, g_strerror(code));
        }
    }
    uint64_t needed = MIN(ROOM_BYTES, (uint64_t) status.f_blocks * status.f_frsize / ROOM_SHARE);

    return (uint64_t) status.f_bavail * status.f_frsize >= needed ||
           fail(error, path, "its file system is full");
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
check_writable(const char *path, dev_t device, GError **error)
{
    g_autofree char *mounts = NULL;

    return !g_file_get_contents("/proc/self/mountinfo", &mounts, NULL, NULL) ||
           !msk_mounts_are_read_only(mounts, device) ||
           fail(error, path, "its file system is read-only");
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

bool
msk_disk_probe_path(const char *path, bool is_raw, bool *ret_was_read, GError **error)
{
    struct stat status;
    int code = read_first_block(path);

    *ret_was_read = code == 0;
    if (code != 0 && !is_hidden(path, code)) {
        return fail(error, path, g_strerror(code));
    }
    if (stat(path, &status) < 0) {
        return is_private(path) || check_room(path, error);
    }
    bool can_grow = !is_raw || status.st_blocks * STAT_BLOCK < status.st_size;

    return !S_ISREG(status.st_mode) ||
           (check_writable(path, status.st_dev, error) && (!can_grow || check_room(path, error)));
}

/* ---- by libvirtd ------------------------------------------------------------------------- */

/* A refusal, as on a read-only connection, says nothing about the disk. */
static bool
peek(virDomainPtr domain, const char *path, GError **error)
{
    char block[BLOCK];

    return virDomainBlockPeek(domain, path, 0, sizeof block, block, 0) == 0 ||
           virGetLastErrorCode() != VIR_ERR_SYSTEM_ERROR ||
           fail(error, path, virGetLastErrorMessage());
}

/* Returns: (transfer full) empty if there is none. */
static char *
evaluate(xmlXPathContextPtr context, xmlNodePtr node, const char *expression)
{
    xmlXPathObjectPtr found = xmlXPathNodeEval(node, (const xmlChar *) expression, context);
    char *text = g_strdup(found != NULL ? (const char *) found->stringval : "");

    xmlXPathFreeObject(found);
    return text;
}

static bool
probe_disk(virDomainPtr domain, xmlXPathContextPtr context, xmlNodePtr disk, GError **error)
{
    g_autofree char *path = evaluate(context, disk, "string(source/@file | source/@dev)");
    g_autofree char *format = evaluate(context, disk, "string(driver/@type)");
    bool is_raw = g_str_equal(format, "raw");
    bool was_read = false;

    return *path == '\0' || (msk_disk_probe_path(path, is_raw, &was_read, error) &&
                             (was_read || !is_raw || peek(domain, path, error)));
}

static bool
probe_disks(virDomainPtr domain, const char *xml, GError **error)
{
    xmlDocPtr document = xmlReadDoc((const xmlChar *) xml, NULL, NULL,
                                    XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
    xmlXPathContextPtr context = xmlXPathNewContext(document);
    xmlXPathObjectPtr disks =
        xmlXPathEval((const xmlChar *) "/domain/devices/disk[not(readonly)]", context);
    const xmlNodeSet *nodes = disks != NULL ? disks->nodesetval : NULL;
    bool works = true;

    for (int i = 0; works && nodes != NULL && i < nodes->nodeNr; i++) {
        works = probe_disk(domain, context, nodes->nodeTab[i], error);
    }
    xmlXPathFreeObject(disks);
    xmlXPathFreeContext(context);
    xmlFreeDoc(document);
    return works;
}

static bool
probe_domain(virConnectPtr conn, const char *uri, const char *uuid, GError **error)
{
    virDomainPtr domain = virDomainLookupByUUIDString(conn, uuid);
    char *xml = domain != NULL ? virDomainGetXMLDesc(domain, 0) : NULL;
    bool works = xml != NULL ? probe_disks(domain, xml, error)
                             : virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ||
                                   fail(error, uri, virGetLastErrorMessage());

    free(xml); /* libvirt's, allocated by malloc */
    if (domain != NULL) {
        (void) virDomainFree(domain); /* a local object */
    }
    return works;
}

bool
msk_disk_probe(const char *uri, const char *uuid, GError **error)
{
    virConnectPtr conn = msk_libvirt_open(uri, 0);

    conn = conn != NULL ? conn : msk_libvirt_open(uri, VIR_CONNECT_RO);
    if (conn == NULL) {
        return fail(error, uri, virGetLastErrorMessage());
    }
    bool works = probe_domain(conn, uri, uuid, error);

    (void) virConnectClose(conn); /* the count of references left is of no interest */
    return works;
}
