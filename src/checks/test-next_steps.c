/* SPDX-License-Identifier: Apache-2.0 */

/* The steps for each state of a host. tests/console follows them on a site. */

#include "checks/next_steps.h"

#include "engine/core/left_cause.h"

#include <string.h>

enum {
    ALIVE = 1 << 0,
    HAS_POWER = 1 << 1, /* and no monitor has reported it */
    NO_DEVICE = 1 << 2,
    SILENT_DEVICE = 1 << 3,
    CONFIRMED = 1 << 4,
    RELEASED = 1 << 5,
    NO_ROOM = 1 << 6,
    CANCELLED = 1 << 7,
    MAINTENANCE = 1 << 8,
    OBSERVER = 1 << 9,
    BLOCKLIST = 1 << 10,
    UNACCEPTED = 1 << 11,
    ISOLATED = 1 << 12,
    DEAD_UPLINK = 1 << 14,
    FITS = 1 << 13,
    LEDGER_WAITS = 1 << 15, /* besides web */
    NO_STORAGE = 1 << 16,
    LEDGER_STALLS = 1 << 17,
    BLOCKED = 1 << 18,
    READY = 1 << 19,
    STUCK = 1 << 20, /* it has been found unready, and is in its state for long */
};

/* @cause: (nullable) why the last attempt has left its instance behind. */
static GPtrArray *
steps_after(MskHostState state, const char *gate, unsigned flags, const MskLeftCause *cause)
{
    char name[] = "cmp1";
    char web[] = "web\n1";
    char confirmed[] = "confirmed";
    char stalled[] = " uuid ";
    char uplink[] = "bond1";
    g_autofree char *waits_for = g_strdup(gate);
    g_autoptr(GPtrArray) none = g_ptr_array_new();
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    json_auto_t *devices =
        (flags & NO_DEVICE) ? json_array() : json_pack("[{s:s}]", "state", "verified");
    const MskRecordTime now = {g_get_real_time()};
    MskHost host = {.name = name, .uuid = name, .failover_segment_id = name};
    MskHostRecord record = {.host = &host,
                            .state = state,
                            .notification_uuid = name,
                            .waits_for = waits_for,
                            .wait_reason = waits_for};
    g_autoptr(GArray) left = g_array_new(FALSE, FALSE, sizeof(MskLeftInstance));
    const MskHostOverview overview = {
        .now = now, .pauses = none, .work = none, .of_observer = flags & OBSERVER};
    g_autoptr(MskStrandedList) stored = msk_stranded_list_new(now);
    MskListedInstance *ledger = msk_stranded_list_add(stored, "uuid", "ledger");

    ledger->should_run = ledger->is_never_moved = true;
    g_ptr_array_add(names, web);
    if (flags & LEDGER_WAITS) {
        g_ptr_array_add(names, ledger->name);
    }
    if (flags & BLOCKLIST) {
        json_array_append_new(devices, json_pack("{s:s, s:b}", "state", "unverified", "accepted",
                                                 !(flags & UNACCEPTED)));
    }
    record.wish = (MskHostWish){.maintenance = flags & MAINTENANCE,
                                .is_cancelled = flags & CANCELLED,
                                .is_released = flags & RELEASED};
    record.evidence.absence = (flags & ALIVE)       ? MSK_ABSENCE_NONE
                              : (flags & HAS_POWER) ? MSK_ABSENCE_SILENT
                                                    : MSK_ABSENCE_FAILED;
    record.power.had_power = record.evidence.is_unreported = flags & HAS_POWER;
    record.uplink.dead = (flags & DEAD_UPLINK) ? uplink : NULL;
    record.evidence.isolated_at.us = (flags & ISOLATED) ? now.us : 0;
    record.storage.lost_at.us = (flags & NO_STORAGE) ? now.us : 0;
    record.storage.blocked_at.us = (flags & BLOCKED) ? now.us : 0;
    record.storage.instances = (flags & LEDGER_STALLS) ? stalled : NULL;
    record.back.readiness = (flags & READY)   ? MSK_RETURN_BY_OPERATOR
                            : (flags & STUCK) ? MSK_RETURN_NOT_READY
                                              : MSK_RETURN_UNCHECKED;
    if (flags & CONFIRMED) {
        record.evidence.proof_kind = record.evidence.proof_source = confirmed;
        record.evidence.proof_at = now;
    }
    MskLeftInstance instance = {.name = web, .fits = flags & FITS};

    if (cause != NULL) {
        instance = (MskLeftInstance){web, cause->text, flags & FITS, cause->need, cause->remedy};
        record.attempts = (MskAttempts){.n_failed = 1, .next = now};
    }
    g_array_append_val(left, instance);
    return msk_next_steps(&(MskStepFacts){&record, &overview, devices, false, flags & SILENT_DEVICE,
                                          names, names, stored, names, "Delete its queue.", names,
                                          NULL, false, false, left});
}

