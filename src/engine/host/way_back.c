/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/way_back.h"

#include "base/datetime.h"
#include "base/text.h"
#include "engine/settings/time_limits.h"

#define POWER_ON "When the host is repaired, switch it on by hand, or run"
#define CYCLE                                                                                      \
    "Its console shows where it is stuck. Reset it by hand, or have its fence device power it "    \
    "off and on again; for that, run"
#define NO_CYCLE  "The engine does not power it off again by itself."
#define BOOT_TIME "The engine gives it time to boot, and calls you if it stays missing."
#define READY     "is up again, and ready to return to service."

typedef enum {
    IS_NOWHERE,
    IS_OFF,
    IS_UNHEARD, /* no device has told its power, or its cluster has not said how it was fenced */
    IS_NOT_STARTED,
    IS_BLOCKED,
    IS_STARTING,
    IS_QUERIED, /* it is missing again, and auto_power_on will find out whether it is off */
    IS_HELD_OFF,
    IS_BOOTING,
    IS_REBOOTING,
    IS_LATE,
    IS_HUNG,
    IS_UNREADY,
    IS_STUCK_UNREADY,
    IS_READY,
    IS_RETURNED_SOON,
    N_CASES, /* keep last */
} Case;

static const MskWayBack cases[N_CASES] = {
    [IS_NOWHERE] = {.place = MSK_PLACE_NONE},
    [IS_OFF] = {MSK_PLACE_OFF, .text = "has failed, and is off.",
                .outlook = "The engine does not power it on by itself.", .advice = POWER_ON,
                .step = MSK_DO_POWER_ON},
    [IS_UNHEARD] = {MSK_PLACE_OFF, .text = "has failed, and is not up again yet.",
                    .outlook = "The engine does not power it on by itself.", .advice = POWER_ON,
                    .step = MSK_DO_POWER_ON},
    [IS_NOT_STARTED] = {MSK_PLACE_OFF, .text = "has failed, and could not be powered on.",
                        .outlook = "The engine does not try that again by itself.",
                        .advice = POWER_ON, .step = MSK_DO_POWER_ON},
    [IS_BLOCKED] = {MSK_PLACE_BLOCKED,
                    .text = "has failed, and is only cut off from Ceph, so it may still run.",
                    .outlook = "The engine takes it off Ceph's blocklist when it has booted.",
                    .advice = "Check its power. If it is on, reset it; otherwise repair it and "
                              "switch it on"},
    [IS_STARTING] = {MSK_PLACE_STARTING, .text = "has failed, and is being powered on.",
                     .outlook = "The engine powers it on, and gives it time to boot."},
    [IS_QUERIED] = {MSK_PLACE_STARTING, .text = "had booted, and has stopped answering again.",
                    .outlook = "The engine powers it on if it is off, and calls you otherwise."},
    [IS_HELD_OFF] = {MSK_PLACE_STARTING, .text = "has failed, and its power-on is held up.",
                     .advice = "'masakari-status work' shows what the power-on waits for",
                     .needs_operator = true},
    [IS_BOOTING] = {MSK_PLACE_BOOTING, .text = "has failed, and is booting.", .outlook = BOOT_TIME},
    [IS_REBOOTING] = {MSK_PLACE_BOOTING,
                      .text = "was shut down before its return, and may be rebooting.",
                      .outlook = BOOT_TIME},
    [IS_LATE] = {MSK_PLACE_LATE, .text = "has not booted in time.", .outlook = NO_CYCLE,
                 .advice = CYCLE, .step = MSK_DO_FENCE, .needs_operator = true},
    [IS_HUNG] = {MSK_PLACE_HUNG, .text = "had booted, and has stopped answering again.",
                 .outlook = NO_CYCLE, .advice = CYCLE, .step = MSK_DO_FENCE,
                 .needs_operator = true},
    [IS_UNREADY] = {MSK_PLACE_UP, .text = "is up again, but not in service yet.",
                    .outlook = "The engine checks its services and its storage until it is ready."},
    [IS_STUCK_UNREADY] = {MSK_PLACE_UP, .text = "is up again, but has not become ready.",
                          .advice = "Repair what it lacks, and then run", .step = MSK_DO_RETURN,
                          .needs_operator = true},
    [IS_READY] = {MSK_PLACE_READY, .text = READY, .advice = "To take it back now, run",
                  .step = MSK_DO_RETURN},
    [IS_RETURNED_SOON] = {MSK_PLACE_READY, .text = READY,
                          .outlook = "The engine takes it back into service if it stays up."},
};

