/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/monitor_notes.h"

#include "monitor/hosts/host_memory.h"

#include <string.h>

#define RUNNING "running"
#define STOPPED "stopped"

/* The latest state that any monitor has reported for a host. */
typedef struct {
    char *text;
    int64_t time_s;
    bool is_own; /* it is in the note of this monitor */
} News;

struct MskMonitorNotes {
    const char *own_name;
    GHashTable *news; /* char *, a host's name, to News */
    bool has_read;
};

static void
news_free(void *data)
{
    News *self = data;

    g_free(self->text);
    g_free(self);
}

MskMonitorNotes *
msk_monitor_notes_new(const char *own_name)
{
    MskMonitorNotes *self = g_new0(MskMonitorNotes, 1);

    self->own_name = own_name;
    self->news = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, news_free);
    return self;
}

void
msk_monitor_notes_free(MskMonitorNotes *self)
{
    if (self != NULL) {
        g_hash_table_unref(self->news);
        g_free(self);
    }
}

static void
set_news(MskMonitorNotes *self, const char *host, const char *text, int64_t time_s, bool is_own)
{
    News *news = g_new0(News, 1);

    news->text = g_strdup(text);
    news->time_s = time_s;
    news->is_own = is_own;
    (void) g_hash_table_insert(self->news, g_strdup(host), news); /* replaces an older entry */
}

/* "told 2 h3 1766508600" */
static void
read_item(MskMonitorNotes *self, char *item, bool is_own, void (*told)(const char *, void *),
          void *data)
{
    char *blank = strrchr(item, ' ');
    int64_t time_s = 0;
    const News *known;
    const char *host;
    MskReportedState what;

    if (blank == NULL || !g_ascii_string_to_signed(blank + 1, 10, 1, G_MAXINT64, &time_s, NULL)) {
        return;
    }
    *blank = '\0';
    if (!msk_host_message_read(item, &host, &what)) {
        return;
    }
    known = g_hash_table_lookup(self->news, host);
    if (known == NULL || time_s > known->time_s) {
        set_news(self, host, item, time_s, is_own);
        told(item, data);
    }
}

static bool
reports_before(const MskClusterHost *host, const MskClusterHost *own)
{
    return host->condition == MSK_NODE_UP && g_str_has_prefix(host->note, RUNNING) &&
           (host->is_remote != own->is_remote ? own->is_remote
                                              : g_ascii_strcasecmp(host->name, own->name) < 0);
}

int
msk_monitor_notes_read(MskMonitorNotes *self, const MskClusterState *state,
                       void (*told)(const char *text, void *data), void *data)
{
    const MskClusterHost *own = msk_cluster_state_own(state, self->own_name);
    int n_before = 0;

    for (unsigned i = 0; i < state->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);
        g_auto(GStrv) items = g_strsplit(host->note != NULL ? host->note : "", ";", 0);

        /* This monitor's own note is read only once, after a restart. */
        for (size_t j = 1; items[0] != NULL && items[j] != NULL && (host != own || !self->has_read);
             j++) {
            read_item(self, items[j], host == own, told, data);
        }
        n_before += own != NULL && host->note != NULL && reports_before(host, own);
    }
    self->has_read = true;
    return own != NULL && own->note != NULL ? n_before : -1;
}

void
msk_monitor_notes_add(MskMonitorNotes *self, const char *text, int64_t real_us)
{
    const char *host;
    MskReportedState what;
    const News *known;

    if (!msk_host_message_read(text, &host, &what)) {
        return;
    }
    known = g_hash_table_lookup(self->news, host);
    if (known == NULL || !g_str_equal(known->text, text)) {
        /* The clocks of two hosts may differ. */
        set_news(self, host, text,
                 MAX(real_us / G_USEC_PER_SEC, known != NULL ? known->time_s + 1 : 1), true);
    }
}

char *
msk_monitor_notes_text(const MskMonitorNotes *self, bool is_running)
{
    GString *text = g_string_new(is_running ? RUNNING : STOPPED);
    g_autoptr(GList) hosts = g_list_sort(g_hash_table_get_keys(self->news), (GCompareFunc) strcmp);

    for (const GList *at = hosts; at != NULL; at = at->next) {
        const News *news = g_hash_table_lookup(self->news, at->data);

        if (news->is_own) {
            g_string_append_printf(text, ";%s %" G_GINT64_FORMAT, news->text, news->time_s);
        }
    }
    return g_string_free(text, FALSE);
}
