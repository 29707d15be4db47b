/* SPDX-License-Identifier: Apache-2.0 */

/* openrc: an error names the file, and any text in single quotes is read back as it is. */

#include "fuzz.h"

#include "config/openrc.h"

static void
check_quoted(const char *text)
{
    g_autofree char *quoted = g_shell_quote(text);
    g_autofree char *line = g_strconcat("export OS_PASSWORD=", quoted, NULL);
    g_auto(MskOpenrc) script = {0};

    g_assert_true(msk_openrc_parse("rc", line, strlen(line), NULL, &script, NULL));
    g_assert_cmpstr(g_hash_table_lookup(script.values, "OS_PASSWORD"), ==, text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autofree char *text = g_malloc0(size + 1);
    g_autoptr(GError) error = NULL;
    g_auto(MskOpenrc) script = {0};

    if (size > 0) {
        memcpy(text, data, size);
    }
    if (!msk_openrc_parse("the file", text, size, NULL, &script, &error)) {
        g_assert_true(g_str_has_prefix(error->message, "the file"));
    }
    if (g_utf8_validate(text, -1, NULL) && strchr(text, '\r') == NULL) {
        check_quoted(text);
    }
    return 0;
}
