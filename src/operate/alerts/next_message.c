/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/alerts/next_message.h"

#include "operate/views/view.h"

#include <string.h>

enum {
    GATHER_S = 2,     /* for the other hosts of a rack, and for a state that passes */
    COUNT_S = 5,      /* the longest wait for the list of a host's instances, or its forecast */
    HEARTBEAT_S = 20, /* the same for a host's storage heartbeat */
    RESTART_S = 8,    /* an instance that is back by then gets one message */
    QUIET_S = 60,     /* a failure within this time would continue the incident */
    POWER_CUT_S = 75, /* the engine finds a host missing that has not booted with the others */
    WINDOW_S = 120,   /* the hosts or needs that follow a first one share a message */
    WARNING_S = 130,  /* an operator gets two minutes to prevent a power-off */
};

#define UNCOUNTED (-1)

/* ---- the memory -------------------------------------------------------------------------- */

MskIncidentMemory
msk_incident_memory_read(json_t *json)
{
    MskIncidentMemory self = {0};
    json_t *told = NULL;

    /* What cannot be read is announced again. Earlier releases lack the last five. */
    (void) json_unpack(json, "{s:I, s:I, s:I, s:I, s:I, s:I, s:i, s:o, s?I, s?I, s?I, s?I, s?I}",
                       "start", &self.start_s, "seen", &self.seen_s, "sent", &self.sent_s, "end",
                       &self.end_s, "need_seen", &self.need_seen_s, "need_sent", &self.need_sent_s,
                       "last", &self.last, "told", &told, "host_seen", &self.host_seen_s,
                       "instance_seen", &self.instance_seen_s, "window", &self.window_s, "series",
                       &self.series_s, "return_seen", &self.return_seen_s);
    self.told = json_is_object(told) ? json_copy(told) : json_object();
    return self;
}

json_t *
msk_incident_memory_json(const MskIncidentMemory *self)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:i, s:O, s:I, s:I, s:I, s:I, s:I}", "start",
                     self->start_s, "seen", self->seen_s, "sent", self->sent_s, "end", self->end_s,
                     "need_seen", self->need_seen_s, "need_sent", self->need_sent_s, "last",
                     self->last, "told", self->told, "host_seen", self->host_seen_s,
                     "instance_seen", self->instance_seen_s, "window", self->window_s, "series",
                     self->series_s, "return_seen", self->return_seen_s);
}

void
msk_incident_memory_clear(MskIncidentMemory *self)
{
    g_clear_pointer(&self->told, json_decref);
}

/* What the last message has said of a part. */
typedef struct {
    bool exists;
    json_int_t end_s;
    json_int_t n_outages; /* or UNCOUNTED */
    json_int_t n_back;
    bool stood_still;
} Told;

/* Release 0.6.0 has stored only "true". */
static Told
recall(const MskIncidentMemory *memory, const MskIncidentPart *part)
{
    const json_t *stored = json_object_get(memory->told, part->key);

    return (Told){stored != NULL, json_integer_value(json_array_get(stored, 0)),
                  json_is_array(stored) ? json_integer_value(json_array_get(stored, 1)) : UNCOUNTED,
                  json_integer_value(json_array_get(stored, 2)),
                  json_is_true(json_array_get(stored, 3))};
}

static void
remember(MskIncidentMemory *memory, const MskIncidentPart *part, Told told)
{
    told.n_outages = part->is_uncounted ? UNCOUNTED : (json_int_t) part->n_outages;
    msk_json_put(
        memory->told, part->key,
        json_pack("[I, I, I, b]", told.end_s, told.n_outages, told.n_back, told.stood_still));
}

/* ---- what is new ------------------------------------------------------------------------- */

static MskIncidentPart *
part_at(const MskIncidentFacts *facts, unsigned i)
{
    return &g_array_index(facts->parts, MskIncidentPart, i);
}

/* An engine that has just started sees such parts once, which the others have forgotten. */
static bool
is_old(const MskIncidentPart *part, int64_t now_s)
{
    return part->end_s != 0 && part->end_s <= now_s - MSK_OLD_PART_S;
}

