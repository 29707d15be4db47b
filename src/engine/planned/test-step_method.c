/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/planned/step_method.h"

#define LIVE  MSK_METHOD_LIVE
#define COLD  MSK_METHOD_COLD
#define STOP  MSK_METHOD_STOP
#define LEAVE MSK_METHOD_LEAVE
#define OR(m) MSK_METHOD_BIT(m)

static const MskMobility plain = {0};
static const MskMobility sev = {.obstacles[LIVE] = "SEV"};
static const MskMobility gpu = {.doubts = {[LIVE] = "GPU", [COLD] = "no device"}};
static const MskMobility share = {.obstacles = {[LIVE] = "share", [COLD] = "share"}};
static const MskMobility paused = {.obstacles = {"paused", "paused", "paused"}};

static MskWork *
new_drain(void)
{
    MskWork *work = msk_work_new(MSK_WORK_DRAIN, &(MskHost){0}, "ana");

    (void) msk_work_add_step(work, MSK_STEP_MIGRATE, "id", "a", "h1"); /* it is the first */
    return work;
}

static void
check_text(const MskWorkStep *step, const char *wanted)
{
    g_autofree char *text = msk_step_text(step);

    g_assert_cmpstr(text, ==, wanted);
}

static void
test_plans(void)
{
    static const struct {
        const MskMobility *mobility;
        MskDrainMethod wanted;
        unsigned fallbacks;
        bool is_running;
        unsigned kept; /* of the fallbacks */
        const char *text;
    } cases[] = {
        {&plain, LIVE, OR(STOP), true, 0, "a: will be migrated"},
        {&plain, COLD, OR(STOP), true, 0, "a: will be shut down and cold-migrated"},
        {&plain, COLD, 0, false, 0, "a: is off, and will be moved"},
        {&plain, LEAVE, 0, false, 0, "a: stays: it is off"},
        {&sev, LIVE, 0, true, 0, "a: cannot move: SEV"},
        {&sev, LIVE, OR(STOP), true, OR(STOP), "a: will be shut down: SEV"},
        {&sev, LIVE, OR(COLD) | OR(STOP), true, OR(COLD),
         "a: will be shut down and cold-migrated: SEV"},
        {&share, LIVE, OR(COLD), true, 0, "a: cannot move: share"},
        {&share, LIVE, OR(COLD) | OR(STOP), true, OR(COLD) | OR(STOP),
         "a: will be shut down: share"},
        {&share, COLD, OR(STOP), false, OR(STOP), "a: stays: share; it is off"},
        {&paused, STOP, 0, true, 0, "a: cannot be shut down: paused"},
        {&paused, LIVE, OR(STOP) | OR(LEAVE), true, OR(STOP) | OR(LEAVE),
         "a: stays: paused; it goes on running there, and is not protected during the maintenance"},
        {&gpu, LIVE, 0, true, 0, "a: will be migrated: this may fail, as GPU"},
        {&gpu, LIVE, OR(COLD) | OR(STOP), true, OR(COLD) | OR(STOP),
         "a: will be migrated: this may fail, as GPU; it is then cold-migrated, or else shut down"},
        {&gpu, LIVE, OR(LEAVE), true, OR(LEAVE),
         "a: will be migrated: this may fail, as GPU; it is then left on the host"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(MskWork) work = new_drain();
        MskWorkStep *step = work->steps->pdata[0];

        g_test_message("%s", cases[i].text);
        step->fallbacks = cases[i].fallbacks;
        msk_step_choose_method(step, cases[i].wanted, cases[i].is_running, cases[i].mobility);
        msk_step_limit_fallbacks(step);
        check_text(step, cases[i].text);
        g_assert_cmpuint(step->fallbacks, ==, cases[i].kept);
    }
}

static void
test_fallbacks(void)
{
    g_autoptr(MskWork) work = new_drain();
    MskWorkStep *step = work->steps->pdata[0];

    step->fallbacks = OR(COLD) | OR(STOP);
    msk_step_choose_method(step, LIVE, true, &plain);
    g_assert_false(msk_step_fall_back(step, "no plan has warned of it"));

    msk_step_choose_method(step, LIVE, true, &gpu);
    g_assert_true(msk_step_fall_back(step, "PCI"));
    msk_step_choose_method(step, LIVE, true, &gpu);
    g_assert_cmpint(step->action, ==, MSK_STEP_COLD_MIGRATE);
    g_assert_true(msk_step_fall_back(step, "No valid host"));
    msk_step_choose_method(step, LIVE, true, &gpu);
    check_text(step, "a: will be shut down: its cold migration has failed: No valid host");
    g_assert_false(msk_step_fall_back(step, "its guest ignores it"));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/step_method/the_plan_shows_all_that_can_happen", test_plans);
    g_test_add_func("/step_method/a_doubtful_move_falls_back_in_order", test_fallbacks);
    return g_test_run();
}
