/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/views/protection.h"

#include "engine/host/liveness.h"
#include "engine/plan/lapses.h"

/* The engine makes one far more often, unless its forecast was turned off. */
#define MAX_AGE_US G_TIME_SPAN_DAY

/* As msk_verdict_apply_lapse() and msk_verdict_protection() do for one instance. */
MskProtection
msk_protection_of(const MskHostCounts *counts, bool has_lapse, bool has_restart_lapse)
{
    const unsigned *n = counts->n;
    unsigned n_recovered_lapsed = has_lapse           ? n[MSK_COUNT_RECOVERED]
                                  : has_restart_lapse ? n[MSK_COUNT_RECOVERED_RESTARTED]
                                                      : 0;
    unsigned n_uncertain_lapsed = has_lapse           ? n[MSK_COUNT_UNCERTAIN]
                                  : has_restart_lapse ? n[MSK_COUNT_UNCERTAIN_RESTARTED]
                                                      : 0;

    return (MskProtection){.n_protected = n[MSK_COUNT_RECOVERED] - n_recovered_lapsed,
                           .n_uncertain = n[MSK_COUNT_UNCERTAIN] - n_uncertain_lapsed,
                           .n_unprotected =
                               n[MSK_COUNT_STAYS] + n_recovered_lapsed + n_uncertain_lapsed,
                           .n_excluded = n[MSK_COUNT_EXCLUDED]};
}

unsigned
msk_protection_total(const MskProtection *self)
{
    return self->n_protected + self->n_uncertain + self->n_unprotected + self->n_excluded;
}

json_t *
msk_protection_json(const MskProtection *self)
{
    return self == NULL
               ? json_null()
               : json_pack("{s:i, s:i, s:i, s:i, s:i}", "instances", msk_protection_total(self),
                           "protected", self->n_protected, "uncertain", self->n_uncertain,
                           "unprotected", self->n_unprotected, "excluded", self->n_excluded);
}

static void
add_host(MskProtectionView *self, const char *uuid, bool has_lapse, bool has_restart_lapse)
{
    void *key = NULL;
    void *counts = NULL;

    if (g_hash_table_lookup_extended(self->forecast->hosts, uuid, &key, &counts)) {
        MskProtection protection = msk_protection_of(counts, has_lapse, has_restart_lapse);

        g_hash_table_insert(self->of_host, key, g_memdup2(&protection, sizeof protection));
    }
}

bool
msk_protection_view_read(const MskViewQuery *query, const GPtrArray *hosts, MskProtectionView *ret,
                         GError **error)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_HOSTS);

    ret->of_host = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, g_free);
    if (msk_store_forecast(query->store, &ret->forecast, error) != MSK_STORE_DONE) {
        return false;
    }
    if (ret->forecast->made_at.wall_us < g_get_real_time() - MAX_AGE_US) {
        g_hash_table_remove_all(ret->forecast->hosts);
        return true;
    }
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(hosts, i);

        /* The instances of a failed host are down, or have left it since the forecast. */
        if (msk_host_is_alive(record) && !msk_host_state_is_failed(record->state)) {
            (void) msk_survey_add_host(survey, record->host, msk_host_record_shown_state(record));
        }
    }
    /* This program's options need not be the engine's. */
    if (!msk_survey_load_lapses(survey, &(MskRecoveryContext){.store = query->store}, error)) {
        return false;
    }
    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        const MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);
        bool has_obstacle = host->obstacle != MSK_REASON_NONE;

        add_host(ret, host->uuid, has_obstacle || host->lapse != MSK_REASON_NONE,
                 host->restart_lapse != MSK_REASON_NONE);
    }
    add_host(ret, MSK_IN_NO_SEGMENT, true, true);
    return true;
}

void
msk_protection_view_clear(MskProtectionView *self)
{
    g_clear_pointer(&self->of_host, g_hash_table_unref);
    g_clear_pointer(&self->forecast, msk_stored_forecast_free);
}