static MskPartNews
news_of(const MskIncidentPart *part, Told told, int64_t now_s)
{
    bool was_open = told.exists && told.end_s == 0;

    /* The last message may have promised a power-on that has failed since. */
    if (part->stands_still) {
        return was_open && !told.stood_still ? MSK_NEWS_OF_STANDSTILL : MSK_NO_NEWS;
    }
    if (part->kind == MSK_PART_RETURN) {
        return was_open && part->end_s != 0 ? MSK_NEWS_OF_RETURN : MSK_NO_NEWS;
    }
    bool is_continued =
        part->is_continued && (told.exists || part->start_s <= now_s - MSK_OLD_PART_S);

    if (part->end_s == 0) {
        /* A host can come back and fail again while one of its instances waits all the time. */
        bool has_grown = told.n_outages != UNCOUNTED && part->n_outages > told.n_outages;

        if ((!was_open && !is_continued) || (has_grown && told.exists)) {
            return MSK_NEWS_OF_FAILURE;
        }
        return !part->is_recovering && part->n_back > told.n_back ? MSK_NEWS_OF_PROGRESS
                                                                  : MSK_NO_NEWS;
    }
    if (was_open) {
        return MSK_NEWS_OF_END;
    }
    if (part->is_harmless || part->end_s <= told.end_s || is_old(part, now_s)) {
        return MSK_NO_NEWS;
    }
    /* A quick restart is told only by its end. */
    return (part->kind == MSK_PART_INSTANCE && !part->is_left_down) || is_continued
               ? MSK_NEWS_OF_END
               : MSK_NEWS_OF_FAILURE;
}

/* The key of a need begins as that of its part does, with the uuid of a host or an instance.
 * @part: (nullable) NULL for any. */
static bool
has_untold_need(const MskIncidentMemory *memory, json_t *needs, const MskIncidentPart *part)
{
    for (void *at = json_object_iter(needs); at != NULL; at = json_object_iter_next(needs, at)) {
        const char *key = json_object_iter_key(at);
        size_t length = strcspn(key, " ");

        if (json_object_get(memory->told, key) == NULL &&
            (part == NULL ||
             (strcspn(part->key, " ") == length && strncmp(key, part->key, length) == 0))) {
            return true;
        }
    }
    return false;
}

/* A clock that was set back must not hold a message up. */
static bool
has_passed(int64_t since_s, int64_t wait_s, int64_t now_s)
{
    return ABS(now_s - since_s) >= wait_s;
}

/* Returns: since when a condition holds, or 0. */
static json_int_t
track(bool holds, json_int_t since_s, int64_t now_s)
{
    return !holds ? 0 : since_s != 0 ? since_s : now_s;
}

static void
find_news(MskIncidentMemory *memory, MskIncidentFacts *facts, int64_t now_s)
{
    bool has_news = false;
    bool has_host = false;
    bool has_instance = false;
    bool has_return = false;

    facts->has_new_need = has_untold_need(memory, facts->needs, NULL);
    for (unsigned i = 0; i < facts->parts->len; i++) {
        MskIncidentPart *part = part_at(facts, i);
        Told told = recall(memory, part);
        bool is_of_instance = part->kind == MSK_PART_INSTANCE;

        part->news = news_of(part, told, now_s);
        part->has_new_need =
            facts->has_new_need && part->end_s == 0 && has_untold_need(memory, facts->needs, part);
        has_return |= part->news != MSK_NO_NEWS && part->kind == MSK_PART_RETURN;
        has_news |= part->news != MSK_NO_NEWS;
        has_host |= part->news == MSK_NEWS_OF_FAILURE && !is_of_instance;
        has_instance |= part->news == MSK_NEWS_OF_FAILURE && is_of_instance;
        if (told.exists && told.n_outages == UNCOUNTED) {
            remember(memory, part, told); /* the list of its instances is no news */
        }
        if (is_of_instance && part->end_s > memory->series_s &&
            !has_passed(memory->series_s, QUIET_S, part->end_s)) {
            memory->series_s = part->end_s;
        }
    }
    memory->seen_s = track(has_news, memory->seen_s, now_s);
    memory->host_seen_s = track(has_host, memory->host_seen_s, now_s);
    memory->instance_seen_s = track(has_instance, memory->instance_seen_s, now_s);
    memory->return_seen_s = track(has_return, memory->return_seen_s, now_s);
    memory->need_seen_s = track(facts->has_new_need, memory->need_seen_s, now_s);
}

/* ---- what is due ------------------------------------------------------------------------- */

static int64_t
gather_s(const MskIncidentFacts *facts)
{
    return facts->awaits_forecast ? COUNT_S : GATHER_S;
}

/* Returns: how long the message about the new failures of hosts waits for what it has to say. */
static int64_t
wait_for_hosts_s(const MskIncidentMemory *memory, const MskIncidentFacts *facts)
{
    bool has_need = memory->need_seen_s != 0;
    int64_t wait_s = has_need ? gather_s(facts) : 0;

    for (unsigned i = 0; i < facts->parts->len; i++) {
        const MskIncidentPart *part = part_at(facts, i);

        if (part->news == MSK_NEWS_OF_FAILURE && part->kind == MSK_PART_HOST) {
            wait_s = MAX(wait_s, part->may_be_isolated && !has_need ? HEARTBEAT_S
                                 : part->is_uncounted               ? COUNT_S
                                                                    : GATHER_S);
        }
    }
    return wait_s != 0 ? wait_s : RESTART_S;
}

