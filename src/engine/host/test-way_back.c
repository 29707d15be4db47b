/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/way_back.h"

#include <string.h>

#include "engine/host/liveness.h"
#include "engine/settings/time_limits.h"

#define AHEAD_US MSK_SECONDS(900) /* the clock of the records, against the wall */

/* Each case is a host that has failed at second 100, and what happens to it, one thing a minute. */
typedef enum {
    END,
    LOSES_POWER,
    IS_FENCED,
    IS_CYCLED,
    IS_BLOCKED,
    IS_EVACUATED,
    PLANS,
    ORDERS,
    SWITCHES,
    FINDS_POWER,
    FAILS_TO_SWITCH,
    SAYS_ON,
    SAYS_OFF,
    BOOTS,
    LACKS_MONITOR,
    LOSES_MONITOR,
    IS_READY,
    RETURNS_SOON,
    HANGS,
    SHUTS_DOWN,
    IS_PARKED,
    TEN_MINUTES,
} Act;

typedef struct {
    const char *name;
    Act acts[9];
    MskPlace place;
    MskRemedyKind step;
    bool needs_operator;
    const char *words; /* (nullable) of its text */
} Case;

#define OFF  LOSES_POWER, IS_EVACUATED
#define BACK OFF, SWITCHES, BOOTS

#define AT(place, step)    MSK_PLACE_##place, MSK_DO_##step, false
#define CALLS(place, step) MSK_PLACE_##place, MSK_DO_##step, true

static const Case cases[] = {
    {"it is being evacuated", {LOSES_POWER}, AT(NONE, NOTHING), NULL},
    {"it is off", {OFF}, AT(OFF, POWER_ON), "is off"},
    {"it stays off", {OFF, TEN_MINUTES, SAYS_OFF}, AT(OFF, POWER_ON), "is off"},
    {"no device has told its power", {IS_EVACUATED}, AT(OFF, POWER_ON), "not up again"},
    {"its power-on has failed", {OFF, FAILS_TO_SWITCH}, AT(OFF, POWER_ON), "could not"},
    {"it is on maintenance", {OFF, IS_PARKED}, AT(NONE, NOTHING), NULL},

    {"it is only blocked", {IS_BLOCKED, IS_EVACUATED}, AT(BLOCKED, NOTHING), "may still run"},
    {"and has power", {IS_BLOCKED, IS_EVACUATED, FINDS_POWER}, AT(BLOCKED, NOTHING), "may still"},
    {"and has none", {IS_BLOCKED, IS_EVACUATED, SAYS_OFF}, AT(OFF, POWER_ON), "is off"},
    {"and was off", {IS_BLOCKED, IS_EVACUATED, SWITCHES}, AT(BOOTING, NOTHING), "booting"},

    {"its power-on is next", {OFF, PLANS}, AT(STARTING, NOTHING), "being powered on"},
    {"it is ordered", {OFF, ORDERS}, AT(STARTING, NOTHING), "being powered on"},
    {"and held", {OFF, ORDERS, TEN_MINUTES}, CALLS(STARTING, NOTHING), "held up"},
    {"the engine has switched it on", {OFF, SWITCHES}, AT(BOOTING, NOTHING), "is booting"},
    {"a person has", {OFF, SAYS_ON}, AT(BOOTING, NOTHING), "is booting"},
    {"its cluster has", {IS_CYCLED, IS_EVACUATED}, AT(BOOTING, NOTHING), "is booting"},

    {"it does not boot", {OFF, SWITCHES, TEN_MINUTES}, CALLS(LATE, FENCE), "not booted in time"},
    {"its power gives it no more time",
     {OFF, SWITCHES, TEN_MINUTES, SAYS_ON},
     CALLS(LATE, FENCE),
     "not booted in time"},
    {"it is off again", {OFF, SWITCHES, TEN_MINUTES, SAYS_OFF}, AT(OFF, POWER_ON), "is off"},

    {"it is heard", {BACK}, AT(UP, NOTHING), "not in service"},
    {"a monitor is not", {BACK, LACKS_MONITOR}, AT(UP, NOTHING), "not in service"},
    {"for long", {BACK, LACKS_MONITOR, TEN_MINUTES}, CALLS(UP, RETURN), "not become ready"},
    {"it is ready", {BACK, IS_READY}, AT(READY, RETURN), "ready"},
    {"and has been for long",
     {BACK, IS_READY, TEN_MINUTES, LOSES_MONITOR},
     AT(UP, NOTHING),
     "not in service"},
    {"for auto_return", {BACK, RETURNS_SOON}, AT(READY, NOTHING), "ready"},

    {"it hangs again", {BACK, IS_READY, HANGS}, CALLS(HUNG, FENCE), "stopped answering again"},
    {"its power is about to be queried", {BACK, HANGS, PLANS}, AT(STARTING, NOTHING), "again"},
    {"it has power", {BACK, HANGS, FINDS_POWER}, CALLS(HUNG, FENCE), "again"},
    {"its device does not answer", {BACK, HANGS, FAILS_TO_SWITCH}, CALLS(HUNG, FENCE), "again"},
    {"it had lost its power again", {BACK, HANGS, SWITCHES}, AT(BOOTING, NOTHING), "booting"},
    {"and nothing switches it on", {BACK, HANGS, SAYS_OFF}, AT(OFF, POWER_ON), "is off"},
    {"it is rebooted", {BACK, SHUTS_DOWN}, AT(BOOTING, NOTHING), "may be rebooting"},
    {"in vain", {BACK, SHUTS_DOWN, TEN_MINUTES}, CALLS(LATE, FENCE), "not booted in time"},
    {"it is shut down for a repair", {BACK, SHUTS_DOWN, SAYS_OFF}, AT(OFF, POWER_ON), "is off"},
};

