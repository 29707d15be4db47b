/* SPDX-License-Identifier: Apache-2.0 */
#include "store/tables/list_query.h"

#include "store/db/store_private.h"
#include "store/tables/page.h"

#include <string.h>

static const MskTable *const tables[] = {
    [MSK_STORE_SEGMENTS] = &msk_segments_table,
    [MSK_STORE_HOSTS] = &msk_hosts_table,
    [MSK_STORE_NOTIFICATIONS] = &msk_notifications_table,
    [MSK_STORE_VMOVES] = &msk_vmoves_table,
};

const MskTable *
msk_store_table(MskStoreTable table)
{
    g_assert((unsigned) table < G_N_ELEMENTS(tables));

    return tables[table];
}

/* Each table has them. */
static const MskColumn meta_columns[] = {
    {"id", MSK_COLUMN_ID},           {"created_at", MSK_COLUMN_TIME},
    {"updated_at", MSK_COLUMN_TIME}, {"deleted_at", MSK_COLUMN_TIME},
    {"deleted", MSK_COLUMN_INT},
};

static const MskColumn *
find_column(const MskTable *table, const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(meta_columns); i++) {
        if (g_str_equal(meta_columns[i].name, name)) {
            return &meta_columns[i];
        }
    }
    for (size_t i = 0; i < table->n_columns; i++) {
        if (g_str_equal(table->columns[i].name, name)) {
            return &table->columns[i];
        }
    }
    return NULL;
}

bool
msk_store_sort_key_known(MskStoreTable table, const char *key)
{
    return find_column(msk_store_table(table), key) != NULL;
}

void
msk_list_query_init(MskListQuery *self, const MskTable *table)
{
    *self = (MskListQuery){.table = table};
    self->sql = g_string_new(table->select);
    self->values = g_array_new(FALSE, FALSE, sizeof(MskDbValue));
    self->texts = g_ptr_array_new_with_free_func(g_free);
    self->from_end = self->sql->len;
    g_string_append(self->sql, " WHERE t.deleted = 0");
    self->where_end = self->sql->len;
}

void
msk_list_query_clear(MskListQuery *self)
{
    g_string_free(self->sql, TRUE);
    g_array_unref(self->values);
    g_ptr_array_unref(self->texts);
}

void
msk_list_query_bind(MskListQuery *self, MskDbValue value)
{
    g_array_append_val(self->values, value);
}

void
msk_list_query_bind_owned(MskListQuery *self, char *text)
{
    g_ptr_array_add(self->texts, text);
    msk_list_query_bind(self, MSK_DB_T(text));
}

void
msk_list_query_where_text(MskListQuery *self, MskDb *db, const char *column, const char *value)
{
    if (value != NULL) {
        g_string_append_printf(self->sql, " AND t.%s = ?%s", column, db->driver->collate);
        msk_list_query_bind_owned(self, g_strdup(value));
    }
}

void
msk_list_query_where_uuid(MskListQuery *self, const char *column, const char *value)
{
    if (value != NULL) {
        g_string_append_printf(self->sql, " AND t.%s = ?", column);
        msk_list_query_bind_owned(self, msk_store_fold_uuid(value));
    }
}

void
msk_list_query_where_flag(MskListQuery *self, const char *column, int value)
{
    if (value >= 0) {
        g_string_append_printf(self->sql, " AND t.%s = ?", column);
        msk_list_query_bind(self, MSK_DB_I(value));
    }
}

/* One column of the order. */
typedef struct {
    const MskColumn *column;
    bool descending;
} SortTerm;

/* What stands for the column of the table that is called @alias, in comparisons and the order. */
static char *
sort_expression(MskDb *db, const MskColumn *column, const char *alias)
{
    g_autofree char *of = g_strconcat(alias, ".", column->name, NULL);

    switch (column->kind) {
    case MSK_COLUMN_STATUS:
        return g_strdup_printf("CASE %s WHEN 'new' THEN 1 WHEN 'running' THEN 2 WHEN 'error' THEN "
                               "3 WHEN 'failed' THEN 4 WHEN 'ignored' THEN 5 ELSE 6 END",
                               of);
    case MSK_COLUMN_METHOD:
        return g_strdup_printf("CASE %s WHEN 'auto' THEN 1 WHEN 'reserved_host' THEN 2 WHEN "
                               "'auto_priority' THEN 3 ELSE 4 END",
                               of);
    case MSK_COLUMN_TEXT:
        return g_strconcat(of, db->driver->collate, NULL);
    case MSK_COLUMN_ID:
    case MSK_COLUMN_INT:
    case MSK_COLUMN_TIME:
        break;
    }
    return g_steal_pointer(&of);
}

static void
add_term(GArray *terms, const MskColumn *column, bool descending)
{
    SortTerm term = {.column = column, .descending = descending};

    for (unsigned i = 0; i < terms->len; i++) {
        if (g_array_index(terms, SortTerm, i).column == column) {
            return; /* a key given twice sorts once */
        }
    }
    g_array_append_val(terms, term);
}