/* Any message has all news, so none is sent before these are complete. */
static bool
is_gathering(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    return memory->host_seen_s != 0 &&
           !has_passed(memory->host_seen_s, wait_for_hosts_s(memory, facts), now_s);
}

static bool
is_host_due(const MskIncidentMemory *memory, int64_t now_s)
{
    return memory->host_seen_s != 0 && has_passed(memory->window_s, WINDOW_S, now_s);
}

static bool
is_instance_due(const MskIncidentMemory *memory, int64_t now_s)
{
    bool is_in_series = !has_passed(memory->series_s, QUIET_S, memory->instance_seen_s);

    return memory->instance_seen_s != 0 &&
           has_passed(memory->instance_seen_s, is_in_series ? QUIET_S : RESTART_S, now_s);
}

static bool
is_power_off_near(const MskIncidentMemory *memory, json_t *needs, int64_t now_s)
{
    for (void *at = json_object_iter(needs); at != NULL; at = json_object_iter_next(needs, at)) {
        const json_t *deadline = json_object_iter_value(at);

        if (json_is_integer(deadline) && json_integer_value(deadline) - now_s <= WARNING_S &&
            json_object_get(memory->told, json_object_iter_key(at)) == NULL) {
            return true;
        }
    }
    return false;
}

static bool
is_need_due(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    return memory->need_seen_s != 0 && has_passed(memory->need_seen_s, gather_s(facts), now_s) &&
           (has_passed(memory->need_sent_s, WINDOW_S, now_s) ||
            is_power_off_near(memory, facts->needs, now_s));
}

/* The hosts of a rack or of a power cut share one message for their ends. */
static bool
is_sibling_recovering(const MskIncidentFacts *facts, const MskIncidentPart *part)
{
    for (unsigned i = 0; i < facts->parts->len; i++) {
        const MskIncidentPart *other = part_at(facts, i);

        if (other->is_recovering && (!has_passed(other->start_s, WINDOW_S, part->start_s) ||
                                     (facts->is_power_cut && part->kind == MSK_PART_BOOT))) {
            return true;
        }
    }
    return false;
}

static bool
has_end_lasted(const MskIncidentMemory *memory, const MskIncidentFacts *facts,
               const MskIncidentPart *part, int64_t now_s)
{
    if (part->news == MSK_NEWS_OF_PROGRESS) {
        return has_passed(part->progress_s, QUIET_S, now_s);
    }
    if (part->kind == MSK_PART_INSTANCE && !has_passed(memory->series_s, QUIET_S, now_s)) {
        return false;
    }
    return has_passed(part->end_s,
                      facts->is_power_cut && part->kind == MSK_PART_BOOT ? POWER_CUT_S : GATHER_S,
                      now_s);
}

static bool
is_return_due(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    return memory->return_seen_s != 0 &&
           has_passed(memory->return_seen_s, facts->awaits_boots ? WINDOW_S : GATHER_S, now_s);
}

static bool
is_update_due(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    if (memory->last == MSK_NO_MESSAGE || memory->last == MSK_INCIDENT_ENDED ||
        (memory->last == MSK_INCIDENT_UPDATED && !has_passed(memory->sent_s, QUIET_S, now_s))) {
        return false;
    }
    for (unsigned i = 0; i < facts->parts->len; i++) {
        const MskIncidentPart *part = part_at(facts, i);

        /* The instances that have started on a host are told with its return. */
        if ((part->news == MSK_NEWS_OF_PROGRESS || part->news == MSK_NEWS_OF_END) &&
            !(part->is_continued && memory->return_seen_s != 0) &&
            has_end_lasted(memory, facts, part, now_s) && !is_sibling_recovering(facts, part)) {
            return true;
        }
    }
    return false;
}

static MskIncidentMessage
choose_while_open(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    bool is_due = is_host_due(memory, now_s) || is_instance_due(memory, now_s) ||
                  is_need_due(memory, facts, now_s) || is_update_due(memory, facts, now_s) ||
                  is_return_due(memory, facts, now_s);
    bool has_failure = memory->host_seen_s != 0 || memory->instance_seen_s != 0;

    if (!is_due || is_gathering(memory, facts, now_s)) {
        return MSK_NO_MESSAGE;
    }
    if (memory->last == MSK_NO_MESSAGE || (memory->last == MSK_INCIDENT_ENDED && has_failure)) {
        return MSK_INCIDENT_BEGAN;
    }
    return memory->need_seen_s != 0 ? MSK_INCIDENT_NEEDS_OPERATOR
           : has_failure            ? MSK_INCIDENT_BEGAN
                                    : MSK_INCIDENT_UPDATED;
}

