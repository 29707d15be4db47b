/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/departures.h"

#include <libxml/parser.h>
#include <string.h>

/* As Pacemaker 2.1 and 3.0 tell of a request to shut the host of number 3 down. */
static const char asked[] =
    "<cib_update_result><diff format=\"2\"><change operation=\"create\" "
    "path=\"/cib/status/node_state[@id='3']/transient_attributes[@id='3']/"
    "instance_attributes[@id='status-3']\"><nvpair id=\"status-3-shutdown\" name=\"shutdown\" "
    "value=\"1766508600\"/></change></diff></cib_update_result>";
static const char taken_back[] =
    "<change><nvpair id=\"status-3-shutdown\" name=\"shutdown\" value=\"0\"/></change>";
static const char others[] =
    "<change><nvpair id=\"status-33-shutdown\" name=\"shutdown\" value=\"1\"/>"
    "<nvpair id=\"status-3-probe\" name=\"probe\" value=\"1\"/>"
    "<nvpair id=\"status--shutdown\" name=\"shutdown\" value=\"1\"/><nvpair/></change>";

/*
 * What happens to the host, in order:
 *   up         crm_mon says that it is up
 *   off        crm_mon says that it was shut down
 *   unclean    crm_mon says that it has vanished
 *   miss       the connection to Pacemaker was lost
 *   <...       a change of the CIB
 * In the end it was shut down, or has died, or crm_mon has to be asked again.
 */
static const struct {
    const char *name;
    const char *events[8];
    const char *end;
} cases[] = {
    {"it has asked before", {"up", asked, "off"}, "shut down"},
    {"it is still up when it has asked", {"up", asked, "up", "off", "off"}, "shut down"},
    {"it was up a moment ago", {"up", "off"}, "ask again"},
    {"it was up, and is gone", {"up", "off", "off"}, "died"},
    {"its request is heard late", {"up", "off", asked, "off"}, "shut down"},
    {"others have asked", {"up", others, "off", "off"}, "died"},
    {"it has changed its mind, and died", {"up", asked, taken_back, "up", "off", "off"}, "died"},
    {"it was shut down, came back, and died", {"up", asked, "off", "up", "off", "off"}, "died"},
    {"it had vanished for the DC before this one", {"unclean", "off"}, "died"},
    {"nobody has watched it", {"off", "off"}, "shut down"},
    {"it may have asked unheard", {"up", "miss", "off", "off"}, "shut down"},
    {"it had died before the connection was lost", {"up", "off", "off", "miss", "off"}, "died"},
};

static void
test_remote_nodes(void)
{
    g_autoptr(MskDepartures) departures = msk_departures_new();
    g_autoptr(MskClusterState) state = msk_cluster_state_new();
    MskClusterHost *host = msk_cluster_state_add(state, "r1");

    host->id = g_strdup("r1");
    host->is_remote = true;
    host->condition = MSK_NODE_UP;
    g_assert_true(msk_departures_correct(departures, state));
    host->condition = MSK_NODE_DOWN;
    host->left_in_order = true;
    host->is_disabled = true;
    g_assert_true(msk_departures_correct(departures, state));
    g_assert_true(host->left_in_order);
}

static const char *
correct(MskDepartures *departures, const char *event)
{
    g_autoptr(MskClusterState) state = msk_cluster_state_new();
    MskClusterHost *host = msk_cluster_state_add(state, "h3");

    host->id = g_strdup("3");
    host->condition = g_str_equal(event, "up") ? MSK_NODE_UP : MSK_NODE_DOWN;
    host->left_in_order = g_str_equal(event, "off");
    if (!msk_departures_correct(departures, state)) {
        return "ask again";
    }
    g_assert_false(host->is_given_up && host->left_in_order);
    return host->is_given_up ? "died" : "shut down";
}

static void
test_ends(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(MskDepartures) departures = msk_departures_new();
        const char *end = NULL;

        g_test_message("%s", cases[i].name);
        for (size_t at = 0; cases[i].events[at] != NULL; at++) {
            const char *event = cases[i].events[at];

            if (*event == '<') {
                xmlDoc *change = xmlReadMemory(event, (int) strlen(event), NULL, NULL, 0);

                g_assert_nonnull(change);
                msk_departures_note(departures, xmlDocGetRootElement(change));
                xmlFreeDoc(change);
            } else if (g_str_equal(event, "miss")) {
                msk_departures_miss(departures);
            } else {
                end = correct(departures, event);
            }
        }
        g_assert_cmpstr(end, ==, cases[i].end);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/departures/ends", test_ends);
    g_test_add_func("/departures/a_remote_node_that_is_switched_off", test_remote_nodes);
    return g_test_run();
}
