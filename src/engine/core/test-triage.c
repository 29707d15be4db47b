/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/triage.h"

#include <string.h>

#define U "c5463cf8-a348-4ad5-bfd0-e29f90929277"

#define VM(event, detail)                                                                          \
    "{\"event\": \"" event "\", \"vir_domain_event\": \"" detail "\", \"instance_uuid\": \"" U "\"}"

static const struct {
    const char *type;
    const char *payload;
    bool segment_disabled;
    const char
        *result; /* "down", "impaired", "host", or a status with "+" when the row gets a message */
} cases[] = {
    {"VM", VM("LIFECYCLE", "STOPPED_FAILED"), false, "down"},
    {"VM", VM("LIFECYCLE", "STOPPED_CRASHED"), false, "down"},
    {"VM", VM("LIFECYCLE", "CRASHED_PANICKED"), false, "down"},
    {"VM", VM("LIFECYCLE", "CRASHED_PAUSED"), false, "down"},
    {"VM", VM("QEMU_GUEST_AGENT_ERROR", "STOPPED_FAILED"), false, "impaired"},
    {"VM", VM("IO_ERROR", "IO_ERROR_REPORT"), false, "impaired"},
    {"VM", VM("LIFECYCLE", "STOPPED_FAILED"), true, "ignored+"},
    {"VM", VM("LIFECYCLE", "STOPPED_DESTROYED"), false, "ignored"},
    {"VM", VM("LIFECYCLE", "STOPPED_SHUTDOWN"), false, "ignored"},
    {"VM", VM("LIFECYCLE", "IO_ERROR_REPORT"), false, "ignored"},
    {"VM", VM("lifecycle", "STOPPED_FAILED"), false, "ignored"},
    {"VM", VM("REBOOT", "UNKNOWN"), false, "ignored"},
    {"VM", "{\"event\": \"LIFECYCLE\", \"vir_domain_event\": \"STOPPED_FAILED\"}", false,
     "ignored"},
    {"VM",
     "{\"event\": \"LIFECYCLE\", \"vir_domain_event\": \"STOPPED_FAILED\", \"instance_uuid\": 7}",
     false, "ignored"},
    {"VM", "{\"event\": 1, \"vir_domain_event\": []}", false, "ignored"},
    {"VM", "[]", false, "ignored"},
    {"VM", "{", false, "ignored"},
    {"VM", "", false, "ignored"},
    {"COMPUTE_HOST", "{\"event\": \"STARTED\", \"host_status\": \"NORMAL\"}", false, "finished"},
    {"COMPUTE_HOST", "{\"event\": \"started\", \"host_status\": \"normal\"}", false, "finished"},
    {"COMPUTE_HOST", "{\"event\": \"STOPPED\", \"host_status\": \"NORMAL\"}", false, "host"},
    {"COMPUTE_HOST", "{\"event\": \"STOPPED\", \"host_status\": \"UNKNOWN\"}", false, "ignored+"},
    {"COMPUTE_HOST", "{\"event\": \"STARTED\", \"host_status\": \"UNKNOWN\"}", false, "ignored"},
    {"COMPUTE_HOST", "{\"event\": \"STOPPED\"}", false, "ignored"},
    {"COMPUTE_HOST", "{\"event\": \"DANCED\", \"host_status\": \"NORMAL\"}", false, "ignored"},
    {"COMPUTE_HOST", "{\"host_status\": \"NORMAL\"}", false, "ignored"},
    {"PROCESS", "{\"event\": \"STARTED\", \"process_name\": \"nova-compute\"}", false, "finished"},
    {"PROCESS", "{\"event\": \"stopped\", \"process_name\": \"nova-compute\"}", false, "error+"},
    {"PROCESS", "{\"process_name\": \"nova-compute\"}", false, "ignored"},
    {"PROCESS", "{\"event\": \"STARTED\"}", true, "ignored+"},
    {"vm", VM("LIFECYCLE", "STOPPED_FAILED"), false, "ignored"},
};

