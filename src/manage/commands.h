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
bool msk_manage_db_sync(MskCommandCall *call, GError **error);
bool msk_manage_db_version(MskCommandCall *call, GError **error);
bool msk_manage_db_purge(MskCommandCall *call, GError **error);

/* manage_inventory.c */
bool msk_manage_segment_add(MskCommandCall *call, GError **error);
bool msk_manage_segment_remove(MskCommandCall *call, GError **error);
bool msk_manage_host_add(MskCommandCall *call, GError **error);
bool msk_manage_host_remove(MskCommandCall *call, GError **error);
bool msk_manage_host_maintenance(MskCommandCall *call, GError **error);

/* manage_host.c */
bool msk_manage_host_fence(MskCommandCall *call, GError **error);
bool msk_manage_host_confirm_off(MskCommandCall *call, GError **error);
bool msk_manage_instance_give_up(MskCommandCall *call, GError **error);
bool msk_manage_recovery_pause(MskCommandCall *call, GError **error);
bool msk_manage_recovery_resume(MskCommandCall *call, GError **error);
bool msk_manage_recovery_release(MskCommandCall *call, GError **error);

/* manage_work.c */
bool msk_manage_host_drain(MskCommandCall *call, GError **error);
bool msk_manage_host_return(MskCommandCall *call, GError **error);
bool msk_manage_host_power_on(MskCommandCall *call, GError **error);
bool msk_manage_instance_move(MskCommandCall *call, GError **error);
bool msk_manage_instance_start(MskCommandCall *call, GError **error);
bool msk_manage_instance_stop(MskCommandCall *call, GError **error);
bool msk_manage_work_follow(MskCommandCall *call, GError **error);
bool msk_manage_work_cancel(MskCommandCall *call, GError **error);

/* manage_recovery.c */
bool msk_manage_recovery_retry(MskCommandCall *call, GError **error);
bool msk_manage_recovery_cancel(MskCommandCall *call, GError **error);

/* manage_findings.c */
bool msk_manage_finding_acknowledge(MskCommandCall *call, GError **error);
bool msk_manage_finding_unacknowledge(MskCommandCall *call, GError **error);
bool msk_manage_monitor_forget(MskCommandCall *call, GError **error);

/* manage_policy.c */
bool msk_manage_policy_sample(MskCommandCall *call, GError **error);
bool msk_manage_policy_show(MskCommandCall *call, GError **error);
bool msk_manage_policy_validate(MskCommandCall *call, GError **error);
bool msk_manage_policy_reference(MskCommandCall *call, GError **error);
