/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * timeline: the history of one notification, read from the database for display: what was reported,
 * what held the recovery, its steps, and where each instance went.
 *
 *   timeline ─┬─ try 1 ─┬─ steps:    "Held by gate heartbeat" 10:00:02 to 10:00:31, why
 *          │         └─ servers:  "web-1" 10:00:32 to 10:00:40, cmp1 to cmp3
 *          └─ try 2 ─── …
 *
 * All text is valid UTF-8 without control characters. It may come from users, so the caller escapes
 * it for display.
 */

#include "base/text.h"
#include "store/db/store.h"
#include "store/tables/notification.h"

typedef enum {
    MSK_SPAN_DONE,
    MSK_SPAN_RUNNING,
    MSK_SPAN_WAITING, /* held by a gate, or not begun */
    MSK_SPAN_IGNORED, /* nothing had to be done */
    MSK_SPAN_FAILED,
    MSK_N_SPAN_STATES, /* keep last */
} MskSpanState;

/* A step of the recovery, or the evacuation of a server. */
typedef struct {
    char *name;
    char *uuid;       /* (nullable) of a server */
    char *from;       /* (nullable) the host that a server was on */
    char *to;         /* (nullable) the host that it is on now */
    char *note;       /* (nullable) why it was held, or failed */
    int64_t start_us; /* 0: not begun */
    int64_t end_us;   /* 0: not ended */
    MskSpanState state;
    bool has_moves; /* it is the step during which instances are moved */
} MskSpan;

typedef struct {
    int64_t start_us;
    int64_t end_us;      /* 0: not ended */
    GPtrArray *steps;    /* MskSpan */
    GPtrArray *servers;  /* MskSpan, in the order in which they began */
    GPtrArray *messages; /* MskSpan: the engine's, by their name and start */
    double progress;     /* 0.0 to 1.0 */
} MskTry;

typedef struct {
    MskNotification *notification;
    char *host;          /* its name, or its uuid if it was deleted */
    char *segment;       /* (nullable) its name */
    char *title;         /* "Host cmp1 failed" */
    char *reported;      /* the rest of the report, "event STOPPED, host_status NORMAL" */
    char *message;       /* (nullable) why the recovery did not go well, in the engine's words */
    char *remedy;        /* (nullable) what the operator can do */
    bool can_be_retried; /* the remedy needs `masakari-manage recovery retry` afterwards */
    bool is_left_alone;  /* finished without starting its server; the message says why */
    bool was_reverted;   /* the last try has given up, or had nothing to do */
    GPtrArray *events;   /* MskEvent */
    GPtrArray *tries;    /* MskTry */
    int64_t reported_us; /* by the reporter's clock */
    int64_t end_us;      /* 0: not ended */
    unsigned n_servers;  /* that were to be brought back */
    unsigned n_back;     /* that run again */
    unsigned n_failed;
    GArray *back_after_us; /* int64_t: since the report, of each server that is back */
} MskTimeline;

/** msk_timeline_read: @notification: (transfer full).
 *  Returns: (transfer full); NULL with @error when the database fails. */
MskTimeline *msk_timeline_read(MskStore *store, MskNotification *notification,
                               GError **error) G_GNUC_WARN_UNUSED_RESULT;
void msk_timeline_free(MskTimeline *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskTimeline, msk_timeline_free)

/** msk_timeline_is_over: whether its status is finished, failed or ignored. */
bool msk_timeline_is_over(const MskTimeline *self);

/** msk_duration_text: Returns: (transfer full) "0.4 s", "12 s", "3 min 5 s", "2 h 10 min". */
char *msk_duration_text(int64_t duration_us);
/** msk_moment_text: @format: of g_date_time_format(). Returns: (transfer full) in this machine's
 *  time zone. */
char *msk_moment_text(int64_t time_us, const char *format);
