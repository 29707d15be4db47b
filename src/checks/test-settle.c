/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/settle.h"

/* One letter for each round. The check has found it (F), has not (.), could not run (?), or was
 * not due (space). After the round it is stored (S), or not (.). At a bar another engine takes
 * over. It is also not found while its host is missing (x), or missing and on maintenance (m).
 */
static const struct {
    const char *name;
    int wait;
    unsigned period;
    const char *found;
    const char *stored;
} cases[] = {
    {"at-once", 0, 1, ".F....", ".SSS.."},
    {"after-its-wait", 2, 1, "FFFF", "..SS"},
    {"too-short", 2, 1, "FF.FF.FF", "........"},
    {"no-flapping", 1, 1, "FF.F..F...", ".SSSSSSSS."},
    {"check-cannot-run", 0, 1, "F?????...", "SSSSSSSS."},
    {"nothing-opens-meanwhile", 0, 1, "???", "..."},
    {"only-for-doctor", MSK_NEVER_STORED, 1, "FFF", "..."},
    {"rare-check", 1, 6, "F     F     .", "......SSSSSS."},
    {"host-is-missing", 0, 1, "F.xxxxx...", "SSSSSSSSS."},
    {"missing-on-maintenance", 0, 1, "Fmmm", "SSS."},
    {"another-engine", 3, 1, "FFFF|FF...", "...S|SSSS."},
};

static void
test_case(const void *data)
{
    size_t i = GPOINTER_TO_SIZE(data);
    g_autoptr(MskSettling) settling = msk_settling_new();
    g_autoptr(GPtrArray) stored = msk_findings_new();
    g_autofree char *seen = g_strdup(cases[i].found);

    for (size_t round = 0; seen[round] != '\0'; round++) {
        g_autoptr(GPtrArray) results = msk_results_new();

        if (seen[round] == '|') {
            msk_settling_free(settling);
            settling = msk_settling_new();
            continue;
        }
        msk_found_ok(results, "monitors", "the others work");
        if (seen[round] == 'F') {
            msk_found(results,
                      MSK_AS(MSK_FOUND_MONITOR_DEAD, .host_name = "h", .wait = cases[i].wait), NULL,
                      "it is dead");
        }
        if (seen[round] != ' ') {
            char name[] = "h";
            MskHostRecord record = {.host = &(MskHost){.name = name},
                                    .wish.maintenance = seen[round] == 'm',
                                    .evidence.absence = MSK_ABSENCE_SILENT};
            g_autoptr(GPtrArray) troubled = g_ptr_array_new();

            if (seen[round] == 'x' || seen[round] == 'm') {
                g_ptr_array_add(troubled, &record);
            }
            g_autoptr(GPtrArray) before = g_steal_pointer(&stored);
            g_autoptr(GPtrArray) set =
                msk_settle(settling, &(MskCheckOutcome){results, seen[round] == '?'}, before,
                           troubled, (int64_t) round, cases[i].period);

            stored = msk_findings_new();
            for (unsigned k = 0; k < set->len; k++) {
                g_ptr_array_add(stored, msk_finding_copy(set->pdata[k]));
            }
        }
        g_assert_cmpuint(stored->len, <=, 1);
        seen[round] = stored->len == 1 ? 'S' : '.';
    }
    g_assert_cmpstr(seen, ==, cases[i].stored);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *path = g_strconcat("/settle/", cases[i].name, NULL);

        g_test_add_data_func(path, GSIZE_TO_POINTER(i), test_case);
    }
    return g_test_run();
}
