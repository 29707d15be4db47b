/* SPDX-License-Identifier: Apache-2.0 */
#include "manage/call.h"

#include "base/error.h"
#include "base/text.h"
#include "config/log_mask.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#define MAX_USER_NAME 255

const char *
msk_manage_user(void)
{
    const char *sudo_user = g_getenv("SUDO_USER");
    const char *name = sudo_user != NULL && *sudo_user != '\0' ? sudo_user : g_get_user_name();
    g_autofree char *escaped = msk_escape_controls(name);
    g_autofree char *valid =
        g_utf8_make_valid(escaped, MIN((gssize) strlen(escaped), MAX_USER_NAME));

    return g_intern_string(valid);
}

MskActor
msk_manage_actor(MskCommandCall *self)
{
    if (self->request_id == NULL) {
        g_autofree char *uuid = g_uuid_string_random();

        self->request_id = g_strconcat("req-", uuid, NULL);
    }
    return (MskActor){.name = msk_manage_user(),
                      .door = MSK_DOOR_MANAGE,
                      .request_id = self->request_id,
                      .reason = msk_command_option(self, "--reason", NULL)};
}

bool
msk_manage_confirm(const char *warning, GError **error)
{
    char answer[16] = "";

    /* In a script, standard input belongs to the script. */
    if (isatty(STDIN_FILENO) == 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "%s Nothing was changed; to confirm without a terminal, add --yes", warning);
        return false;
    }
    (void) fprintf(stderr, "%s\nContinue? [y/N] ", warning); /* unseen, it is not confirmed */
    if (fgets(answer, sizeof answer, stdin) != NULL &&
        (g_ascii_strcasecmp(g_strstrip(answer), "y") == 0 ||
         g_ascii_strcasecmp(answer, "yes") == 0)) {
        return true;
    }
    g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "not confirmed; nothing was changed");
    return false;
}

bool
msk_manage_say(GError **error, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    g_autofree char *text = g_strdup_vprintf(format, arguments);
    g_autofree char *line = msk_printable(text);

    va_end(arguments);
    if (puts(line) == EOF || fflush(stdout) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write to standard output: %s",
                    line);
        return false;
    }
    return true;
}

bool
msk_manage_print_json(json_t *value, GError **error)
{
    json_auto_t *owned = value;

    if (json_dumpf(owned, stdout, JSON_INDENT(2) | JSON_ENSURE_ASCII) != 0 ||
        putchar('\n') == EOF || fflush(stdout) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write to standard output");
        return false;
    }
    return true;
}
