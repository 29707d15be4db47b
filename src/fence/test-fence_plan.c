/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/fence_file.h"

#include <string.h>

#include "base/error.h"

static const char file[] = "# all hosts\n"
                           "[h1 pdu]\nagent = fence_apc\nlevel = 2\nplug = 7\ntimeout = 5\n\n"
                           "[h1]\nagent=fence_ipmilan\nip=10.0.0.1\npassword = a=b [c] #d \n"
                           "[h10]\nagent = fence_virsh\nplug = \"a # b\"\nip='::1'\n";

static const MskFenceDevice *
device(const MskFencePlan *plan, unsigned index)
{
    return g_ptr_array_index(plan->devices, index);
}

static MskFencePlan *
plan_of(const char *text, const char *host, GError **error)
{
    g_autoptr(MskFenceFile) parsed = msk_fence_file_parse("f", text, strlen(text), error);
    MskFencePlan *plan = NULL;

    return parsed != NULL &&
                   msk_fence_file_find(parsed, &(MskFenceHost){.name = host}, &plan, error)
               ? plan
               : NULL;
}

static void
test_line_ends_and_blanks(void)
{
    static const char *const texts[] = {
        "[h1]\ragent = fence_a\rplug = 7\r",
        "\xef\xbb\xbf[h1]\r\n\r\nagent = fence_a\r\nplug = 7",
        "  [ H1. ]  \n\tagent\t=\tfence_a\n  plug = 7  \n",
        "[h1\tpdu]\nagent = fence_a\nplug = 7\n",
    };

    for (size_t i = 0; i < G_N_ELEMENTS(texts); i++) {
        g_autoptr(MskFencePlan) plan = plan_of(texts[i], "h1", NULL);

        g_assert_nonnull(plan);
        g_assert_cmpstr(device(plan, 0)->agent, ==, "fence_a");
        g_assert_cmpstr(device(plan, 0)->input, ==, "plug=7\n");
    }
}

static void
test_file(void)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskFencePlan) plan = plan_of(file, "h1", &error);
    g_autoptr(MskFencePlan) other = plan_of(file, "h2", NULL);
    g_autoptr(MskFencePlan) quoted = plan_of(file, "h10", NULL);
    g_autoptr(MskFencePlan) empty = plan_of("", "h2", NULL);
    g_autofree char *ipmi = msk_fence_device_name(device(plan, 0));
    g_autofree char *pdu = msk_fence_device_name(device(plan, 1));
    g_autofree char *virsh = msk_fence_device_name(device(quoted, 0));

    g_assert_no_error(error);
    g_assert_cmpuint(plan->devices->len, ==, 2);
    g_assert_cmpstr(device(plan, 0)->agent, ==, "fence_ipmilan");
    g_assert_cmpstr(device(plan, 0)->input, ==, "ip=10.0.0.1\npassword=a=b [c] #d\n");
    g_assert_cmpuint(device(plan, 0)->timeout_s, ==, MSK_FENCE_TIMEOUT_S);
    g_assert_cmpuint(device(plan, 1)->level, ==, 2);
    g_assert_cmpuint(device(plan, 1)->timeout_s, ==, 5);
    g_assert_cmpstr(device(plan, 1)->input, ==, "plug=7\n");
    g_assert_cmpstr(device(quoted, 0)->input, ==, "plug=a # b\nip=::1\n");
    g_assert_cmpstr(ipmi, ==, "fence_ipmilan 10.0.0.1");
    g_assert_cmpstr(pdu, ==, "fence_apc");
    g_assert_cmpstr(virsh, ==, "fence_virsh ::1");
    g_assert_null(other);
    g_assert_null(empty);
}

