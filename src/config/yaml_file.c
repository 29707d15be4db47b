/* SPDX-License-Identifier: Apache-2.0 */
#include "config/yaml_file.h"

#include "base/error.h"
#include "base/file.h"

static bool
has_tab(const char *text, size_t length, size_t wanted_line)
{
    size_t line = 0;

    for (size_t i = 0; i < length && line <= wanted_line; i++) {
        if (text[i] == '\t' && line == wanted_line) {
            return true;
        }
        line += text[i] == '\n';
    }
    return false;
}

static bool
check_end(yaml_parser_t *parser, const MskYamlFile *file, GError **error)
{
    yaml_document_t rest;
    const yaml_node_t *root;

    if (yaml_parser_load(parser, &rest) == 0) {
        return false;
    }
    root = yaml_document_get_root_node(&rest);
    if (root != NULL) {
        (void) msk_yaml_refuse(file, root, error,
                               "a second YAML document begins here, and only one is read: take out "
                               "the '---'");
    }
    yaml_document_delete(&rest);
    return root == NULL;
}

static void
open_parser(yaml_parser_t *parser, const char *text, size_t length)
{
    g_assert(yaml_parser_initialize(parser) != 0);
    yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(parser, (const unsigned char *) text, length);
}

/* Before the document is loaded, because libyaml's time grows with the square of the depth. Syntax
 * errors are left to the loader. */
static bool
check_depth(const char *path, const char *text, size_t length, GError **error)
{
    yaml_parser_t parser;
    yaml_event_t event;
    int depth = 0;
    size_t line = 0;
    bool is_end = false;

    open_parser(&parser, text, length);
    while (!is_end && depth <= MSK_YAML_MAX_DEPTH && yaml_parser_parse(&parser, &event) != 0) {
        depth += event.type == YAML_SEQUENCE_START_EVENT || event.type == YAML_MAPPING_START_EVENT;
        depth -= event.type == YAML_SEQUENCE_END_EVENT || event.type == YAML_MAPPING_END_EVENT;
        is_end = event.type == YAML_STREAM_END_EVENT;
        line = event.start_mark.line + 1;
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
    if (depth > MSK_YAML_MAX_DEPTH) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "%s:%zu: lists and mappings are nested more than %d deep; check the brackets",
                    path, line, MSK_YAML_MAX_DEPTH);
    }
    return depth <= MSK_YAML_MAX_DEPTH;
}

bool
msk_yaml_parse(const char *path, const char *text, size_t length, MskYamlFile *ret, GError **error)
{
    MskYamlFile file = {.path = path};
    yaml_parser_t parser;
    bool ok;

    text = msk_file_text(path, text, &length, error);
    if (text == NULL || !msk_file_check_utf8(path, text, length, error) ||
        !check_depth(path, text, length, error)) {
        return false;
    }
    open_parser(&parser, text, length);
    ok = yaml_parser_load(&parser, &file.document) != 0;
    if (ok && !check_end(&parser, &file, error)) {
        yaml_document_delete(&file.document);
        ok = false;
    }
    if (parser.error != YAML_NO_ERROR) {
        size_t line = parser.problem_mark.line;

        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s:%zu: this is no YAML: %s%s", path,
                    line + 1, parser.problem != NULL ? parser.problem : "unknown",
                    has_tab(text, length, line) ? "; there is a tab, where YAML wants blanks" : "");
    }
    yaml_parser_delete(&parser);
    if (ok) {
        *ret = file;
    }
    return ok;
}

static bool
check_mapping(MskYamlFile *self, const yaml_node_t *mapping, GError **error)
{
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);

    for (const yaml_node_pair_t *pair = mapping->data.mapping.pairs.start;
         pair < mapping->data.mapping.pairs.top; pair++) {
        const yaml_node_t *key = msk_yaml_node(self, pair->key);

        if (key->type == YAML_SCALAR_NODE && !g_hash_table_add(seen, key->data.scalar.value)) {
            return msk_yaml_refuse(
                self, key, error,
                "%s is there twice; remove one, or put a '-' before it if it begins a new entry",
                (const char *) key->data.scalar.value);
        }
    }
    return true;
}

bool
msk_yaml_check_keys(MskYamlFile *self, GError **error)
{
    for (const yaml_node_t *node = self->document.nodes.start; node < self->document.nodes.top;
         node++) {
        if (node->type == YAML_MAPPING_NODE && !check_mapping(self, node, error)) {
            return false;
        }
    }
    return true;
}

void
msk_yaml_clear(MskYamlFile *self)
{
    yaml_document_delete(&self->document);
}

yaml_node_t *
msk_yaml_node(MskYamlFile *self, int id)
{
    return yaml_document_get_node(&self->document, id);
}

bool
msk_yaml_refuse(const MskYamlFile *self, const yaml_node_t *at, GError **error, const char *format,
                ...)
{
    g_autofree char *reason = NULL;
    va_list arguments;

    va_start(arguments, format);
    reason = g_strdup_vprintf(format, arguments);
    va_end(arguments);
    g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s:%zu: %s", self->path,
                at != NULL ? at->start_mark.line + 1 : 1, reason);
    return false;
}
