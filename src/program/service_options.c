/* SPDX-License-Identifier: Apache-2.0 */
#include "program/service_options.h"

#include "bus/bus_settings.h"
#include "bus/event_notifier.h"
#include "base/error.h"

#include <glib/gstdio.h>

static const MskOption state_options[] = {
    {.group = "DEFAULT",
     .name = "state_path",
     .type = MSK_OPTION_STRING,
     .initial = "/var/lib/masakari",
     .help = "The directory in which the services keep what must outlive them. Those of one "
             "machine share it."},
};

void
msk_service_add_state_options(MskConfigSchema *schema)
{
    msk_config_schema_add(schema, state_options, G_N_ELEMENTS(state_options));
    msk_bus_add_options(schema);
    msk_event_notifier_add_options(schema);
}

char *
msk_service_wakeup_dir(const MskConfig *config)
{
    const char *state_path = msk_config_string(config, "DEFAULT", "state_path");

    return g_build_filename(state_path == NULL ? "" : state_path, "bus", NULL);
}

void
msk_service_make_state_dir(const MskConfig *config)
{
    const char *state_path = msk_config_string(config, "DEFAULT", "state_path");

    if (state_path != NULL && *state_path != '\0') {
        (void) g_mkdir_with_parents(state_path, 0750); /* see the header */
    }
}

bool
msk_service_check_store(const MskStoreOptions *options, GError **error)
{
    g_autoptr(GError) failure = NULL;
    g_autoptr(MskStore) store = msk_store_open(options, &failure);

    if (store == NULL && !g_error_matches(failure, MSK_ERROR, MSK_ERROR_CONFLICT)) {
        g_propagate_error(error, g_steal_pointer(&failure));
        return false;
    }
    return true;
}
