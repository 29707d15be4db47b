/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/segment_names.h"

#include "base/host_name.h"

#include <jansson.h>

#define LOG_NAME "masakari.monitor.hosts"
#include "base/log.h"

#define REFRESH_US (3600 * (int64_t) G_USEC_PER_SEC)
#define RETRY_US   (60 * (int64_t) G_USEC_PER_SEC)

struct MskSegmentNames {
    MskMonitor *monitor;
    void (*changed)(void *data);
    void *data;
    GPtrArray *names;   /* of char *: those of all segments */
    GPtrArray *reading; /* (nullable) the same, not complete yet */
    GPtrArray *hosts;   /* of char *: the cluster's, to be compared with them */
    unsigned n_open;    /* requests */
    bool has_failed;
    int64_t next_mono_us;
    GHashTable *logged; /* set of char *: hosts whose difference was told */
};

const char *
msk_segment_names_find(const MskSegmentNames *self, const char *host)
{
    return msk_host_name_translate(host, self->hosts, self->names);
}

const char *
msk_segment_names_of(const MskSegmentNames *self, const char *host)
{
    const char *found = msk_segment_names_find(self, host);

    return found != NULL ? found : host;
}

static void
log_differences(MskSegmentNames *self)
{
    for (unsigned i = 0; i < self->hosts->len; i++) {
        const char *host = g_ptr_array_index(self->hosts, i);
        const char *name = msk_segment_names_of(self, host);

        if (g_ptr_array_find_with_equal_func(self->names, host, g_str_equal, NULL) ||
            !g_hash_table_add(self->logged, g_strdup(host))) {
            continue;
        }
        if (name != host) {
            log_warning("host %s of the cluster has the name %s in its failover segment; it is "
                        "reported under that one",
                        host, name);
        } else {
            log_warning("host %s of the cluster is in no failover segment, or its name is "
                        "ambiguous without a domain: its failure would not be recovered. Add it to "
                        "a segment under the same name",
                        host);
        }
    }
}

static void
end_request(MskSegmentNames *self)
{
    if (--self->n_open > 0) {
        return;
    }
    self->next_mono_us = g_get_monotonic_time() + (self->has_failed ? RETRY_US : REFRESH_US);
    if (!self->has_failed) {
        g_ptr_array_unref(self->names);
        self->names = g_steal_pointer(&self->reading);
        log_differences(self);
        self->changed(self->data);
    }
    g_clear_pointer(&self->reading, g_ptr_array_unref);
}

/* Returns: (transfer full) (nullable) the list of that name. */
static json_t *
take_list(MskSegmentNames *self, const MskHttpAnswer *answer, const char *name)
{
    json_t *body = NULL;
    json_t *list;

    if (answer != NULL && answer->status == 200) {
        body = json_loadb(answer->body, answer->body_length, 0, NULL);
    }
    list = json_incref(json_object_get(body, name));
    json_decref(body);
    self->has_failed = self->has_failed || !json_is_array(list);
    return list;
}

static void
on_hosts(const MskHttpAnswer *answer, const GError *error, void *data)
{
    MskSegmentNames *self = data;
    json_t *hosts = take_list(self, answer, "hosts");
    size_t place;
    json_t *host;

    (void) error; /* what has failed is tried again */
    json_array_foreach(hosts, place, host)
    {
        const char *name = json_string_value(json_object_get(host, "name"));

        if (name != NULL) {
            g_ptr_array_add(self->reading, g_strdup(name));
        }
    }
    json_decref(hosts);
    end_request(self);
}

static void
on_segments(const MskHttpAnswer *answer, const GError *error, void *data)
{
    MskSegmentNames *self = data;
    json_t *segments = take_list(self, answer, "segments");
    size_t place;
    json_t *segment;

    (void) error; /* as above */
    json_array_foreach(segments, place, segment)
    {
        const char *uuid = json_string_value(json_object_get(segment, "uuid"));
        g_autofree char *path = g_strdup_printf("/segments/%s/hosts", uuid != NULL ? uuid : "");

        if (msk_monitor_get(self->monitor, path, on_hosts, self)) {
            self->n_open++;
        } else {
            self->has_failed = true;
        }
    }
    json_decref(segments);
    end_request(self);
}

void
msk_segment_names_expire(MskSegmentNames *self)
{
    self->next_mono_us = 0;
}

void
msk_segment_names_refresh(MskSegmentNames *self, const MskClusterState *state)
{
    /* Every time: a host that joins the cluster can make a short name ambiguous. */
    g_ptr_array_set_size(self->hosts, 0);
    for (unsigned i = 0; i < state->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        g_ptr_array_add(self->hosts, g_strdup(host->name));
    }
    if (self->n_open > 0 || g_get_monotonic_time() < self->next_mono_us) {
        return;
    }
    self->has_failed = false;
    if (msk_monitor_get(self->monitor, "/segments", on_segments, self)) {
        self->n_open = 1;
        self->reading = g_ptr_array_new_with_free_func(g_free);
    }
}

MskSegmentNames *
msk_segment_names_new(MskMonitor *monitor, void (*changed)(void *data), void *data)
{
    MskSegmentNames *self = g_new0(MskSegmentNames, 1);

    self->monitor = monitor;
    self->changed = changed;
    self->data = data;
    self->names = g_ptr_array_new_with_free_func(g_free);
    self->hosts = g_ptr_array_new_with_free_func(g_free);
    self->logged = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return self;
}

void
msk_segment_names_free(MskSegmentNames *self)
{
    if (self != NULL) {
        g_ptr_array_unref(self->names);
        g_ptr_array_unref(self->hosts);
        g_clear_pointer(&self->reading, g_ptr_array_unref);
        g_hash_table_unref(self->logged);
        g_free(self);
    }
}
