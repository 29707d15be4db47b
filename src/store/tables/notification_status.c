/* SPDX-License-Identifier: Apache-2.0 */
#include "store/tables/notification_status.h"

const char *
msk_notification_status_name(MskNotificationStatus status)
{
    static const char *const names[] = {
        [MSK_NOTIFICATION_NEW] = "new",         [MSK_NOTIFICATION_RUNNING] = "running",
        [MSK_NOTIFICATION_ERROR] = "error",     [MSK_NOTIFICATION_FAILED] = "failed",
        [MSK_NOTIFICATION_IGNORED] = "ignored", [MSK_NOTIFICATION_FINISHED] = "finished",
    };

    g_assert((unsigned) status < G_N_ELEMENTS(names));

    return names[status];
}