const char *
msk_place_name(MskPlace place)
{
    static const char *const names[MSK_N_PLACES] = {
        [MSK_PLACE_OFF] = "off",
        [MSK_PLACE_BLOCKED] = "blocked",
        [MSK_PLACE_STARTING] = "starting",
        [MSK_PLACE_BOOTING] = "booting",
        [MSK_PLACE_LATE] = "late",
        [MSK_PLACE_HUNG] = "hung",
        [MSK_PLACE_UP] = "up",
        [MSK_PLACE_READY] = "ready",
    };

    return names[place];
}

/* ---- its power --------------------------------------------------------------------------- */

/* What was done before the host was last heard says nothing about its power now. */
static MskLastOn
present_on(const MskHostRecord *record)
{
    const MskHostReturn *back = &record->back;

    return msk_is_later(back->on_at, record->evidence.alive_at) ? back->on : MSK_LAST_ON_NONE;
}

static MskLastOff
present_off(const MskHostRecord *record)
{
    const MskHostReturn *back = &record->back;

    return msk_is_later(back->off_at, record->evidence.alive_at) ? back->off : MSK_LAST_OFF_NONE;
}

static bool
was_up_again(const MskHostRecord *record)
{
    return record->evacuating_at.us != 0 &&
           msk_is_later(record->evidence.alive_at, record->evacuating_at);
}

static bool
is_only_blocked(const MskHostRecord *record)
{
    return record->storage.cut_off != NULL && !was_up_again(record);
}

/* Returns: 0 unless the host is known to have begun a boot. A device that says "on" shows that only
 * if the host was off before. */
static MskRecordTime
boot_began_at(const MskHostRecord *record)
{
    MskLastOn on = present_on(record);
    MskLastOff off = present_off(record);
    bool may_have_run_on =
        off == MSK_LAST_OFF_NONE && (was_up_again(record) || is_only_blocked(record));

    if (on == MSK_LAST_ON_SWITCHED || (on == MSK_LAST_ON_FOUND && !may_have_run_on)) {
        return record->back.on_at;
    }
    /* This is all that 0.7.0 stores of a power-on. */
    MskRecordTime ordered_at = {record->wait_until.wall_us + record->ahead_us - MSK_STALLED_US};

    if (on == MSK_LAST_ON_NONE && msk_host_keeps_instances(record) &&
        record->wait_until.wall_us != 0 && msk_is_later(ordered_at, record->back.off_at)) {
        return ordered_at;
    }
    return off == MSK_LAST_OFF_CYCLED || off == MSK_LAST_OFF_SHUT_DOWN ? record->back.off_at
                                                                       : (MskRecordTime){0};
}

static MskDeviceWord
power_of(const MskHostRecord *record)
{
    MskLastOff off = present_off(record);

    if (present_on(record) == MSK_LAST_ON_SWITCHED || present_on(record) == MSK_LAST_ON_FOUND) {
        return MSK_SAID_ON;
    }
    return off == MSK_LAST_OFF_FOUND || off == MSK_LAST_OFF_SWITCHED ||
                   off == MSK_LAST_OFF_CONFIRMED
               ? MSK_SAID_OFF
               : MSK_SAID_NOTHING;
}

static bool
is_starting(const MskHostRecord *record)
{
    return present_on(record) == MSK_LAST_ON_PLANNED || present_on(record) == MSK_LAST_ON_ORDERED;
}

static bool
is_time_up(MskRecordTime since, MskRecordTime now)
{
    return msk_age_us(since, now) >= MSK_STALLED_US;
}

bool
msk_host_is_booting(const MskHostRecord *record, MskRecordTime now)
{
    MskRecordTime began_at = boot_began_at(record);

    return present_on(record) == MSK_LAST_ON_ORDERED ||
           (began_at.us != 0 && !is_time_up(began_at, now));
}

/* ---- its place --------------------------------------------------------------------------- */

