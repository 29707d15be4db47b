/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/server_nodes.h"

#include "store/db/store_private.h"

static MskStoreResult
count_work(MskDb *db, void *data, GError **error)
{
    g_autoptr(MskDbStatement) row =
        msk_db_query(db, "SHOW STATUS LIKE 'wsrep_cluster_size'", MSK_DB_NO_ARGS, error);
    int found = row != NULL ? msk_db_step(row, error) : -1;
    const char *text = found == 1 ? msk_db_text(row, 1) : NULL;
    uint64_t size = text != NULL ? g_ascii_strtoull(text, NULL, 10) : 0;

    if (found < 0) {
        return MSK_STORE_FAILED;
    }
    *(unsigned *) data = (unsigned) CLAMP(size, 1, G_MAXUINT); /* MariaDB without Galera says 0 */
    return MSK_STORE_DONE;
}

MskStoreResult
msk_store_count_nodes(MskStore *self, unsigned *ret, GError **error)
{
    if (!msk_store_dialect(self)->is_server) {
        *ret = 1;
        return MSK_STORE_DONE;
    }
    return msk_store_look(self, count_work, ret, error);
}
