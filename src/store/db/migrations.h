/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * migrations: the steps that bring a database to this program's schema, from
 * migrations/<kind of database>/NNNN-<name>.sql. A step never changes once it was released.
 */

typedef struct {
    const char *name;     /* "0001-8f848eb45d03", as masakari_c_migrations keeps it */
    const char *revision; /* (nullable) the alembic revision of the Python service it equals */
    const char *sql;
    /* (nullable) Earlier releases refuse a database with a recorded step that they do not know. So
     * a step that only adds tables or indexes is not recorded: it counts as applied when the last
     * of them, named here, exists. The name of an index ends in "_idx". */
    const char *adds;
} MskMigration;

/* In order; ends with a row of NULLs. */
extern const MskMigration msk_sqlite_migrations[];
extern const MskMigration msk_mariadb_migrations[];
