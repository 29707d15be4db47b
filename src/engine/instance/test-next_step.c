/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/next_step.h"

#include <string.h>

#define NOW 1000

/* How a case differs from a marked instance, on a host that is in service and has answered. */
enum {
    MAINTENANCE = 1 << 0,
    DISABLED = 1 << 1, /* its segment */
    HOST_DEAD = 1 << 2,
    DISARMED = 1 << 3,
    DRY_RUN = 1 << 4,
    NO_RESTART_AFTER_BOOT = 1 << 5,
    UNMARKED = 1 << 6,
    EVACUATE_ALL = 1 << 7,
    HOST_NOT_ASKED = 1 << 8,
    HOST_SILENT = 1 << 9,
    CLAIMED = 1 << 10,
    HAS_FAILED = 1 << 11, /* an attempt */
    NOT_DUE = 1 << 12,
    HAS_LEFT = 1 << 13,
    IS_LEAVING = 1 << 14, /* by an evacuation that Nova has not ended */
    OLD = 1 << 15,        /* than notifications_expired_interval */
    /* The placement, on plain KVM hosts. */
    OWNER_STOPPED = 1 << 16,
    MAY_RUN_ELSEWHERE = 1 << 17,
    ELSEWHERE = 1 << 18,
    TOMBSTONE = 1 << 19,
};

typedef struct {
    MskDownState state;
    MskDownNeed need;
    MskWhereabouts where;
    unsigned flags;
} Case;

static MskPlacementView
placement_of(unsigned flags)
{
    if (flags & (ELSEWHERE | TOMBSTONE)) {
        return (MskPlacementView){.placed =
                                      flags & TOMBSTONE ? MSK_PLACED_LEFT : MSK_PLACED_ELSEWHERE};
    }
    if (flags & OWNER_STOPPED) {
        return (MskPlacementView){.placed = MSK_PLACED_HERE, .wish = MSK_WISH_STOPPED};
    }
    return (MskPlacementView){.placed = flags & MAY_RUN_ELSEWHERE ? MSK_PLACED_LEAVING
                                                                  : MSK_PLACED_NOWHERE};
}

static MskInstanceStep
ask(Case one)
{
    unsigned flags = one.flags;
    MskSegment segment = {.enabled = !(flags & DISABLED)};
    MskHost host = {.segment = &segment};
    const MskHostRecord host_record = {.host = &host,
                                       .wish.maintenance = flags & MAINTENANCE,
                                       .evidence.absence = flags & HOST_DEAD ? MSK_ABSENCE_FAILED
                                                                             : MSK_ABSENCE_NONE,
                                       .has_open_moves = flags & IS_LEAVING};
    const MskInstanceRecord record = {.state = one.state,
                                      .need = one.need,
                                      .since = {flags & OLD ? 1 : NOW},
                                      .has_left = flags & HAS_LEFT,
                                      .attempts = {flags & CLAIMED,
                                                   flags & HAS_FAILED ? 1 : 0,
                                                   {flags & NOT_DUE ? NOW + 1 : NOW}}};
    const MskHostSettings settings = {.dry_run = flags & DRY_RUN,
                                      .disarmed = flags & DISARMED ? "armed" : NULL,
                                      .restart_after_boot = !(flags & NO_RESTART_AFTER_BOOT),
                                      .evacuate_all_instances = flags & EVACUATE_ALL};
    const MskInstance instance = {.is_marked = !(flags & UNMARKED),
                                  .is_restarted = !(flags & UNMARKED),
                                  .is_leaving = flags & IS_LEAVING};
    bool is_listed = one.where == MSK_WHERE_LISTED || one.where == MSK_WHERE_RUNS;
    MskHostAnswer answer = flags & HOST_SILENT ? MSK_HOST_SILENT : MSK_HOST_ANSWERS;

    return msk_instance_next_step(
        &(MskInstanceFacts){.record = &record,
                            .host = &host_record,
                            .settings = &settings,
                            .expiry_age_us = NOW / 2,
                            .now = {NOW},
                            .placement = placement_of(flags),
                            .where = one.where,
                            .instance = is_listed ? &instance : NULL,
                            .host_answer = flags & HOST_NOT_ASKED ? MSK_HOST_NOT_ASKED : answer});
}

