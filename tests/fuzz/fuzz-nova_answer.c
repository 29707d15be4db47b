/* SPDX-License-Identifier: Apache-2.0 */

/* An answer of Nova's is read as each kind of answer; whatever is no such answer has a reason. */

#include "fuzz.h"

#include <string.h>

#include "base/error.h"
#include "openstack/cinder.h"
#include "openstack/nova_json.h"

static void
read_pages(const char *body, size_t size)
{
    g_autoptr(GPtrArray) servers = g_ptr_array_new_with_free_func((GDestroyNotify) msk_server_free);
    g_autoptr(GPtrArray) migrations =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_migration_free);
    g_autofree char *server_marker = NULL;
    g_autofree char *migration_marker = NULL;
    g_autoptr(GError) error = NULL;

    g_assert_true(msk_nova_parse_servers(body, size, servers, &server_marker, &error) ==
                  (error == NULL));
    g_clear_error(&error);
    g_assert_true(msk_nova_parse_migrations(body, size, migrations, &migration_marker, &error) ==
                  (error == NULL));
    for (unsigned i = 0; i < servers->len; i++) {
        g_assert_nonnull(((const MskServer *) servers->pdata[i])->uuid);
    }
}

static void
read_room_and_groups(const char *body, size_t size)
{
    g_autoptr(GPtrArray) groups =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_server_group_free);
    g_autoptr(GPtrArray) hosts =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_hypervisor_free);
    g_autofree char *marker = NULL;

    g_ptr_array_add(hosts, msk_hypervisor_new("cmp1", "1"));
    /* Any result is fine. */
    (void) msk_nova_parse_hypervisor_ids(body, size, hosts, &marker, NULL);
    (void) msk_nova_parse_inventories(body, size, hosts->pdata[0], NULL);
    (void) msk_nova_parse_allocations(body, size, hosts->pdata[0], NULL);
    (void) msk_nova_parse_server_groups(body, size, groups, NULL);
    GPtrArray *providers = msk_nova_parse_providers(body, size, NULL);
    GHashTable *carriers = msk_nova_parse_trait_carriers(body, size, NULL);

    g_clear_pointer(&providers, g_ptr_array_unref);
    g_clear_pointer(&carriers, g_hash_table_unref);
    for (unsigned i = 0; i < groups->len; i++) {
        g_assert_cmpuint(((const MskServerGroup *) groups->pdata[i])->max_per_host, >, 0);
    }
}

static void
read_volumes(const char *body, size_t size)
{
    g_autoptr(GHashTable) ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autofree char *marker = NULL;
    g_autoptr(GError) error = NULL;
    bool is_read = msk_cinder_parse_encrypted(body, size, ids, &marker, &error);

    g_assert_true(is_read == (error == NULL));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autofree char *body = g_strndup((const char *) data, size);
    g_autoptr(MskServer) server = msk_nova_parse_server(body, size, NULL);
    g_autoptr(GPtrArray) services = msk_nova_parse_services(body, size, NULL);
    g_autoptr(GPtrArray) aggregates = msk_nova_parse_aggregates(body, size, NULL);
    g_autofree char *fault = msk_nova_fault_text(body, size);
    unsigned minor = 0;

    (void) msk_nova_parse_version(body, size, &minor, NULL); /* either is fine */
    read_pages(body, size);
    read_room_and_groups(body, size);
    read_volumes(body, size);
    g_assert_true(g_utf8_validate(fault, -1, NULL));
    g_assert_cmpuint(strlen(fault), >, 0);
    return 0;
}
