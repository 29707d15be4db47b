/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/loop/retention.h"

void
msk_purge_history(G_GNUC_UNUSED const MskRecoveryContext *context, G_GNUC_UNUSED MskJobs *jobs)
{
}
