/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/views/down_now.h"

MskDownNow
msk_down_now_of(const MskHistoryTotals *totals)
{
    return (MskDownNow){.n_instances = totals->n_down,
                        .n_unlisted = totals->n_unlisted,
                        .n_left = totals->n_left,
                        .n_silent = totals->n_silent};
}

static char *
known_down_text(unsigned n_down, unsigned n_unlisted)
{
    const char *hosts = n_unlisted == 1 ? "host" : "hosts";
    const char *are = n_down == 1 ? "instance is" : "instances are";

    if (n_down == 0) {
        return n_unlisted == 0 ? g_strdup("No instance is known to be down.")
                               : g_strdup_printf("The instances of %u missing %s are down now.",
                                                 n_unlisted, hosts);
    }
    return n_unlisted == 0 ? g_strdup_printf("%u %s down now.", n_down, are)
                           : g_strdup_printf("%u %s down now, and so are those of %u missing %s.",
                                             n_down, are, n_unlisted, hosts);
}

char *
msk_down_now_text(MskDownNow down)
{
    g_autofree char *known = known_down_text(down.n_instances, down.n_unlisted);
    GString *text = g_string_new(NULL);

    if (down.n_left > 0) {
        g_string_append_printf(text, " %u %sinstance%s left down, and may still be down.",
                               down.n_left, down.n_instances > 0 ? "more " : "",
                               down.n_left == 1 ? " was" : "s were");
    }
    if (down.n_silent > 0) {
        g_string_append_printf(text, " The instances of %u host%s without a heartbeat may be down.",
                               down.n_silent, down.n_silent == 1 ? "" : "s");
    }
    if (text->len == 0 || down.n_instances + down.n_unlisted > 0) {
        g_string_prepend(text, known);
    }
    return g_strchug(g_string_free(text, FALSE));
}

char *
msk_left_down_text(unsigned n_left)
{
    return n_left == 0 ? NULL
                       : g_strdup_printf("%u instance%s left down in the last 24 hours, and may "
                                         "still be down; see 'masakari-status report'.",
                                         n_left, n_left == 1 ? " was" : "s were");
}

char *
msk_no_engine_text(const MskHistory *history)
{
    if (history->n_engines > 0) {
        return NULL;
    }
    return history->n_unclaimed == 0
               ? g_strdup(MSK_NO_ENGINE_TEXT)
               : g_strdup_printf(MSK_NO_ENGINE_TEXT " Notifications that wait for one, and are "
                                                    "not shown here: %" G_GINT64_FORMAT ".",
                                 history->n_unclaimed);
}