static char *
describe(const MskTriage *triage)
{
    if (triage->kind == MSK_TRIAGE_RECOVER_INSTANCE) {
        g_assert_cmpstr(triage->instance_uuid, ==, U);
        return g_strdup(triage->notice == MSK_NOTICE_CRASHED ||
                                triage->notice == MSK_NOTICE_PANICKED
                            ? "down"
                            : "impaired");
    }
    if (triage->kind == MSK_TRIAGE_RECOVER_HOST) {
        return g_strdup("host");
    }
    g_assert_nonnull(triage->reason);
    g_assert_cmpstr(triage->instance_uuid, ==, triage->notice == MSK_NOTICE_STOPPED ? U : NULL);
    return g_strconcat(msk_notification_status_name(triage->status),
                       triage->message != NULL ? "+" : "", NULL);
}

static void
test_triage(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *type = g_strdup(cases[i].type);
        g_autofree char *payload = g_strdup(cases[i].payload);
        MskNotification notification = {.type = type, .payload = payload};
        g_auto(MskTriage) triage =
            msk_notification_triage(&notification, !cases[i].segment_disabled, false);
        g_autofree char *result = describe(&triage);

        g_test_message("%s %s", type, payload);
        g_assert_cmpstr(result, ==, cases[i].result);
    }
}

static void
test_in_a_cloud(void)
{
    static const struct {
        const char *type;
        const char *payload;
        MskTriageKind kind;
    } rows[] = {
        {"COMPUTE_HOST", "{\"event\": \"STOPPED\", \"host_status\": \"NORMAL\"}",
         MSK_TRIAGE_RECOVER_HOST},
        {"COMPUTE_HOST", "{\"event\": \"STOPPED\", \"host_status\": \"UNKNOWN\"}", MSK_TRIAGE_END},
        {"PROCESS", "{\"event\": \"STOPPED\", \"process_name\": \"nova-compute\"}",
         MSK_TRIAGE_RECOVER_PROCESS},
        {"PROCESS", "{\"event\": \"stopped\", \"process_name\": \"/usr/bin/nova-compute\"}",
         MSK_TRIAGE_RECOVER_PROCESS},
        {"PROCESS", "{\"event\": \"STOPPED\", \"process_name\": \"nova-compute.service\"}",
         MSK_TRIAGE_RECOVER_PROCESS},
        {"PROCESS", "{\"event\": \"STOPPED\", \"process_name\": \"sshd\"}", MSK_TRIAGE_END},
        {"PROCESS", "{\"event\": \"STOPPED\"}", MSK_TRIAGE_END},
        {"PROCESS", "{\"event\": \"STARTED\", \"process_name\": \"nova-compute\"}", MSK_TRIAGE_END},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *type = g_strdup(rows[i].type);
        g_autofree char *payload = g_strdup(rows[i].payload);
        MskNotification notification = {.type = type, .payload = payload};
        g_auto(MskTriage) triage = msk_notification_triage(&notification, true, true);

        g_assert_cmpint(triage.kind, ==, rows[i].kind);
    }
}

static void
test_what_is_said_about_the_host(void)
{
    static const struct {
        const char *payload;
        MskHostReport report;
        MskProofKind proof;
    } rows[] = {
        {"{\"event\": \"STOPPED\", \"host_status\": \"NORMAL\"}", MSK_REPORT_FAILED,
         MSK_PROOF_NONE},
        {"{\"event\": \"STOPPED\", \"host_status\": \"NORMAL\", \"fenced\": true}",
         MSK_REPORT_FAILED, MSK_PROOF_UNSPECIFIED},
        {"{\"event\": \"STOPPED\", \"host_status\": \"UNKNOWN\", \"fenced\": true}",
         MSK_REPORT_UNCONFIRMED, MSK_PROOF_NONE},
        {"{\"event\": \"STARTED\", \"host_status\": \"NORMAL\"}", MSK_REPORT_ALIVE, MSK_PROOF_NONE},
        {"{\"event\": \"STARTED\", \"host_status\": \"UNKNOWN\"}", MSK_REPORT_NONE, MSK_PROOF_NONE},
        {"{\"event\": \"STOPPED\"}", MSK_REPORT_NONE, MSK_PROOF_NONE},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        char type[] = "COMPUTE_HOST";
        g_autofree char *payload = g_strdup(rows[i].payload);
        MskNotification notification = {.meta.created_at_us = G_USEC_PER_SEC,
                                        .type = type,
                                        .payload = payload,
                                        .generated_time_us = G_USEC_PER_SEC};
        g_auto(MskTriage) triage = msk_notification_triage(&notification, true, true);

        g_test_message("%s", payload);
        g_assert_cmpint(triage.host_report, ==, rows[i].report);
        g_assert_cmpint(triage.proof.kind, ==, rows[i].proof);
    }
}

