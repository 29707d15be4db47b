/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/observer_mark.h"

#include "base/error.h"

/* Returns: 1 if @table exists and @sql finds a row, 0, or -1 with @error. */
static int
finds_row(MskDb *db, const char *table, const char *sql, GError **error)
{
    bool exists = false;
    int64_t unused = 0;

    if (!db->driver->has_table(db, table, &exists, error)) {
        return -1;
    }
    return exists ? msk_db_number(db, sql, MSK_DB_NO_ARGS, &unused, error) : 0;
}

/* Python Masakari knows nothing of the mark, but its engines leave no claims. */
static int
is_used_by_python(MskDb *db, GError **error)
{
    return finds_row(db, "masakari_c_claims",
                     "SELECT 1 FROM notifications n WHERE n.status IN ('running', 'error', "
                     "'finished') AND NOT EXISTS (SELECT 1 FROM masakari_c_claims c WHERE "
                     "c.notification_uuid = n.notification_uuid) LIMIT 1",
                     error);
}

bool
msk_db_check_observer_mark(MskDb *db, bool of_observer, GError **error)
{
    int is_marked = finds_row(
        db, "masakari_c_migrations",
        "SELECT 1 FROM masakari_c_migrations WHERE name = '" MSK_OBSERVER_MARK "'", error);

    if (is_marked > 0 && !of_observer) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "it is an observer's, and [DEFAULT] observe_only is not set. Set that option. "
                    "To let engines act on this database, then run 'masakari-manage observer "
                    "promote', and remove the option again");
        return false;
    }
    if (is_marked < 0 || !of_observer) {
        return is_marked >= 0;
    }
    int is_foreign = is_marked > 0 ? is_used_by_python(db, error)
                                   : finds_row(db, "failover_segments", "SELECT 1", error);

    if (is_foreign > 0) {
        g_set_error(
            error, MSK_ERROR, MSK_ERROR_INVALID,
            "%s, and [DEFAULT] observe_only is set. Give the observer a new, empty database "
            "in [database] connection, and run 'masakari-manage db sync'%s",
            is_marked > 0 ? "an engine of Python Masakari has used it"
                          : "it belongs to engines that act",
            is_marked > 0 ? "" : ". After 'observer promote', remove observe_only instead");
    }
    return is_foreign == 0;
}

bool
msk_db_remove_observer_mark(MskDb *db, GError **error)
{
    return msk_db_run(db, "DELETE FROM masakari_c_migrations WHERE name = '" MSK_OBSERVER_MARK "'",
                      MSK_DB_NO_ARGS, NULL, error);
}
