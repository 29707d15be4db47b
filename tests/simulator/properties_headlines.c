/* SPDX-License-Identifier: Apache-2.0 */

/* The headline "Is anything down?" is held to what the guests really do, while it happens. */

#include "properties_headlines.h"

#include "engine/core/down_count.h"
#include "operate/views/view.h"
#include "program/options.h"
#include "simulated_storage.h"
#include "simulation.h"

/* An engine sees a start at its next poll of Nova or libvirt, and a host's boot at its check-in. */
#define LAG_US (60 * SECOND)
/* A monitor's report is believed until an engine has looked the instance up. */
#define REFUTAL_US (15 * SECOND)

static int64_t idle_us[SIM_MAX_SERVERS]; /* when each was last seen not to work */
static int64_t blind_us;                 /* when the engines last could not follow the cloud */

static bool
works(const SimServer *server)
{
    return sim_runs_where_shown(server) && !server->hangs && !server->paused_by_storage &&
           !server->had_io_errors && server->storage_failed_on == NULL &&
           !server->host->is_blocked && server->task_state == NULL && !sim_lacks_pool(server);
}

void
sim_watch_guests([[maybe_unused]] void *data)
{
    for (;; sim_sleep(SECOND)) {
        for (unsigned i = 0; i < cloud.n_servers; i++) {
            idle_us[i] = works(&cloud.servers[i]) ? idle_us[i] : sim_now_us();
        }
        blind_us = cloud.away || cloud.api_away ? sim_now_us() : blind_us;
    }
}

MskConfig *
sim_view_config(void)
{
    static MskConfig *config;

    if (config == NULL) {
        g_autoptr(MskConfigSchema) schema = msk_config_schema_new();

        msk_options_masakari(schema);
        config = msk_config_load(schema, &(MskConfigSources){0}, NULL);
    }
    return config;
}

static json_t *
read_summary(void)
{
    g_autoptr(GError) error = NULL;

    sim_stop_time(true);
    json_t *root = msk_view_summary(
        &(MskViewQuery){.config = sim_view_config(), .store = sim_store()}, &error);

    sim_stop_time(false);
    g_assert_no_error(error);
    return root;
}

static bool
is_recent(int64_t at_us)
{
    return at_us != 0 && sim_now_us() - at_us <= LAG_US;
}

static bool
is_idle(const SimServer *server)
{
    return !works(server) || is_recent(idle_us[server - cloud.servers]) ||
           is_recent(server->booted_us);
}

/* Returns: (transfer full) what the records say of the guests that work. */
static char *
name_mistaken(void)
{
    g_auto(MskHostOverview) overview = {0};
    g_autoptr(MskDownList) list = msk_down_list_new();
    GString *text = g_string_new(NULL);

    g_assert_cmpint(msk_store_host_overview(sim_store(), &overview, NULL), ==, MSK_STORE_DONE);
    g_assert_true(msk_down_list_read(list, sim_store(), &overview, NULL, NULL, NULL));
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const MskDownInstance *down = msk_down_list_find(list, cloud.servers[i].uuid);

        if (down != NULL && !is_idle(&cloud.servers[i])) {
            g_string_append_printf(text, "; %s works, and is %s: %s", down->uuid,
                                   msk_down_kind_name(down->kind), down->text);
        }
    }
    return g_string_free(text, FALSE);
}

static json_int_t
count_idle(void)
{
    json_int_t n = 0;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        n += is_idle(&cloud.servers[i]);
    }
    return n;
}

bool
check_down_is_down(void)
{
    for (int64_t until_us = sim_now_us() + REFUTAL_US;; sim_sleep(SECOND)) {
        g_autoptr(MskJson) summary = read_summary();
        const json_t *down = json_object_get(summary, "down");
        const char *verdict = json_string_value(json_object_get(down, "verdict"));
        json_int_t n_shown = json_integer_value(json_object_get(down, "certain"));

        if (n_shown <= count_idle() || is_recent(blind_us)) {
            return g_str_equal(verdict, "nothing") || g_str_equal(verdict, "only_hosts");
        }
        if (sim_now_us() > until_us) {
            sim_fail_in(sim_grade(NULL),
                        "the headline has %d instances down, and only %d do not work%s",
                        (int) n_shown, (int) count_idle(), name_mistaken());
        }
    }
}