/* The database cuts both times to whole seconds, and the host's last answer keeps its fraction. */
static void
test_a_proof_is_not_older_than_an_answer_in_its_second(void)
{
    char type[] = "COMPUTE_HOST";
    char payload[] = "{\"event\": \"STOPPED\", \"host_status\": \"NORMAL\", \"fenced\": true}";
    MskNotification notification = {.meta.created_at_us = INT64_C(7) * G_USEC_PER_SEC,
                                    .type = type,
                                    .payload = payload,
                                    .generated_time_us = INT64_C(7) * G_USEC_PER_SEC};
    g_auto(MskTriage) triage = msk_notification_triage(&notification, true, true);

    g_assert_cmpint(triage.proof.when_us, ==, INT64_C(8) * G_USEC_PER_SEC - 1);
}

static void
test_message_of_a_disabled_segment(void)
{
    MskNotification notification = {0};
    g_auto(MskTriage) triage = msk_notification_triage(&notification, false, false);

    g_assert_cmpstr(triage.message, ==,
                    "Recovery abo"
                    "art: the segment HA is disabled.");
}

static void
test_end_status(void)
{
    for (int64_t attempt = 1; attempt <= 3; attempt++) {
        g_assert_cmpint(msk_notification_end_status(MSK_NOTIFICATION_FINISHED, attempt), ==,
                        MSK_NOTIFICATION_FINISHED);
        g_assert_cmpint(msk_notification_end_status(MSK_NOTIFICATION_IGNORED, attempt), ==,
                        MSK_NOTIFICATION_IGNORED);
        g_assert_cmpint(msk_notification_end_status(MSK_NOTIFICATION_ERROR, attempt), ==,
                        attempt == 1 ? MSK_NOTIFICATION_ERROR : MSK_NOTIFICATION_FAILED);
    }
}

static void
test_is_of_instance(void)
{
    static const struct {
        const char *type;
        const char *payload;
        bool same;
    } rows[] = {
        {"VM", VM("IO_ERROR", "IO_ERROR_REPORT"), true},
        {"PROCESS", VM("IO_ERROR", "IO_ERROR_REPORT"), false},
        {"VM", "{\"instance_uuid\": \"another\"}", false},
        {"VM", "{\"instance_uuid\": null}", false},
        {"VM", "{}", false},
        {"VM", "{", false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *type = g_strdup(rows[i].type);
        g_autofree char *payload = g_strdup(rows[i].payload);
        MskNotification notification = {.type = type, .payload = payload};

        g_autofree char *instance = msk_notification_instance(&notification);

        g_assert_cmpint(g_strcmp0(instance, U) == 0, ==, rows[i].same);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/triage/triage", test_triage);
    g_test_add_func("/triage/in_a_cloud", test_in_a_cloud);
    g_test_add_func("/triage/message_of_a_disabled_segment", test_message_of_a_disabled_segment);
    g_test_add_func("/triage/end_status", test_end_status);
    g_test_add_func("/triage/is_of_instance", test_is_of_instance);

    g_test_add_func("/triage/host_report", test_what_is_said_about_the_host);
    g_test_add_func("/triage/proof_in_the_same_second",
                    test_a_proof_is_not_older_than_an_answer_in_its_second);
    return g_test_run();
}