static void
test_attributes(void)
{
    static const char text[] =
        "{\"fencing\": [{\"agent\": \"fence_b\", \"level\": 2, \"ssl\": true}, "
        "{\"agent\": \"fence_a\", \"ipport\": 623, \"password\": \"geheim\"}], \"rack\": 7}";
    static const char *const others[] = {NULL, "", "SSH", "{", "[]", "{\"rack\": 7}", "{}{"};
    g_autoptr(GError) error = NULL;
    g_autoptr(MskFencePlan) plan = msk_fence_plan_from_attributes(text, &error);

    g_assert_no_error(error);
    g_assert_cmpuint(plan->devices->len, ==, 2);
    g_assert_cmpstr(device(plan, 0)->agent, ==, "fence_a");
    g_assert_cmpstr(device(plan, 0)->input, ==, "ipport=623\npassword=geheim\n");
    g_assert_cmpstr(device(plan, 1)->input, ==, "ssl=1\n");
    for (size_t i = 0; i < G_N_ELEMENTS(others); i++) {
        g_autoptr(MskFencePlan) none = msk_fence_plan_from_attributes(others[i], &error);

        g_assert_no_error(error);
        g_assert_cmpuint(none->devices->len, ==, 0);
    }
}

static const struct {
    const char *text;
    const char *message;
} bad[] = {
    {"[h1]\nip = 1\n", "section [h1]: agent is missing"},
    {"[h1]\nagent = /bin/sh\n", "agent has to be the name of a fence agent"},
    {"[h1]\nagent = fence_../sh\n", "agent has to be the name of a fence agent"},
    {"[h1]\nagent = fence_a\naction = on\n", "action cannot be set"},
    {"[h1]\nagent = fence_a\nlevel = 0\n", "level has to be a whole number from 1 to 16"},
    {"[h1]\nagent = fence_a\ntimeout = geheim\n", "timeout has to be a whole number"},
    {"agent = geheim\n", "f:1: expected a [host] section"},
    {"[h1]\nagent = fence_a\ngeheim\n", "f:3: expected a [host] section"},
    {"[h1]\nagent = fence_a\nIP Geheim = geheim\n", "an option has a name"},
    {"[h2]\nip = 1\n", "section [h2]: agent is missing"},
    {"[h1]\nagent = fence_a\nplug = 7 #old\n", "f:3: a comment follows the value"},
    {"[h1]\nagent = fence_a\nip = geheim # bmc\n", "f:3: a comment follows the value"},
    {"[h1]\n\xff", "f:2: "},
    {"[h1]\nagent = fence_a\n[h1]\nplug = geheim\n",
     "f:3: section [h1] repeats section [h1] of line 1"},
    {"[h1 pdu]\r\nagent = fence_a\r\n[H1.  PDU]\r\n",
     "f:3: section [H1.  PDU] repeats section [h1 pdu]"},
    {"[h1]\ragent = fence_a\rplug = 1\rplug = geheim\r", "f:4: section [h1]: plug is set twice"},
    {"[h1]\nagent = fence_a\nplug = 1\nport = geheim\n", "f:4: section [h1]: port is set twice"},
    {"[h1]\nagent = fence_a\nagent = fence_b\n", "f:3: section [h1]: agent is set twice"},
    {"[ ]\nagent = fence_a\n", "f:1: a section has to be named after one host"},
    {"{\"fencing\": [{\"agent\": \"fence_a\", \"plug\": 1, \"plug\": \"geheim\"}]}",
     "a key is repeated"},
    {"{\"fencing\": [{\"agent\": \"fence_a\", \"x\": geheim}]}", "the JSON is invalid"},
    {"{\"fencing\": {}}", "fencing has to be a list"},
    {"{\"fencing\": [\"geheim\"]}", "device 1: it has to be an object"},
    {"{\"fencing\": [{\"agent\": \"fence_a\"}, {}]}", "device 2: agent is missing"},
    {"{\"fencing\": [{\"agent\": \"fence_a\", \"x\": [1]}]}", "has to be a string"},
    {"{\"fencing\": [{\"agent\": \"fence_a\", \"x\": \"geheim\\naction=on\"}]}",
     "control character"},
};

