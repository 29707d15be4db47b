/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/definition.h"

#include <string.h>

#include "libvirt/libvirt_domain.h"

typedef struct {
    MskDefinition *found;
    GHashTable *metadata;
    unsigned depth;     /* of the open element; <domain> has 1 */
    unsigned own_depth; /* of masakari-c's element while it is open; otherwise 0 */
    char *key;          /* (nullable) of the <meta> that is open */
    GString *text;
    GPtrArray *sources; /* (nullable) where the paths of the open <disk> go */
} Parser;

/* Returns: (nullable) */
static const char *
attribute(const char **names, const char **values, const char *name)
{
    for (size_t i = 0; names[i] != NULL; i++) {
        if (strcmp(names[i], name) == 0) {
            return values[i];
        }
    }
    return NULL;
}

static bool
is_needed(const char **names, const char **values)
{
    const char *policy = attribute(names, values, "startupPolicy");

    return policy == NULL || strcmp(policy, "mandatory") == 0;
}

static void
start_device(Parser *self, const char *element, const char **names, const char **values)
{
    const char *device = attribute(names, values, "device");

    if (strcmp(element, "disk") == 0) {
        self->sources = g_strcmp0(device, "cdrom") == 0 || g_strcmp0(device, "floppy") == 0
                            ? self->found->images
                            : self->found->disks;
    } else if (strcmp(element, "hostdev") == 0 ||
               (strcmp(element, "interface") == 0 &&
                g_strcmp0(attribute(names, values, "type"), "hostdev") == 0)) {
        self->found->has_passthrough = true;
    }
}

/* A backing file has a <source> of its own within the <disk>. */
static void
add_source(Parser *self, const char **names, const char **values)
{
    const char *file = attribute(names, values, "file");
    const char *path = file != NULL ? file : attribute(names, values, "dev");

    if (path != NULL && is_needed(names, values)) {
        g_ptr_array_add(self->sources, g_strdup(path));
    }
}

static void
on_start(GMarkupParseContext *context, const char *element, const char **names, const char **values,
         void *data, G_GNUC_UNUSED GError **error)
{
    Parser *self = data;
    const GSList *above = g_markup_parse_context_get_element_stack(context)->next;
    const char *colon = strrchr(element, ':');
    const char *section = ++self->depth == 3 ? above->data : "";

    if (self->own_depth != 0 && strcmp(colon != NULL ? colon + 1 : element, "meta") == 0) {
        g_free(self->key);
        self->key = g_strdup(attribute(names, values, "name"));
        g_string_truncate(self->text, 0);
    } else if (strcmp(section, "metadata") == 0) {
        self->own_depth = g_strv_contains(values, MSK_LIBVIRT_METADATA_URI) ? self->depth : 0;
    } else if (strcmp(section, "devices") == 0) {
        start_device(self, element, names, values);
    } else if (self->sources != NULL && strcmp(element, "source") == 0) {
        add_source(self, names, values);
    } else if (strcmp(section, "memoryBacking") == 0 && strcmp(element, "hugepages") == 0) {
        self->found->has_huge_pages = true;
    } else if (strcmp(section, "numatune") == 0 ||
               (strcmp(section, "cputune") == 0 && strcmp(element, "vcpupin") == 0)) {
        self->found->has_pinning = true;
    }
}

static void
on_end(G_GNUC_UNUSED GMarkupParseContext *context, G_GNUC_UNUSED const char *element, void *data,
       G_GNUC_UNUSED GError **error)
{
    Parser *self = data;

    if (self->key != NULL) {
        g_hash_table_replace(self->metadata, g_steal_pointer(&self->key),
                             g_strdup(self->text->str));
    }
    if (self->depth-- == 3) {
        self->own_depth = 0;
        self->sources = NULL;
    }
}

static void
on_text(G_GNUC_UNUSED GMarkupParseContext *context, const char *text, size_t size, void *data,
        G_GNUC_UNUSED GError **error)
{
    const Parser *self = data;

    if (self->key != NULL) {
        g_string_append_len(self->text, text, (gssize) size);
    }
}

MskDefinition
msk_definition_parse(const char *xml, GHashTable *metadata)
{
    static const GMarkupParser callbacks = {
        .start_element = on_start, .end_element = on_end, .text = on_text};
    MskDefinition found = {.disks = g_ptr_array_new_with_free_func(g_free),
                           .images = g_ptr_array_new_with_free_func(g_free)};
    g_autoptr(GString) text = g_string_new(NULL);
    Parser parser = {.found = &found, .metadata = metadata, .text = text};
    g_autoptr(GMarkupParseContext) context =
        g_markup_parse_context_new(&callbacks, (GMarkupParseFlags) 0, &parser, NULL);

    (void) g_markup_parse_context_parse(context, xml, -1, NULL); /* libvirt has checked it */
    g_free(parser.key);
    return found;
}

void
msk_definition_clear(MskDefinition *self)
{
    g_ptr_array_unref(self->disks);
    g_ptr_array_unref(self->images);
}