/* A series of crashes ends after each restart. So only its first end is announced at once. An
 * instance that is left down does not wait for its last, and neither does a failed host. */
static bool
is_end_due(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    if (facts->is_power_cut && !has_passed(facts->end_s, POWER_CUT_S, now_s)) {
        return false;
    }
    if (memory->last == MSK_NO_MESSAGE) {
        return !facts->is_harmless &&
               (has_passed(facts->end_s, gather_s(facts), now_s) ||
                (memory->seen_s != 0 && has_passed(memory->seen_s, RESTART_S, now_s)));
    }
    return (memory->last != MSK_INCIDENT_ENDED || facts->end_s > memory->end_s) &&
           (has_passed(facts->end_s, memory->end_s == 0 ? gather_s(facts) : QUIET_S, now_s) ||
            is_instance_due(memory, now_s) ||
            (is_host_due(memory, now_s) && !is_gathering(memory, facts, now_s)));
}

static bool
has_only_returns(const MskIncidentFacts *facts)
{
    for (unsigned i = 0; i < facts->parts->len; i++) {
        const MskIncidentPart *part = part_at(facts, i);

        if (part->news != MSK_NO_NEWS && part->news != MSK_NEWS_OF_RETURN && !part->is_continued) {
            return false;
        }
    }
    return true;
}

static MskIncidentMessage
choose_after_end(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    if (memory->return_seen_s != 0 && has_only_returns(facts)) {
        return !is_return_due(memory, facts, now_s) ? MSK_NO_MESSAGE
               : memory->last == MSK_INCIDENT_ENDED ? MSK_HOST_READY
                                                    : MSK_INCIDENT_ENDED;
    }
    /* A boot that has started nothing moves the end, and is no news. */
    if (memory->last == MSK_INCIDENT_ENDED && memory->seen_s == 0) {
        return MSK_NO_MESSAGE;
    }
    return is_end_due(memory, facts, now_s) || is_return_due(memory, facts, now_s)
               ? MSK_INCIDENT_ENDED
               : MSK_NO_MESSAGE;
}

/* ---- the message ------------------------------------------------------------------------- */

static void
note_sent(MskIncidentMemory *memory, const MskIncidentFacts *facts, MskIncidentMessage message,
          int64_t now_s)
{
    /* These need only memory. A need that the message lacks is news when it returns. */
    (void) json_object_clear(memory->told);
    (void) json_object_update(memory->told, facts->needs);
    for (unsigned i = 0; i < facts->parts->len; i++) {
        const MskIncidentPart *part = part_at(facts, i);

        if (!is_old(part, now_s) && (part->kind != MSK_PART_RETURN || part->end_s == 0)) {
            remember(memory, part,
                     (Told){.end_s = part->end_s,
                            .n_back = part->n_back,
                            .stood_still = part->stands_still});
        }
        if (part->kind == MSK_PART_INSTANCE && part->news != MSK_NO_NEWS) {
            memory->series_s = now_s;
        }
    }
    message = message == MSK_HOST_READY ? MSK_INCIDENT_ENDED : message;
    if (message == MSK_INCIDENT_ENDED) {
        memory->end_s = facts->end_s;
        memory->window_s = 0;
    } else if (memory->host_seen_s != 0 &&
               has_passed(memory->window_s, WINDOW_S, memory->host_seen_s)) {
        memory->window_s = now_s;
    }
    if (json_object_size(facts->needs) == 0 || memory->need_seen_s != 0) {
        memory->need_sent_s = memory->need_seen_s != 0 ? now_s : 0;
    }
    memory->seen_s = memory->host_seen_s = memory->instance_seen_s = memory->need_seen_s = 0;
    memory->return_seen_s = 0;
    memory->sent_s = now_s;
    memory->last = (int) message;
}

MskIncidentMessage
msk_next_message(MskIncidentMemory *memory, MskIncidentFacts *facts, int64_t now_s)
{
    find_news(memory, facts, now_s);
    MskIncidentMessage message = facts->end_s == 0 ? choose_while_open(memory, facts, now_s)
                                                   : choose_after_end(memory, facts, now_s);

    if (message != MSK_NO_MESSAGE) {
        note_sent(memory, facts, message, now_s);
    }
    return message;
}

bool
msk_awaits_return(const MskIncidentMemory *memory, const MskIncidentFacts *facts)
{
    for (unsigned i = 0; i < facts->parts->len; i++) {
        const MskIncidentPart *part = part_at(facts, i);
        Told told = recall(memory, part);

        if (part->kind == MSK_PART_RETURN &&
            (!part->is_harmless || (told.exists && told.end_s == 0))) {
            return true;
        }
    }
    return false;
}