static void
test_refusals_show_no_values(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++) {
        const char *text = bad[i].text;
        g_autoptr(GError) error = NULL;
        MskFencePlan *plan = *text == '{' ? msk_fence_plan_from_attributes(text, &error)
                                          : plan_of(text, "h1", &error);

        g_assert_null(plan);
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_test_message("%s", error->message);
        g_assert_nonnull(strstr(error->message, bad[i].message));
        g_assert_null(strstr(error->message, "geheim"));
    }
}

static void
test_words_of_agents_are_masked(void)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskFencePlan) plan = plan_of(file, "h1", &error);
    g_autofree char *line = msk_fence_plan_mask(device(plan, 0), "\nP a=b [c] #d\nx\xff\n", 17);
    g_autofree char *flood = g_strdup_printf("x%4999s", "Already OFF");
    g_autofree char *cut = msk_fence_plan_mask(device(plan, 0), flood, 5000);

    g_assert_no_error(error);
    g_assert_cmpstr(line, ==, "P *** x\xef\xbf\xbd");
    g_assert_cmpuint(strlen(cut), <, 500);
    g_assert_true(g_str_has_prefix(cut, "x") && g_str_has_suffix(cut, "Already OFF"));
}

static void
test_unknown_values_are_secret(void)
{
    static const char *const rows[][3] = {
        {"pazzword = geheim", "option 'pazzword=geheim'", "option 'pazzword=***'"},
        {"hexadecimal-kg = c0ffee", "-y c0ffee", "-y ***"},
        {"ipaddr = bmc1\nlogin = admin", "admin@bmc1", "admin@bmc1"},
        {"beep = OFF", "Already OFF", "Already OFF"},
        {"lvl = 2", "'lvl=2' on port 623", "'lvl=***' on port 623"},
        {"password = gehe\npwd = geheim", "geheim", "***"},
        {"password = '\"geheim\"'", "-P geheim", "-P ***"},
        {"password = ge'heim", "-P 'ge'\"'\"'heim'", "-P '***'"},
        {"pwd = {short}-geheim", "h1-geheim", "***"},
        {"ip = admin:geheim@bmc1", "no route to admin:geheim@bmc1", "no route to ***"},
        {"login = admin password=geheim", "-U 'admin password=geheim'", "-U '***'"},
        {"login = admin@example.org", "-U admin@example.org", "-U admin@example.org"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *text =
            g_strconcat("[h*]\nagent = fence_a\nplug = {1}\n", rows[i][0], NULL);
        g_autoptr(MskFencePlan) plan = plan_of(text, "h1", NULL);
        g_autofree char *line =
            msk_fence_plan_mask(device(plan, 0), rows[i][1], strlen(rows[i][1]));

        g_assert_cmpstr(line, ==, rows[i][2]);
    }
}

static void
test_an_address_shows_no_password(void)
{
    static const char *const values[] = {"admin:ge@heim@bmc1", "bmc1 password=ge@heim"};

    for (size_t i = 0; i < G_N_ELEMENTS(values); i++) {
        g_autofree char *text = g_strconcat("[h1]\nagent = fence_a\nip = ", values[i], NULL);
        g_autoptr(MskFencePlan) plan = plan_of(text, "h1", NULL);
        g_autofree char *name = msk_fence_device_name(device(plan, 0));
        g_autofree char *address = msk_fence_device_address(device(plan, 0));

        g_test_message("%s", values[i]);
        g_assert_cmpstr(name, ==, "fence_a bmc1");
        g_assert_cmpstr(address, ==, "bmc1");
        g_assert_nonnull(strstr(device(plan, 0)->input, values[i]));
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/fence_plan/file", test_file);
    g_test_add_func("/fence_plan/attributes", test_attributes);
    g_test_add_func("/fence_plan/refusals", test_refusals_show_no_values);
    g_test_add_func("/fence_plan/mask", test_words_of_agents_are_masked);
    g_test_add_func("/fence_plan/line_ends", test_line_ends_and_blanks);
    g_test_add_func("/fence_plan/unknown_values_are_secret", test_unknown_values_are_secret);
    g_test_add_func("/fence_plan/an_address_shows_no_password", test_an_address_shows_no_password);
    return g_test_run();
}