static void
prove(MskHostRecord *record, MskProofKind kind, MskRecordTime now)
{
    MskProof proof = msk_proof_make(kind, "bmc", now.us);

    msk_liveness_add_proof(record, &proof);
}

static void
go_down_again(MskHostRecord *record, MskRecordTime now)
{
    g_assert_true(msk_liveness_add_silence(record, false, now));
    msk_host_record_enter(record, MSK_HOST_DOWN, NULL, now);
}

static void
happen(MskHostRecord *record, Act act, MskRecordTime now)
{
    static const MskLastOn noted[] = {[PLANS] = MSK_LAST_ON_PLANNED,
                                      [ORDERS] = MSK_LAST_ON_ORDERED,
                                      [SWITCHES] = MSK_LAST_ON_SWITCHED,
                                      [FINDS_POWER] = MSK_LAST_ON_FOUND,
                                      [FAILS_TO_SWITCH] = MSK_LAST_ON_FAILED};

    if (act == LOSES_POWER || act == IS_FENCED || act == IS_CYCLED) {
        record->power.had_power = act == IS_FENCED;
        prove(record, act == IS_CYCLED ? MSK_PROOF_REBOOTED : MSK_PROOF_POWERED_OFF, now);
    } else if (act == IS_BLOCKED) {
        prove(record, MSK_PROOF_CUT_OFF, now);
        record->storage.cut_off = g_strdup("ceph");
    } else if (act == IS_EVACUATED) {
        record->evacuating_at = now;
        msk_host_record_enter(record, MSK_HOST_DOWN, NULL, now);
    } else if (act >= PLANS && act <= FAILS_TO_SWITCH) {
        msk_host_record_note_on(record, noted[act], NULL, now);
    } else if (act == SAYS_ON || act == SAYS_OFF) {
        (void) msk_way_back_add_power(record, act == SAYS_ON, now); /* the place shows that */
    } else if (act == BOOTS) {
        msk_liveness_add_sign(record, MSK_SIGN_BOOT, now);
        msk_host_record_enter(record, MSK_HOST_RETURNING, NULL, now);
    } else if (act == LACKS_MONITOR) {
        msk_host_record_note_readiness(record, MSK_RETURN_NOT_READY, "a monitor");
    } else if (act == LOSES_MONITOR) {
        msk_host_record_note_readiness(record, record->back.readiness, "a monitor");
    } else if (act == IS_READY || act == RETURNS_SOON) {
        msk_host_record_note_readiness(
            record, act == IS_READY ? MSK_RETURN_BY_OPERATOR : MSK_RETURN_BY_ENGINE, NULL);
    } else if (act == HANGS) {
        go_down_again(record, now);
    } else if (act == SHUTS_DOWN) {
        go_down_again(record, now);
        msk_host_record_note_off(record, MSK_LAST_OFF_SHUT_DOWN, now);
    } else if (act == IS_PARKED) {
        msk_host_record_set_maintenance(record, true, now);
    }
}

