/* SPDX-License-Identifier: Apache-2.0 */
#include "status/common/output.h"

#include "base/datetime.h"
#include "base/error.h"
#include "base/wrap.h"

#include <stdio.h>

#define WIDTH          100
#define MAX_CELL_WIDTH 40 /* a longer name pushes only its own row to the right */

/* ---- tables ------------------------------------------------------------------------------ */

void
msk_table_add_row(MskTable *self, const char *const *cells)
{
    g_assert(self->n_columns <= MSK_TABLE_MAX_COLUMNS);
    if (self->cells == NULL) {
        self->cells = g_ptr_array_new_with_free_func(g_free);
    }
    for (unsigned i = 0; i < self->n_columns; i++) {
        char *cell = msk_printable(cells[i] != NULL ? cells[i] : "-");

        self->widths[i] = MAX(self->widths[i], MIN(g_utf8_strlen(cell, -1), MAX_CELL_WIDTH));
        g_ptr_array_add(self->cells, cell);
    }
}

bool
msk_table_append(const MskTable *self, const char *margin, GString *out)
{
    if (self->cells->len <= self->n_columns) {
        return false;
    }
    for (unsigned i = 0; i < self->cells->len; i++) {
        const char *cell = g_ptr_array_index(self->cells, i);
        unsigned column = i % self->n_columns;

        g_string_append_printf(out, "%s%s%*s", column == 0 ? margin : "", cell,
                               (int) MAX(self->widths[column] - g_utf8_strlen(cell, -1), 0) + 2,
                               "");
        if (column == self->n_columns - 1) {
            while (out->len > 0 && out->str[out->len - 1] == ' ') {
                g_string_truncate(out, out->len - 1);
            }
            g_string_append_c(out, '\n');
        }
    }
    return true;
}

void
msk_table_clear(MskTable *self)
{
    g_clear_pointer(&self->cells, g_ptr_array_unref);
}

void
msk_append_detail(GString *out, const char *label, const char *text)
{
    if (text != NULL) {
        g_autofree char *line = msk_printable(text);
        size_t start = out->len;

        msk_append_wrapped(out, "             ", WIDTH, line);
        (void) g_string_overwrite(out, start + 2, label);
    }
}

bool
msk_append_counts(GString *out, const char *label, json_t *counts)
{
    size_t start = out->len;
    const char *name = NULL;
    json_t *count = NULL;

    json_object_foreach(counts, name, count)
    {
        if (json_integer_value(count) > 0) {
            g_string_append_printf(out, "%s%u %s", out->len == start ? label : ", ",
                                   msk_number_at(counts, name), name);
        }
    }
    return out->len > start;
}

void
msk_append_faults(GString *out, const json_t *faults)
{
    for (size_t i = 0; i < json_array_size(faults); i++) {
        const json_t *one = json_array_get(faults, i);
        const char *remedy = msk_text_at(one, "remedy");
        g_autofree char *text =
            g_strconcat(msk_text_at(one, "title"), ": ", msk_text_at(one, "text"),
                        remedy != NULL ? " " : NULL, remedy, NULL);

        msk_append_detail(out, "what if", text);
    }
}

/* ---- JSON -------------------------------------------------------------------------------- */

void
msk_json_append(GString *out, json_t *root)
{
    g_autofree char *text =
        json_dumps(root, JSON_INDENT(2) | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(12));

    g_string_append_printf(out, "%s\n", text);
    json_decref(root);
}

bool
msk_print(const char *text, GError **error)
{
    if (fputs(text, stdout) == EOF || fflush(stdout) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write to standard output");
        return false;
    }
    return true;
}

bool
msk_print_json(json_t *root, GError **error)
{
    g_autoptr(GString) out = g_string_new(NULL);

    if (root != NULL) {
        msk_json_append(out, root);
    }
    return root != NULL && msk_print(out->str, error);
}

const char *
msk_text_at(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

unsigned
msk_number_at(const json_t *object, const char *key)
{
    return (unsigned) json_integer_value(json_object_get(object, key));
}

bool
msk_flag_at(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

char *
msk_moment_at(const json_t *object, const char *key)
{
    const char *text = msk_text_at(object, key);
    g_autofree char *with_zone = g_strconcat(text != NULL ? text : "", "Z", NULL);
    int64_t time_us = 0;

    return msk_datetime_parse(with_zone, &time_us) ? msk_moment_text(time_us, MSK_SHORT_MOMENT)
                                                   : NULL;
}

/* ---- times ------------------------------------------------------------------------------- */

char *
msk_moment_text(int64_t time_us, const char *format)
{
    g_autoptr(GDateTime) utc = g_date_time_new_from_unix_utc(time_us / G_USEC_PER_SEC);
    g_autoptr(GDateTime) local = utc != NULL ? g_date_time_to_local(utc) : NULL;
    char *text = local != NULL ? g_date_time_format(local, format) : NULL;

    return text != NULL ? text : g_strdup("?");
}
