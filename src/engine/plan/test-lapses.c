/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/lapses.h"

static MskTarget *
add_host(MskSurvey *survey, const char *name, const char *segment)
{
    MskTarget *host = msk_survey_host(survey, name);

    host->segment_name = g_strdup(segment);
    return host;
}

static void
add_finding(GPtrArray *findings, MskLapse lapse, const char *host, const char *segment)
{
    MskFinding *finding = g_new0(MskFinding, 1);

    *finding = (MskFinding){.lapse = lapse, .host = g_strdup(host), .segment = g_strdup(segment)};
    g_ptr_array_add(findings, finding);
}

static void
test_which_hosts_a_finding_concerns(void)
{
    static const struct {
        const char *host; /* these two are nullable */
        const char *segment;
        bool concerns[3];
    } rows[] = {
        {"a1", "a", {true, false, false}},
        {NULL, "a", {true, true, false}},
        {NULL, NULL, {true, true, true}},
        {"unknown", NULL, {false, false, false}},
    };
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    const MskTarget *hosts[] = {add_host(survey, "a1", "a"), add_host(survey, "a2", "a"),
                                add_host(survey, "b1", "b")};

    /* One survey for all rows, as each call has to forget the findings of the last. */
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(GPtrArray) findings = msk_findings_new();

        g_test_message("row %zu", i);
        add_finding(findings, MSK_LAPSE_NO_FENCING, rows[i].host, rows[i].segment);
        msk_survey_apply_findings(survey, findings);
        for (size_t k = 0; k < G_N_ELEMENTS(hosts); k++) {
            g_assert_cmpint(hosts[k]->lapse, ==,
                            rows[i].concerns[k] ? MSK_REASON_NOT_FENCEABLE : MSK_REASON_NONE);
        }
    }
}

typedef enum { LIVES, AT_GATES, EVACUATING } Stage;

static void
test_the_gravest_lapse_counts(void)
{
    static const struct {
        Stage stage;
        MskReason hold;
        MskLapse lapses[2];
        MskReason of_failure;
        MskReason of_crash;
    } rows[] = {
        {LIVES, MSK_REASON_NONE, {MSK_LAPSE_NONE}, MSK_REASON_NONE, MSK_REASON_NONE},
        {LIVES, MSK_REASON_PAUSED, {MSK_LAPSE_HELD}, MSK_REASON_PAUSED, MSK_REASON_NONE},
        {LIVES,
         MSK_REASON_NO_ENGINE,
         {MSK_LAPSE_CRASH_UNSEEN},
         MSK_REASON_NO_ENGINE,
         MSK_REASON_NO_ENGINE},
        {LIVES,
         MSK_REASON_NONE,
         {MSK_LAPSE_CRASH_UNSEEN},
         MSK_REASON_NONE,
         MSK_REASON_CRASH_UNSEEN},
        {LIVES,
         MSK_REASON_NONE,
         {MSK_LAPSE_NO_RECOVERY},
         MSK_REASON_NO_RECOVERY,
         MSK_REASON_NO_RECOVERY},
        {LIVES,
         MSK_REASON_DRY_RUN,
         {MSK_LAPSE_FAILURE_UNSEEN, MSK_LAPSE_NO_FENCING},
         MSK_REASON_FAILURE_UNSEEN,
         MSK_REASON_NONE},
        {AT_GATES,
         MSK_REASON_NONE,
         {MSK_LAPSE_FAILURE_UNSEEN, MSK_LAPSE_NO_FENCING},
         MSK_REASON_NOT_FENCEABLE,
         MSK_REASON_NONE},
        {EVACUATING,
         MSK_REASON_NONE,
         {MSK_LAPSE_FAILURE_UNSEEN, MSK_LAPSE_NO_FENCING},
         MSK_REASON_NONE,
         MSK_REASON_NONE},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
        g_autoptr(GPtrArray) findings = msk_findings_new();
        MskTarget *host = add_host(survey, "a1", "a");

        g_test_message("row %zu", i);
        host->is_dead = rows[i].stage != LIVES;
        host->is_at_gates = rows[i].stage == AT_GATES;
        host->hold = rows[i].hold;
        add_finding(findings, rows[i].lapses[0], "a1", "a");
        add_finding(findings, rows[i].lapses[1], NULL, NULL);
        msk_survey_apply_findings(survey, findings);
        g_assert_cmpint(host->lapse, ==, rows[i].of_failure);
        g_assert_cmpint(host->restart_lapse, ==, rows[i].of_crash);
    }
}

static void
test_what_a_lapse_makes_of_a_verdict(void)
{
    static const struct {
        MskFate fate;
        MskReason reason;
        MskReason lapse;
        MskReason then;
    } rows[] = {
        {MSK_FATE_RECOVERED, MSK_REASON_NONE, MSK_REASON_PAUSED, MSK_REASON_PAUSED},
        {MSK_FATE_UNCERTAIN, MSK_REASON_NUMA, MSK_REASON_PAUSED, MSK_REASON_PAUSED},
        {MSK_FATE_UNCERTAIN, MSK_REASON_NO_ROOM, MSK_REASON_PAUSED, MSK_REASON_NO_ROOM},
        {MSK_FATE_STAYS, MSK_REASON_VTPM, MSK_REASON_NO_ENGINE, MSK_REASON_VTPM},
        {MSK_FATE_STAYS, MSK_REASON_VTPM, MSK_REASON_SEGMENT_DISABLED, MSK_REASON_SEGMENT_DISABLED},
        {MSK_FATE_STAYS, MSK_REASON_EXCLUDED_FLAVOR, MSK_REASON_SEGMENT_DISABLED,
         MSK_REASON_EXCLUDED_FLAVOR},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskTarget host = {.lapse = rows[i].lapse};
        MskVerdict verdict = {.source = &host, .fate = rows[i].fate, .reason = rows[i].reason};

        g_test_message("row %zu", i);
        msk_verdict_apply_lapse(&verdict);
        g_assert_cmpint(verdict.fate, ==, MSK_FATE_STAYS);
        g_assert_cmpint(verdict.reason, ==, rows[i].then);
    }
}

static void
test_a_recovery_sees_no_lapse(void)
{
    MskInstance instance = {.uuid = "i", .should_run = true};
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    MskTarget *source = add_host(survey, "a1", "a");
    MskTarget *target = add_host(survey, "a2", "a");

    source->obstacle = MSK_REASON_NONE;
    source->ways[0] = MSK_WAY_ANY_HOST;
    source->is_failed = target->is_usable = target->is_room_known = true;
    source->lapse = target->lapse = MSK_REASON_NO_RECOVERY;
    source->instances = g_ptr_array_new();
    g_ptr_array_add(source->instances, &instance);
    g_autoptr(GArray) verdicts = msk_survey_plan(survey);

    g_assert_cmpint(g_array_index(verdicts, MskVerdict, 0).fate, ==, MSK_FATE_RECOVERED);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/lapses/concerns", test_which_hosts_a_finding_concerns);
    g_test_add_func("/lapses/gravest", test_the_gravest_lapse_counts);
    g_test_add_func("/lapses/verdict", test_what_a_lapse_makes_of_a_verdict);
    g_test_add_func("/lapses/recovery", test_a_recovery_sees_no_lapse);
    return g_test_run();
}