static GPtrArray *
steps_of(MskHostState state, const char *gate, unsigned flags)
{
    char text[] = "no host has room for it";
    const MskLeftCause no_room = {MSK_NEEDS_ROOM, text, NULL};

    return steps_after(state, gate, flags, (flags & NO_ROOM) ? &no_room : NULL);
}

/* Alternatives are in brackets. */
static char *
labels_of(const GPtrArray *steps)
{
    GString *labels = g_string_new(NULL);

    for (unsigned k = 0; k < steps->len; k++) {
        const MskNextStep *step = g_ptr_array_index(steps, k);

        g_string_append_printf(labels, step->is_recommended ? "%s;" : "[%s]", step->label);
    }
    return g_string_free(labels, FALSE);
}

static void
test_each_state_has_its_steps(void)
{
    static const struct {
        MskHostState state;
        unsigned flags;
        const char *gate;
        const char *labels;
    } cases[] = {
        {MSK_HOST_FENCING, 0, "fencing",
         "Make sure that the host is off;Confirm off;[Start maintenance]"},
        {MSK_HOST_FENCING, CONFIRMED, "fencing", ""},
        {MSK_HOST_FENCING, OBSERVER, "fencing", ""},
        {MSK_HOST_SUSPECT, HAS_POWER, "fencing",
         "Check the host and its network;Fence;[Start maintenance]"},
        {MSK_HOST_SUSPECT, HAS_POWER | SILENT_DEVICE, "fencing",
         "Make sure that the host is off;Confirm off;[Start maintenance]"},
        {MSK_HOST_FENCING, SILENT_DEVICE | BLOCKLIST, "fencing",
         "Check the host and its network;Fence;[Confirm off][Start maintenance]"},
        {MSK_HOST_FENCING, SILENT_DEVICE | BLOCKLIST | UNACCEPTED, "fencing",
         "Make sure that the host is off;Confirm off;[Start maintenance]"},
        {MSK_HOST_SUSPECT, 0, "isolated", "Repair the management network;Fence;"},
        {MSK_HOST_SUSPECT, SILENT_DEVICE, "isolated", "Repair the management network;[Fence]"},
        {MSK_HOST_SUSPECT, NO_DEVICE | BLOCKLIST, "isolated",
         "Repair the management network;Fence;"},
        {MSK_HOST_SUSPECT, NO_DEVICE | BLOCKLIST | UNACCEPTED, "isolated",
         "Repair the management network;[Switch the host off]"},
        {MSK_HOST_SUSPECT, HAS_POWER, "gain",
         "Check the host and its network;[Fence][Start maintenance]"},
        {MSK_HOST_SUSPECT, 0, "storm", "Check the network;[Pause recovery][Release]"},
        {MSK_HOST_SUSPECT, RELEASED, "storm", "Check the network;[Pause recovery]"},
        {MSK_HOST_SUSPECT, 0, "paused", ""}, /* the pause has just ended */
        {MSK_HOST_SUSPECT, MAINTENANCE, NULL, "Power on;[End maintenance]"},
        {MSK_HOST_SUSPECT, MAINTENANCE | ISOLATED, NULL,
         "Repair the management network;[End maintenance]"},
        {MSK_HOST_EVACUATING, 0, NULL, ""},
        {MSK_HOST_EVACUATING, NO_ROOM, NULL, "Make room;Retry now;[Cancel recovery]"},
        {MSK_HOST_EVACUATING, NO_ROOM | CANCELLED, NULL, "Power on;[Retry now]"},
        {MSK_HOST_DOWN, 0, NULL, "Power on;[Start maintenance]"},
        {MSK_HOST_DOWN, NO_DEVICE, NULL, "Start the host;[Start maintenance]"},
        {MSK_HOST_DOWN, NO_DEVICE | BLOCKLIST, NULL, "Start the host;[Start maintenance]"},
        {MSK_HOST_DOWN, MAINTENANCE, NULL, "Power on;"},
        {MSK_HOST_RETURNING, ALIVE, NULL, ""},
        {MSK_HOST_RETURNING, ALIVE | READY, NULL, "Return to service;"},
        {MSK_HOST_RETURNING, ALIVE | NO_STORAGE, NULL, ""}, /* as just after the engine's block */
        {MSK_HOST_RETURNING, ALIVE | NO_STORAGE | STUCK, NULL,
         "Repair the storage;[Return to service]"},
        {MSK_HOST_RETURNING, ALIVE | NO_STORAGE | BLOCKED | STUCK, NULL, ""},
        {MSK_HOST_DEGRADED, ALIVE, NULL, "Start nova-compute;"},
        {MSK_HOST_IN_SERVICE, ALIVE, NULL, "Move back;"},
        {MSK_HOST_IN_SERVICE, ALIVE | NO_STORAGE, NULL, "Repair the storage;"},
        {MSK_HOST_IN_SERVICE, ALIVE | NO_STORAGE | LEDGER_STALLS, NULL,
         "Repair the storage;[Fence]"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) steps = steps_of(cases[i].state, cases[i].gate, cases[i].flags);
        g_autofree char *labels = labels_of(steps);

        g_test_message("case %zu", i);
        g_assert_cmpstr(labels, ==, cases[i].labels);
    }
}

