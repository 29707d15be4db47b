/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/segment_names.h"

#include "base/host_name.h"
#include "monitor/common/host_listing.h"

#define LOG_NAME "masakari.monitor.hosts"
#include "base/log.h"

#define REFRESH_US (3600 * (int64_t) G_USEC_PER_SEC)
#define RETRY_US   (60 * (int64_t) G_USEC_PER_SEC)
#define AWAIT_US   (5 * (int64_t) G_USEC_PER_SEC)

struct MskSegmentNames {
    MskMonitor *monitor;
    void (*changed)(void *data);
    void *data;
    GPtrArray *names;        /* of char *: those of all segments */
    MskHostListing *listing; /* (nullable) while they are being read */
    GPtrArray *hosts;        /* of char *: the cluster's, to be compared with them */
    int64_t next_mono_us;
    int64_t listed_mono_us;  /* when the last listing ended */
    int64_t awaited_mono_us; /* since when a host is awaited; 0 if none is */
    GHashTable *logged;      /* set of char *: hosts that a warning has named */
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
    g_autoptr(GHashTable) exact = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; i < self->names->len; i++) {
        (void) g_hash_table_add(exact, g_ptr_array_index(self->names, i)); /* if it is new */
    }
    for (unsigned i = 0; i < self->hosts->len; i++) {
        const char *host = g_ptr_array_index(self->hosts, i);

        if (g_hash_table_contains(exact, host) || !g_hash_table_add(self->logged, g_strdup(host))) {
            continue;
        }
        const char *name = msk_segment_names_of(self, host);

        if (name != host) {
            log_warning(
                "host %s of the cluster has the name %s in its failover segment; its failure is "
                "reported as that of %s. Nothing needs to be done if they are the same machine",
                host, name, name);
        } else {
            log_warning("host %s of the cluster is in no failover segment, or its name is "
                        "ambiguous without a domain: its failure would not be recovered. Add it to "
                        "a segment under the same name",
                        host);
        }
    }
}

static void
on_listed(GPtrArray *names, void *data)
{
    MskSegmentNames *self = data;
    int64_t pause_us = names == NULL ? RETRY_US : REFRESH_US;

    g_clear_pointer(&self->listing, msk_host_listing_free);
    self->listed_mono_us = g_get_monotonic_time();
    /* Monitors that were started together must not keep asking together. */
    self->next_mono_us = g_get_monotonic_time() + pause_us / 100 * g_random_int_range(50, 101);
    if (names != NULL) {
        g_ptr_array_unref(self->names);
        self->names = names;
        log_differences(self);
        self->changed(self->data);
    }
}

void
msk_segment_names_expire(MskSegmentNames *self)
{
    self->next_mono_us = 0;
}

/* The operator may be adding the host just now, or it may belong into no segment at all, so the
 * pause grows with the wait. */
static int64_t
next_listing_mono_us(const MskSegmentNames *self)
{
    int64_t pause_us = (self->listed_mono_us - self->awaited_mono_us) / 4;

    return self->awaited_mono_us == 0
               ? self->next_mono_us
               : MIN(self->next_mono_us,
                     self->listed_mono_us + CLAMP(pause_us, AWAIT_US, RETRY_US));
}

int64_t
msk_segment_names_refresh(MskSegmentNames *self, const MskClusterState *state, bool awaits_host)
{
    int64_t now_mono_us = g_get_monotonic_time();

    if (!awaits_host || self->awaited_mono_us == 0) {
        self->awaited_mono_us = awaits_host ? now_mono_us : 0;
    }
    /* Every time: a host that joins the cluster can make a short name ambiguous. */
    g_ptr_array_set_size(self->hosts, 0);
    for (unsigned i = 0; i < state->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        g_ptr_array_add(self->hosts, g_strdup(host->name));
    }
    if (self->listing == NULL && now_mono_us >= next_listing_mono_us(self)) {
        self->listing = msk_host_listing_start(self->monitor, on_listed, self);
    }
    return awaits_host ? MAX(next_listing_mono_us(self), now_mono_us + AWAIT_US) : INT64_MAX;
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
        msk_host_listing_free(self->listing);
        g_hash_table_unref(self->logged);
        g_free(self);
    }
}
