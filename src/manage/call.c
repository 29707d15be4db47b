/* SPDX-License-Identifier: Apache-2.0 */
#include "manage/call.h"

#include "base/error.h"
#include "base/log.h"
#include "base/text.h"
#include "config/log_mask.h"
#include "store/records/claims.h"
#include "store/records/event_rows.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#define MAX_USER_NAME 255

const MskInventory *
msk_manage_inventory(MskCommandCall *self, GError **error)
{
    MskInventory *inventory = &self->inventory;

    if (inventory->events.notifier != NULL) {
        return inventory;
    }
    inventory->store = msk_command_store(self, error);
    if (inventory->store == NULL) {
        return NULL;
    }
    g_autofree char *uuid = g_uuid_string_random();

    self->request_id = g_strconcat("req-", uuid, NULL);
    inventory->events.context = (MskRpcContext){
        .user_name = msk_manage_user(),
        .request_id = self->request_id,
        .time_us = g_get_real_time(),
    };
    /* Listeners select these events by their publisher, which upstream is always the API. */
    inventory->events.notifier = msk_event_notifier_new(self->config, "masakari-api", error);
    return inventory->events.notifier != NULL ? inventory : NULL;
}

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

bool
msk_manage_confirm(const MskCommandCall *self, GError **error, const char *warning_format, ...)
{
    va_list arguments;
    char answer[16] = "";

    if (msk_command_flag(self, "--yes")) {
        return true;
    }
    va_start(arguments, warning_format);
    g_autofree char *text = g_strdup_vprintf(warning_format, arguments);
    g_autofree char *warning = msk_printable(text);

    va_end(arguments);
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

MskEvent *
msk_manage_event(const char *const *words)
{
    g_autoptr(GString) command = g_string_new(NULL);

    for (; *words != NULL; words++) {
        g_autofree char *word = msk_quoted(*words);

        g_string_append_printf(command, "%s%s", command->len > 0 ? " " : "", word);
    }
    return msk_event_new(MSK_EVENT_COMMAND,
                         MSK_DETAILS("user", msk_manage_user(), "command", command->str));
}

bool
msk_manage_record(MskCommandCall *self, const char *const *words, GError **error)
{
    g_autoptr(MskEvent) event = msk_manage_event(words);

    if (msk_store_event_add(self->store, event, error) != MSK_STORE_DONE) {
        g_prefix_error(error, "the command was carried out, but could not be recorded: ");
        return false;
    }
    return true;
}

static void
say_progress(const char *line)
{
    (void) msk_manage_say(NULL, "%s", line); /* the last line of the command is checked */
}

MskOperatorContext *
msk_manage_operator(MskCommandCall *call, MskOperator *ret, GError **error)
{
    const MskInventory *inventory = msk_manage_inventory(call, error);

    if (inventory == NULL) {
        return NULL;
    }
    MskOperatorContext *opened =
        msk_operator_context_new(call->config, inventory->store, inventory->events.notifier, error);

    if (opened == NULL) {
        (void) msk_command_failed(error);
        return NULL;
    }
    msk_log_set_level(MSK_LOG_WARNING); /* the command says itself what it does */
    *ret = (MskOperator){&opened->context, msk_manage_user(), say_progress};
    return opened;
}

bool
msk_manage_has_engine(MskCommandCall *call, bool *ret, GError **error)
{
    g_autoptr(GPtrArray) engines = NULL;

    if (msk_store_engine_list(call->store, &engines, error) != MSK_STORE_DONE) {
        return false;
    }
    *ret = false;
    for (unsigned i = 0; i < engines->len; i++) {
        *ret = *ret || ((const MskEngineRecord *) engines->pdata[i])->lease_left_ms > 0;
    }
    return true;
}
