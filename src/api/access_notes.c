/* SPDX-License-Identifier: Apache-2.0 */
#include "api/access_notes.h"

#include "base/text.h"

#include <stdarg.h>

#define MAX_OF_KIND 5

/* A refused monitor tries again every few seconds, and an accepted one at least once a minute.
 * Behind a load balancer each API gets only some of these requests. */
#define REFUSAL_US (60 * G_TIME_SPAN_SECOND)
#define ADMIN_US   (5 * G_TIME_SPAN_MINUTE)
/* Of the API's own account. No request may follow, so this lasts until an engine has tried it. */
#define ACCOUNT_US (3 * G_TIME_SPAN_MINUTE)

typedef struct {
    MskProblemKind kind;
    char *cause;
    char *remedy;
    int64_t until_mono_us;
} Note;

struct MskAccessNotes {
    GMutex lock;
    GArray *notes; /* Note */
    bool has_changed;
};

static void
clear_note(void *data)
{
    g_free(((Note *) data)->cause);
    g_free(((Note *) data)->remedy);
}

MskAccessNotes *
msk_access_notes_new(void)
{
    MskAccessNotes *self = g_new0(MskAccessNotes, 1);

    g_mutex_init(&self->lock);
    self->notes = g_array_new(FALSE, FALSE, sizeof(Note));
    g_array_set_clear_func(self->notes, clear_note);
    return self;
}

void
msk_access_notes_free(MskAccessNotes *self)
{
    if (self != NULL) {
        g_array_unref(self->notes);
        g_mutex_clear(&self->lock);
        g_free(self);
    }
}

static int64_t
end_of(MskProblemKind kind)
{
    return kind == MSK_PROBLEM_TOKEN_REFUSED   ? g_get_monotonic_time() + REFUSAL_US
           : kind == MSK_PROBLEM_ADMIN_MONITOR ? g_get_monotonic_time() + ADMIN_US
           : kind == MSK_PROBLEM_REFUSED       ? g_get_monotonic_time() + ACCOUNT_US
                                               : INT64_MAX;
}

static void
add_note(MskAccessNotes *self, MskProblemKind kind, const char *cause, const char *remedy)
{
    unsigned n_of_kind = 0;
    g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&self->lock);

    (void) locked;
    for (unsigned i = 0; i < self->notes->len; i++) {
        Note *note = &g_array_index(self->notes, Note, i);

        if (note->kind == kind && g_str_equal(note->cause, cause)) {
            note->until_mono_us = end_of(kind);
            return;
        }
        n_of_kind += note->kind == kind ? 1 : 0;
    }
    if (n_of_kind < MAX_OF_KIND) {
        Note note = {kind, g_strdup(cause), g_strdup(remedy), end_of(kind)};

        g_array_append_val(self->notes, note);
        self->has_changed = true;
    }
}

void
msk_access_notes_add(MskAccessNotes *self, MskProblemKind kind, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    g_autofree char *cause = g_strdup_vprintf(format, arguments);

    va_end(arguments);
    add_note(self, kind, cause, "see masakari-status doctor");
}

void
msk_access_notes_add_refusal(MskAccessNotes *self, const char *host, const char *format, ...)
{
    g_autofree char *word = host != NULL ? msk_quoted(host) : g_strdup("HOST");
    g_autofree char *remedy = g_strdup_printf(
        "put the token of %s into that monitor's [api] token_file; it then delivers what it has "
        "kept. To create one%s, run: masakari-manage token create %s --role monitor --host %s",
        host != NULL ? word : "its host", host != NULL ? "" : " for the host HOST", word, word);
    va_list arguments;

    va_start(arguments, format);
    g_autofree char *cause = g_strdup_vprintf(format, arguments);

    va_end(arguments);
    add_note(self, MSK_PROBLEM_TOKEN_REFUSED, cause, remedy);
}

bool
msk_access_notes_review(MskAccessNotes *self, int64_t now_mono_us)
{
    g_mutex_lock(&self->lock);
    bool has_changed = self->has_changed;

    for (unsigned i = self->notes->len; i > 0; i--) {
        if (g_array_index(self->notes, Note, i - 1).until_mono_us <= now_mono_us) {
            g_array_remove_index(self->notes, i - 1);
            has_changed = true;
        }
    }
    self->has_changed = false;
    g_mutex_unlock(&self->lock);
    return has_changed;
}

void
msk_access_notes_describe(MskAccessNotes *self, MskCheckIn *check_in)
{
    g_mutex_lock(&self->lock);
    for (unsigned i = 0; i < self->notes->len; i++) {
        const Note *note = &g_array_index(self->notes, Note, i);

        msk_check_in_add_problem(check_in, note->kind, note->cause, note->remedy);
    }
    g_mutex_unlock(&self->lock);
}
