/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/alerts/next_message.h"

enum {
    GATHER_S = 2,     /* for the other hosts of a rack, and for a state that passes */
    COUNT_S = 5,      /* the longest wait for the list of a host's instances */
    HEARTBEAT_S = 20, /* the same for a host's storage heartbeat */
    RESTART_S = 8,    /* an instance that is back by then gets one message */
    QUIET_S = 60,     /* a failure within this time would continue the incident */
    GROWTH_S = 120,
    WARNING_S = 130, /* an operator gets two minutes to prevent a power-off */
};

#define FORMAT "{s:I, s:I, s:I, s:I, s:I, s:I, s:i, s:O}"

MskIncidentMemory
msk_incident_memory_read(json_t *json)
{
    MskIncidentMemory self = {0};
    json_auto_t *told = NULL;

    /* What cannot be read is announced again. */
    (void) json_unpack(json, FORMAT, "start", &self.start_s, "seen", &self.seen_s, "sent",
                       &self.sent_s, "end", &self.end_s, "need_seen", &self.need_seen_s,
                       "need_sent", &self.need_sent_s, "last", &self.last, "told", &told);
    self.told = json_is_object(told) ? json_copy(told) : json_object();
    return self;
}

json_t *
msk_incident_memory_json(const MskIncidentMemory *self)
{
    return json_pack(FORMAT, "start", self->start_s, "seen", self->seen_s, "sent", self->sent_s,
                     "end", self->end_s, "need_seen", self->need_seen_s, "need_sent",
                     self->need_sent_s, "last", self->last, "told", self->told);
}

void
msk_incident_memory_clear(MskIncidentMemory *self)
{
    g_clear_pointer(&self->told, json_decref);
}

/* A clock that was set back must not hold a message up. */
static bool
has_passed(int64_t since_s, int64_t wait_s, int64_t now_s)
{
    return ABS(now_s - since_s) >= wait_s;
}

static bool
has_untold(const MskIncidentMemory *memory, json_t *keys)
{
    for (void *at = json_object_iter(keys); at != NULL; at = json_object_iter_next(keys, at)) {
        if (json_object_get(memory->told, json_object_iter_key(at)) == NULL) {
            return true;
        }
    }
    return false;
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

/* A series of crashes ends after each restart. So only its first end is announced at once. */
static bool
is_end_due(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    if (facts->is_power_cut && !has_passed(facts->end_s, QUIET_S, now_s)) {
        return false;
    }
    if (memory->last == MSK_NO_MESSAGE) {
        return !facts->is_harmless && (has_passed(facts->end_s, GATHER_S, now_s) ||
                                       has_passed(memory->seen_s, RESTART_S, now_s));
    }
    return (memory->last != MSK_INCIDENT_ENDED || facts->end_s > memory->end_s) &&
           has_passed(facts->end_s, memory->end_s == 0 ? GATHER_S : QUIET_S, now_s);
}

static MskIncidentMessage
choose_while_open(const MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    bool has_new_host = has_untold(memory, facts->failures);
    bool has_new_need = memory->need_seen_s != 0;

    if (memory->last == MSK_NO_MESSAGE || memory->last == MSK_INCIDENT_ENDED) {
        int64_t wait_s = facts->may_be_isolated && !has_new_need && memory->last == MSK_NO_MESSAGE
                             ? HEARTBEAT_S
                         : has_new_host || has_new_need   ? (facts->is_counted ? GATHER_S : COUNT_S)
                         : memory->last == MSK_NO_MESSAGE ? RESTART_S
                                                          : QUIET_S;

        return has_passed(memory->seen_s, wait_s, now_s) ? MSK_INCIDENT_BEGAN : MSK_NO_MESSAGE;
    }
    if (has_new_need) {
        return has_passed(memory->need_seen_s, GATHER_S, now_s) &&
                       (has_passed(memory->need_sent_s, GROWTH_S, now_s) ||
                        is_power_off_near(memory, facts->needs, now_s))
                   ? MSK_INCIDENT_NEEDS_OPERATOR
                   : MSK_NO_MESSAGE;
    }
    return has_new_host && has_passed(memory->sent_s, GROWTH_S, now_s) ? MSK_INCIDENT_BEGAN
                                                                       : MSK_NO_MESSAGE;
}

/* Returns: since when a condition holds, or 0. */
static json_int_t
track(bool holds, json_int_t since_s, int64_t now_s)
{
    return !holds ? 0 : since_s != 0 ? since_s : now_s;
}

MskIncidentMessage
msk_next_message(MskIncidentMemory *memory, const MskIncidentFacts *facts, int64_t now_s)
{
    bool is_open = facts->end_s == 0;

    memory->seen_s = track(is_open || memory->last != MSK_INCIDENT_ENDED, memory->seen_s, now_s);
    memory->need_seen_s = track(has_untold(memory, facts->needs), memory->need_seen_s, now_s);
    MskIncidentMessage message = is_open ? choose_while_open(memory, facts, now_s)
                                 : is_end_due(memory, facts, now_s) ? MSK_INCIDENT_ENDED
                                                                    : MSK_NO_MESSAGE;

    if (message == MSK_NO_MESSAGE) {
        return message;
    }
    /* These need only memory. */
    if (!is_open) {
        (void) json_object_clear(memory->told); /* the same need would be news again */
        memory->end_s = facts->end_s;
        memory->seen_s = 0;
    }
    (void) json_object_update(memory->told, facts->failures);
    (void) json_object_update(memory->told, facts->needs);
    memory->need_sent_s = memory->need_seen_s != 0 ? now_s : memory->need_sent_s;
    memory->need_seen_s = 0;
    memory->sent_s = now_s;
    memory->last = (int) message;
    return message;
}
