/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/alerts/incident_parts.h"

#include "engine/host/liveness.h"
#include "engine/host/wait.h"
#include "operate/views/view.h"

static void
clear_part(void *part)
{
    g_free(((MskIncidentPart *) part)->key);
}

MskIncidentFacts
msk_incident_facts_new(void)
{
    MskIncidentFacts self = {.parts = g_array_new(FALSE, FALSE, sizeof(MskIncidentPart)),
                             .needs = json_object()};

    g_array_set_clear_func(self.parts, clear_part);
    return self;
}

void
msk_incident_facts_clear(MskIncidentFacts *self)
{
    g_clear_pointer(&self->parts, g_array_unref);
    g_clear_pointer(&self->needs, json_decref);
}

/* ---- the parts --------------------------------------------------------------------------- */

/* Returns: (transfer full) */
static char *
key_of(const MskHistoryEntry *entry)
{
    if (entry->failure <= MSK_FAILURE_HANG && entry->outages->len > 0) {
        return g_strconcat(((const MskOutage *) entry->outages->pdata[0])->uuid, " crash", NULL);
    }
    return g_strconcat(entry->host_uuid,
                       entry->failure == MSK_FAILURE_STORAGE ? " storage"
                       : entry->is_of_service                ? " service"
                                                             : "",
                       NULL);
}

static int64_t
find_last_return_us(const MskHistoryEntry *entry)
{
    int64_t last_us = 0;

    for (unsigned i = 0; i < entry->outages->len; i++) {
        const MskOutage *outage = g_ptr_array_index(entry->outages, i);

        last_us = MAX(last_us, outage->state == MSK_OUTAGE_IS_BACK ? outage->end_us : 0);
    }
    return last_us;
}

static MskIncidentPart
part_of(const MskIncidentHost *host, const MskHistoryEntry *entry)
{
    bool is_open = entry->end_us == 0;
    bool is_of_instance = entry->failure <= MSK_FAILURE_HANG;
    bool is_boot = entry->failure == MSK_FAILURE_REBOOT && !msk_incident_is_return(host, entry);

    return (MskIncidentPart){
        .key = key_of(entry),
        .kind = is_of_instance ? MSK_PART_INSTANCE
                : is_boot      ? MSK_PART_BOOT
                               : MSK_PART_HOST,
        .start_s = entry->start_us / G_USEC_PER_SEC,
        .end_s = entry->end_us / G_USEC_PER_SEC,
        .progress_s = find_last_return_us(entry) / G_USEC_PER_SEC,
        .n_back = is_of_instance ? 0 : host->counts.n[MSK_AFFECTED_BACK],
        .n_outages = entry->outages->len,
        .is_uncounted = is_open && host->counts.hosts_not_counted > 0,
        .may_be_isolated = is_open && host->may_be_isolated,
        .is_recovering = is_open && host->state == MSK_RECOVERING,
        .is_harmless = entry->result == MSK_ENTRY_FALSE_ALARM ||
                       (!is_open && entry->failure != MSK_FAILURE_HOST &&
                        msk_history_entry_to_recover(entry) == 0),
        .is_left_down = is_of_instance && entry->result == MSK_ENTRY_LEFT_DOWN,
        .is_continued = msk_incident_is_return(host, entry),
        .host = host,
        .entry = entry,
    };
}

static bool
is_back_in_service(const MskIncidentHost *host)
{
    const MskHostRecord *record = host->record;

    return msk_host_record_shown_state(record) == MSK_HOST_IN_SERVICE &&
           msk_host_is_alive(record) && !msk_host_record_awaits_boot(record);
}

static void
add_return(MskIncidentFacts *facts, const MskIncidentHost *host)
{
    if (!host->is_current || (host->way.place == MSK_PLACE_NONE && !is_back_in_service(host))) {
        return;
    }
    MskPlace place = host->way.place;
    bool has_ended = place == MSK_PLACE_NONE || place == MSK_PLACE_READY;
    MskWallTime since = msk_to_wall(host->record->since, host->record->ahead_us);
    const MskIncidentPart part = {.key = g_strconcat(host->uuid, " return", NULL),
                                  .kind = MSK_PART_RETURN,
                                  .end_s = has_ended ? MAX(since.wall_us / G_USEC_PER_SEC, 1) : 0,
                                  .is_harmless = place == MSK_PLACE_NONE,
                                  .stands_still =
                                      place == MSK_PLACE_OFF || place == MSK_PLACE_BLOCKED,
                                  .host = host,
                                  .entry = host->entry};

    g_array_append_val(facts->parts, part);
    facts->awaits_forecast |= place == MSK_PLACE_STARTING;
    facts->awaits_boots |= place == MSK_PLACE_BOOTING || place == MSK_PLACE_UP ||
                           (has_ended && host->counts.n[MSK_AFFECTED_DOWN] > 0);
}

