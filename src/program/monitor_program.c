/* SPDX-License-Identifier: Apache-2.0 */
#include "program/monitor_program.h"

#include "program/metrics_endpoint.h"
#include "program/options.h"
#include "program/program.h"
#include "monitor/common/notifier.h"

typedef struct {
    MskMonitor *monitor;
    MskHttpServer *metrics; /* (nullable) */
} MonitorProgram;

static const MskMonitorKind *kind; /* set once, by msk_monitor_main() */

static bool
start(MskProgram *program, GError **error)
{
    g_autoptr(MskConfig) config = msk_program_config(program);
    g_autofree char *port_option = g_strconcat(kind->name, "_port", NULL);
    const MskMetricTable tables[] = {
        {msk_notifier_metrics, msk_n_notifier_metrics},
        {kind->metrics, kind->n_metrics},
    };
    MonitorProgram *self = g_new0(MonitorProgram, 1);

    msk_program_set_data(program, self); /* freed by stop(), also after a failure */
    if (!msk_metrics_endpoint_open(config, port_option, tables, G_N_ELEMENTS(tables),
                                   &self->metrics, error)) {
        return false;
    }
    self->monitor = msk_monitor_new(kind, config, error);
    return self->monitor != NULL;
}

static void
drain(MskProgram *program)
{
    const MonitorProgram *self = msk_program_data(program);

    msk_monitor_drain(self->monitor, msk_program_drained, program);
}

static void
stop(MskProgram *program)
{
    MonitorProgram *self = msk_program_data(program);

    msk_monitor_free(self->monitor);
    msk_http_server_free(self->metrics);
    g_free(self);
}

static bool
check(MskProgram *program, GError **error)
{
    g_autoptr(MskConfig) config = msk_program_config(program);
    g_autofree char *port_option = g_strconcat(kind->name, "_port", NULL);

    return msk_metrics_endpoint_check(config, port_option, error) &&
           msk_monitor_check(kind, config, error);
}

int
msk_monitor_main(const MskMonitorKind *a_kind, int argc, char **argv)
{
    g_autofree char *name = g_strconcat("masakari-", a_kind->name, NULL);
    const MskProgramSpec spec = {
        .name = g_intern_string(name), /* threads that outlive main() may log it */
        .project = "masakarimonitors",
        .summary = a_kind->summary,
        .add_options = msk_options_masakarimonitors,
        .start = start,
        .drain = drain,
        .check = check,
        .stop = stop,
    };

    kind = a_kind;
    return msk_program_main(&spec, argc, argv);
}
