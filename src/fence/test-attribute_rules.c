/* SPDX-License-Identifier: Apache-2.0 */
#include "base/error.h"
#include "fence/fence_plan.h"

#include <glib/gstdio.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

static bool
is_accepted(const char *name, const char *value)
{
    json_auto_t *root = json_pack("{s:[{s:s, s:s}]}", "fencing", "agent", "fence_a", name, value);
    g_autofree char *text = json_dumps(root, 0);
    g_autoptr(GError) error = NULL;
    g_autoptr(MskFencePlan) plan = msk_fence_plan_from_attributes(text, &error);

    g_test_message("%s = %s", name, value);
    if (plan == NULL) {
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_null(strstr(error->message, value));
    }
    return plan != NULL;
}

static void
test_values(void)
{
    static const struct {
        const char *name;
        const char *value;
        bool is_accepted;
    } rows[] = {
        {"ip", "[fe80::1%eth0]", true},
        {"username", "EXAMPLE\\fence-1@vsphere.local", true},
        {"plug", "7,8", true},
        {"plug", "\"K\xc3\xb6ln - compute 1\"", true},
        {"password", "a b;$(c)'\"`", true},
        {"passwd", "-a b;", true},
        {"cmd_prompt", "['\\[EXPECT\\]# ']", true},
        {"api_path", "/ovirt-engine/api", true},
        {"systems_uri", "/redfish/v1/Systems/1", true},
        {"identity_file", "/etc/masakari/id", true},
        {"ssh_options", "-2 -c aes128-cbc -o KexAlgorithms=+diffie-hellman-group1-sha1", true},
        {"password_script", "/usr/bin/true", true},
        {"env_path", "/usr/bin/env", true},

        {"password_script", "echo x", false},
        {"passwd_script", "/usr/bin/true; id", false},
        {"passwd-script", "/usr/bin/true x", false},
        {"snmp_priv_passwd_script", "$(id)", false},
        {"password_script", "true", false},
        {"password_script", "/usr/bin/../bin/true", false},
        {"password_script", "//usr/bin/true", false},
        {"password_script", "/usr/bin", false},
        {"password_script", "/no/such/file", false},
        {"password_script", "/proc/self/exe", false},
        {"openrc", "/etc/passwd; id", false},
        {"telnet_path", "/bin/sh", false},
        {"ipmitool_path", "/usr/bin/env", false},
        {"exec", "/usr/bin/env", false},
        {"ssh_options", "-o ProxyCommand=id", false},
        {"ssh_options", "-oProxyCommand=id", false},
        {"ssh_options", "-2 id", false},
        {"ssh_options", "-F /tmp/x", false},
        {"debug_file", "/tmp/x", false},
        {"username", "-oProxyCommand=id", false},
        {"login", "\\-oProxyCommand=id", false},
        {"ip", "bmc1 id", false},
        {"ip", "bmc1\xc2\xa0id", false},
        {"cipher", "3 exec /tmp/x", false},
        {"plug", "vm1; id", false},
        {"port", "vm1 --force", false},
        {"plug", "`id`", false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_assert_cmpint(is_accepted(rows[i].name, rows[i].value), ==, rows[i].is_accepted);
    }
}

static void
test_only_root_can_change_a_script(void)
{
    /* Not in TMPDIR, which may be below /dev, where no script is accepted. */
    g_autofree char *directory = g_mkdtemp(g_strdup("/tmp/msk-XXXXXX"));
    g_autofree char *script = g_build_filename(directory, "script", NULL);
    g_autofree char *link = g_build_filename(directory, "link", NULL);

    g_assert_true(g_file_set_contents(script, "#!/bin/sh\n", -1, NULL));
    g_assert_cmpint(symlink(script, link), ==, 0);
    g_assert_cmpint(g_chmod(script, 0755), ==, 0);
    g_assert_cmpint(is_accepted("password_script", script), ==, geteuid() == 0);
    g_assert_cmpint(is_accepted("password_script", link), ==, geteuid() == 0);

    g_assert_cmpint(g_chmod(directory, 0777), ==, 0);
    g_assert_false(is_accepted("password_script", script));
    g_assert_cmpint(g_chmod(directory, 0700), ==, 0);
    g_assert_cmpint(g_chmod(script, 0757), ==, 0);
    g_assert_false(is_accepted("password_script", link));
    g_assert_cmpint(g_chmod(script, 0755), ==, 0);
    g_assert_true(geteuid() != 0 || chown(script, 1, 1) == 0);
    g_assert_false(is_accepted("password_script", script));

    g_assert_cmpint(g_remove(link) + g_remove(script) + g_rmdir(directory), ==, 0);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/attribute_rules/values", test_values);
    g_test_add_func("/attribute_rules/only_root_can_change_a_script",
                    test_only_root_can_change_a_script);
    return g_test_run();
}
