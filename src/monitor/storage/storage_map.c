/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/storage/storage_map.h"

#include <string.h>

#include "store/records/storage_report.h"
#include "system/mounts.h"

#define DIGEST_LENGTH 8

/* @text: (nullable) any bytes; an empty one is left out. */
static void
set_text(json_t *object, const char *key, const char *text)
{
    if (text != NULL && *text != '\0') {
        g_autofree char *valid = g_utf8_make_valid(text, -1);

        (void) json_object_set_new(object, key, json_string(valid)); /* needs only memory */
    }
}

static json_t *
new_input(const MskStorageSetup *setup, const char *kind, const char *path)
{
    json_t *input = json_object();

    set_text(input, "kind", kind);
    set_text(input, "path", path);
    set_text(input, "write", setup->write_name);
    return input;
}

/* The first domain on a storage says how to reach it. @input: (transfer full)
 * Returns: (transfer full) its name. */
static char *
add_storage(json_t *storages, const char *kind, const char *subject, json_t *input)
{
    g_autofree char *text = g_strconcat(kind, ":", subject, NULL);
    char *name = g_utf8_make_valid(text, -1);

    if (json_object_get(storages, name) == NULL) {
        (void) json_object_set(storages, name, input); /* needs only memory */
    }
    json_decref(input);
    return name;
}

/* ---- the operator's list ----------------------------------------------------------------- */

/* Returns: (transfer full) (nullable) the path of an entry of that kind. */
static char *
listed_path(const char *entry, const char *kind)
{
    size_t length = strlen(kind);

    return g_str_has_prefix(entry, kind) && entry[length] == ':' && entry[length + 1] == '/'
               ? g_canonicalize_filename(entry + length + 1, "/")
               : NULL;
}

bool
msk_storage_entry_is_valid(const char *entry)
{
    return g_str_has_prefix(entry, "dir:/") || g_str_has_prefix(entry, "block:/") ||
           (g_str_has_prefix(entry, MSK_STORAGE_RBD) && entry[strlen(MSK_STORAGE_RBD)] != '\0');
}

static void
add_listed(const MskStorageSetup *setup, const char *entry, json_t *storages)
{
    g_autofree char *directory = listed_path(entry, "dir");
    g_autofree char *device = listed_path(entry, "block");
    const char *pool =
        g_str_has_prefix(entry, MSK_STORAGE_RBD) ? entry + strlen(MSK_STORAGE_RBD) : "";

    if (directory != NULL) {
        g_free(add_storage(storages, "dir", directory, new_input(setup, "dir", directory)));
    } else if (device != NULL) {
        g_free(add_storage(storages, "block", device, new_input(setup, "block", device)));
    } else if (*pool != '\0') {
        json_t *input = new_input(setup, "rbd", pool);

        set_text(input, "conf", setup->ceph_conf);
        set_text(input, "user", setup->ceph_user);
        g_free(add_storage(storages, "rbd", pool, input));
    } else if (*entry != '\0') {
        g_free(add_storage(storages, "invalid", entry,
                           json_pack("{s:s}", "mistake", MSK_STORAGE_ENTRY_FORM)));
    }
}

/* ---- the disks of the domains ------------------------------------------------------------ */

/* The pool is reached as QEMU reaches it, so that the fsid is that of the disk's own cluster. Two
 * clusters can have pools of one name, and then have different secrets or monitors. */
static char *
add_pool(const MskStorageSetup *setup, const MskDomainDisk *disk, json_t *storages)
{
    g_autofree char *plain = g_strconcat(MSK_STORAGE_RBD, disk->path, NULL);
    g_autofree char *way = g_strjoin(" ", disk->conf, disk->user,
                                     *disk->secret != '\0' ? disk->secret : disk->monitors, NULL);
    g_autofree char *digest = g_compute_checksum_for_string(G_CHECKSUM_SHA256, way, -1);
    const char *taken =
        json_string_value(json_object_get(json_object_get(storages, plain), "identity"));
    g_autofree char *subject = taken == NULL || g_str_equal(taken, digest)
                                   ? g_strdup(disk->path)
                                   : g_strdup_printf("%s#%.*s", disk->path, DIGEST_LENGTH, digest);
    bool lacks_key = *disk->secret != '\0' && disk->key == NULL;
    bool is_own_user = lacks_key && setup->ceph_user != NULL;
    json_t *input = new_input(setup, "rbd", disk->path);

    set_text(input, "identity", digest);
    set_text(input, "monitors", disk->monitors);
    set_text(input, "conf", lacks_key && setup->ceph_conf != NULL ? setup->ceph_conf : disk->conf);
    set_text(input, "user", is_own_user ? setup->ceph_user : disk->user);
    set_text(input, "key", disk->key);
    (void) json_object_set_new(input, "of_domain", json_boolean(!is_own_user)); /* needs memory */
    return add_storage(storages, "rbd", subject, input);
}

