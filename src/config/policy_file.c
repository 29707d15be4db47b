/* SPDX-License-Identifier: Apache-2.0 */
#include "config/policy_file.h"

#include "base/file.h"
#include "config/yaml_file.h"

#include <string.h>

#define MAX_BYTES 1048576

MskPolicyRule *
msk_policy_rule_new(const char *name, json_t *text, const char *where, GError **error)
{
    g_autoptr(MskPolicyRule) self = g_new0(MskPolicyRule, 1);

    self->name = g_strdup(name);
    self->text = text;
    self->where = g_strdup(where);
    self->check = msk_policy_check_new(text, error);
    if (self->check == NULL) {
        g_prefix_error(error, "%s: rule \"%s\": ", where != NULL ? where : "default", name);
        return NULL;
    }
    return g_steal_pointer(&self);
}

void
msk_policy_rule_free(MskPolicyRule *self)
{
    if (self != NULL) {
        g_free(self->name);
        json_decref(self->text);
        g_free(self->where);
        msk_policy_check_free(self->check);
        g_free(self);
    }
}

/* Returns: the text of a scalar node, or NULL. An empty plain scalar is rejected because it
 * would allow everybody; an unquoted ! parses as one, since it begins a YAML tag. */
static const char *
text_of(const yaml_node_t *node)
{
    const char *text = (const char *) node->data.scalar.value;

    return node->type == YAML_SCALAR_NODE && strlen(text) == node->data.scalar.length &&
                   (*text != '\0' || node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
               ? text
               : NULL;
}

/* Returns: (transfer full) (nullable) the check: a text, or a list of texts and lists. */
static json_t *
read_check(MskYamlFile *file, const yaml_node_t *node, unsigned depth, unsigned *n_left,
           GError **error)
{
    json_auto_t *list = NULL;

    if (text_of(node) != NULL) {
        return json_string(text_of(node));
    }
    if (node->type != YAML_SEQUENCE_NODE || depth == 2) {
        (void) msk_yaml_refuse(
            file, node, error,
            "the check must be text, such as \"role:admin\", \"!\" for nobody or "
            "\"@\" for everybody, with the quotes");
        return NULL;
    }
    list = json_array();
    for (const yaml_node_item_t *item = node->data.sequence.items.start;
         item < node->data.sequence.items.top; item++) {
        json_t *member = NULL;

        if ((*n_left)-- == 0) { /* YAML aliases can expand enormously */
            (void) msk_yaml_refuse(file, node, error, "it has more than %d checks",
                                   MSK_POLICY_MAX_CHECKS);
            return NULL;
        }
        member = read_check(file, msk_yaml_node(file, *item), depth + 1, n_left, error);
        if (member == NULL) {
            return NULL;
        }
        json_array_append_new(list, member);
    }
    return g_steal_pointer(&list);
}

static bool
read_rule(MskYamlFile *file, const yaml_node_pair_t *pair, GPtrArray *rules, GError **error)
{
    const yaml_node_t *key = msk_yaml_node(file, pair->key);
    g_autofree char *where = g_strdup_printf("%s:%zu", file->path, key->start_mark.line + 1);
    unsigned n_left = MSK_POLICY_MAX_CHECKS;
    MskPolicyRule *rule;
    json_t *text;

    if (text_of(key) == NULL) {
        return msk_yaml_refuse(file, key, error, "the name of a rule must be text");
    }
    text = read_check(file, msk_yaml_node(file, pair->value), 0, &n_left, error);
    rule = text != NULL ? msk_policy_rule_new(text_of(key), text, where, error) : NULL;
    if (rule == NULL) {
        return false;
    }
    g_ptr_array_add(rules, rule);
    return true;
}

/* Whether the document is null, an empty string or an empty list, as deployment tools write when
 * there are no rules. */
static bool
is_nothing(const yaml_node_t *root)
{
    const char *text = (const char *) root->data.scalar.value;

    return root->type == YAML_SEQUENCE_NODE
               ? root->data.sequence.items.start == root->data.sequence.items.top
               : *text == '\0' || strcmp(text, "null") == 0 || strcmp(text, "~") == 0;
}

bool
msk_policy_file_read(const char *path, GPtrArray *rules, GError **error)
{
    size_t length;
    g_autofree char *text = msk_file_read(path, MAX_BYTES, &length, error);
    g_auto(MskYamlFile) file = {0};
    const yaml_node_t *root;

    if (text == NULL || !msk_yaml_parse(path, text, length, &file, error)) {
        return false;
    }
    root = msk_yaml_node(&file, 1);
    if (root == NULL || (root->type != YAML_MAPPING_NODE && is_nothing(root))) {
        return true;
    }
    if (root->type != YAML_MAPPING_NODE) {
        return msk_yaml_refuse(&file, root, error,
                               "a policy file must be a mapping of \"rule name\": \"check\"");
    }
    for (const yaml_node_pair_t *pair = root->data.mapping.pairs.start;
         pair < root->data.mapping.pairs.top; pair++) {
        if (!read_rule(&file, pair, rules, error)) {
            return false;
        }
    }
    return true;
}
