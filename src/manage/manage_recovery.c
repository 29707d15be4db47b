/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-manage recovery. */

#include "manage/commands.h"

#include "base/error.h"
#include "store/records/claims.h"

typedef MskStoreResult (*ChangeNotification)(MskStore *store, const char *uuid, GError **error);

/* Applies @change to the notification that the argument names. */
static bool
change_notification(MskCommandCall *call, ChangeNotification change, const char *why_useless,
                    GError **error)
{
    const char *uuid = call->arguments[0];

    if (!g_uuid_string_is_valid(uuid)) {
        g_set_error(
            error, MSK_ERROR, MSK_ERROR_INVALID,
            "'%s' is not a notification UUID; 'openstack notification list' shows the UUIDs", uuid);
        return false;
    }
    MskStore *store = msk_command_store(call, error);

    if (store == NULL) {
        return false;
    }
    MskStoreResult result = change(store, uuid, error);

    if (result == MSK_STORE_NOT_FOUND) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "there is no notification %s", uuid);
    } else if (result == MSK_STORE_IN_USE) {
        g_set_error(
            error, MSK_ERROR, MSK_ERROR_CONFLICT,
            "notification %s is already being processed, or is due and waits for an engine or for "
            "what 'masakari-status hosts' shows; nothing was changed",
            uuid);
    } else if (result == MSK_STORE_ON_MAINTENANCE) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "the host of notification %s is on maintenance, or its segment is disabled; "
                    "nothing was changed. Its recovery goes on when that ends",
                    uuid);
    } else if (result == MSK_STORE_DUPLICATE) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "notification %s %s; nothing was changed. 'masakari-status hosts' shows what "
                    "still waits",
                    uuid, why_useless);
    }
    return result == MSK_STORE_DONE;
}

bool
msk_manage_recovery_retry(MskCommandCall *call, GError **error)
{
    return change_notification(call, msk_store_retry_now,
                               "is outdated, as its host has been evacuated or was reported again",
                               error) &&
           msk_manage_record(call, error, "recovery retry %s", call->arguments[0]) &&
           msk_manage_say(error,
                          "The recovery of notification %s is tried again now; 'masakari-status "
                          "hosts' shows what it waits for.",
                          call->arguments[0]);
}

static MskStoreResult
cancel(MskStore *store, const char *uuid, GError **error)
{
    return msk_store_cancel(store, uuid, "Cancelled with masakari-manage.", error);
}

bool
msk_manage_recovery_cancel(MskCommandCall *call, GError **error)
{
    return change_notification(call, cancel, "has ended and gets no further attempt", error) &&
           msk_manage_record(call, error, "recovery cancel %s", call->arguments[0]) &&
           msk_manage_say(error,
                          "The recovery of notification %s is cancelled. What is down stays down "
                          "until you run 'masakari-manage recovery retry'.",
                          call->arguments[0]);
}
