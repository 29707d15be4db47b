/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/host_memory.h"

#include "base/datetime.h"
#include "base/error.h"
#include "cluster/crm_mon.h"

#include <jansson.h>
#include <string.h>

enum { VERSION = 1 };
#define LATEST_US INT64_C(250000000000000000) /* in a year that still has four digits */

char *
msk_host_memory_to_text(GHashTable *memories)
{
    json_t *hosts = json_object();
    json_t *root = json_pack("{s:i, s:o}", "version", VERSION, "hosts", hosts);
    GHashTableIter iter;
    void *name;
    void *value;
    char *text;
    char *copy;

    g_hash_table_iter_init(&iter, memories);
    while (g_hash_table_iter_next(&iter, &name, &value)) {
        const MskHostMemory *memory = value;

        MskReportedState told = memory->refused_name != NULL ? MSK_REPORTED_UP : memory->told;
        g_autofree char *returned =
            memory->returned_us != 0 ? msk_datetime_format_rest(memory->returned_us) : NULL;
        json_t *accepted =
            memory->accepted != MSK_REPORTED_UP ? json_integer(memory->accepted) : NULL;
        json_t *deferred = memory->deferral != MSK_DEFERRAL_NONE ? json_true() : NULL;

        (void) json_object_set_new(hosts, name, /* NULL for a name that is no UTF-8: left out */
                                   json_pack("{s:i, s:s?, s:s*, s:o*, s:o*}", "told", (int) told,
                                             "old_fencing", returned, "seen_in_boot",
                                             memory->seen_in_boot, "accepted", accepted, "deferred",
                                             deferred));
    }
    text = json_dumps(root, JSON_SORT_KEYS);
    copy = g_strdup(text);
    free(text); /* jansson allocates with malloc */
    json_decref(root);
    return copy;
}

static bool
read_host(GHashTable *memories, const char *name, json_t *value)
{
    json_t *told = json_object_get(value, "told");
    json_t *old_fencing = json_object_get(value, "old_fencing");
    json_int_t accepted = json_integer_value(json_object_get(value, "accepted"));
    MskHostMemory *memory;

    if (!json_is_integer(told) || json_integer_value(told) < MSK_REPORTED_UP ||
        json_integer_value(told) > MSK_REPORTED_DEAD ||
        (!json_is_string(old_fencing) && !json_is_null(old_fencing))) {
        return false;
    }
    msk_host_note_reported(memories, name, (MskReportedState) json_integer_value(told), 0);
    memory = g_hash_table_lookup(memories, name);
    if (memory == NULL) {
        return false; /* names are in lower case */
    }
    memory->accepted = (MskReportedState) CLAMP(accepted, MSK_REPORTED_UP, MSK_REPORTED_DEAD);
    memory->deferral =
        json_is_true(json_object_get(value, "deferred")) ? MSK_DEFERRAL_WAITING : MSK_DEFERRAL_NONE;
    g_free(memory->seen_in_boot);
    memory->seen_in_boot = g_strdup(json_string_value(json_object_get(value, "seen_in_boot")));
    /* A released monitor has stored the stamp of a fencing that the host has survived. Other
     * members have stamped that fencing a little later. */
    if (json_is_string(old_fencing)) {
        int64_t when_us = msk_crm_mon_time(json_string_value(old_fencing));
        bool is_stamp = strchr(json_string_value(old_fencing), ' ') != NULL;

        memory->returned_us =
            when_us > 0 ? MIN(when_us, LATEST_US) + (is_stamp ? MSK_PROOF_FRESH_US : 0) : 0;
    }
    return true;
}

bool
msk_host_memory_from_text(GHashTable *memories, const char *text, size_t length, GError **error)
{
    json_t *root = json_loadb(text, length, JSON_REJECT_DUPLICATES, NULL);
    json_t *hosts = json_object_get(root, "hosts");
    bool ok =
        json_integer_value(json_object_get(root, "version")) == VERSION && json_is_object(hosts);
    const char *name;
    json_t *value;

    json_object_foreach(hosts, name, value)
    {
        ok = ok && read_host(memories, name, value);
    }
    json_decref(root);
    if (!ok) {
        g_hash_table_remove_all(memories);
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_INVALID,
                            "the file was not written by a host monitor");
    }
    return ok;
}

char *
msk_host_message(const char *host, MskReportedState told)
{
    return g_strdup_printf("told %d %s", (int) told, host);
}

bool
msk_host_message_read(const char *text, const char **ret_host, MskReportedState *ret_told)
{
    if (!g_str_has_prefix(text, "told ") || text[5] < '0' + MSK_REPORTED_UP ||
        text[5] > '0' + MSK_REPORTED_DEAD || text[6] != ' ' || text[7] == '\0' ||
        !g_utf8_validate(text, -1, NULL)) {
        return false;
    }
    *ret_told = (MskReportedState) (text[5] - '0');
    *ret_host = text + 7;
    return true;
}
