/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * upgrade: converts what the releases before 0.3.0 have stored. They kept their state in lists of
 * words, which only this file reads.
 */

#include "store/db/db.h"

/**
 * msk_upgrade_prepare_step: does what must precede the SQL of @step, in the same transaction. It
 * can be repeated, because MariaDB commits it before that SQL has succeeded.
 * @error: of the domain %MSK_STORE_OLD_ENGINE while an engine of an earlier release holds a lease.
 */
bool msk_upgrade_prepare_step(MskDb *db, const MskMigration *step, GError **error);
