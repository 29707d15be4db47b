/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/corosync_links.h"

#include <corosync/cmap.h>
#include <glib.h>
#include <stdbool.h>
#include <stdlib.h>

enum { MAX_LINKS = 8 }; /* of Kronosnet */

typedef struct {
    bool is_configured;
    GPtrArray *missed; /* the names of the members that it does not reach */
} Link;

/* Returns: (transfer full) (nullable) */
static char *
node_text(cmap_handle_t map, unsigned position, const char *name)
{
    g_autofree char *key = g_strdup_printf("nodelist.node.%u.%s", position, name);
    char *value = NULL;

    if (cmap_get_string(map, key, &value) != CS_OK) {
        return NULL; /* it may have set and freed the value */
    }
    char *copy = g_strdup(value);

    free(value); /* Corosync allocates with malloc */
    return copy;
}

static bool
read_node_id(cmap_handle_t map, unsigned position, uint32_t *ret)
{
    g_autofree char *key = g_strdup_printf("nodelist.node.%u.nodeid", position);

    return cmap_get_uint32(map, key, ret) == CS_OK;
}

/* Corosync refuses a configuration in which the nodes have different links. */
static unsigned
find_links(cmap_handle_t map, Link *links)
{
    unsigned n_links = 0;

    for (unsigned i = 0; i < MAX_LINKS; i++) {
        g_autofree char *name = g_strdup_printf("ring%u_addr", i);
        g_autofree char *address = node_text(map, 0, name);

        links[i].is_configured = address != NULL;
        n_links += address != NULL;
    }
    return n_links;
}

static bool
is_connected(cmap_handle_t stats, uint32_t node_id, unsigned link)
{
    g_autofree char *key = g_strdup_printf("stats.knet.node%u.link%u.connected", node_id, link);
    uint8_t value = 0;

    return cmap_get_uint8(stats, key, &value) == CS_OK && value != 0;
}

/* A node that no link reaches has failed, which says nothing about the links.
 * Returns: whether any link reaches it. */
static bool
add_node(cmap_handle_t stats, uint32_t node_id, const char *name, Link *links)
{
    bool is_missed[MAX_LINKS] = {0};
    bool is_reached = false;

    for (unsigned i = 0; i < MAX_LINKS; i++) {
        is_missed[i] = links[i].is_configured && !is_connected(stats, node_id, i);
        is_reached = is_reached || (links[i].is_configured && !is_missed[i]);
    }
    for (unsigned i = 0; is_reached && i < MAX_LINKS; i++) {
        if (is_missed[i]) {
            g_ptr_array_add(links[i].missed, g_strdup(name));
        }
    }
    return is_reached;
}

/* Returns: the number of members, with this host. */
static unsigned
add_nodes(cmap_handle_t map, Link *links)
{
    cmap_handle_t stats;
    uint32_t own_position = 0;
    uint32_t node_id = 0;
    unsigned n_members = 1;

    if (cmap_get_uint32(map, "nodelist.local_node_pos", &own_position) != CS_OK ||
        cmap_initialize_map(&stats, CMAP_MAP_STATS) != CS_OK) {
        return n_members;
    }
    for (unsigned i = 0; read_node_id(map, i, &node_id); i++) {
        g_autofree char *name = node_text(map, i, "name");

        if (name == NULL) {
            name = g_strdup_printf("node %u", node_id);
        }
        n_members += i != own_position && add_node(stats, node_id, name, links);
    }
    (void) cmap_finalize(stats); /* only read from */
    return n_members;
}

static char *
describe(const Link *links, unsigned n_members)
{
    g_autoptr(GString) text = g_string_new(NULL);

    for (unsigned i = 0; i < MAX_LINKS; i++) {
        const GPtrArray *missed = links[i].missed;

        if (2 * missed->len < n_members) {
            continue;
        }
        g_string_append_printf(text, "%slink %u does not reach", text->len > 0 ? "; " : "", i);
        for (unsigned k = 0; k < missed->len; k++) {
            g_string_append_printf(text, "%s %s", k > 0 ? "," : "",
                                   (const char *) g_ptr_array_index(missed, k));
        }
    }
    return text->len > 0 ? g_strdup(text->str) : NULL;
}

char *
msk_corosync_broken_links(bool *ret_has_spare)
{
    Link links[MAX_LINKS] = {0};
    cmap_handle_t map;

    *ret_has_spare = false;
    if (cmap_initialize(&map) != CS_OK) {
        return NULL;
    }
    for (unsigned i = 0; i < MAX_LINKS; i++) {
        links[i].missed = g_ptr_array_new_with_free_func(g_free);
    }
    bool has_several = find_links(map, links) > 1;
    char *text = has_several ? describe(links, add_nodes(map, links)) : NULL;

    *ret_has_spare = has_several && text == NULL;
    for (unsigned i = 0; i < MAX_LINKS; i++) {
        g_ptr_array_unref(links[i].missed);
    }
    (void) cmap_finalize(map); /* only read from */
    return text;
}
