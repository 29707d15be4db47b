/* SPDX-License-Identifier: Apache-2.0 */
#include "base/host_name.h"

#include <stdint.h>
#include <string.h>

static size_t
length_without_final_dot(const char *name)
{
    size_t length = name != NULL ? strlen(name) : 0;

    return length > 0 && name[length - 1] == '.' ? length - 1 : length;
}

static bool
is_ip_address(const char *name)
{
    g_autofree char *key = msk_host_name_key(name);

    return g_hostname_is_ip_address(key);
}

MskHostNameMatch
msk_host_name_match(const char *one, const char *other)
{
    size_t one_length = length_without_final_dot(one);
    size_t other_length = length_without_final_dot(other);
    size_t common = MIN(one_length, other_length);
    const char *longer = one_length > other_length ? one : other;

    if (common == 0 || g_ascii_strncasecmp(one, other, common) != 0) {
        return MSK_HOST_NAME_DIFFERENT;
    }
    if (one_length == other_length) {
        return strcmp(one, other) == 0 ? MSK_HOST_NAME_EXACT : MSK_HOST_NAME_SAME_LABELS;
    }
    if (strcspn(longer, ".") != common || is_ip_address(one) || is_ip_address(other)) {
        return MSK_HOST_NAME_DIFFERENT;
    }
    return MSK_HOST_NAME_SHORT_AND_FULL;
}

bool
msk_host_name_equal(const char *one, const char *other)
{
    return msk_host_name_match(one, other) != MSK_HOST_NAME_DIFFERENT;
}

char *
msk_host_name_key(const char *name)
{
    return g_ascii_strdown(name, (gssize) length_without_final_dot(name));
}

void
msk_host_name_search_offer(MskHostNameSearch *self, const char *name, const void *item)
{
    MskHostNameMatch match = msk_host_name_match(self->wanted, name);

    if (match > self->best) {
        self->best = match;
        self->name = name;
        self->item = item;
        self->is_ambiguous = false;
    } else if (match == self->best && match != MSK_HOST_NAME_DIFFERENT &&
               strcmp(name, self->name) != 0) {
        self->is_ambiguous = true;
    }
}

void *
msk_host_name_search_result(const MskHostNameSearch *self)
{
    /* Like strchr(), this hands back what the caller passed in, with or without const. */
    return self->is_ambiguous ? NULL : (void *) (uintptr_t) self->item;
}

const char *
msk_host_name_find(const GPtrArray *names, const char *wanted)
{
    MskHostNameSearch search = {.wanted = wanted};

    for (unsigned i = 0; i < names->len; i++) {
        const char *name = g_ptr_array_index(names, i);

        msk_host_name_search_offer(&search, name, name);
    }
    return msk_host_name_search_result(&search);
}

const char *
msk_host_name_translate(const char *name, const GPtrArray *own_names, const GPtrArray *other_names)
{
    const char *found = msk_host_name_find(other_names, name);

    if (msk_host_name_match(name, found) != MSK_HOST_NAME_SHORT_AND_FULL) {
        return found;
    }
    for (unsigned i = 0; i < own_names->len; i++) {
        const char *rival = g_ptr_array_index(own_names, i);

        if (msk_host_name_equal(rival, found) &&
            msk_host_name_match(rival, name) < MSK_HOST_NAME_SAME_LABELS) {
            return NULL;
        }
    }
    return found;
}
