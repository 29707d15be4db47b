/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/crm_mon.h"

#include "base/error.h"

#include <string.h>

#define NODE(name, online, unclean, pending, expected, type)                                       \
    "<node name=\"" name "\" id=\"1\" online=\"" online                                            \
    "\" standby=\"true\" maintenance=\"true\" "                                                    \
    "pending=\"" pending "\" unclean=\"" unclean "\" expected_up=\"" expected "\" type=\"" type    \
    "\"/>"
#define FENCED(host, action, status, time)                                                         \
    "<fence_event action=\"" action "\" target=\"" host "\" status=\"" status                      \
    "\" client=\"c\" origin=\"o\" completed=\"" time "\"/>"
#define HEAD                                                                                       \
    "<pacemaker-result api-version=\"2.25\" request=\"crm_mon\"><summary>"                         \
    "<current_dc present=\"true\" with_quorum=\"true\"/>"                                          \
    "<cluster_options stonith-enabled=\"true\" maintenance-mode=\"true\"/></summary><nodes>"
#define TAIL "<status code=\"0\" message=\"OK\"/></pacemaker-result>"

static const char answer[] = HEAD NODE("up", "true", "false", "false", "true", "member")
    NODE("joins", "true", "false", "true", "false",
         "member") NODE("to-be-fenced", "true", "true", "false", "true",
                        "member") NODE("dead", "false", "true", "false", "true", "member")
        NODE("stopped", "false", "false", "false", "false",
             "member") NODE("far", "true", "false", "false", "true", "remote")
            NODE("pinged", "true", "false", "false", "true",
                 "ping") "</nodes><resources><resource id=\"r\"><node name=\"up\" id=\"1\" "
                         "cached=\"true\"/></resource>"
                         "</resources><node_attributes><node name=\"far\"><attribute "
                         "name=\"a\" value=\"b\"/><attribute name=\"masakari-hostmonitor\" "
                         "value=\"running\"/></node><node name=\"nobody\"><attribute "
                         "name=\"masakari-hostmonitor\" value=\"x\"/></node></node_attributes>"
                         "<fence_history>" FENCED("DEAD", "off", "success", "2026-12-19 19:31:09Z")
                             FENCED("dead", "reboot", "success", "2026-12-19 21:31:10.5 +02:00")
                                 FENCED("dead", "off", "failed", "2026-12-19 19:40:00Z")
                                     FENCED("up", "on", "success", "2026-12-19 19:40:00Z")
                                         FENCED("gone", "off", "success",
                                                "2026-12-19 19:40:00Z") "</fence_history>" TAIL;

static void
test_hosts(void)
{
    static const struct {
        const char *name;
        MskNodeCondition condition;
        bool is_remote;
        bool left_in_order;
        MskProofKind fencing;
        int64_t fenced_us;
    } rows[] = {
        {"up", MSK_NODE_UP, false, false, MSK_PROOF_NONE, 0},
        {"joins", MSK_NODE_UNKNOWN, false, false, MSK_PROOF_NONE, 0},
        {"to-be-fenced", MSK_NODE_UNKNOWN, false, false, MSK_PROOF_NONE, 0},
        {"dead", MSK_NODE_DOWN, false, false, MSK_PROOF_REBOOTED, 1797708670500000},
        {"stopped", MSK_NODE_DOWN, false, true, MSK_PROOF_NONE, 0},
        {"far", MSK_NODE_UP, true, false, MSK_PROOF_NONE, 0},
    };
    g_autoptr(GError) error = NULL;
    g_autoptr(MskClusterState) state = msk_crm_mon_parse(answer, strlen(answer), &error);

    g_assert_no_error(error);
    g_assert_true(state->is_quorate);
    g_assert_true(state->can_fence);
    g_assert_true(state->in_maintenance);
    g_assert_cmpuint(state->hosts->len, ==, G_N_ELEMENTS(rows));
    for (unsigned i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        g_test_message("%s", rows[i].name);
        g_assert_cmpstr(host->name, ==, rows[i].name);
        g_assert_cmpint(host->condition, ==, rows[i].condition);
        g_assert_cmpint(host->is_remote, ==, rows[i].is_remote);
        g_assert_cmpint(host->left_in_order, ==, rows[i].left_in_order);
        g_assert_cmpint(host->fencing.kind, ==, rows[i].fencing);
        g_assert_cmpint(host->fencing.when_us, ==, rows[i].fenced_us);
        g_assert_cmpstr(host->note, ==, rows[i].is_remote ? "running" : NULL);
    }
}

