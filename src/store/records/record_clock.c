/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/record_clock.h"

/* The nodes of a Galera cluster may differ by this much. If that counted as a step, each change of
 * the node would make the clock gain. So it stands still for smaller steps. */
#define STEP_US (INT64_C(30) * G_USEC_PER_SEC)

bool
msk_record_clock_read(MskDb *db, MskRecordClock *ret, GError **error)
{
    int64_t wall_us = 0;

    if (!db->driver->now_us(db, &wall_us, error)) {
        return false;
    }
    g_autoptr(MskDbStatement) row = msk_db_query(
        db, "SELECT last_at, ahead FROM masakari_c_clock WHERE id = 1", MSK_DB_NO_ARGS, error);
    int found = row != NULL ? msk_db_step(row, error) : -1;
    int64_t last_us = found > 0 ? msk_db_int(row, 0) : 0;
    int64_t ahead_us = found > 0 ? msk_db_int(row, 1) : 0;

    if (wall_us + ahead_us < last_us - STEP_US) {
        ahead_us = last_us - wall_us;
    }
    *ret = (MskRecordClock){{MAX(wall_us + ahead_us, last_us + 1)}, {wall_us}, ahead_us};
    return found >= 0;
}

bool
msk_record_clock_save(MskDb *db, const MskRecordClock *self, GError **error)
{
    return msk_db_run(db, "UPDATE masakari_c_clock SET last_at = ?, ahead = ? WHERE id = 1",
                      MSK_DB_ARGS(MSK_DB_I(self->now.us), MSK_DB_I(self->ahead_us)), NULL, error);
}
