/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/planner.h"

#include <string.h>

#include "base/number.h"

#define PRIORITY_KEY "HA_Priority"

void
msk_instance_free(MskInstance *self)
{
    self->free_record(self->record);
    g_free(self);
}

void
msk_target_free(MskTarget *self)
{
    g_free(self->uuid);
    g_free(self->name);
    g_free(self);
}

bool
msk_server_is_marked(const MskServer *server, const char *key)
{
    return key != NULL && msk_is_true(g_hash_table_lookup(server->metadata, key));
}

int64_t
msk_server_priority(const MskServer *server)
{
    const char *text = g_hash_table_lookup(server->metadata, PRIORITY_KEY);
    int64_t priority = 0;

    return text != NULL && msk_parse_int64(text, INT32_MIN, INT32_MAX, &priority) ? priority : 0;
}

static int
compare_instances(const void *a, const void *b)
{
    const MskInstance *left = *(MskInstance *const *) a;
    const MskInstance *right = *(MskInstance *const *) b;

    if (left->is_marked != right->is_marked) {
        return left->is_marked ? -1 : 1;
    }
    if (left->priority != right->priority) {
        return left->priority > right->priority ? -1 : 1;
    }
    if (left->size != right->size) {
        return left->size < right->size ? -1 : 1;
    }
    return strcmp(left->uuid, right->uuid);
}

void
msk_plan_sort(GPtrArray *instances)
{
    g_ptr_array_sort(instances, compare_instances);
}

MskTarget *
msk_plan_allot(GPtrArray *targets, const MskInstance *instance, GPtrArray *refused)
{
    MskTarget *best = NULL;

    for (unsigned i = 0; i < targets->len; i++) {
        MskTarget *target = g_ptr_array_index(targets, i);

        if (target->is_usable && (best == NULL || target->free_mib > best->free_mib) &&
            (refused == NULL || !g_ptr_array_find(refused, target, NULL))) {
            best = target;
        }
    }
    if (best != NULL) {
        best->free_mib -= (int64_t) instance->memory_mib;
    }
    return best;
}