static MskWayBack
at(const MskHostRecord *record, Case which, MskRecordTime since)
{
    MskWayBack way = cases[which];

    way.since = msk_to_wall(since, record->ahead_us);
    way.power = power_of(record);
    if (way.place == MSK_PLACE_BOOTING) {
        way.until = msk_to_wall(msk_time_add(since, MSK_STALLED_US), record->ahead_us);
    } else if (which == IS_RETURNED_SOON) {
        way.until = record->wait_until;
    }
    return way;
}

static MskWayBack
place_missing(const MskHostRecord *record, MskRecordTime now)
{
    const MskHostReturn *back = &record->back;
    MskRecordTime began_at = boot_began_at(record);
    MskLastOff off = present_off(record);
    bool may_hang = was_up_again(record) && off == MSK_LAST_OFF_NONE;

    if (is_starting(record) && is_time_up(back->on_at, now)) {
        return at(record, IS_HELD_OFF, back->on_at);
    }
    if (is_starting(record)) {
        return at(record, may_hang ? IS_QUERIED : IS_STARTING, back->on_at);
    }
    if (began_at.us != 0 && is_time_up(began_at, now)) {
        return at(record, IS_LATE, msk_time_add(began_at, MSK_STALLED_US));
    }
    if (began_at.us != 0) {
        bool is_unseen =
            off == MSK_LAST_OFF_SHUT_DOWN && present_on(record) != MSK_LAST_ON_SWITCHED;

        return at(record, is_unseen ? IS_REBOOTING : IS_BOOTING, began_at);
    }
    if (may_hang) {
        return at(record, IS_HUNG, record->evidence.missing_since);
    }
    if (is_only_blocked(record) && off == MSK_LAST_OFF_NONE) {
        return at(record, IS_BLOCKED, record->storage.blocked_at);
    }
    if (present_on(record) == MSK_LAST_ON_FAILED) {
        return at(record, IS_NOT_STARTED, back->on_at);
    }
    return off == MSK_LAST_OFF_NONE || off == MSK_LAST_OFF_RESET
               ? at(record, IS_UNHEARD, record->since)
               : at(record, IS_OFF, back->off_at);
}

static Case
case_of_living(const MskHostRecord *record, MskRecordTime now)
{
    /* A host that was ready and is not any more has a finding, or is about to be missing. */
    if (record->back.readiness >= MSK_RETURN_BY_OPERATOR && record->back.obstacle != NULL) {
        return IS_UNREADY;
    }
    switch (record->back.readiness) {
    case MSK_RETURN_UNCHECKED:
        return IS_UNREADY;
    case MSK_RETURN_NOT_READY:
        return is_time_up(record->since, now) ? IS_STUCK_UNREADY : IS_UNREADY;
    case MSK_RETURN_BY_OPERATOR:
        return IS_READY;
    case MSK_RETURN_BY_ENGINE:
        return IS_RETURNED_SOON;
    }
    g_assert_not_reached();
}

MskWayBack
msk_way_back(const MskHostRecord *record, MskRecordTime now)
{
    bool is_missing = record->evidence.absence != MSK_ABSENCE_NONE;

    if (record->wish.maintenance || record->evidence.refuted_at.us != 0) {
        return cases[IS_NOWHERE];
    }
    if (is_missing && record->state == MSK_HOST_DOWN) {
        return place_missing(record, now);
    }
    if (!is_missing && record->state == MSK_HOST_RETURNING && !record->has_open_moves) {
        return at(record, case_of_living(record, now), record->since);
    }
    return cases[IS_NOWHERE];
}

bool
msk_host_needs_power_cycle(const MskHostRecord *record, MskRecordTime now)
{
    return msk_way_back(record, now).step == MSK_DO_FENCE;
}

bool
msk_host_awaits_power_cycle(const MskHostRecord *record)
{
    return present_on(record) == MSK_LAST_ON_PLANNED && record->back.on_by != NULL;
}

/* ---- what its fence device says ---------------------------------------------------------- */

