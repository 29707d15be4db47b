/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/secret_script.h"

#include "system/child_process.h"

#define MAX_SECRET_BYTES 16384u

bool
msk_option_is_secret_script(const char *name)
{
    return g_str_has_suffix(name, "_script") && msk_fence_option_is_secret(name);
}

static void
on_output(const char *bytes, size_t length, bool errors, void *data)
{
    GString *secret = data;

    if (!errors) {
        g_string_append_len(secret, bytes, (ssize_t) MIN(length, MAX_SECRET_BYTES - secret->len));
    }
}

char *
msk_secret_script_run(const char *script, unsigned timeout_ms, int cancel_fd)
{
    g_autoptr(GString) secret = g_string_new(NULL);
    const char *const arguments[] = {"-c", script, NULL};
    const MskChildRun run = {.path = "/bin/sh",
                             .arguments = arguments,
                             .timeout_ms = timeout_ms,
                             .cancel_fd = cancel_fd,
                             .only_queries = true,
                             .output = on_output,
                             .data = secret};
    int status = 0;

    return msk_child_process_run(&run, &status) == MSK_CHILD_EXITED &&
                   secret->len < MAX_SECRET_BYTES
               ? g_strchomp(g_strdup(secret->str))
               : NULL;
}
