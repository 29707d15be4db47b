/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/should_run.h"

#include "engine/settings/time_limits.h"

#define RUN(n, name) .run = {(n), MSK_RUN_##name, 0, {MSK_SECONDS(1000)}}
#define AT_REST      .state = MSK_AT_REST
#define CRASHED(n)                                                                                 \
    .state = MSK_DOWN_WAITING, .need = MSK_NEED_RESTART_AFTER_CRASH, .failed_run = (n)
#define GIVEN_UP                                                                                   \
    AT_REST, .need = MSK_NEED_START_AFTER_BOOT, .is_given_up = true, .since = {MSK_SECONDS(1100)}
#define OWN_STOP(how, n) .restart = {.own_stop = MSK_OWN_STOP_##how, .stopped_run = (n)}
#define SHOWN(name)      .shown = MSK_RUN_##name
#define STARTED(s)       .started_at = {MSK_SECONDS(s)}

#define YES       MSK_SHOULD_RUN
#define NO        MSK_SHOULD_STAY_OFF
#define UNDECIDED MSK_SHOULD_UNDECIDED

static void
test_situations(void)
{
    static const struct {
        const char *what;
        MskInstanceRecord record;
        MskBackendFacts facts;
        MskShould verdict;
    } cases[] = {
        {"it has crashed", {CRASHED(7), RUN(7, CRASHED)}, {0}, YES},
        {"then its owner stops it", {CRASHED(7), RUN(7, CRASHED)}, {.wish = MSK_WISH_STOPPED}, NO},
        {"or deletes it", {CRASHED(7), RUN(7, CRASHED)}, {.wish = MSK_WISH_DELETED}, NO},
        {"or starts it, and the guest powers off", {CRASHED(7), RUN(8, STOPPED)}, {0}, NO},
        {"or reboots it in vain", {CRASHED(7), RUN(7, STOPPED)}, {.is_interrupted = true}, YES},
        {"or destroys it with virsh", {CRASHED(7), RUN(7, CRASHED)}, {SHOWN(STOPPED)}, NO},
        {"a later run ends unseen", {CRASHED(7), RUN(8, VANISHED)}, {0}, UNDECIDED},
        {"but libvirt knows how", {CRASHED(7), RUN(8, VANISHED)}, {SHOWN(CRASHED)}, YES},
        {"an undecided one is evacuated",
         {.state = MSK_DOWN_UNDECIDED, RUN(7, STOPPED)},
         {.is_interrupted = true},
         UNDECIDED},

        {"the engine stops it", {CRASHED(7), RUN(7, STOPPED), OWN_STOP(REQUESTED, 7)}, {0}, YES},
        {"the next run is stopped", {CRASHED(7), RUN(8, STOPPED), OWN_STOP(REQUESTED, 7)}, {0}, NO},
        {"a lost stop comes late",
         {CRASHED(7), RUN(8, STOPPED), OWN_STOP(UNANSWERED, 7)},
         {0},
         YES},

        {"its host shuts down",
         {.state = MSK_DOWN_HOST_STOPPING, RUN(7, STOPPED)},
         {SHOWN(STOPPED)},
         YES},
        {"its host dies", {AT_REST, RUN(7, RUNNING)}, {SHOWN(RUNNING)}, YES},
        {"without a monitor", {AT_REST}, {SHOWN(RUNNING)}, YES},
        {"Nova finds it off when the host is back", {AT_REST, RUN(7, RUNNING)}, {0}, YES},
        {"the boot is not noted yet", {AT_REST, RUN(7, HOST_DOWN)}, {0}, YES},
        {"a run ends that no monitor has reported",
         {AT_REST, .failed_run = 7, .started_at = {1}, RUN(7, OUTDATED)},
         {0},
         UNDECIDED},
        {"it has only left this host", {AT_REST, RUN(7, OUTDATED)}, {0}, NO},
        {"it was off before", {AT_REST}, {0}, NO},
        {"it was not restarted after its crash",
         {AT_REST, .failed_run = 7, RUN(7, CRASHED)},
         {0},
         NO},

        {"the guest powers off, then its host dies",
         {AT_REST, RUN(7, STOPPED)},
         {SHOWN(RUNNING), STARTED(900)},
         NO},
        {"the same with an old monitor",
         {AT_REST, RUN(0, STOPPED)},
         {SHOWN(RUNNING), STARTED(900)},
         YES},
        {"its host dies during a hard reboot",
         {AT_REST, RUN(7, STOPPED)},
         {SHOWN(RUNNING), STARTED(999)},
         YES},
        {"the guest powers off right after its start",
         {CRASHED(6), RUN(7, STOPPED)},
         {STARTED(999)},
         NO},
        {"a dead monitor has missed the start",
         {CRASHED(7), RUN(7, STOPPED)},
         {STARTED(1200)},
         YES},

        {"it was given up", {GIVEN_UP, RUN(7, RUNNING)}, {SHOWN(RUNNING), STARTED(900)}, NO},
        {"and started since", {GIVEN_UP}, {SHOWN(RUNNING), STARTED(1200)}, YES},
        {"it stays undecided", {.state = MSK_DOWN_UNDECIDED}, {0}, UNDECIDED},
        {"until it is started", {.state = MSK_DOWN_UNDECIDED}, {SHOWN(RUNNING)}, YES},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_test_message("%s", cases[i].what);
        g_assert_cmpint(msk_should_run(&cases[i].record, &cases[i].facts).verdict, ==,
                        cases[i].verdict);
    }
    g_assert_cmpint(msk_should_run(NULL, &(MskBackendFacts){SHOWN(RUNNING)}).verdict, ==, YES);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/should_run/situations", test_situations);
    return g_test_run();
}
