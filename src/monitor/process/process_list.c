/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/process/process_list.h"

#include "base/error.h"
#include "base/file.h"
#include "base/number.h"
#include "config/yaml_file.h"

#define LOG_NAME "masakari.monitor.process"
#include "base/log.h"

#include <errno.h>
#include <sys/stat.h>

enum { MAX_BYTES = 256 * 1024, MAX_NAME_BYTES = 1024 };

const char *const msk_process_command_keys[MSK_N_PROCESS_COMMANDS] = {
    [MSK_PROCESS_PRE_START] = "pre_start_command",
    [MSK_PROCESS_START] = "start_command",
    [MSK_PROCESS_POST_START] = "post_start_command",
    [MSK_PROCESS_PRE_RESTART] = "pre_restart_command",
    [MSK_PROCESS_RESTART] = "restart_command",
    [MSK_PROCESS_POST_RESTART] = "post_restart_command",
};

MskProcessEntry *
msk_process_entry_copy(const MskProcessEntry *self)
{
    MskProcessEntry *copy = g_new0(MskProcessEntry, 1);

    copy->name = g_strdup(self->name);
    for (size_t i = 0; i < MSK_N_PROCESS_COMMANDS; i++) {
        copy->commands[i] = g_strdup(self->commands[i]);
    }
    copy->run_as_root = self->run_as_root;
    return copy;
}

void
msk_process_entry_free(MskProcessEntry *self)
{
    if (self == NULL) {
        return;
    }
    g_free(self->name);
    for (size_t i = 0; i < MSK_N_PROCESS_COMMANDS; i++) {
        g_free(self->commands[i]);
    }
    g_free(self);
}

/* ---- one entry ------------------------------------------------------------------------------ */

static bool
is_null(const yaml_node_t *value)
{
    static const char *const words[] = {"", "~", "null", "Null", "NULL", NULL};

    return value->type == YAML_SCALAR_NODE && value->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
           g_strv_contains(words, (const char *) value->data.scalar.value);
}

/* @ret: (transfer full) (nullable) NULL for YAML's null. */
static bool
read_text(const MskYamlFile *list, const char *key, const yaml_node_t *value, char **ret,
          GError **error)
{
    const char *text = (const char *) value->data.scalar.value;

    if (value->type != YAML_SCALAR_NODE || strlen(text) != value->data.scalar.length) {
        return msk_yaml_refuse(list, value, error, "%s has to be one line of text", key);
    }
    if (!is_null(value)) {
        *ret = g_strstrip(g_strdup(text));
    }
    return true;
}

static bool
read_truth(const MskYamlFile *list, const char *key, const yaml_node_t *value, bool *ret,
           GError **error)
{
    *ret = false;
    return is_null(value) ||
           (value->type == YAML_SCALAR_NODE &&
            msk_parse_bool((const char *) value->data.scalar.value, ret)) ||
           msk_yaml_refuse(list, value, error, "%s has to be True or False", key);
}

/* Where the value of a key goes, or NULL for a key that is not known. */
static char **
place_of(MskProcessEntry *entry, const char *key)
{
    if (strcmp(key, "process_name") == 0) {
        return &entry->name;
    }
    for (size_t i = 0; i < MSK_N_PROCESS_COMMANDS; i++) {
        if (strcmp(key, msk_process_command_keys[i]) == 0) {
            return &entry->commands[i];
        }
    }
    return NULL;
}

static bool
read_pair(MskYamlFile *list, const yaml_node_pair_t *pair, MskProcessEntry *entry, GError **error)
{
    const yaml_node_t *key = msk_yaml_node(list, pair->key);
    const yaml_node_t *value = msk_yaml_node(list, pair->value);
    const char *name = key->type == YAML_SCALAR_NODE ? (const char *) key->data.scalar.value : "";

    if (strcmp(name, "run_as_root") == 0) {
        return read_truth(list, name, value, &entry->run_as_root, error);
    }
    char **place = place_of(entry, name);

    if (place != NULL) {
        return read_text(list, name, value, place, error);
    }
    return msk_yaml_refuse(list, key, error,
                           "'%s' is not a valid key; use process_name, start_command, "
                           "restart_command (each also with pre_ and post_), or run_as_root",
                           name);
}

