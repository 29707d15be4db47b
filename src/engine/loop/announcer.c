/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/loop/announcer.h"

void
msk_announce(G_GNUC_UNUSED const MskRecoveryContext *context, G_GNUC_UNUSED MskJobs *jobs)
{
}
