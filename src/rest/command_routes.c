/* SPDX-License-Identifier: Apache-2.0 */

/* The routes that change something. */

#include "rest/route.h"

const MskRestRoute msk_rest_command_routes[] = {
    {0},
};
