/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/health_matrix.h"

#include "base/error.h"
#include "base/file.h"
#include "config/yaml_file.h"

enum { MAX_BYTES = 65536 };

static const char *const all_networks[MSK_MAX_NETWORKS] = {"manage", "tenant", "storage"};

typedef struct {
    MskYamlFile file;
    MskHealthMatrix matrix;
} Reading;

MskHealthMatrix
msk_health_matrix_default(void)
{
    MskHealthMatrix matrix = {.n_networks = MSK_MAX_NETWORKS};

    for (unsigned i = 0; i < MSK_MAX_NETWORKS; i++) {
        matrix.networks[i] = all_networks[i];
    }
    for (unsigned down = 0; down < G_N_ELEMENTS(matrix.is_known); down++) {
        matrix.is_known[down] = true;
        matrix.recovers[down] = (down & 4) != 0; /* storage */
    }
    return matrix;
}

static const char *
text_of(const yaml_node_t *node)
{
    return node->type == YAML_SCALAR_NODE ? (const char *) node->data.scalar.value : "";
}

/* Returns: (owned by the document) (nullable) the value of @key, and checks that all keys are
 * @key or @other. */
static yaml_node_t *
value_of(Reading *reading, const yaml_node_t *mapping, const char *key, const char *other,
         GError **error)
{
    yaml_node_t *found = NULL;

    if (mapping == NULL || mapping->type != YAML_MAPPING_NODE) {
        (void) msk_yaml_refuse(&reading->file, mapping, error, "expected the keys '%s' and '%s'",
                               key, other);
        return NULL;
    }
    for (const yaml_node_pair_t *pair = mapping->data.mapping.pairs.start;
         pair < mapping->data.mapping.pairs.top; pair++) {
        const yaml_node_t *name = msk_yaml_node(&reading->file, pair->key);

        if (g_str_equal(text_of(name), key)) {
            found = msk_yaml_node(&reading->file, pair->value);
        } else if (!g_str_equal(text_of(name), other)) {
            (void) msk_yaml_refuse(&reading->file, name, error,
                                   "'%s' is not a valid key; use '%s' and '%s'", text_of(name), key,
                                   other);
            return NULL;
        }
    }
    if (found == NULL) {
        (void) msk_yaml_refuse(&reading->file, mapping, error, "'%s' is missing", key);
    } else if (found->type != YAML_SEQUENCE_NODE) {
        (void) msk_yaml_refuse(&reading->file, found, error,
                               "'%s' has to be a list, such as [up, down]", key);
        return NULL;
    }
    return found;
}

static unsigned
length_of(const yaml_node_t *list)
{
    return (unsigned) (list->data.sequence.items.top - list->data.sequence.items.start);
}

static const yaml_node_t *
item_of(Reading *reading, const yaml_node_t *list, unsigned place)
{
    return msk_yaml_node(&reading->file, list->data.sequence.items.start[place]);
}

static bool
read_networks(Reading *reading, const yaml_node_t *list, GError **error)
{
    MskHealthMatrix *matrix = &reading->matrix;

    for (unsigned i = 0; i < length_of(list); i++) {
        const yaml_node_t *item = item_of(reading, list, i);
        const char *name = NULL;

        for (unsigned at = 0; at < MSK_MAX_NETWORKS; at++) {
            name = g_str_equal(text_of(item), all_networks[at]) ? all_networks[at] : name;
        }
        for (unsigned at = 0; at < matrix->n_networks; at++) {
            name = matrix->networks[at] == name ? NULL : name;
        }
        if (name == NULL) {
            return msk_yaml_refuse(
                &reading->file, item, error,
                "'%s' is an unknown or repeated network; use manage, tenant and storage",
                text_of(item));
        }
        matrix->networks[matrix->n_networks++] = name;
    }
    return matrix->n_networks > 0 ||
           msk_yaml_refuse(&reading->file, list, error, "'sequence' is empty");
}

static bool
read_row(Reading *reading, const yaml_node_t *row, GError **error)
{
    MskHealthMatrix *matrix = &reading->matrix;
    const yaml_node_t *health = value_of(reading, row, "health", "action", error);
    const yaml_node_t *action =
        health != NULL ? value_of(reading, row, "action", "health", error) : NULL;
    unsigned down = 0;

    if (action == NULL) {
        return false;
    }
    if (length_of(health) != matrix->n_networks) {
        return msk_yaml_refuse(&reading->file, health, error,
                               "'health' needs %u values, one for each network",
                               matrix->n_networks);
    }
    for (unsigned i = 0; i < matrix->n_networks; i++) {
        const yaml_node_t *item = item_of(reading, health, i);

        if (g_str_equal(text_of(item), "down")) {
            down |= 1U << i;
        } else if (!g_str_equal(text_of(item), "up")) {
            return msk_yaml_refuse(&reading->file, item, error, "'%s' is neither up nor down",
                                   text_of(item));
        }
    }
    for (unsigned i = 0; i < length_of(action); i++) {
        const yaml_node_t *item = item_of(reading, action, i);

        if (!g_str_equal(text_of(item), "recovery")) {
            return msk_yaml_refuse(&reading->file, item, error,
                                   "'%s' is not a valid action; use recovery", text_of(item));
        }
    }
    if (matrix->is_known[down] && matrix->recovers[down] != (length_of(action) > 0)) {
        return msk_yaml_refuse(
            &reading->file, health, error,
            "an earlier row has the same 'health' and another 'action'; remove one of them");
    }
    matrix->is_known[down] = true;
    matrix->recovers[down] = length_of(action) > 0;
    return true;
}

static bool
read_document(Reading *reading, GError **error)
{
    const yaml_node_t *root = msk_yaml_node(&reading->file, 1);
    const yaml_node_t *networks = value_of(reading, root, "sequence", "matrix", error);
    const yaml_node_t *rows =
        networks != NULL ? value_of(reading, root, "matrix", "sequence", error) : NULL;

    if (rows == NULL || !read_networks(reading, networks, error)) {
        return false;
    }
    for (unsigned i = 0; i < length_of(rows); i++) {
        if (!read_row(reading, item_of(reading, rows, i), error)) {
            return false;
        }
    }
    return true;
}

bool
msk_health_matrix_parse(const char *path, const char *text, size_t length, MskHealthMatrix *ret,
                        GError **error)
{
    Reading reading = {0};
    bool ok;

    if (!msk_yaml_parse(path, text, length, &reading.file, error)) {
        return false;
    }
    ok = msk_yaml_check_keys(&reading.file, error) && read_document(&reading, error);
    msk_yaml_clear(&reading.file);
    if (ok) {
        *ret = reading.matrix;
    }
    return ok;
}

bool
msk_health_matrix_load(const char *path, MskHealthMatrix *ret, GError **error)
{
    size_t length = 0;
    g_autofree char *text = msk_file_read(path, MAX_BYTES, &length, error);

    return text != NULL && msk_health_matrix_parse(path, text, length, ret, error);
}