static int64_t
end_or_never(const MskIncidentPart *part)
{
    return part->end_s != 0 ? part->end_s : INT64_MAX;
}

/* @indexes: (inout) a key to the index of its part. @part: (transfer full) */
static void
keep_last(GArray *parts, GHashTable *indexes, MskIncidentPart part)
{
    void *index = NULL;

    if (!g_hash_table_lookup_extended(indexes, part.key, NULL, &index)) {
        g_hash_table_insert(indexes, g_strdup(part.key), GUINT_TO_POINTER(parts->len));
        g_array_append_val(parts, part);
        return;
    }
    MskIncidentPart *known = &g_array_index(parts, MskIncidentPart, GPOINTER_TO_UINT(index));

    if (end_or_never(&part) >= end_or_never(known)) {
        clear_part(known);
        *known = part;
    } else {
        clear_part(&part);
    }
}

/* ---- the needs --------------------------------------------------------------------------- */

static void
add_needs(json_t *needs, const MskIncidentHost *host, MskRecordTime now)
{
    const char *need =
        host->is_current ? msk_host_need(host->record, host->is_shut_down, now) : "instances";
    g_autofree char *key = g_strconcat(host->uuid, " ", need, NULL);
    g_autofree char *hold = g_strconcat(host->uuid, " hold", NULL);

    msk_json_put(needs, key,
                 host->is_current && host->prevention != NULL
                     ? json_integer(host->next_at_us / G_USEC_PER_SEC)
                     : json_true());
    if (host->is_current && msk_host_unseen_crashes(host->record) > 0) {
        g_autofree char *crashes =
            g_strdup_printf("%s %u crashes", host->uuid, msk_host_unseen_crashes(host->record));

        msk_json_put(needs, crashes, json_true());
    }
    if (host->prevention != NULL) {
        msk_json_put(needs, hold, json_true()); /* the pause that prevents it is no news */
    }
    for (unsigned i = 0; i < host->entries->len; i++) {
        const MskHistoryEntry *entry = g_ptr_array_index(host->entries, i);

        if (entry->failure <= MSK_FAILURE_HANG && entry->result == MSK_ENTRY_NEEDS_OPERATOR &&
            entry->outages->len > 0) {
            msk_json_put(needs, ((const MskOutage *) entry->outages->pdata[0])->uuid, json_true());
        }
    }
}

static bool
awaits_forecast(const MskIncidentHost *host)
{
    const MskHostRecord *record = host->record;

    return record->state == MSK_HOST_EVACUATING &&
           host->forecast_us < msk_to_wall(record->since, record->ahead_us).wall_us;
}

/* ---- the incident ------------------------------------------------------------------------ */

unsigned
msk_incident_count_boots(const MskIncidentView *incident)
{
    unsigned n = 0;

    for (unsigned i = 0; i < incident->hosts->len; i++) {
        const MskIncidentHost *host = g_ptr_array_index(incident->hosts, i);

        n += msk_incident_trouble(host, host->entry) == MSK_TROUBLE_REBOOT ? 1 : 0;
    }
    return n;
}

MskIncidentFacts
msk_incident_facts(const MskIncidentView *incident, MskRecordTime now)
{
    g_autoptr(GHashTable) indexes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    MskIncidentFacts self = msk_incident_facts_new();

    self.end_s = incident->end_us / G_USEC_PER_SEC;
    self.is_harmless = incident->state == MSK_CLOSED &&
                       incident->instances->len == incident->counts.n[MSK_AFFECTED_NOT_NEEDED];
    self.is_power_cut = msk_incident_count_boots(incident) > 1;
    for (unsigned i = 0; i < incident->hosts->len; i++) {
        const MskIncidentHost *host = g_ptr_array_index(incident->hosts, i);

        for (unsigned k = 0; k < host->entries->len; k++) {
            keep_last(self.parts, indexes, part_of(host, g_ptr_array_index(host->entries, k)));
        }
        add_return(&self, host);
        if (host->state == MSK_NEEDS_OPERATOR) {
            add_needs(self.needs, host, now);
            self.awaits_forecast |= host->is_current && awaits_forecast(host);
        }
        /* The steps for the instances that stay on it come from a list that takes a moment. */
        self.awaits_forecast |= host->is_current && host->record->state == MSK_HOST_DOWN &&
                                host->counts.n[MSK_AFFECTED_DOWN] > 0;
    }
    return self;
}