static void
test_only_steps_that_can_work(void)
{
    static const struct {
        MskReason reason;
        unsigned flags;
        const char *message; /* of the move, without a reason */
        const char *labels;
        const char *words; /* of the first step */
    } cases[] = {
        {MSK_REASON_NONE, 0, "Failed to evacuate the instance: No valid host was found. ",
         "Repair the cause;Retry now;[Cancel recovery]",
         "Instance 'web 1': Failed to evacuate the instance: No valid host was found."},
        {MSK_REASON_ANTI_AFFINITY, NO_ROOM, NULL, "Provide a host;[Cancel recovery]",
         "anti-affinity group. Add a host, so that"},
        {MSK_REASON_ANTI_AFFINITY, FITS, NULL, "Retry now;[Cancel recovery]", "nothing holds"},
        {MSK_REASON_ZONE, NO_ROOM, NULL, "Provide a host;[Cancel recovery]", "host to the zone"},
        {MSK_REASON_NO_HOST, NO_ROOM, NULL, "Provide a host;[Cancel recovery]", "enable a host"},
        {MSK_REASON_AFFINITY, 0, NULL, "Cancel recovery;", "ties it to the failed host. If the"},
        {MSK_REASON_NOT_CUT_OFF, FITS, NULL,
         "Make sure that the host is off;Confirm off;[Cancel recovery]", "cut off from Ceph"},
        /* 0.7.0 has stored only this. */
        {MSK_REASON_NONE, FITS, "Look, and evacuate it: openstack a; b",
         "Repair the cause;Retry now;[Cancel recovery]", "evacuate it: openstack a; b."},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskLeftCause cause = {.text = g_strdup(cases[i].message)};

        if (cases[i].message == NULL) {
            msk_left_cause_set_reason(&cause, cases[i].reason, NULL);
        }
        g_autoptr(GPtrArray) steps = steps_after(MSK_HOST_EVACUATING, NULL, cases[i].flags, &cause);
        g_autofree char *labels = labels_of(steps);
        g_autofree char *text = msk_next_step_text(g_ptr_array_index(steps, 0));

        g_test_message("%s", text);
        g_assert_cmpstr(labels, ==, cases[i].labels);
        g_assert_nonnull(strstr(text, cases[i].words));
        msk_left_cause_clear(&cause);
    }
}