/* Returns: (nullable) NULL for a file that only this host has. */
static char *
add_directory(const MskStorageSetup *setup, const MskDomainDisk *disk, json_t *storages)
{
    g_autofree char *file = g_canonicalize_filename(disk->path, "/");
    g_auto(MskMount) mount = msk_mounts_find(setup->mounts, file);

    for (size_t i = 0; setup->listed[i] != NULL; i++) {
        g_autofree char *directory = listed_path(setup->listed[i], "dir");

        /* A mount below that directory is another storage. */
        if (directory != NULL && msk_path_is_in(file, directory) &&
            (mount.point == NULL || msk_path_is_in(directory, mount.point))) {
            return add_storage(storages, "dir", directory, new_input(setup, "dir", directory));
        }
    }
    return mount.is_shared
               ? add_storage(storages, "dir", mount.point, new_input(setup, "dir", mount.point))
               : NULL;
}

/* The LUNs of an iSCSI target, and the volumes of a volume group, fail together.
 * Returns: (nullable) NULL for a device that the monitor is not meant to read. */
static char *
add_device(const MskStorageSetup *setup, const MskDomainDisk *disk, json_t *storages)
{
    g_autofree char *entry = g_strconcat("block:", disk->path, NULL);
    g_autofree char *directory = g_path_get_dirname(disk->path);
    const char *lun = g_strrstr(disk->path, "-lun-");
    bool is_listed = g_strv_contains(setup->listed, entry);
    bool is_in_group = !is_listed && g_str_has_prefix(directory, "/dev/") &&
                       !g_str_equal(directory, "/dev/mapper") &&
                       !g_str_has_prefix(directory, "/dev/disk/");
    g_autofree char *subject = lun != NULL && !is_listed
                                   ? g_strndup(disk->path, (size_t) (lun - disk->path))
                                   : g_strdup(is_in_group ? directory : disk->path);

    return is_listed || setup->can_read(disk->path)
               ? add_storage(storages, "block", subject, new_input(setup, "block", disk->path))
               : NULL;
}

/* That a directory is listed in [storage] probes does not make it shared. */
static bool
is_shared_file(const MskStorageSetup *setup, const MskDomainDisk *disk)
{
    if (disk->kind != MSK_DISK_FILE || *disk->path == '\0') {
        return false;
    }
    g_autofree char *file = g_canonicalize_filename(disk->path, "/");
    g_auto(MskMount) mount = msk_mounts_find(setup->mounts, file);

    return mount.is_shared;
}

static json_t *
add_domain(const MskStorageSetup *setup, const MskDomainDisks *domain, json_t *storages)
{
    json_t *names = json_array();
    bool has_other_disk = false;
    bool has_local_disk = false;

    for (unsigned i = 0; i < domain->disks->len; i++) {
        const MskDomainDisk *disk = g_ptr_array_index(domain->disks, i);
        g_autofree char *name = *disk->path == '\0'           ? NULL
                                : disk->kind == MSK_DISK_RBD  ? add_pool(setup, disk, storages)
                                : disk->kind == MSK_DISK_FILE ? add_directory(setup, disk, storages)
                                : disk->kind == MSK_DISK_BLOCK ? add_device(setup, disk, storages)
                                                               : NULL;

        if (name != NULL) {
            (void) json_array_append_new(names, json_string(name)); /* needs only memory */
        }
        has_other_disk = has_other_disk || name == NULL;
        has_local_disk = has_local_disk || (!disk->is_remote && !is_shared_file(setup, disk));
    }
    return json_pack("{s:o, s:b, s:b, s:b}", "storages", names, "runs", domain->runs, "other_disk",
                     has_other_disk, "local_disk", has_local_disk);
}

json_t *
msk_storage_map(const MskStorageSetup *setup, const GPtrArray *domains)
{
    json_t *storages = json_object();
    json_t *users = json_object();

    for (unsigned i = 0; i < domains->len; i++) {
        const MskDomainDisks *domain = g_ptr_array_index(domains, i);

        (void) json_object_set_new(users, domain->uuid,
                                   add_domain(setup, domain, storages)); /* needs only memory */
    }
    for (size_t i = 0; setup->listed[i] != NULL; i++) {
        add_listed(setup, setup->listed[i], storages);
    }
    return json_pack("{s:o, s:o}", "storages", storages, "domains", users);
}
