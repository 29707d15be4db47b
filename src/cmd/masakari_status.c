/* SPDX-License-Identifier: Apache-2.0 */
#include "status/main/status.h"

int
main(int argc, char **argv)
{
    return msk_status_main(argc, argv);
}