static bool
read_entry(MskYamlFile *list, const yaml_node_t *node, GPtrArray *entries, GError **error)
{
    g_autoptr(MskProcessEntry) entry = g_new0(MskProcessEntry, 1);

    if (node->type != YAML_MAPPING_NODE) {
        return msk_yaml_refuse(list, node, error, "a process has to be lines of 'key: value'");
    }
    for (const yaml_node_pair_t *pair = node->data.mapping.pairs.start;
         pair < node->data.mapping.pairs.top; pair++) {
        if (!read_pair(list, pair, entry, error)) {
            return false;
        }
    }
    if (entry->name == NULL || *entry->name == '\0') {
        return msk_yaml_refuse(list, node, error, "this process has no process_name");
    }
    if (strpbrk(entry->name, "\r\n") != NULL || strlen(entry->name) > MAX_NAME_BYTES) {
        return msk_yaml_refuse(list, node, error,
                               "process_name has to be one line of at most %d bytes",
                               MAX_NAME_BYTES);
    }
    if (entry->commands[MSK_PROCESS_RESTART] == NULL) {
        return msk_yaml_refuse(list, node, error, "%s has no restart_command", entry->name);
    }
    if (msk_process_list_find(entries, entry->name) != NULL) {
        return msk_yaml_refuse(list, node, error, "%s is listed twice", entry->name);
    }
    g_ptr_array_add(entries, g_steal_pointer(&entry));
    return true;
}

/* ---- the file ------------------------------------------------------------------------------- */

static bool
read_entries(MskYamlFile *list, GPtrArray *entries, GError **error)
{
    const yaml_node_t *root = msk_yaml_node(list, 1);

    if (root == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s: it has no process", list->path);
        return false;
    }
    if (root->type != YAML_SEQUENCE_NODE) {
        return msk_yaml_refuse(list, root, error,
                               "this has to be a list: put a '-' before each process");
    }
    for (const yaml_node_item_t *item = root->data.sequence.items.start;
         item < root->data.sequence.items.top; item++) {
        if (!read_entry(list, msk_yaml_node(list, *item), entries, error)) {
            return false;
        }
    }
    return true;
}

GPtrArray *
msk_process_list_parse(const char *path, const char *text, size_t length, GError **error)
{
    g_autoptr(GPtrArray) entries =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_process_entry_free);
    g_auto(MskYamlFile) list = {0};

    return msk_yaml_parse(path, text, length, &list, error) && msk_yaml_check_keys(&list, error) &&
                   read_entries(&list, entries, error)
               ? g_steal_pointer(&entries)
               : NULL;
}

GPtrArray *
msk_process_list_load(const char *path, GError **error)
{
    size_t length = 0;
    g_autofree char *text = msk_file_read(path, MAX_BYTES, &length, error);

    return text == NULL ? NULL : msk_process_list_parse(path, text, length, error);
}

/* Whether only root can change or replace @path. */
static bool
is_roots_own(const char *path, GError **error)
{
    g_autofree char *at = g_strdup(path);

    for (;;) {
        struct stat status;
        bool is_shared; /* sticky, like /tmp: only root can move root's files */

        if (lstat(at, &status) != 0) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_NOT_FOUND, "%s: %s", at, g_strerror(errno));
            return false;
        }
        is_shared = S_ISDIR(status.st_mode) && (status.st_mode & S_ISVTX) != 0;
        if (status.st_uid != 0 || ((status.st_mode & (S_IWGRP | S_IWOTH)) != 0 && !is_shared)) {
            g_set_error(
                error, MSK_ERROR, MSK_ERROR_DENIED,
                "%s can be changed by others than root, so root does not run the commands of "
                "%s: chown root %s; chmod go-w %s",
                at, path, at, at);
            return false;
        }
        if (strcmp(at, "/") == 0) {
            return true;
        }
        char *parent = g_path_get_dirname(at);

        g_free(at);
        at = parent;
    }
}

GPtrArray *
msk_process_list_load_for_root(const char *path, GError **error)
{
    g_autofree char *real = realpath(path, NULL);

    if (real == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_NOT_FOUND, "%s: %s", path, g_strerror(errno));
        return NULL;
    }
    return is_roots_own(real, error) ? msk_process_list_load(real, error) : NULL;
}

const MskProcessEntry *
msk_process_list_find(const GPtrArray *list, const char *name)
{
    for (unsigned i = 0; i < list->len; i++) {
        const MskProcessEntry *entry = g_ptr_array_index(list, i);

        if (strcmp(entry->name, name) == 0) {
            return entry;
        }
    }
    return NULL;
}