/* Recorded from Debian 13 after its Pacemaker had fenced h2. */
static const char answer_3_0[] =
    "<pacemaker-result api-version=\"2.38\" request=\"crm_mon --output-as=xml\">\n"
    "<summary><current_dc present=\"true\" version=\"3.0.0-3.0.0\" name=\"h1\" id=\"1\" "
    "with_quorum=\"true\" mixed_version=\"false\"/><cluster_options stonith-enabled=\"true\" "
    "symmetric-cluster=\"true\" no-quorum-policy=\"stop\" maintenance-mode=\"false\" "
    "stop-all-resources=\"false\" stonith-timeout-ms=\"60000\" priority-fencing-delay-ms=\"0\"/>"
    "</summary><nodes>"
    "<node name=\"h1\" id=\"1\" online=\"true\" standby=\"false\" standby_onfail=\"false\" "
    "maintenance=\"false\" pending=\"false\" unclean=\"false\" health=\"green\" "
    "feature_set=\"3.20.0\" shutdown=\"false\" expected_up=\"true\" is_dc=\"true\" "
    "resources_running=\"1\" type=\"member\"/>"
    "<node name=\"h2\" id=\"2\" online=\"false\" standby=\"false\" standby_onfail=\"false\" "
    "maintenance=\"false\" pending=\"false\" unclean=\"false\" health=\"green\" "
    "shutdown=\"false\" expected_up=\"false\" is_dc=\"false\" resources_running=\"0\" "
    "type=\"member\"/></nodes>"
    "<resources><resource id=\"power\" resource_agent=\"stonith:fence_dummy\" role=\"Started\" "
    "active=\"true\" orphaned=\"false\" blocked=\"false\" maintenance=\"false\" "
    "managed=\"true\" failed=\"false\" failure_ignored=\"false\" nodes_running_on=\"1\">"
    "<node name=\"h1\" id=\"1\" cached=\"true\"/></resource></resources><fence_history>"
    "<fence_event action=\"off\" target=\"h2\" client=\"pacemaker-controld.39\" origin=\"h1\" "
    "status=\"success\" delegate=\"h1\" completed=\"2026-12-23 17:16:49.148854Z\"/>"
    "</fence_history><status code=\"0\" message=\"OK\"/></pacemaker-result>";

static void
test_pacemaker_3(void)
{
    g_autoptr(MskClusterState) state = msk_crm_mon_parse(answer_3_0, strlen(answer_3_0), NULL);
    const MskClusterHost *host;

    g_assert_nonnull(state);
    g_assert_true(state->is_quorate && state->can_fence);
    g_assert_cmpuint(state->hosts->len, ==, 2);
    g_assert_cmpint(msk_cluster_state_host(state, "h1")->condition, ==, MSK_NODE_UP);
    host = msk_cluster_state_host(state, "h2");
    g_assert_cmpint(host->condition, ==, MSK_NODE_DOWN);
    g_assert_cmpstr(host->id, ==, "2");
    g_assert_cmpint(host->fencing.kind, ==, MSK_PROOF_POWERED_OFF);
    g_assert_cmpint(host->fencing.when_us, ==, 1798046209148854);
}

/* What the CIB says of remote nodes counts; 3.0 has points in time there. */
static void
test_remotes(void)
{
    static const struct {
        const char *name;
        const char *online;
        const char *unclean;
        const char *in_ccm;
        const char *op_status; /* of the last start of its connection */
        MskNodeCondition condition;
        bool left_in_order;
    } rows[] = {
        {"connected", "true", "false", "true", "0", MSK_NODE_UP, false},
        {"connected, 3.0", "true", "false", "0", "0", MSK_NODE_UP, false},
        {"connected, a time", "true", "false", "1766508600", "0", MSK_NODE_UP, false},
        {"fenced, and connecting is tried again", "true", "false", "false", "-1", MSK_NODE_UNKNOWN,
         false},
        {"the same, 3.0", "true", "false", "0", "-1", MSK_NODE_UNKNOWN, false},
        {"another host takes the connection over", "false", "false", "true", "-1", MSK_NODE_UNKNOWN,
         false},
        {"about to be fenced", "false", "true", "true", "0", MSK_NODE_DOWN, false},
        {"gone", "false", "false", "false", "0", MSK_NODE_DOWN, true},
        {"gone, 3.0", "false", "false", "0", "0", MSK_NODE_DOWN, true},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *text = g_strdup_printf(
            "<crm_mon><nodes><node name=\"r1\" id=\"r1\" online=\"%s\" unclean=\"%s\" "
            "pending=\"false\" expected_up=\"false\" type=\"remote\"/></nodes><resources>"
            "<resource id=\"r1\" resource_agent=\"ocf:pacemaker:remote\" role=\"Stopped\" "
            "target_role=\"%s\"/></resources></crm_mon>",
            rows[i].online, rows[i].unclean, i % 2 ? "Stopped" : "Started");
        g_autofree char *nodes = g_strdup_printf(
            "<xpath-query><node_state id=\"1\" uname=\"h1\" in_ccm=\"true\"/><lrm_rsc_op "
            "operation=\"start\" operation_key=\"r1_start_0\" op-status=\"%s\"/><node_state "
            "remote_node=\"true\" id=\"r1\" uname=\"r1\" in_ccm=\"%s\"/></xpath-query>",
            rows[i].op_status, rows[i].in_ccm);
        g_autoptr(MskClusterState) state = msk_crm_mon_parse(text, strlen(text), NULL);
        const MskClusterHost *host = g_ptr_array_index(state->hosts, 0);

        g_test_message("%s", rows[i].name);
        g_assert_true(msk_crm_mon_settle_remotes(state, nodes, strlen(nodes), NULL));
        g_assert_cmpint(host->condition, ==, rows[i].condition);
        g_assert_cmpint(host->left_in_order, ==, rows[i].left_in_order);
        g_assert_cmpint(host->is_disabled, ==, i % 2);
        g_assert_false(msk_crm_mon_settle_remotes(state, nodes, strlen(nodes) - 1, NULL));
    }
}

