/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/db.h"

#include "base/error.h"

#include <string.h>

/* Enough for all the statements of a busy server; unusual sort orders evict only the least
 * recently used. */
#define MAX_STATEMENTS 96

/* The first and last second that a datetime column can keep: years 1 to 9999. */
#define FIRST_US (-62135596800 * G_USEC_PER_SEC)
#define LAST_US  (253402300799 * G_USEC_PER_SEC)

struct MskDbStatement {
    MskDb *db;
    void *native;
    char *sql;
    uint64_t used;
};

static void
statement_free(void *data)
{
    MskDbStatement *self = data;

    self->db->driver->finalize(self->native);
    g_free(self->sql);
    g_free(self);
}

MskDb *
msk_db_open(const MskDbDriver *driver, const char *location, MskDbMode mode,
            unsigned busy_timeout_ms, GError **error)
{
    MskDb *db = driver->open(location, mode, busy_timeout_ms, error);

    if (db != NULL) {
        db->driver = driver;
        db->opened_mono_us = g_get_monotonic_time();
        db->statements = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, statement_free);
    }
    return db;
}

void
msk_db_close(MskDb *db)
{
    if (db == NULL) {
        return;
    }
    g_hash_table_unref(db->statements);
    g_free(db->identity);
    db->driver->close(db);
}

static void
forget_least_used(MskDb *db)
{
    GHashTableIter iter;
    gpointer value;
    MskDbStatement *least = NULL;

    g_hash_table_iter_init(&iter, db->statements);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        MskDbStatement *statement = value;

        if (least == NULL || statement->used < least->used) {
            least = statement;
        }
    }
    if (least != NULL) {
        g_hash_table_remove(db->statements, least->sql);
    }
}

static MskDbStatement *
take_statement(MskDb *db, const char *sql, GError **error)
{
    gpointer resting = NULL;
    MskDbStatement *self = NULL;

    if (g_hash_table_steal_extended(db->statements, sql, NULL, &resting)) {
        self = resting;
    } else {
        void *native = db->driver->prepare(db, sql, error);

        if (native == NULL) {
            return NULL;
        }
        self = g_new0(MskDbStatement, 1);
        self->db = db;
        self->native = native;
        self->sql = g_strdup(sql);
    }
    self->used = ++db->uses;
    return self;
}

MskDbStatement *
msk_db_query(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values, GError **error)
{
    MskDbStatement *self = take_statement(db, sql, error);

    if (self == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < n_values; i++) {
        if (!db->driver->bind(db, self->native, (int) i, &values[i], error)) {
            msk_db_done(self);
            return NULL;
        }
    }
    return self;
}

int
msk_db_step(MskDbStatement *statement, GError **error)
{
    return statement->db->driver->step(statement->db, statement->native, error);
}

void
msk_db_done(MskDbStatement *statement)
{
    if (statement == NULL) {
        return;
    }
    MskDb *db = statement->db;

    db->driver->reset(statement->native);
    if (db->broken) {
        statement_free(statement);
        return;
    }
    if (g_hash_table_size(db->statements) >= MAX_STATEMENTS) {
        forget_least_used(db);
    }
    /* Replaces a statement with the same SQL that was cached meanwhile. */
    g_hash_table_replace(db->statements, statement->sql, statement);
}

static bool
run_exactly(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values,
            int64_t *ret_changes, GError **error)
{
    g_autoptr(MskDbStatement) statement = msk_db_query(db, sql, values, n_values, error);

    if (statement == NULL) {
        return false;
    }
    db->n_writes++;
    if (msk_db_step(statement, error) < 0) {
        return false;
    }
    if (ret_changes != NULL) {
        *ret_changes = db->driver->changes(db);
    }
    return true;
}

static bool
is_free_text(const MskDbValue *value)
{
    return value->type == MSK_DB_TEXT && value->number != MSK_DB_EXACT;
}

/* Returns: (transfer full) @value's text, with the characters above @highest escaped. */
static char *
fit_text(const MskDbValue *value, gunichar highest)
{
    g_autofree char *valid = msk_db_shorten(value->text, MSK_DB_MAX_TEXT);
    g_autoptr(GString) text = g_string_new(NULL);

    for (char *at = valid; *at != '\0'; at = g_utf8_next_char(at)) {
        gunichar character = g_utf8_get_char(at);

        if (character <= highest) {
            g_string_append_unichar(text, character);
        } else {
            g_string_append_printf(text, character > 0xFFFF ? "\\U%08x" : "\\u%04x", character);
        }
    }
    if (value->number == MSK_DB_AS_NAME && g_utf8_strlen(text->str, -1) > MSK_DB_MAX_NAME) {
        const char *end = g_utf8_offset_to_pointer(text->str, MSK_DB_MAX_NAME);

        g_string_truncate(text, (size_t) (end - text->str));
    }
    return msk_db_shorten(text->str, MSK_DB_MAX_TEXT);
}

