/* SPDX-License-Identifier: Apache-2.0 */
/* Parses [database] connection into a driver and the location that the driver opens. */
#include "store/db/store_private.h"

#include "base/error.h"
#include "store/db/database_url.h"

#include <string.h>

/* The connection string of a server with what other options add to it. */
static char *
make_location(const MskStoreOptions *options)
{
    g_autofree char *command =
        g_strdup_printf("init_command=SET%%20SESSION%%20wsrep_sync_wait%%3D%u", options->sync_wait);
    const char *const parts[] = {options->parameters, options->has_sync_wait ? command : NULL};
    char *location = g_strdup(options->connection);

    for (size_t i = 0; i < G_N_ELEMENTS(parts); i++) {
        if (parts[i] != NULL && *parts[i] != '\0') {
            char *longer = msk_database_url_extend(location, parts[i]);

            g_free(location);
            location = longer;
        }
    }
    return location;
}

const MskDbDriver *
msk_store_locate(const MskStoreOptions *options, char **ret_location, GError **error)
{
    static const char prefix[] = "sqlite:///";
    const char *connection = options->connection;

    if (connection == NULL || *connection == '\0') {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "[database] connection is not set; set it to sqlite:////<absolute path> or "
                    "mysql+pymysql://<user>:<password>@<host>/<database>");
        return NULL;
    }
    if (msk_database_url_is(connection)) {
        g_autofree char *location = make_location(options);
        g_autoptr(MskDatabaseUrl) url = msk_database_url_parse(location, error);

        if (url == NULL) {
            return NULL;
        }
        *ret_location = g_steal_pointer(&location);
        return &msk_mariadb_driver;
    }
    /* The string may hold a password, so no message repeats it. */
    if (!g_str_has_prefix(connection, prefix) || connection[strlen(prefix)] == '\0') {
        g_set_error(
            error, MSK_ERROR, MSK_ERROR_INVALID,
            "[database] connection names an unsupported kind of database; use sqlite:////<absolute "
            "path> or mysql+pymysql://<user>:<password>@<host>/<database>");
        return NULL;
    }
    const char *path = connection + strlen(prefix);

    if (strpbrk(path, "?#") != NULL || g_str_equal(path, ":memory:") || !g_path_is_absolute(path)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "[database] connection is not usable: the path has to be absolute and without "
                    "parameters; use sqlite:////<absolute path> (four slashes)");
        return NULL;
    }
    *ret_location = g_strdup(path);
    return &msk_sqlite_driver;
}
