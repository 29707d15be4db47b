/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/store_private.h"
#include "store/records/guest_rows.h"
#include "store/tables/rows.h"

void
msk_stored_guest_free(MskStoredGuest *self)
{
    if (self != NULL) {
        g_free(self->uuid);
        g_free(self->name);
        g_free(self->definition);
        g_free(self);
    }
}

static void
free_guest(void *data)
{
    msk_stored_guest_free(data);
}

void
msk_guest_host_free(MskGuestHost *self)
{
    if (self != NULL) {
        g_free(self->name);
        g_free(self->uuid);
        g_free(self->segment_uuid);
        g_free(self);
    }
}

static void
free_host(void *data)
{
    msk_guest_host_free(data);
}

/* ---- guests ------------------------------------------------------------------------------ */

typedef struct {
    const MskClaimRef *ref;
    MskStoreWork write;
    const char *host;
    const GPtrArray *guests;
    const MskStoredGuest *guest;
    const char *to;
    bool runs_again;
    bool off;
    int64_t uptime_s;
    MskBoot boot;
    GPtrArray *found;
} Work;

static MskStoreResult
write_if_claimed(MskDb *db, void *data, GError **error)
{
    const Work *work = data;
    MskStoreResult result = msk_store_check_claim(db, work->ref, error);

    return result == MSK_STORE_DONE ? work->write(db, data, error) : result;
}