static void
test_pending_connection(void)
{
    static const char text[] =
        "<crm_mon><nodes><node name='r1' online='true' type='remote'/>"
        "<node name='r2' online='true' type='remote'/></nodes><node_history><node name='h1'>"
        "<resource_history id='r1'><operation_history call='-1' task='start'/></resource_history>"
        "<resource_history id='r2'><operation_history call='4' task='start'/>"
        "<operation_history call='-1' task='monitor'/></resource_history>"
        "</node></node_history></crm_mon>";
    g_autoptr(MskClusterState) state = msk_crm_mon_parse(text, strlen(text), NULL);

    g_assert_cmpint(msk_cluster_state_host(state, "r1")->condition, ==, MSK_NODE_UNKNOWN);
    g_assert_cmpint(msk_cluster_state_host(state, "r2")->condition, ==, MSK_NODE_UP);
}

/* Pacemaker was stopped on h1, and Corosync still has it. */
static void
test_members(void)
{
    static const char text[] = "<crm_mon><nodes>"
                               "<node name=\"h1\" id=\"1\" online=\"false\" type=\"member\"/>"
                               "<node name=\"h2\" id=\"2\" online=\"false\" type=\"member\"/>"
                               "<node name=\"h3\" id=\"3\" online=\"true\" type=\"member\"/>"
                               "</nodes></crm_mon>";
    static const char nodes[] = "<xpath-query><node_state uname=\"h1\" in_ccm=\"true\"/>"
                                "<node_state uname=\"h2\" in_ccm=\"false\"/>"
                                "<node_state uname=\"h3\" in_ccm=\"true\"/></xpath-query>";
    static const MskNodeCondition expected[] = {MSK_NODE_UNKNOWN, MSK_NODE_DOWN, MSK_NODE_UP};
    g_autoptr(MskClusterState) state = msk_crm_mon_parse(text, strlen(text), NULL);

    g_assert_true(msk_crm_mon_settle_remotes(state, nodes, strlen(nodes), NULL));
    for (unsigned i = 0; i < G_N_ELEMENTS(expected); i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        g_assert_cmpint(host->condition, ==, expected[i]);
        g_assert_cmpint(host->is_member, ==, i == 0);
    }
}

static void
test_unseen(void)
{
    static const char text[] = "<crm_mon><nodes>"
                               "<node name='left' online='false' type='member'/>"
                               "<node name='up' online='true' type='member'/>"
                               "<node name='remote-left' online='false' type='remote'/>"
                               "<node name='disabled' online='false' type='remote'/>"
                               "<node name='unseen' online='false' type='member'/>"
                               "<node name='unseen-with-attribute' online='false' type='member'/>"
                               "<node name='unseen-remote' online='false' type='remote'/></nodes>"
                               "<resource id='disabled' target_role='Stopped'/></crm_mon>";
    static const char nodes[] = "<xpath-query><node_state uname='left' in_ccm='0'/><node_state/>"
                                "<node_state uname='remote-left' in_ccm='false' node_fenced='0'/>"
                                "<node_state uname='unseen-with-attribute'/>"
                                "<node_state uname='unseen-remote' in_ccm='false'/></xpath-query>";
    g_autoptr(MskClusterState) state = msk_crm_mon_parse(text, strlen(text), NULL);

    g_assert_true(msk_crm_mon_find_unseen(state, nodes, strlen(nodes), NULL));
    for (unsigned i = 0; i < state->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        g_test_message("%s", host->name);
        g_assert_cmpint(host->is_unseen, ==, g_str_has_prefix(host->name, "unseen"));
    }
    g_assert_false(msk_crm_mon_find_unseen(state, nodes, strlen(nodes) - 1, NULL));
}