static GArray *
sort_terms(const MskTable *table, const MskPage *page)
{
    GArray *terms = g_array_new(FALSE, FALSE, sizeof(SortTerm));
    bool descending = page->n_sorts > 0 ? page->sorts[0].descending : true;

    for (size_t i = 0; i < page->n_sorts; i++) {
        const MskColumn *column = find_column(table, page->sorts[i].key);

        g_assert(column != NULL);
        add_term(terms, column, page->sorts[i].descending);
    }
    add_term(terms, find_column(table, "created_at"), descending);
    add_term(terms, find_column(table, "id"), descending);
    return terms;
}

/* Adds "this column of the row is equal to / comes after the marker's"; NULL comes first when
 * ascending and last when descending, in both databases. */
static void
add_comparison(GString *sql, MskDb *db, const SortTerm *term, bool after)
{
    const char *name = term->column->name;
    g_autofree char *left = sort_expression(db, term->column, "t");
    g_autofree char *right = sort_expression(db, term->column, "m");

    if (!after) {
        g_string_append_printf(sql, "(%s = %s", left, right);
    } else {
        g_string_append_printf(sql, "(%s %c %s", left, term->descending ? '<' : '>', right);
    }
    if (term->column->kind != MSK_COLUMN_ID) {
        bool is_last = after && term->descending;
        bool is_first = after && !term->descending;

        g_string_append_printf(sql, " OR (t.%s IS%s NULL AND m.%s IS%s NULL)", name,
                               is_first ? " NOT" : "", name, is_last ? " NOT" : "");
    }
    g_string_append_c(sql, ')');
}

/* Joins the marker's row as m, and adds: (a after) OR (a equal AND b after) OR … Reading that
 * row separately would cost another round trip. */
static void
add_marker(MskListQuery *self, MskDb *db, const GArray *terms)
{
    g_autofree char *join = g_strdup_printf(" JOIN %s m ON m.%s = ? AND m.deleted = 0",
                                            self->table->name, self->marker_column);

    g_string_insert(self->sql, (gssize) self->from_end, join);
    g_array_prepend_val(self->values, self->marker);
    if (self->seeks_marker) {
        const SortTerm *first = &g_array_index(terms, SortTerm, 0);
        g_autofree char *own = sort_expression(db, first->column, "t");
        g_autofree char *markers = sort_expression(db, first->column, "m");

        g_string_append_printf(self->sql, " AND %s %s %s", own,
                               first->descending ? "<=" : ">=", markers);
    }
    g_string_append(self->sql, " AND (");
    for (unsigned i = 0; i < terms->len; i++) {
        g_string_append(self->sql, i > 0 ? " OR (" : "(");
        for (unsigned j = 0; j < i; j++) {
            add_comparison(self->sql, db, &g_array_index(terms, SortTerm, j), false);
            g_string_append(self->sql, " AND ");
        }
        add_comparison(self->sql, db, &g_array_index(terms, SortTerm, i), true);
        g_string_append_c(self->sql, ')');
    }
    g_string_append_c(self->sql, ')');
}

/* Whether the table's index has the rows in the wanted order: then a page costs as many rows as it
 * shows. MariaDB would sometimes rather sort the whole table. */
static bool
is_in_order_of_index(const MskListQuery *self, MskDb *db, const MskPage *page, const GArray *terms)
{
    const SortTerm *first = &g_array_index(terms, SortTerm, 0);
    const SortTerm *second = &g_array_index(terms, SortTerm, 1);

    return db->driver->by_index != NULL && !db->lacks_index && self->table->order_index != NULL &&
           page->limit >= 0 && self->sql->len == self->where_end && terms->len == 2 &&
           g_str_equal(first->column->name, "created_at") &&
           first->descending == second->descending;
}

void
msk_list_query_page(MskListQuery *self, MskDb *db, const MskPage *page)
{
    static const MskPage all = {.limit = -1};
    const MskPage *wanted = page != NULL ? page : &all;
    g_autoptr(GArray) terms = sort_terms(self->table, wanted);
    bool by_index = is_in_order_of_index(self, db, wanted, terms);

    if (wanted->marker_uuid != NULL) {
        char *uuid = msk_store_fold_uuid(wanted->marker_uuid);

        g_ptr_array_add(self->texts, uuid);
        self->marker_column = self->table->uuid_column;
        self->marker = MSK_DB_T(uuid);
    } else if (wanted->marker != 0) {
        self->marker_column = "id";
        self->marker = MSK_DB_I(wanted->marker);
    }
    if (self->marker_column != NULL) {
        add_marker(self, db, terms);
    }
    if (by_index) {
        g_autofree char *hint =
            g_strconcat(db->driver->by_index, "(", self->table->order_index, ")", NULL);

        g_string_insert(self->sql, (gssize) self->from_end, hint);
    }
    for (unsigned i = 0; i < terms->len; i++) {
        const SortTerm *term = &g_array_index(terms, SortTerm, i);
        g_autofree char *expression = sort_expression(db, term->column, "t");

        g_string_append_printf(self->sql, "%s %s %s", i > 0 ? "," : " ORDER BY", expression,
                               term->descending ? "DESC" : "ASC");
    }
    if (wanted->limit >= 0) {
        g_string_append(self->sql, " LIMIT ?");
        msk_list_query_bind(self, MSK_DB_I(wanted->limit));
    }
}
