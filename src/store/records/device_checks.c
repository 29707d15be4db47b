/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/store.h"
