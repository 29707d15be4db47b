/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * query_cache: the engines poll the database, and nearly always get the same rows as before. So the
 * rows of a query are kept until something is written that could change them: any INSERT, DELETE or
 * rollback, or an UPDATE of a column that the query reads. SQLite's authorizer names those columns.
 *
 * It relies on one connection, and on SQL whose result depends only on the rows and its arguments.
 */

#include "store/db/db.h"

/** sim_query_cache_install: replaces the functions for statements in a copy of SQLite's driver. */
void sim_query_cache_install(MskDbDriver *driver);
/** sim_query_cache_clear: after a rollback. */
void sim_query_cache_clear(void);
/** sim_query_cache_count_writes: for sim_count_record_writes(). */
uint64_t sim_query_cache_count_writes(void);