/* An operator who has overruled the device has seen that its answers are wrong. */
bool
msk_way_back_needs_power(const MskHostRecord *record, MskRecordTime now)
{
    MskPlace place = msk_way_back(record, now).place;

    if (record->power.is_overruled || record->power.victim != NULL) {
        return false;
    }
    return place == MSK_PLACE_OFF || place == MSK_PLACE_BLOCKED || place == MSK_PLACE_LATE ||
           place == MSK_PLACE_HUNG ||
           (place == MSK_PLACE_BOOTING && present_off(record) == MSK_LAST_OFF_SHUT_DOWN);
}

bool
msk_way_back_add_power(MskHostRecord *record, bool has_power, MskRecordTime now)
{
    MskLastOff off = present_off(record);
    bool was_off = msk_way_back(record, now).place == MSK_PLACE_OFF && off != MSK_LAST_OFF_NONE;

    if (!msk_way_back_needs_power(record, now)) {
        return false;
    }
    if (has_power && was_off) {
        msk_host_record_note_on(record, MSK_LAST_ON_FOUND, NULL, now);
        return true;
    }
    if (!has_power && (!was_off || off == MSK_LAST_OFF_RESET)) {
        msk_host_record_note_off(record, MSK_LAST_OFF_FOUND, now);
        return true;
    }
    return false;
}

/* ---- what was done to its power ---------------------------------------------------------- */

static void
clear_act(void *data)
{
    g_free(((MskPowerAct *) data)->text);
}

/* Returns: (transfer full) (nullable) */
static char *
describe_power_on(const MskHostReturn *back)
{
    g_autofree char *user = back->on_by != NULL ? msk_printable(back->on_by) : NULL;
    g_autofree char *order = user != NULL ? g_strconcat("at the request of ", user, NULL)
                                          : g_strdup("because of auto_power_on");

    switch (back->on) {
    case MSK_LAST_ON_NONE:
    case MSK_LAST_ON_PLANNED:
        break;
    case MSK_LAST_ON_ORDERED:
        return g_strconcat("The engine began to power it on ", order, NULL);
    case MSK_LAST_ON_SWITCHED:
        return g_strconcat("The engine powered it on ", order, NULL);
    case MSK_LAST_ON_FOUND:
        return g_strdup("It was found to have power");
    case MSK_LAST_ON_FAILED:
        return g_strconcat("The engine failed to power it on ", order, NULL);
    }
    return NULL;
}

GArray *
msk_power_acts(const MskHostRecord *record)
{
    static const char *const of_off[] = {
        [MSK_LAST_OFF_NONE] = NULL,
        [MSK_LAST_OFF_FOUND] = "It was found to be off",
        [MSK_LAST_OFF_SWITCHED] = "It was powered off",
        [MSK_LAST_OFF_CONFIRMED] = "An operator confirmed that it was off",
        [MSK_LAST_OFF_CYCLED] = "It was power-cycled",
        [MSK_LAST_OFF_RESET] =
            "It was reset or powered off by its watchdog, its cluster or a crash",
        [MSK_LAST_OFF_SHUT_DOWN] = "It was shut down in good order",
    };
    const MskHostReturn *back = &record->back;
    GArray *acts = g_array_new(FALSE, FALSE, sizeof(MskPowerAct));
    MskPowerAct off = {g_strdup(of_off[back->off]), msk_to_wall(back->off_at, record->ahead_us)};
    MskPowerAct on = {describe_power_on(back), msk_to_wall(back->on_at, record->ahead_us)};

    g_array_set_clear_func(acts, clear_act);
    if (off.text != NULL) {
        g_array_append_val(acts, off);
    }
    if (on.text != NULL) {
        g_array_insert_val(acts, msk_is_later(back->off_at, back->on_at) ? 0 : acts->len, on);
    }
    return acts;
}

char *
msk_power_story(const MskHostRecord *record)
{
    g_autoptr(GArray) acts = msk_power_acts(record);
    GString *text = g_string_new(NULL);

    for (unsigned i = 0; i < acts->len; i++) {
        const MskPowerAct *act = &g_array_index(acts, MskPowerAct, i);
        g_autofree char *date = msk_datetime_format_sql(act->at.wall_us);

        g_string_append_printf(text, "%s%s (%.19s UTC).", i > 0 ? " " : "", act->text, date);
    }
    return g_string_free(text, text->len == 0);
}
