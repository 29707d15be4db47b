/* SPDX-License-Identifier: Apache-2.0 */
#include "program/command.h"

#include "base/error.h"
#include "base/number.h"
#include "store/db/store_options.h"

void
msk_command_call_clear(MskCommandCall *self)
{
    msk_event_notifier_free(self->events);
    msk_store_free(self->store);
    g_free(self->request_id);
    g_clear_pointer(&self->options, g_hash_table_unref);
    g_strfreev(self->arguments);
    msk_config_unref(self->config);
}

const char *
msk_command_option(const MskCommandCall *self, const char *name, const char *fallback)
{
    const char *value = g_hash_table_lookup(self->options, name);

    return value != NULL ? value : fallback;
}

bool
msk_command_flag(const MskCommandCall *self, const char *name)
{
    return g_hash_table_contains(self->options, name);
}

bool
msk_command_int_option(const MskCommandCall *self, const char *name, int64_t *ret, GError **error)
{
    const char *text = msk_command_option(self, name, NULL);

    if (text != NULL && !msk_parse_int64(text, INT64_MIN, INT64_MAX, ret)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s takes a whole number, not '%s'", name,
                    text);
        return false;
    }
    return true;
}

bool
msk_command_failed(GError **error)
{
    if (error != NULL && (g_error_matches(*error, MSK_ERROR, MSK_ERROR_INVALID) ||
                          g_error_matches(*error, MSK_ERROR, MSK_ERROR_NOT_FOUND))) {
        (*error)->code = MSK_ERROR_CONFLICT;
    }
    return false;
}

MskStore *
msk_command_store(MskCommandCall *self, GError **error)
{
    if (self->store == NULL) {
        const MskStoreOptions options = msk_store_options(self->config);

        self->store = msk_store_open(&options, error);
    }
    if (self->store == NULL) {
        msk_command_failed(error);
    }
    return self->store;
}
