/* SPDX-License-Identifier: Apache-2.0 */
#include "base/read_only.h"

static _Atomic bool is_read_only;

void
msk_read_only_begin(void)
{
    is_read_only = true;
}

bool
msk_is_read_only(void)
{
    return is_read_only;
}
