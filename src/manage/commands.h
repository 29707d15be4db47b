/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * commands: the functions behind the table in manage.c, which says what each does.
 *
 * @error: %MSK_ERROR_INVALID and %MSK_ERROR_NOT_FOUND mean that the command line cannot be used,
 * and end the program with status 2. Every other code ends it with status 1.
 */

#include "manage/call.h"

/* manage_db.c */
bool msk_manage_db_sync(MskManageCall *call, GError **error);
bool msk_manage_db_version(MskManageCall *call, GError **error);
bool msk_manage_db_purge(MskManageCall *call, GError **error);

/* manage_inventory.c */
bool msk_manage_segment_add(MskManageCall *call, GError **error);
bool msk_manage_segment_remove(MskManageCall *call, GError **error);
bool msk_manage_host_add(MskManageCall *call, GError **error);
bool msk_manage_host_remove(MskManageCall *call, GError **error);
bool msk_manage_host_maintenance(MskManageCall *call, GError **error);

/* manage_host.c */
bool msk_manage_host_confirm_off(MskManageCall *call, GError **error);
bool msk_manage_instance_give_up(MskManageCall *call, GError **error);
bool msk_manage_host_return(MskManageCall *call, GError **error);
bool msk_manage_recovery_pause(MskManageCall *call, GError **error);
bool msk_manage_recovery_resume(MskManageCall *call, GError **error);
bool msk_manage_recovery_release(MskManageCall *call, GError **error);

/* manage_recovery.c */
bool msk_manage_recovery_retry(MskManageCall *call, GError **error);
bool msk_manage_recovery_cancel(MskManageCall *call, GError **error);

/* manage_policy.c */
bool msk_manage_policy_sample(MskManageCall *call, GError **error);
bool msk_manage_policy_show(MskManageCall *call, GError **error);
bool msk_manage_policy_validate(MskManageCall *call, GError **error);
bool msk_manage_policy_reference(MskManageCall *call, GError **error);