/* A statement that is refused changes nothing and leaves its transaction open. So the character set
 * of a column need not be known: the text is offered as utf8mb4, as utf8mb3 and as ASCII. */
static bool
run_fitted(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values,
           int64_t *ret_changes, GError **error)
{
    static const gunichar highest[] = {0x10FFFF, 0xFFFF, 0x7F};
    g_autofree MskDbValue *fitted = g_memdup2(values, n_values * sizeof *values);
    g_autoptr(GError) failure = NULL;

    for (size_t attempt = 0; attempt < G_N_ELEMENTS(highest); attempt++) {
        g_autoptr(GPtrArray) texts = g_ptr_array_new_with_free_func(g_free);

        for (size_t i = 0; i < n_values; i++) {
            if (is_free_text(&values[i])) {
                g_ptr_array_add(texts, fit_text(&values[i], highest[attempt]));
                fitted[i].text = g_ptr_array_index(texts, texts->len - 1);
            }
        }
        g_clear_error(&failure);
        if (run_exactly(db, sql, fitted, n_values, ret_changes, &failure)) {
            return true;
        }
        if (db->broken || !g_error_matches(failure, MSK_ERROR, MSK_ERROR_INVALID)) {
            break;
        }
    }
    g_propagate_error(error, g_steal_pointer(&failure));
    return false;
}

bool
msk_db_run(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values,
           int64_t *ret_changes, GError **error)
{
    for (size_t i = 0; i < n_values; i++) {
        if (is_free_text(&values[i])) {
            return run_fitted(db, sql, values, n_values, ret_changes, error);
        }
    }
    return run_exactly(db, sql, values, n_values, ret_changes, error);
}

int
msk_db_number(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values, int64_t *ret,
              GError **error)
{
    g_autoptr(MskDbStatement) statement = msk_db_query(db, sql, values, n_values, error);

    if (statement == NULL) {
        return -1;
    }
    int more = msk_db_step(statement, error);

    if (more == 1) {
        *ret = msk_db_int(statement, 0);
    }
    return more;
}

int64_t
msk_db_int(MskDbStatement *statement, int column)
{
    return statement->db->driver->column_int(statement->native, column);
}

const char *
msk_db_text(MskDbStatement *statement, int column)
{
    return statement->db->driver->column_is_null(statement->native, column)
               ? NULL
               : statement->db->driver->column_text(statement->native, column);
}

char *
msk_db_dup(MskDbStatement *statement, int column)
{
    return g_strdup(msk_db_text(statement, column));
}

int64_t
msk_db_time_of(const MskDatetimeParts *parts)
{
    if (parts->year < 1 || parts->month < 1 || parts->day < 1) {
        return 0;
    }
    return msk_datetime_of_parts(parts);
}

int64_t
msk_db_parse_time(const char *text)
{
    int64_t time_us = 0;

    return text != NULL && msk_datetime_parse(text, &time_us) ? time_us : 0;
}

int64_t
msk_db_time(MskDbStatement *statement, int column)
{
    return statement->db->driver->column_time(statement->native, column);
}

char *
msk_db_format_moment(int64_t time_us)
{
    int64_t clamped_us = CLAMP(time_us, FIRST_US, LAST_US);
    int64_t fraction_us = clamped_us % G_USEC_PER_SEC;

    return msk_datetime_format_sql(clamped_us - fraction_us -
                                   (fraction_us < 0 ? G_USEC_PER_SEC : 0));
}

char *
msk_db_shorten(const char *text, size_t max)
{
    static const char more[] = "...";
    g_autofree char *valid = g_utf8_make_valid(text, -1);

    if (strlen(valid) <= max) {
        return g_steal_pointer(&valid);
    }
    char *end = valid + max - strlen(more);

    while (((unsigned char) *end & 0xC0) == 0x80) { /* in the middle of a character */
        end--;
    }
    *end = '\0';
    return g_strconcat(valid, more, NULL);
}

char *
msk_db_format_time(int64_t time_us)
{
    return time_us != 0 ? msk_db_format_moment(time_us) : NULL;
}

GPtrArray *
msk_rows_read(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values,
              void *(*read)(MskDbStatement *row), GDestroyNotify free_row, GError **error)
{
    g_autoptr(GPtrArray) rows = g_ptr_array_new_with_free_func(free_row);
    g_autoptr(MskDbStatement) row = msk_db_query(db, sql, values, n_values, error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    for (; more == 1; more = msk_db_step(row, error)) {
        g_ptr_array_add(rows, read(row));
    }
    return more == 0 ? g_steal_pointer(&rows) : NULL;
}

static void *
read_text(MskDbStatement *row)
{
    return msk_db_dup(row, 0);
}

GPtrArray *
msk_rows_read_texts(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values,
                    GError **error)
{
    return msk_rows_read(db, sql, values, n_values, read_text, g_free, error);
}
