/* SPDX-License-Identifier: Apache-2.0 */
#include "manage/manage.h"

int
main(int argc, char **argv)
{
    return msk_manage_main(argc, argv);
}
