/* SPDX-License-Identifier: Apache-2.0 */
/* The table masakari_c_runs: the last run of each instance on each host, as check-ins have reported
 * it. instance_records.c reads it with the records. */
#include "store/records/monitor_rows.h"

MskRun
msk_rows_read_run(MskDbStatement *row, int first)
{
    return (MskRun){.number = msk_db_int(row, first),
                    .state = msk_run_state_parse(msk_db_text(row, first + 1)),
                    .domain_id = (int) msk_db_int(row, first + 2),
                    .changed_at = {msk_db_int(row, first + 3)}};
}

/* Returns: (nullable) an instance's uuid to its MskRun. */
static GHashTable *
read_stored(MskDb *db, const char *host_uuid, GError **error)
{
    g_autoptr(MskDbStatement) row = msk_db_query(db,
                                                 "SELECT r.instance_uuid, " MSK_RUN_COLUMNS
                                                 " FROM masakari_c_runs r WHERE host_uuid = ?",
                                                 MSK_DB_ARGS(MSK_DB_T(host_uuid)), error);
    g_autoptr(GHashTable) runs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    int more = -1;

    while (row != NULL && (more = msk_db_step(row, error)) > 0) {
        MskRun run = msk_rows_read_run(row, 1);

        (void) g_hash_table_replace(runs, msk_db_dup(row, 0), g_memdup2(&run, sizeof run));
    }
    return more == 0 ? g_steal_pointer(&runs) : NULL;
}

bool
msk_store_write_runs(MskDb *db, const char *host_uuid, const GArray *reported, MskRecordTime now,
                     GError **error)
{
    g_autoptr(GHashTable) stored = read_stored(db, host_uuid, error);
    bool done = stored != NULL;

    for (unsigned i = 0; done && i < reported->len; i++) {
        const MskReportedRun *one = &g_array_index(reported, MskReportedRun, i);
        const MskRun *run = &one->run;
        const MskRun *before = g_hash_table_lookup(stored, one->uuid);

        done =
            (before != NULL && before->number == run->number && before->state == run->state &&
             before->domain_id == run->domain_id) ||
            msk_db_run(db,
                       "REPLACE INTO masakari_c_runs (host_uuid, instance_uuid, number, state, "
                       "domain_id, changed_at, ended_at) VALUES (?, ?, ?, ?, ?, ?, ?)",
                       MSK_DB_ARGS(MSK_DB_T(host_uuid), MSK_DB_T(one->uuid), MSK_DB_I(run->number),
                                   MSK_DB_T(msk_run_state_name(run->state)),
                                   MSK_DB_I(run->domain_id), MSK_DB_I(run->changed_at.wall_us),
                                   MSK_DB_I(run->state == MSK_RUN_RUNNING ? 0 : now.us)),
                       NULL, error);
    }
    return done;
}