/* @acts: ends with END. @ret_now: (out) the time of the last one. */
static MskHostRecord *
record_after(const Act *acts, MskRecordTime *ret_now)
{
    MskHostRecord *record = g_new0(MskHostRecord, 1);

    record->host = g_new0(MskHost, 1);
    record->ahead_us = AHEAD_US;
    *ret_now = (MskRecordTime){AHEAD_US + MSK_SECONDS(100)};
    g_assert_true(msk_liveness_add_silence(record, true, *ret_now));
    msk_host_record_enter(record, MSK_HOST_EVACUATING, NULL, *ret_now);
    for (; *acts != END; acts++) {
        ret_now->us += *acts == TEN_MINUTES ? MSK_STALLED_US : G_TIME_SPAN_MINUTE;
        happen(record, *acts, *ret_now);
    }
    return record;
}

static void
test_places(void)
{
    bool has_case[MSK_N_PLACES] = {0};

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        const Case *row = &cases[i];
        MskRecordTime now;
        g_autoptr(MskHostRecord) record = record_after(row->acts, &now);
        MskWayBack way = msk_way_back(record, now);

        g_test_message("%s: %s", row->name, way.text != NULL ? way.text : "no place");
        g_assert_cmpint(way.place, ==, row->place);
        g_assert_cmpint(way.step, ==, row->step);
        g_assert_cmpint(way.needs_operator, ==, row->needs_operator);
        g_assert_true(row->words == NULL
                          ? way.text == NULL
                          : way.text != NULL && strstr(way.text, row->words) != NULL);
        g_assert_cmpint(way.step != MSK_DO_NOTHING, ==,
                        way.advice != NULL && g_str_has_suffix(way.advice, "run"));
        g_assert_true(way.place != MSK_PLACE_BOOTING || msk_host_is_booting(record, now));
        g_assert_true(way.step != MSK_DO_POWER_ON || !msk_host_is_booting(record, now));
        has_case[way.place] = true;
    }
    for (unsigned place = 0; place < MSK_N_PLACES; place++) {
        g_assert_true(has_case[place]);
    }
}

static void
test_time_to_boot(void)
{
    MskRecordTime now;
    g_autoptr(MskHostRecord) record = record_after((const Act[]){OFF, SWITCHES, END}, &now);
    MskWayBack way = msk_way_back(record, msk_time_add(now, MSK_STALLED_US - 1));

    g_assert_cmpint(way.place, ==, MSK_PLACE_BOOTING);
    g_assert_cmpint(way.since.wall_us, ==, MSK_SECONDS(280));
    g_assert_cmpint(way.until.wall_us, ==, MSK_SECONDS(880));
}

static void
test_a_power_on_of_0_7_0(void)
{
    MskRecordTime now;
    g_autoptr(MskHostRecord) record = record_after((const Act[]){OFF, END}, &now);

    msk_host_record_keep_instances(record);
    record->wait_until = msk_to_wall(msk_time_add(now, MSK_STALLED_US), AHEAD_US);
    g_assert_cmpint(msk_way_back(record, now).place, ==, MSK_PLACE_BOOTING);
}

static void
test_what_was_done_to_its_power(void)
{
    MskRecordTime now;
    g_autoptr(MskHostRecord) record =
        record_after((const Act[]){IS_FENCED, IS_FENCED, IS_EVACUATED, END}, &now);

    msk_host_record_note_on(record, MSK_LAST_ON_SWITCHED, "olga", now);
    happen(record, BOOTS, msk_time_add(now, G_TIME_SPAN_MINUTE));
    g_autofree char *story = msk_power_story(record);

    g_assert_cmpstr(story, ==,
                    "It was powered off (1970-01-01 00:02:40 UTC). The engine powered it on at the "
                    "request of olga (1970-01-01 00:04:40 UTC).");

    msk_host_record_enter(record, MSK_HOST_IN_SERVICE, NULL, now);
    g_assert_true(msk_liveness_add_silence(record, false, msk_time_add(now, G_TIME_SPAN_HOUR)));
    g_autofree char *of_next_failure = msk_power_story(record);

    g_assert_null(of_next_failure);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/way_back/places", test_places);
    g_test_add_func("/way_back/time_to_boot", test_time_to_boot);
    g_test_add_func("/way_back/a_power_on_of_0_7_0", test_a_power_on_of_0_7_0);
    g_test_add_func("/way_back/power", test_what_was_done_to_its_power);
    return g_test_run();
}
