/* SPDX-License-Identifier: Apache-2.0 */

/* The command observer promote. */

#include "operate/commands/commands.h"

#include "base/error.h"
#include "store/records/promotion.h"

bool
msk_operation_check_observer(const MskOperation *op, GError **error)
{
    if (!msk_store_is_observers(op->store)) {
        g_set_error(
            error, MSK_ERROR, MSK_ERROR_CONFLICT,
            "'%s' is only for an observer, and an engine with this configuration would act; "
            "nothing was changed. For a trial, set [DEFAULT] observe_only = true, and name "
            "a new database in [database] connection",
            op->command);
        return false;
    }
    return true;
}

bool
msk_operate_observer_promote(MskOperation *op, GError **error)
{
    if (!msk_operation_check_observer(op, error)) {
        return false;
    }
    if (msk_operation_warn(op, "Engines on this database will fence and evacuate hosts. No other "
                               "Masakari may be in charge of the same hosts.")) {
        return true;
    }
    g_autoptr(MskEvent) event = msk_event_new_by(&op->actor, MSK_EVENT_PROMOTED, NULL);
    MskStoreResult result = msk_store_promote(op->store, event, error);

    if (result == MSK_STORE_IN_USE) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "an observing masakari-engine is running; nothing was changed. Stop it and its "
                    "masakari-api; an engine that was killed still counts as running for 12 s");
    }
    if (result == MSK_STORE_DONE) {
        msk_operation_say(op, "The database is now for engines that act. Remove [DEFAULT] "
                              "observe_only, start masakari-api and masakari-engine, and run: "
                              "masakari-status doctor");
    }
    return result == MSK_STORE_DONE;
}