static void
test_stored_commands_are_a_step(void)
{
    char why[] = "It may run elsewhere: look there, and evacuate it";
    char commands[] = "openstack a; b";
    const MskLeftCause cause = {MSK_NEEDS_COMMANDS, why, commands};
    g_autoptr(GPtrArray) steps = steps_after(MSK_HOST_EVACUATING, NULL, FITS, &cause);
    g_autofree char *labels = labels_of(steps);

    g_assert_cmpstr(labels, ==, "Recover it by hand;[Cancel recovery]");
    g_assert_cmpstr(((const MskNextStep *) g_ptr_array_index(steps, 0))->remedy.line, ==, commands);
}

static void
test_isolated_instances_are_not_called_reachable(void)
{
    g_autoptr(GPtrArray) unknown = steps_of(MSK_HOST_SUSPECT, "isolated", 0);
    g_autoptr(GPtrArray) dead = steps_of(MSK_HOST_SUSPECT, "isolated", DEAD_UPLINK);
    g_autofree char *of_unknown = msk_next_step_text(g_ptr_array_index(unknown, 0));
    g_autofree char *of_dead = msk_next_step_text(g_ptr_array_index(dead, 0));

    g_assert_nonnull(strstr(of_unknown, "check that they are reachable"));
    g_assert_nonnull(strstr(of_dead, "the uplink bond1 was dead"));
}

static void
test_a_step_names_what_is_lost(void)
{
    g_autoptr(GPtrArray) held = steps_of(MSK_HOST_FENCING, "fencing", 0);
    g_autoptr(GPtrArray) down = steps_of(MSK_HOST_DOWN, NULL, 0);
    g_autofree char *text = msk_next_step_text(g_ptr_array_index(held, 1));
    const MskNextStep *power_on = g_ptr_array_index(down, 0);

    g_assert_true(g_str_has_suffix(text,
                                   "1 instance will lose the data on local disks: 'web 1'. "
                                   "1 instance will not be evacuated, and will stay down: ledger. "
                                   "Run: masakari-manage host confirm-off cmp1"));
    g_assert_true(power_on->is_dangerous);
    g_assert_nonnull(strstr(power_on->consequences, "Delete its queue."));
    g_assert_nonnull(strstr(power_on->consequences, "left local disks on this host: 'web 1'."));
    g_assert_true(((const MskNextStep *) g_ptr_array_index(held, 2))->keeps_disks);
}

static void
test_an_instance_that_is_never_moved_does_not_run_twice(void)
{
    g_autoptr(GPtrArray) held = steps_of(MSK_HOST_FENCING, "fencing", LEDGER_WAITS);
    const MskNextStep *confirm = g_ptr_array_index(held, 1);

    g_assert_nonnull(strstr(confirm->consequences, "1 instance will run twice"));
    g_assert_nonnull(strstr(confirm->consequences, "still on: 'web 1'."));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/next_steps/each_state_has_its_steps", test_each_state_has_its_steps);
    g_test_add_func("/next_steps/a_step_names_what_is_lost", test_a_step_names_what_is_lost);
    g_test_add_func("/next_steps/an_instance_that_is_never_moved_does_not_run_twice",
                    test_an_instance_that_is_never_moved_does_not_run_twice);
    g_test_add_func("/next_steps/stored_commands", test_stored_commands_are_a_step);
    g_test_add_func("/next_steps/only_steps_that_can_work", test_only_steps_that_can_work);
    g_test_add_func("/next_steps/isolated_instances_are_not_called_reachable",
                    test_isolated_instances_are_not_called_reachable);
    return g_test_run();
}
