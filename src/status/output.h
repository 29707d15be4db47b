/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* output: what the commands of masakari-status share to print tables, JSON and times. */

#include "api/json_body.h"
#include "base/text.h"
#include "program/command.h"
#include "program/instance_names.h"
#include "store/records/pauses.h"

#include <jansson.h>

#define MSK_TABLE_MAX_COLUMNS 8

typedef struct {
    unsigned n_columns;
    GPtrArray *cells; /* char *: row after row */
    long widths[MSK_TABLE_MAX_COLUMNS];
} MskTable;

/** msk_table_add_row: the first row is the heading. @cells: any bytes; NULL is shown as "-". */
void msk_table_add_row(MskTable *self, const char *const *cells);
/** msk_table_append: @margin: begins each line. Returns: false, and appends nothing, if the table
 *  has only its heading. */
bool msk_table_append(const MskTable *self, const char *margin, GString *out);
void msk_table_clear(MskTable *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskTable, msk_table_clear)

/** msk_json_push: @value: (transfer full) */
void msk_json_push(json_t *array, json_t *value);
/** msk_json_pause, msk_json_event: Returns: (transfer full) */
json_t *msk_json_pause(const MskPause *pause);
json_t *msk_json_event(const MskEvent *event, MskInstanceNames *names);
/** msk_json_append: in ASCII, so that it is safe on a terminal. @root: (transfer full) */
void msk_json_append(GString *out, json_t *root);

/** msk_event_repeats_new: Returns: (transfer full) the memory of msk_event_is_repeat(). */
GHashTable *msk_event_repeats_new(void);
/** msk_event_is_repeat: whether @event only says again that an instance went down with its host, as
 * each attempt of an evacuation does. Give it the events in order. */
bool msk_event_is_repeat(GHashTable *repeats, const MskEvent *event);

/** msk_print: writes @text to standard output. */
bool msk_print(const char *text, GError **error);

/** msk_duration_text: Returns: (transfer full) "0.4 s", "12 s", "3 min 5 s", "2 h 10 min". */
char *msk_duration_text(int64_t duration_us);
/** msk_moment_text: @format: of g_date_time_format(). Returns: (transfer full) in this machine's
 *  time zone. */
char *msk_moment_text(int64_t time_us, const char *format);
#define MSK_SHORT_MOMENT "%b %e %H:%M:%S"

/** msk_time_option: reads an age, such as 2h, or a date. @ret_us: untouched if it was not given. */
bool msk_time_option(const MskCommandCall *call, const char *name, int64_t *ret_us, GError **error);

typedef struct {
    unsigned n_instances;
    unsigned n_unlisted; /* missing hosts whose instances are not known */
    unsigned n_left; /* instances that were left down on a living host, where they can be started */
    unsigned n_silent; /* hosts with instances; see msk_host_lacks_heartbeat() */
} MskDownNow;

/** msk_down_now_text: Returns: (transfer full) the sentences with which the commands begin. */
char *msk_down_now_text(MskDownNow down);

/** msk_left_down_text: Returns: (transfer full) (nullable) for views without a period; NULL for 0.
 */
char *msk_left_down_text(unsigned n_left);

#define MSK_NO_ENGINE_TEXT                                                                         \
    "No masakari-engine is running: nothing is recovered, and these states may be out of date."
