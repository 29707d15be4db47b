/* SPDX-License-Identifier: Apache-2.0 */
#include "rest/snapshot.h"

#include "api/json_body.h"

struct MskSnapshot {
    GString *text;  /* the object up to the "[" of its list, then each row with a comma */
    GArray *starts; /* (nullable) size_t: of each row, and the end of the last */
};

MskSnapshot *
msk_snapshot_new(json_t *root, const char *list)
{
    g_autoptr(MskJson) owned = root;
    g_autoptr(MskJson) rows = list != NULL ? json_incref(json_object_get(root, list)) : NULL;
    MskSnapshot *self = g_new0(MskSnapshot, 1);

    self->text = g_string_new(NULL);
    if (rows == NULL) {
        msk_json_write(self->text, owned);
        return self;
    }
    (void) json_object_del(owned, list); /* it is there */
    msk_json_write(self->text, owned);
    g_string_truncate(self->text, self->text->len - 1);
    g_string_append_printf(self->text, "%s\"%s\": [", json_object_size(owned) > 0 ? ", " : "",
                           list);
    self->starts = g_array_new(FALSE, FALSE, sizeof(size_t));
    g_array_append_val(self->starts, self->text->len);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        msk_json_write(self->text, json_array_get(rows, i));
        g_string_append_c(self->text, ',');
        g_array_append_val(self->starts, self->text->len);
    }
    return self;
}

void
msk_snapshot_free(MskSnapshot *self)
{
    if (self != NULL) {
        g_string_free(self->text, TRUE);
        g_clear_pointer(&self->starts, g_array_unref);
        g_free(self);
    }
}

size_t
msk_snapshot_size(const MskSnapshot *self)
{
    return self->text->len;
}

size_t
msk_snapshot_rows(const MskSnapshot *self)
{
    return self->starts != NULL ? self->starts->len - 1 : 0;
}

static size_t
start_of(const MskSnapshot *self, size_t row)
{
    return g_array_index(self->starts, size_t, row);
}

GString *
msk_snapshot_page(const MskSnapshot *self, guint32 id, size_t offset, size_t limit)
{
    if (self->starts == NULL) {
        return g_string_new_len(self->text->str, (gssize) self->text->len);
    }
    size_t n_rows = msk_snapshot_rows(self);
    size_t first = MIN(offset, n_rows);
    size_t end = first + MIN(limit, n_rows - first);
    GString *page = g_string_new_len(self->text->str, (gssize) start_of(self, 0));

    if (end > first) {
        g_string_append_len(page, self->text->str + start_of(self, first),
                            (gssize) (start_of(self, end) - start_of(self, first) - 1));
    }
    if (end < n_rows) {
        g_string_append_printf(page, "], \"next_marker\": \"%u-%zu\"}", id, end);
    } else {
        g_string_append(page, "], \"next_marker\": null}");
    }
    return page;
}
