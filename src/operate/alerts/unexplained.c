/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/alerts/unexplained.h"

#include "operate/alerts/incident_parts.h"

/* In intervals of the checks. */
enum { BEFORE_FAILURE = 2, AFTER_FAILURE = 5, AFTER_POWER_CUT = 12 };

static const char *const first_signs[] = {"monitor_dead",      "host_silent", "compute_down",
                                          "no_check_ins",      "no_quorum",   "host_unwatched",
                                          "nova_service_down", NULL};

/* After a power cut the hosts and the services come back one by one. */
static int64_t
wait_for_boot_us(const MskUnexplained *self, const MskSituation *situation,
                 const MskFinding *finding)
{
    int64_t wait_us = AFTER_POWER_CUT * self->interval_us;

    for (unsigned i = 0; i < situation->incidents->len; i++) {
        const MskIncidentView *one = g_ptr_array_index(situation->incidents, i);

        if (g_strv_contains(first_signs, finding->name) && msk_incident_count_boots(one) > 1 &&
            (one->end_us == 0 || finding->since.wall_us < one->end_us + wait_us)) {
            return wait_us;
        }
    }
    return 0;
}

/* An engine that has just started does not know what an incident has explained before. */
static int64_t
first_wait(const MskFinding *finding, bool is_first_round)
{
    return finding->level == MSK_FINDING_CRITICAL        ? 0
           : is_first_round                              ? AFTER_FAILURE
           : g_strv_contains(first_signs, finding->name) ? BEFORE_FAILURE
                                                         : 0;
}

GPtrArray *
msk_unexplained_take(MskUnexplained *self, const MskSituation *situation, int64_t now_mono_us)
{
    const GPtrArray *findings = situation->history->findings;
    g_autoptr(GHashTable) before = self->due;
    GPtrArray *taken = g_ptr_array_new();

    self->due = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    for (unsigned i = 0; i < findings->len; i++) {
        MskFinding *one = g_ptr_array_index(findings, i);

        if (one->is_announced || one->acknowledged_by != NULL) {
            continue;
        }
        char *identity = msk_finding_identity(one);
        const int64_t *known = before != NULL ? g_hash_table_lookup(before, identity) : NULL;
        int64_t due_us =
            msk_situation_explains(situation, one) ? now_mono_us + AFTER_FAILURE * self->interval_us
            : known != NULL                        ? *known
                            : now_mono_us + first_wait(one, before == NULL) * self->interval_us;

        g_hash_table_insert(self->due, identity, g_memdup2(&due_us, sizeof due_us));
        if (due_us + wait_for_boot_us(self, situation, one) <= now_mono_us) {
            g_ptr_array_add(taken, one);
        }
    }
    return taken;
}

void
msk_unexplained_clear(MskUnexplained *self)
{
    g_clear_pointer(&self->due, g_hash_table_unref);
}