static void
test_failures(void)
{
    static const struct {
        const char *text;
        MskErrorCode code;
        const char *part; /* of the message */
    } rows[] = {
        {"", MSK_ERROR_INVALID, "its size is 0 bytes"},
        {"Error: cluster is not available\n", MSK_ERROR_INVALID, "line 1"},
        {HEAD NODE("up", "true", "false", "false", "true", "member"), MSK_ERROR_INVALID,
         "cut short in line 1"},
        {"<cib epoch=\"1\"><configuration/></cib>", MSK_ERROR_INVALID, "it begins with <cib>"},
        {"<!DOCTYPE pacemaker-result [<!ENTITY a \"b\">]><pacemaker-result/>", MSK_ERROR_INVALID,
         "<!DOCTYPE>"},
        {"<pacemaker-result><status code=\"102\" message=\"Not connected\"/></pacemaker-result>",
         MSK_ERROR_UNAVAILABLE, "crm_mon: Not connected"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(GError) error = NULL;
        g_autoptr(MskClusterState) state =
            msk_crm_mon_parse(rows[i].text, strlen(rows[i].text), &error);

        g_test_message("%s", rows[i].text);
        g_assert_null(state);
        g_assert_error(error, MSK_ERROR, (int) rows[i].code);
        g_test_message("%s", error->message);
        g_assert_nonnull(strstr(error->message, rows[i].part));
    }
}

/* Every version that leaves something out, and no DC yet: nothing is quorate, nobody is dead. */
static void
test_little(void)
{
    static const char text[] = "<crm_mon version=\"2.0\"><summary><current_dc present=\"false\"/>"
                               "</summary><nodes/></crm_mon>";
    g_autoptr(GError) error = NULL;
    g_autoptr(MskClusterState) state = msk_crm_mon_parse(text, strlen(text), &error);

    g_assert_no_error(error);
    g_assert_false(state->is_quorate);
    g_assert_cmpuint(state->hosts->len, ==, 0);
}

static void
test_many_hosts(void)
{
    g_autoptr(GString) text = g_string_new(HEAD);
    g_autoptr(MskClusterState) state = NULL;

    for (unsigned i = 0; i < 5000; i++) {
        g_string_append_printf(text, "<node name=\"host-%u\" online=\"%s\" type=\"member\"/>\n", i,
                               i % 2 ? "true" : "0");
    }
    g_string_append(text, "</nodes>" TAIL);
    state = msk_crm_mon_parse(text->str, text->len, NULL);
    g_assert_cmpuint(state->hosts->len, ==, 5000);
}

static void
test_a_confirmation_and_a_pending_fencing(void)
{
    static const char text[] =
        "<pacemaker-result><summary><cluster_options fencing-enabled='true'/></summary>"
        "<nodes><node name='h3' online='false' type='member'/></nodes><fence_history>"
        "<fence_event action='reboot' target='h3' status='pending'/>"
        "<fence_event action='off' target='h3' status='success' delegate='a human' "
        "completed='2026-12-19 19:31:09Z'/></fence_history></pacemaker-result>";
    g_autoptr(MskClusterState) state = msk_crm_mon_parse(text, strlen(text), NULL);
    const MskClusterHost *host = msk_cluster_state_host(state, "h3");

    g_assert_true(state->can_fence);
    g_assert_true(host->is_being_fenced);
    g_assert_cmpint(host->fencing.kind, ==, MSK_PROOF_CONFIRMED);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/crm_mon/hosts", test_hosts);
    g_test_add_func("/crm_mon/pacemaker_3", test_pacemaker_3);
    g_test_add_func("/crm_mon/remote_nodes", test_remotes);
    g_test_add_func("/crm_mon/members_without_pacemaker", test_members);
    g_test_add_func("/crm_mon/unseen_hosts", test_unseen);
    g_test_add_func("/crm_mon/what_cannot_be_used", test_failures);
    g_test_add_func("/crm_mon/a_cluster_that_begins", test_little);
    g_test_add_func("/crm_mon/many_hosts", test_many_hosts);
    g_test_add_func("/crm_mon/confirmation", test_a_confirmation_and_a_pending_fencing);
    g_test_add_func("/crm_mon/a_remote_node_is_not_up_while_it_is_being_connected",
                    test_pending_connection);
    return g_test_run();
}
