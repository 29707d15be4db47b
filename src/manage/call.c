/* SPDX-License-Identifier: Apache-2.0 */
#include "manage/call.h"

#include "base/error.h"
#include "base/number.h"
#include "config/log_mask.h"
#include "store/db/store_options.h"
#include "store/records/event_rows.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#define MAX_USER_NAME 255

void
msk_manage_call_clear(MskManageCall *self)
{
    msk_event_notifier_free(self->inventory.events.notifier);
    msk_store_free(self->store);
    g_free(self->request_id);
    g_clear_pointer(&self->options, g_hash_table_unref);
    g_strfreev(self->arguments);
    msk_config_unref(self->config);
}

const char *
msk_manage_option(const MskManageCall *self, const char *name, const char *fallback)
{
    const char *value = g_hash_table_lookup(self->options, name);

    return value != NULL ? value : fallback;
}

bool
msk_manage_flag(const MskManageCall *self, const char *name)
{
    return g_hash_table_contains(self->options, name);
}

bool
msk_manage_int_option(const MskManageCall *self, const char *name, int64_t *ret, GError **error)
{
    const char *text = msk_manage_option(self, name, NULL);

    if (text != NULL && !msk_parse_int64(text, INT64_MIN, INT64_MAX, ret)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s takes a whole number, not '%s'", name,
                    text);
        return false;
    }
    return true;
}

bool
msk_manage_failed(GError **error)
{
    if (error != NULL && (g_error_matches(*error, MSK_ERROR, MSK_ERROR_INVALID) ||
                          g_error_matches(*error, MSK_ERROR, MSK_ERROR_NOT_FOUND))) {
        (*error)->code = MSK_ERROR_CONFLICT;
    }
    return false;
}

MskStore *
msk_manage_store(MskManageCall *self, GError **error)
{
    if (self->store == NULL) {
        const MskStoreOptions options = msk_store_options(self->config);

        self->store = msk_store_open(&options, error);
    }
    if (self->store == NULL) {
        msk_manage_failed(error);
    }
    return self->store;
}

const MskInventory *
msk_manage_inventory(MskManageCall *self, GError **error)
{
    MskInventory *inventory = &self->inventory;

    if (inventory->events.notifier != NULL) {
        return inventory;
    }
    inventory->store = msk_manage_store(self, error);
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
msk_manage_confirm(const MskManageCall *self, GError **error, const char *warning_format, ...)
{
    va_list arguments;
    char answer[16] = "";

    if (msk_manage_flag(self, "--yes")) {
        return true;
    }
    va_start(arguments, warning_format);
    g_autofree char *warning = g_strdup_vprintf(warning_format, arguments);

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
    g_autofree char *line = g_strdup_vprintf(format, arguments);

    va_end(arguments);
    if (puts(line) == EOF || fflush(stdout) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write to standard output: %s",
                    line);
        return false;
    }
    return true;
}

bool
msk_manage_record(MskManageCall *self, GError **error, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    g_autofree char *command = g_strdup_vprintf(format, arguments);

    va_end(arguments);
    g_autoptr(MskEvent) event = msk_event_new(
        MSK_EVENT_COMMAND, MSK_DETAILS("user", msk_manage_user(), "command", command));

    if (msk_store_event_add(self->store, event, error) != MSK_STORE_DONE) {
        g_prefix_error(error, "the command was carried out, but could not be recorded: ");
        return false;
    }
    return true;
}
