/* SPDX-License-Identifier: Apache-2.0 */
#include "config/accepted.h"

/*
 * Source: the option tables of masakari-monitors and of the oslo libraries it uses, as their own
 * listing shows them.
 */
#define STRINGS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define OPTION(g, n, t, i, why)                                                                    \
    .group = (g), .name = (n), .type = MSK_OPTION_##t, .initial = (i), .help = (why),              \
    .accepted_only = true

#define PYTHON   "Applies only to Python."
#define BUS      "The monitors use no message bus."
#define ROTATE   "Use logrotate; a log file that was moved is created again."
#define LOGFMT   "Log lines of masakari-c do not have this field."
#define LOG      "The logging of masakari-c does not support this."
#define RATE     "Log messages are not rate-limited."
#define BACKDOOR "There is no Python interpreter to connect to."
#define LOCK     "The monitors do not use oslo.concurrency's lock files."
#define MANAGER  "masakari-c cannot load Python classes."
#define PERIODIC "Periodic tasks have their own interval options."
#define TEMP     "No temporary files are written."

const MskOption msk_accepted_masakarimonitors[] = {
    {OPTION("DEFAULT", "backdoor_port", STRING, NULL, BACKDOOR)},
    {OPTION("DEFAULT", "backdoor_socket", STRING, NULL, BACKDOOR)},
    {OPTION("DEFAULT", "fatal_deprecations", BOOL, "false", PYTHON)},
    {OPTION("DEFAULT", "hostmonitor_manager", STRING,
            "masakarimonitors.hostmonitor.host.HostmonitorManager", MANAGER)},
    {OPTION("DEFAULT", "instance_format", STRING, "[instance: %(uuid)s] ", LOGFMT)},
    {OPTION("DEFAULT", "instance_uuid_format", STRING, "[instance: %(uuid)s] ", LOGFMT)},
    {OPTION("DEFAULT", "instancemonitor_manager", STRING,
            "masakarimonitors.instancemonitor.instance.InstancemonitorManager", MANAGER)},
    {OPTION("DEFAULT", "introspectiveinstancemonitor_manager", STRING,
            "masakarimonitors.introspectiveinstancemonitor.instance."
            "IntrospectiveInstanceMonitorManager",
            MANAGER)},
    {OPTION("DEFAULT", "log_config_append", STRING, NULL, LOG),
     .deprecated = STRINGS("DEFAULT.log-config", "DEFAULT.log_config")},
    {OPTION("DEFAULT", "log_rotate_interval", INT, "1", ROTATE)},
    {OPTION("DEFAULT", "log_rotate_interval_type", STRING, "days", ROTATE)},
    {OPTION("DEFAULT", "log_rotation_type", STRING, "none", ROTATE)},
    {OPTION("DEFAULT", "logging_debug_format_suffix", STRING,
            "%(funcName)s %(pathname)s:%(lineno)d", LOGFMT)},
    {OPTION("DEFAULT", "logging_exception_prefix", STRING,
            "%(asctime)s.%(msecs)03d %(process)d ERROR %(name)s %(instance)s", LOGFMT)},
    {OPTION("DEFAULT", "logging_user_identity_format", STRING,
            "%(user)s %(project)s %(domain)s %(system_scope)s %(user_domain)s %(project_domain)s",
            LOGFMT)},
    {OPTION("DEFAULT", "max_logfile_count", INT, "30", ROTATE)},
    {OPTION("DEFAULT", "max_logfile_size_mb", INT, "200", ROTATE)},
    {OPTION("DEFAULT", "monkey_patch", BOOL, "false", PYTHON)},
    {OPTION("DEFAULT", "monkey_patch_modules", LIST, "", PYTHON)},
    {OPTION("DEFAULT", "processmonitor_manager", STRING,
            "masakarimonitors.processmonitor.process.ProcessmonitorManager", MANAGER)},
    {OPTION("DEFAULT", "publish_errors", BOOL, "false", BUS)},
    {OPTION("DEFAULT", "rate_limit_burst", INT, "0", RATE)},
    {OPTION("DEFAULT", "rate_limit_except_level", STRING, "CRITICAL", RATE)},
    {OPTION("DEFAULT", "rate_limit_interval", INT, "0", RATE)},
    {OPTION("DEFAULT", "run_external_periodic_tasks", BOOL, "true", PERIODIC)},
    {OPTION("DEFAULT", "tempdir", STRING, NULL, TEMP)},
    {OPTION("DEFAULT", "use_json", BOOL, "false", LOG)},
    {OPTION("DEFAULT", "use_eventlog", BOOL, "false", LOG)},
    {OPTION("DEFAULT", "watch_log_file", BOOL, "false", ROTATE)},
    {OPTION("oslo_concurrency", "disable_process_locking", BOOL, "false", LOCK),
     .deprecated = STRINGS("DEFAULT.disable_process_locking")},
    {OPTION("oslo_concurrency", "lock_path", STRING, NULL, LOCK),
     .deprecated = STRINGS("DEFAULT.lock_path")},
};
const size_t msk_n_accepted_masakarimonitors = G_N_ELEMENTS(msk_accepted_masakarimonitors);
