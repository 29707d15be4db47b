/* SPDX-License-Identifier: Apache-2.0 */
#include "program/options.h"

#include "program/metrics_options.h"
#include "config/accepted.h"
#include "monitor/common/monitor.h"
#include "monitor/guest/guest_monitor.h"
#include "monitor/hosts/host_monitor.h"
#include "monitor/instance/instance_monitor.h"
#include "monitor/process/process_monitor.h"

static const MskOption ports[] = {
    MSK_METRICS_PORT_OPTION("hostmonitor_port", "masakari-hostmonitor"),
    MSK_METRICS_PORT_OPTION("instancemonitor_port", "masakari-instancemonitor"),
    MSK_METRICS_PORT_OPTION("introspectiveinstancemonitor_port",
                            "masakari-introspectiveinstancemonitor"),
    MSK_METRICS_PORT_OPTION("processmonitor_port", "masakari-processmonitor"),
};

void
msk_options_masakarimonitors(MskConfigSchema *schema)
{
    msk_config_schema_add(schema, ports, G_N_ELEMENTS(ports));
    msk_metrics_add_options(schema);
    msk_monitor_add_options(schema);
    msk_host_monitor_add_options(schema);
    msk_guest_monitor_add_options(schema);
    msk_instance_monitor_add_options(schema);
    msk_process_monitor_add_options(schema);
    msk_config_schema_add(schema, msk_accepted_masakarimonitors, msk_n_accepted_masakarimonitors);
}
