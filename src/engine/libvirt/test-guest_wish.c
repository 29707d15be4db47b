/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/guest_wish.h"

#define RUNNING MSK_GUEST_WANTED_RUNNING
#define STOPPED MSK_GUEST_WANTED_STOPPED
#define UNKNOWN MSK_GUEST_WISH_UNKNOWN

static void
test_a_monitor_only_fills_a_gap(void)
{
    static const MskInstanceRecord booted = {.state = MSK_DOWN_WAITING,
                                             .need = MSK_NEED_START_AFTER_BOOT};
    static const MskInstanceRecord stopping = {.state = MSK_DOWN_HOST_STOPPING,
                                               .need = MSK_NEED_START_AFTER_BOOT};
    static const MskInstanceRecord crashed = {.state = MSK_DOWN_STORAGE_FAILED,
                                              .need = MSK_NEED_RESTART_AFTER_CRASH};
    static const MskInstanceRecord hung = {.state = MSK_DOWN_RECOVERING,
                                           .need = MSK_NEED_RESTART_AFTER_HANG,
                                           .restart = {MSK_PHASE_START, MSK_OWN_STOP_REQUESTED}};
    static const struct {
        const char *name;
        MskStopReason reason;
        MskGuestWish before;
        const MskInstanceRecord *record;
        MskGuestWish wish;
    } rows[] = {
        {"it was started, and has crashed", MSK_STOP_FAILURE, STOPPED, &crashed, RUNNING},
        {"it has crashed, and was given up", MSK_STOP_FAILURE, STOPPED, NULL, STOPPED},
        {"its owner stops it", MSK_STOP_ORDERED, RUNNING, NULL, STOPPED},
        {"its owner stops it after a boot", MSK_STOP_ORDERED, RUNNING, &booted, STOPPED},
        {"its host has stopped it", MSK_STOP_ORDERED, STOPPED, &stopping, RUNNING},
        {"the engine has stopped it", MSK_STOP_ORDERED, RUNNING, &hung, RUNNING},
        {"libvirtd was restarted", MSK_STOP_UNKNOWN, RUNNING, NULL, UNKNOWN},
        {"the same, after its crash", MSK_STOP_UNKNOWN, RUNNING, &crashed, RUNNING},
        {"the same, after its owner's stop", MSK_STOP_UNKNOWN, STOPPED, NULL, STOPPED},
        {"a monitor saw it run", MSK_STOP_UNKNOWN, UNKNOWN, &booted, RUNNING},
        {"a monitor's list is outdated", MSK_STOP_UNKNOWN, STOPPED, &booted, STOPPED},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        MskServer server = {.vm_state = MSK_VM_STOPPED, .stop_reason = rows[i].reason};

        g_test_message("%s", rows[i].name);
        g_assert_cmpint(
            msk_guest_wish(&(MskGuest){.server = &server}, rows[i].before, rows[i].record), ==,
            rows[i].wish);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/guest_wish/a_monitor_only_fills_a_gap", test_a_monitor_only_fills_a_gap);
    return g_test_run();
}