#define CRASHED    MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_CRASH
#define BOOTED     MSK_DOWN_WAITING, MSK_NEED_START_AFTER_BOOT
#define AUTOSTART  MSK_DOWN_WAITING, MSK_NEED_AUTOSTART
#define RESUMES    MSK_DOWN_WAITING, MSK_NEED_RESUME
#define STOPPING   MSK_DOWN_HOST_STOPPING, MSK_NEED_START_AFTER_BOOT
#define NO_STORAGE MSK_DOWN_STORAGE_FAILED, MSK_NEED_RESTART_AFTER_CRASH
#define HAS_TURN   MSK_DOWN_RECOVERING, MSK_NEED_RESTART_AFTER_CRASH
#define LISTED     MSK_WHERE_LISTED

static const struct {
    Case facts;
    MskInstanceAction action;
    const char *reason; /* (nullable) a part of it */
} cases[] = {
    {{MSK_AT_REST, MSK_NEED_AUTOSTART, LISTED, 0}, MSK_INSTANCE_REST, NULL},
    {{HAS_TURN, LISTED, 0}, MSK_INSTANCE_RECOVER, NULL},
    {{HAS_TURN, MSK_WHERE_RUNS, CLAIMED}, MSK_INSTANCE_WAIT, NULL},

    {{STOPPING, LISTED, 0}, MSK_INSTANCE_WAIT, NULL},
    {{STOPPING, LISTED, OLD}, MSK_INSTANCE_CLOSE, NULL},
    {{STOPPING, LISTED, OLD | MAINTENANCE}, MSK_INSTANCE_WAIT, NULL},
    {{STOPPING, LISTED, OLD | HOST_DEAD}, MSK_INSTANCE_WAIT, NULL},
    {{STOPPING, MSK_WHERE_GONE, 0}, MSK_INSTANCE_CLOSE, NULL},

    {{NO_STORAGE, LISTED, OLD}, MSK_INSTANCE_WAIT, NULL},
    {{NO_STORAGE, MSK_WHERE_UNLISTED, 0}, MSK_INSTANCE_WAIT, NULL},
    {{NO_STORAGE, MSK_WHERE_GONE, 0}, MSK_INSTANCE_FOLLOW, NULL}, /* it has crashed too */
    {{MSK_DOWN_STORAGE_FAILED, MSK_NEED_RESUME, MSK_WHERE_GONE, 0}, MSK_INSTANCE_CLOSE, NULL},

    {{BOOTED, MSK_WHERE_NOT_ASKED, HOST_NOT_ASKED}, MSK_INSTANCE_NEEDS_SIGN, NULL},
    {{BOOTED, MSK_WHERE_NOT_ASKED, HOST_SILENT}, MSK_INSTANCE_WAIT, "has not answered"},
    {{BOOTED, MSK_WHERE_NOT_ASKED, 0}, MSK_INSTANCE_NEEDS_LIST, NULL},
    {{BOOTED, LISTED, OLD}, MSK_INSTANCE_QUEUE, NULL},
    {{BOOTED, LISTED, HAS_FAILED}, MSK_INSTANCE_QUEUE, NULL},
    {{BOOTED, MSK_WHERE_RUNS, MAINTENANCE}, MSK_INSTANCE_CLOSE, NULL},
    {{BOOTED, MSK_WHERE_GONE, 0}, MSK_INSTANCE_CLOSE, NULL},
    {{BOOTED, LISTED, MAINTENANCE}, MSK_INSTANCE_WAIT, "maintenance"},
    {{BOOTED, LISTED, DISABLED}, MSK_INSTANCE_WAIT, "disabled"},
    {{BOOTED, LISTED, DISARMED}, MSK_INSTANCE_WAIT, "armed"},
    {{BOOTED, LISTED, DRY_RUN}, MSK_INSTANCE_WAIT, "dry_run"},
    {{BOOTED, LISTED, HOST_DEAD}, MSK_INSTANCE_WAIT, "taken for dead"},
    {{BOOTED, LISTED, IS_LEAVING}, MSK_INSTANCE_WAIT, "evacuation"},
    {{BOOTED, LISTED, NO_RESTART_AFTER_BOOT}, MSK_INSTANCE_CLOSE, "restart_after_boot"},
    {{BOOTED, LISTED, UNMARKED}, MSK_INSTANCE_CLOSE, "not marked"},
    {{BOOTED, MSK_WHERE_NOT_MARKED, 0}, MSK_INSTANCE_CLOSE, "not marked"},
    {{BOOTED, LISTED, UNMARKED | EVACUATE_ALL}, MSK_INSTANCE_QUEUE, NULL},
    {{AUTOSTART, LISTED, UNMARKED | NO_RESTART_AFTER_BOOT | DRY_RUN}, MSK_INSTANCE_QUEUE, NULL},
    {{AUTOSTART, LISTED, MAINTENANCE}, MSK_INSTANCE_WAIT, "maintenance"},

    {{CRASHED, LISTED, DISARMED | DRY_RUN | HOST_SILENT}, MSK_INSTANCE_QUEUE, NULL},
    {{CRASHED, MSK_WHERE_UNLISTED, 0}, MSK_INSTANCE_QUEUE, NULL},
    {{CRASHED, MSK_WHERE_RUNS, 0}, MSK_INSTANCE_CLOSE, NULL},
    {{CRASHED, LISTED, HAS_FAILED | NOT_DUE}, MSK_INSTANCE_WAIT, NULL},
    {{CRASHED, MSK_WHERE_NOT_ASKED, HAS_FAILED | OLD}, MSK_INSTANCE_TAKE_TURN, NULL},
    {{CRASHED, LISTED, HAS_FAILED | MAINTENANCE}, MSK_INSTANCE_WAIT, "maintenance"},
    {{CRASHED, MSK_WHERE_GONE, HOST_DEAD}, MSK_INSTANCE_FOLLOW, NULL},
    {{CRASHED, MSK_WHERE_GONE, HOST_DEAD | HAS_LEFT}, MSK_INSTANCE_TAKE_TURN, NULL},
    {{CRASHED, LISTED, UNMARKED}, MSK_INSTANCE_CLOSE, "process_all_instances"},
    {{RESUMES, LISTED, 0}, MSK_INSTANCE_TAKE_TURN, NULL},

    /* What a monitor says never outranks the placement. */
    {{BOOTED, LISTED, OWNER_STOPPED}, MSK_INSTANCE_CLOSE, "its owner"},
    {{BOOTED, LISTED, MAY_RUN_ELSEWHERE}, MSK_INSTANCE_WAIT, "another host"},
    {{AUTOSTART, LISTED, ELSEWHERE}, MSK_INSTANCE_CLOSE, NULL},
    {{BOOTED, LISTED, TOMBSTONE}, MSK_INSTANCE_CLOSE, NULL},
    {{NO_STORAGE, LISTED, TOMBSTONE}, MSK_INSTANCE_CLOSE, NULL},
};