static MskStoreResult
list_guests(MskDb *db, void *data, GError **error)
{
    Work *work = data;

    g_clear_pointer(&work->found, g_ptr_array_unref);
    work->found = g_ptr_array_new_with_free_func(free_guest);
    g_autoptr(MskDbStatement) row = msk_db_query(
        db,
        "SELECT uuid, name, definition, memory_mib, priority, running, autostart, moved FROM "
        "masakari_c_guests WHERE host = ? ORDER BY priority DESC, memory_mib, uuid",
        MSK_DB_ARGS(MSK_DB_T(work->host)), error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    for (; more == 1; more = msk_db_step(row, error)) {
        MskStoredGuest *guest = g_new0(MskStoredGuest, 1);

        guest->uuid = msk_db_dup(row, 0);
        guest->name = msk_db_dup(row, 1);
        guest->definition = msk_db_dup(row, 2);
        guest->memory_mib = (uint64_t) msk_db_int(row, 3);
        guest->priority = msk_db_int(row, 4);
        guest->running = msk_db_int(row, 5) != 0;
        guest->autostart = msk_db_int(row, 6) != 0;
        guest->moved = msk_db_int(row, 7) != 0;
        g_ptr_array_add(work->found, guest);
    }
    return more < 0 ? MSK_STORE_FAILED : MSK_STORE_DONE;
}

MskStoreResult
msk_store_guests_list(MskStore *self, const char *host, GPtrArray **ret, GError **error)
{
    Work work = {.host = host};
    MskStoreResult result = msk_store_read(self, list_guests, &work, error);

    return msk_rows_hand_over_list(result, ret, work.found);
}

const MskStoredGuest *
msk_stored_guest_find(const GPtrArray *guests, const char *uuid)
{
    for (unsigned i = 0; i < guests->len; i++) {
        const MskStoredGuest *guest = g_ptr_array_index(guests, i);

        if (g_strcmp0(guest->uuid, uuid) == 0) {
            return guest;
        }
    }
    return NULL;
}

static bool
is_same(const MskStoredGuest *a, const MskStoredGuest *b)
{
    return a != NULL && b != NULL && g_strcmp0(a->name, b->name) == 0 &&
           g_strcmp0(a->definition, b->definition) == 0 && a->memory_mib == b->memory_mib &&
           a->priority == b->priority && a->running == b->running && a->autostart == b->autostart &&
           a->moved == b->moved;
}

static bool
delete_guest(MskDb *db, const char *host, const char *uuid, GError **error)
{
    return msk_db_run(db, "DELETE FROM masakari_c_guests WHERE host = ? AND uuid = ?",
                      MSK_DB_ARGS(MSK_DB_T(host), MSK_DB_T(uuid)), NULL, error);
}

static bool
mark_moved(MskDb *db, const char *host, const char *uuid, GError **error)
{
    return msk_db_run(db, "UPDATE masakari_c_guests SET moved = 1 WHERE host = ? AND uuid = ?",
                      MSK_DB_ARGS(MSK_DB_T(host), MSK_DB_T(uuid)), NULL, error);
}

static bool
write_guest(MskDb *db, const char *host, const MskStoredGuest *guest, GError **error)
{
    return delete_guest(db, host, guest->uuid, error) &&
           msk_db_run(db,
                      "INSERT INTO masakari_c_guests (host, uuid, name, definition, memory_mib, "
                      "priority, running, autostart, moved) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
                      MSK_DB_ARGS(MSK_DB_T(host), MSK_DB_T(guest->uuid), MSK_DB_T(guest->name),
                                  MSK_DB_T(guest->definition),
                                  MSK_DB_I((int64_t) guest->memory_mib), MSK_DB_I(guest->priority),
                                  MSK_DB_I(guest->running), MSK_DB_I(guest->autostart),
                                  MSK_DB_I(guest->moved)),
                      NULL, error);
}

/* Returns: 1 when @host is off, 0 when it is not, -1 with @error. */
static int
is_off(MskDb *db, const char *host, GError **error)
{
    int64_t one = 0;

    return msk_db_number(db, "SELECT 1 FROM masakari_c_hosts_off WHERE host = ?",
                         MSK_DB_ARGS(MSK_DB_T(host)), &one, error);
}

static MskStoreResult
save_guests(MskDb *db, void *data, GError **error)
{
    Work *work = data;
    int off = is_off(db, work->host, error);

    if (off != 0) {
        return off > 0 ? MSK_STORE_IN_USE : MSK_STORE_FAILED;
    }
    if (list_guests(db, data, error) != MSK_STORE_DONE) {
        return MSK_STORE_FAILED;
    }
    for (unsigned i = 0; i < work->found->len; i++) {
        const MskStoredGuest *known = g_ptr_array_index(work->found, i);

        if (msk_stored_guest_find(work->guests, known->uuid) == NULL &&
            !delete_guest(db, work->host, known->uuid, error)) {
            return MSK_STORE_FAILED;
        }
    }
    for (unsigned i = 0; i < work->guests->len; i++) {
        const MskStoredGuest *guest = g_ptr_array_index(work->guests, i);
        const MskStoredGuest *known = msk_stored_guest_find(work->found, guest->uuid);

        if (!is_same(known, guest) && !write_guest(db, work->host, guest, error)) {
            return MSK_STORE_FAILED;
        }
    }
    return MSK_STORE_DONE;
}

MskStoreResult
msk_store_guests_save(MskStore *self, const MskClaimRef *ref, const char *host,
                      const GPtrArray *guests, GError **error)
{
    Work work = {.ref = ref, .write = save_guests, .host = host, .guests = guests};
    MskStoreResult result = msk_store_read(self, list_guests, &work, error);
    bool same = result == MSK_STORE_DONE && work.found->len == guests->len;

    for (unsigned i = 0; same && i < guests->len; i++) {
        const MskStoredGuest *guest = g_ptr_array_index(guests, i);

        same = is_same(msk_stored_guest_find(work.found, guest->uuid), guest);
    }
    if (result == MSK_STORE_DONE && !same) {
        result = msk_store_write(self, write_if_claimed, &work, error);
    }
    g_clear_pointer(&work.found, g_ptr_array_unref);
    return result;
}

/* The other host may die before the inventory has read it. If it has, and has seen the guest run,
 * its row is the newer one. */
static MskStoreResult
move_guest(MskDb *db, void *data, GError **error)
{
    const Work *work = data;
    const MskStoredGuest *guest = work->guest;
    int64_t one = 0;
    int off = work->runs_again ? 0 : is_off(db, work->to, error);

    if (off != 0) {
        return off > 0 ? MSK_STORE_IN_USE : MSK_STORE_FAILED;
    }
    int runs = msk_db_number(
        db,
        "SELECT 1 FROM masakari_c_guests WHERE host = ? AND uuid = ? AND running = 1 AND moved = 0",
        MSK_DB_ARGS(MSK_DB_T(work->to), MSK_DB_T(guest->uuid)), &one, error);

    return runs >= 0 && (runs > 0 || write_guest(db, work->to, guest, error)) &&
                   mark_moved(db, work->host, guest->uuid, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_guest_moved(MskStore *self, const MskClaimRef *ref, const char *host,
                      const MskStoredGuest *guest, const char *to, bool runs_again, GError **error)
{
    Work work = {.ref = ref,
                 .write = move_guest,
                 .host = host,
                 .guest = guest,
                 .to = to,
                 .runs_again = runs_again};

    return msk_store_write(self, write_if_claimed, &work, error);
}

/* ---- hosts ------------------------------------------------------------------------------- */

/* Both ends of a migration have a row for the guest. If both fail, the one that is off first keeps
 * it, so that only one recovery starts it. */
static bool
leave_shared_guests(MskDb *db, const char *host, GError **error)
{
    g_autoptr(GPtrArray) uuids = msk_rows_read_texts(
        db,
        "SELECT g.uuid FROM masakari_c_guests g JOIN masakari_c_guests o ON o.uuid = g.uuid JOIN "
        "masakari_c_hosts_off f ON f.host = o.host WHERE g.host = ? AND g.moved = 0 AND o.moved = "
        "0 "
        "AND o.running = 1",
        MSK_DB_ARGS(MSK_DB_T(host)), error);
    bool done = uuids != NULL;

    for (unsigned i = 0; done && i < uuids->len; i++) {
        done = mark_moved(db, host, g_ptr_array_index(uuids, i), error);
    }
    return done;
}

static MskStoreResult
set_off(MskDb *db, void *data, GError **error)
{
    const Work *work = data;
    int64_t now_us = 0;

    if (!msk_db_run(db, "DELETE FROM masakari_c_hosts_off WHERE host = ?",
                    MSK_DB_ARGS(MSK_DB_T(work->host)), NULL, error)) {
        return MSK_STORE_FAILED;
    }
    if (!work->off) {
        return msk_db_run(db, "DELETE FROM masakari_c_guests WHERE host = ? AND moved = 1",
                          MSK_DB_ARGS(MSK_DB_T(work->host)), NULL, error)
                   ? MSK_STORE_DONE
                   : MSK_STORE_FAILED;
    }
    return leave_shared_guests(db, work->host, error) && db->driver->now_us(db, &now_us, error) &&
                   msk_db_run(db, "INSERT INTO masakari_c_hosts_off (host, since) VALUES (?, ?)",
                              MSK_DB_ARGS(MSK_DB_T(work->host), MSK_DB_I(now_us)), NULL, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_host_set_off(MskStore *self, const MskClaimRef *ref, const char *host, bool off,
                       GError **error)
{
    Work work = {.ref = ref, .write = set_off, .host = host, .off = off};

    return msk_store_write(self, write_if_claimed, &work, error);
}

static MskStoreResult
read_off(MskDb *db, void *data, GError **error)
{
    Work *work = data;
    int off = is_off(db, work->host, error);

    work->off = off > 0;
    return off < 0 ? MSK_STORE_FAILED : MSK_STORE_DONE;
}

MskStoreResult
msk_store_host_is_off(MskStore *self, const char *host, bool *ret, GError **error)
{
    Work work = {.host = host};
    MskStoreResult result = msk_store_look(self, read_off, &work, error);

    *ret = result == MSK_STORE_DONE ? work.off : *ret;
    return result;
}

/* libvirt has no id for a boot, and the uptime is a sum of processor times that drifts. No host
 * boots twice within NEW_BOOT_S. */
#define DRIFT_S      10
#define NEW_BOOT_S   60
#define FIRST_BOOT_S (INT64_C(30) * 60) /* of a host whose boots were not stored before */

static MskStoreResult
compare_boot(MskDb *db, void *data, GError **error)
{
    Work *work = data;
    int64_t stored_us = 0;
    int64_t now_us = 0;
    int found = msk_db_number(db, "SELECT booted_at FROM masakari_c_host_boots WHERE host = ?",
                              MSK_DB_ARGS(MSK_DB_T(work->host)), &stored_us, error);

    if (found < 0 || !db->driver->now_us(db, &now_us, error)) {
        return MSK_STORE_FAILED;
    }
    int64_t later_s = (now_us - stored_us) / G_USEC_PER_SEC - work->uptime_s;

    if (found > 0 ? later_s > NEW_BOOT_S : work->uptime_s < FIRST_BOOT_S) {
        work->boot = MSK_BOOT_NEW;
    } else {
        work->boot = ABS(later_s) > DRIFT_S ? MSK_BOOT_DRIFTED : MSK_BOOT_SAME;
    }
    return MSK_STORE_DONE;
}

MskStoreResult
msk_store_boot_compare(MskStore *self, const char *host, int64_t uptime_s, MskBoot *ret,
                       GError **error)
{
    Work work = {.host = host, .uptime_s = uptime_s};
    MskStoreResult result = msk_store_look(self, compare_boot, &work, error);

    *ret = result == MSK_STORE_DONE ? work.boot : *ret;
    return result;
}

static MskStoreResult
save_boot(MskDb *db, void *data, GError **error)
{
    const Work *work = data;
    int64_t now_us = 0;

    return db->driver->now_us(db, &now_us, error) &&
                   msk_db_run(db,
                              "REPLACE INTO masakari_c_host_boots (host, booted_at) VALUES (?, ?)",
                              MSK_DB_ARGS(MSK_DB_T(work->host),
                                          MSK_DB_I(now_us - work->uptime_s * G_USEC_PER_SEC)),
                              NULL, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_boot_save(MskStore *self, const MskClaimRef *ref, const char *host, int64_t uptime_s,
                    GError **error)
{
    Work work = {.ref = ref, .write = save_boot, .host = host, .uptime_s = uptime_s};

    return msk_store_write(self, write_if_claimed, &work, error);
}

#define IS_PROTECTED "s.enabled = 1 AND h.on_maintenance = 0"
#define IS_ALONE                                                                                   \
    "NOT EXISTS (SELECT 1 FROM hosts o WHERE o.failover_segment_id = h.failover_segment_id AND "   \
    "o.deleted = 0 AND o.id <> h.id)"
#define HAS_FAILED "h.on_maintenance = 1 AND r.state NOT IN ('in_service', 'maintenance')"
#define IS_RECOVERING                                                                              \
    "r.state IN ('suspect', 'fencing') OR EXISTS (SELECT 1 FROM notifications n WHERE "            \
    "n.source_host_uuid = h.uuid AND n.type = 'COMPUTE_HOST' AND n.deleted = 0 AND n.status IN "   \
    "('new', 'running'))"
#define IS_OFF          "EXISTS (SELECT 1 FROM masakari_c_hosts_off f WHERE f.host = h.name)"
#define FLAG(condition) ", CASE WHEN " condition " THEN 1 ELSE 0 END"
#define STATE_FLAGS     FLAG(IS_PROTECTED) FLAG(HAS_FAILED) FLAG(IS_RECOVERING) FLAG(IS_OFF)
#define FLAGS           STATE_FLAGS FLAG(IS_ALONE)
#define HOSTS                                                                                      \
    "SELECT h.name, h.failover_segment_id" FLAGS ", h.on_maintenance, h.uuid FROM hosts h JOIN "   \
    "failover_segments s ON s.uuid = h.failover_segment_id LEFT JOIN masakari_c_host_states r ON " \
    "r.host_uuid = h.uuid WHERE h.deleted = 0 AND s.deleted = 0 UNION SELECT DISTINCT g.host, "    \
    "NULL, 0, 0, 0, 0, 0, 0, NULL FROM masakari_c_guests g WHERE NOT EXISTS (SELECT 1 FROM hosts " \
    "h WHERE h.name = g.host AND h.deleted = 0)"

static MskStoreResult
list_hosts(MskDb *db, void *data, GError **error)
{
    Work *work = data;

    g_clear_pointer(&work->found, g_ptr_array_unref);
    work->found = g_ptr_array_new_with_free_func(free_host);
    g_autoptr(MskDbStatement) row = msk_db_query(db, HOSTS, MSK_DB_NO_ARGS, error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    for (; more == 1; more = msk_db_step(row, error)) {
        MskGuestHost *host = g_new0(MskGuestHost, 1);

        host->name = msk_db_dup(row, 0);
        host->segment_uuid = msk_db_dup(row, 1);
        host->protected = msk_db_int(row, 2) != 0;
        host->failed = msk_db_int(row, 3) != 0;
        host->recovering = msk_db_int(row, 4) != 0;
        host->off = msk_db_int(row, 5) != 0;
        host->alone = msk_db_int(row, 6) != 0;
        host->on_maintenance = msk_db_int(row, 7) != 0;
        host->uuid = msk_db_dup(row, 8);
        g_ptr_array_add(work->found, host);
    }
    return more < 0 ? MSK_STORE_FAILED : MSK_STORE_DONE;
}

MskStoreResult
msk_store_guest_hosts_list(MskStore *self, GPtrArray **ret, GError **error)
{
    Work work = {.host = NULL};
    MskStoreResult result = msk_store_read(self, list_hosts, &work, error);

    return msk_rows_hand_over_list(result, ret, work.found);
}
