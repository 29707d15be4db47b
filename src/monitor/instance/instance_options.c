/* SPDX-License-Identifier: Apache-2.0 */

/* A separate file, because all monitors accept these options but not all link libvirt. */

#include "monitor/instance/instance_monitor.h"

static const MskOption options[] = {
    {.group = "libvirt",
     .name = "connection_uri",
     .type = MSK_OPTION_STRING,
     .initial = "qemu:///system",
     .help = "The URI of the libvirt daemon to watch."},
    {.group = "callback",
     .name = "retry_max",
     .type = MSK_OPTION_INT,
     .initial = "12",
     .help = "An error is logged after this many failed attempts in a row to post a notification. "
             "The monitor keeps retrying."},
    {.group = "callback",
     .name = "retry_interval",
     .type = MSK_OPTION_INT,
     .initial = "10",
     .unit = "seconds",
     .help = "The longest delay between attempts to post a notification; the first delays are "
             "shorter."},
};

void
msk_instance_monitor_add_options(MskConfigSchema *schema)
{
    msk_config_schema_add(schema, options, G_N_ELEMENTS(options));
}