static void
test_every_state(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskInstanceStep step = ask(cases[i].facts);

        g_test_message("case %zu: %s", i, step.reason != NULL ? step.reason : "");
        g_assert_cmpint(step.action, ==, cases[i].action);
        g_assert_cmpint(step.reason != NULL, ==, cases[i].reason != NULL);
        g_assert_true(step.reason == NULL || strstr(step.reason, cases[i].reason) != NULL);
    }
}

/* Whatever else is the case, a marked instance that is down on its host is not forgotten, and gets
 * no turn on a host that is dead or on maintenance. */
static void
test_waiting_work_is_kept(void)
{
    for (MskDownNeed need = MSK_NEED_RESUME; need <= MSK_NEED_AUTOSTART; need++) {
        for (unsigned flags = 0; flags < 2 * OLD; flags++) {
            if (flags & (UNMARKED | NO_RESTART_AFTER_BOOT | HAS_LEFT)) {
                continue;
            }
            MskInstanceAction action = ask((Case){MSK_DOWN_WAITING, need, LISTED, flags}).action;

            g_assert_cmpint(action, !=, MSK_INSTANCE_CLOSE);
            g_assert_true(action == MSK_INSTANCE_WAIT ||
                          !(flags & (MAINTENANCE | DISABLED | HOST_DEAD | CLAIMED | NOT_DUE)));
        }
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/instance_next_step/every_state", test_every_state);
    g_test_add_func("/instance_next_step/waiting_work_is_kept", test_waiting_work_is_kept);
    return g_test_run();
}
