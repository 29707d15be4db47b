/* SPDX-License-Identifier: Apache-2.0 */

/* fence_ceph_blocklist: the fence agent that cuts a host off from Ceph. */

#include "fence/blocklist_agent.h"

int
main(int argc, char **argv)
{
    return msk_blocklist_agent_main(argc, argv);
}
