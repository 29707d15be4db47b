/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * messages: an operator who knows only what [alerts] program gets. Each engine runs the real
 * messenger, which costs time, so a scenario or a history has to ask for it.
 *
 *   simulated_inbox.c       the messengers, and the messages that have arrived
 *   properties_messages.c   what the operator believes, against the truth
 *   properties_claims.c     what a message says of an instance, against the truth of that second
 *   properties_deaths.c     the messages about one dead host, until it is ready
 *   properties_steps.c      the operator carries out the first step of a message
 *
 * The simulated engines run no checks, so no finding is sent.
 */

#include <jansson.h>

#include "simulated_cloud.h"

/* ---- simulated_inbox.c ----------------------------------------------------------------------- */

typedef struct {
    json_t *body;
    char *text;        /* its event, level, summary and lines, a line for each */
    int64_t queued_us; /* on sim_now_us() */
} SimMessage;

/** sim_open_inbox: before sim_begin(). */
void sim_open_inbox(void);
unsigned sim_count_messages(void);
/** sim_last_message: @host: (nullable) the last one that has this host. Returns: (nullable) */
const SimMessage *sim_last_message(const SimHost *host);

bool sim_message_has_host(const SimMessage *self, const SimHost *host);
/** sim_message_is: whether the key has that text. */
bool sim_message_is(const SimMessage *self, const char *key, const char *text);

/** sim_check_last_message: @words: what its text has; after "not", what it lacks; after "once",
 *  what it has exactly once. */
void sim_check_last_message(char **words);

/* ---- properties_messages.c ------------------------------------------------------------------- */

/** sim_watch_messages: a task. */
void sim_watch_messages(void *data);
/** check_message: it has just arrived. */
void check_message(const SimMessage *message);
/** sim_expect_planned_work: nothing else happens, and it goes well. */
void sim_expect_planned_work(void);
/** sim_wait_for_messages: at the end of a history, for those that are still due. */
void sim_wait_for_messages(void);

/** sim_count_down_with: Returns: how many servers are down that last ran on @host. */
unsigned sim_count_down_with(const SimHost *host);
/** sim_does_recovery_go_on: whether an instance is down, and the engine is at work. A dead host has
 *  no message to spare until that has ended. Blocks. */
bool sim_does_recovery_go_on(void);
/** sim_is_in_trouble: whether its record has a failure that has not ended. Blocks. */
bool sim_is_in_trouble(const SimHost *host);

/* ---- properties_claims.c --------------------------------------------------------------------- */

/** sim_note_truth: each second. @place: where it ran last. */
void sim_note_truth(const SimServer *server, const SimHost *place, bool is_known_down);
/** sim_expect_late_reports: notifications can take minutes, which only the third grade allows. */
void sim_expect_late_reports(void);
/** check_claims: @state: (nullable) of the server in the message. */
void check_claims(const SimMessage *message, const SimServer *server, const char *state);

/* ---- properties_deaths.c --------------------------------------------------------------------- */

void check_story_of_death(const SimMessage *message, const SimHost *host);
/** sim_forget_incidents: `db purge` has deleted the events from which their ends would be told. */
void sim_forget_incidents(void);
/** sim_forget_deaths: `db purge` has deleted their events, so what follows is a new story. */
void sim_forget_deaths(void);
/** check_ready_is_told: each second. */
void check_ready_is_told(const SimHost *host);

/* ---- properties_steps.c ---------------------------------------------------------------------- */

typedef void (*SimKeepOff)(const SimHost *host, bool keeps_off);

/** sim_follow_first_step: of the last message. It has to bring the incident nearer to its end.
 *  Blocks. @keep_off: (nullable) keeps a host from booting while the operator confirms it off.
 *  Returns: false if the message has no step that this operator can carry out. */
bool sim_follow_first_step(SimKeepOff keep_off);
