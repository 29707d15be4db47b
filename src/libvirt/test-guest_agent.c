/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/guest_agent.h"

#include "base/error.h"

#include <string.h>

#define CHANNEL(name, path)                                                                        \
    "<channel type='unix'><source mode='bind' path='" path "'/><target type='virtio' name='" name  \
    "' state='connected'/></channel>"
#define DOMAIN(devices) "<domain type='kvm'><devices>" devices "</devices></domain>"
#define AGENT           "org.qemu.guest_agent.0"

static void
test_channel(void)
{
    static const struct {
        const char *xml;
        const char *socket_path; /* (nullable) */
        MskAgentChannel channel;
    } rows[] = {
        {DOMAIN(CHANNEL(AGENT, "/a/x.sock")), NULL, MSK_CHANNEL_OPEN},
        {DOMAIN(CHANNEL("com.redhat.spice.0", "/a") CHANNEL(AGENT, "/b")), NULL, MSK_CHANNEL_OPEN},
        {DOMAIN(CHANNEL("com.redhat.spice.0", "/a")), NULL, MSK_CHANNEL_NONE},
        {DOMAIN(""), NULL, MSK_CHANNEL_NONE},
        {DOMAIN(CHANNEL(AGENT, "/a/x.sock")), "/a/.*\\.sock", MSK_CHANNEL_OPEN},
        {DOMAIN(CHANNEL(AGENT, "/b/a/x.sock")), "/a/.*\\.sock",
         MSK_CHANNEL_NONE}, /* from the beginning */
        {DOMAIN("<channel type='unix'><target name='" AGENT "'/></channel>"), "/a",
         MSK_CHANNEL_NONE},
        {DOMAIN("<channel type='unix'><target name='" AGENT "'/></channel>"), NULL,
         MSK_CHANNEL_OPEN},
        {"<domain><devices>" CHANNEL(AGENT, "/a"), NULL, MSK_CHANNEL_NONE}, /* cut short */
        {DOMAIN("<channel><target name='" AGENT "' state='disconnected'/></channel>"), NULL,
         MSK_CHANNEL_CLOSED},
        {"", NULL, MSK_CHANNEL_NONE},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const char *path = rows[i].socket_path;
        g_autoptr(GRegex) regex = path == NULL ? NULL : g_regex_new(path, 0, 0, NULL);

        g_test_message("%s", rows[i].xml);
        g_assert_cmpint(msk_guest_agent_channel(rows[i].xml, strlen(rows[i].xml), regex), ==,
                        rows[i].channel);
    }
}

static void
test_activity(void)
{
    static const struct {
        MskGuestActivity before;
        MskGuestActivity after;
        bool was_active;
    } rows[] = {
        {{5, 7}, {5, 7}, false},   {{5, 7}, {6, 7}, true},
        {{5, 7}, {5, 8}, true},    {{0, -1}, {1, -1}, true}, /* it has no interface */
        {{-1, -1}, {5, 7}, false},                           /* the first reading */
        {{5, 7}, {-1, 7}, false},  {{5, 7}, {2, 7}, false},  /* a disk was detached */
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_assert_cmpint(msk_guest_was_active(rows[i].before, rows[i].after), ==,
                        rows[i].was_active);
    }
}

static void
test_bad_path(void)
{
    g_autoptr(GError) error = NULL;

    g_assert_null(msk_guest_agents_new("test:///default", "(", &error));
    g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/guest_agent/channel", test_channel);
    g_test_add_func("/guest_agent/activity", test_activity);
    g_test_add_func("/guest_agent/bad_path", test_bad_path);
    return g_test_run();
}
