/* SPDX-License-Identifier: Apache-2.0 */

/* doctor: the files of a host monitor on this machine. A monitor that runs keeps what it has read,
 * so a mistake in them would stop it only at its next start. */

#include "base/error.h"
#include "monitor/hosts/health_matrix.h"
#include "monitor/hosts/host_monitor.h"
#include "program/program.h"
#include "program/program_args.h"
#include "status/doctor.h"

#define SUBJECT "host monitor"

static void
report_unusable(MskDoctorCheck *self, const GError *error)
{
    if (error->code == MSK_ERROR_DENIED) {
        msk_doctor_add(self->findings, MSK_FINDING_OK, SUBJECT, NULL,
                       "not looked at: %s; run doctor as root to check that file", error->message);
        return;
    }
    msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, SUBJECT,
                   "correct that file; masakari-hostmonitor does not start again until you do",
                   "%s", error->message);
}

static void
check_matrix(MskDoctorCheck *self, const MskConfig *config)
{
    const char *path = msk_config_string(config, "consul", "matrix_config_file");
    g_autoptr(GError) error = NULL;
    MskHealthMatrix matrix;

    if (!g_str_equal(msk_config_string(config, "host", "monitoring_driver"), "consul") ||
        path == NULL || *path == '\0') {
        return;
    }
    if (msk_health_matrix_load(path, &matrix, &error)) {
        msk_doctor_add(self->findings, MSK_FINDING_OK, SUBJECT, NULL, "%s is valid", path);
    } else {
        report_unusable(self, error);
    }
}

void
msk_doctor_host_monitor(MskDoctorCheck *self)
{
    g_autoptr(GArray) places = msk_program_places(NULL, "masakarimonitors", "masakari-hostmonitor");

    if (places->len == 0) {
        return;
    }
    g_autoptr(MskConfigSchema) schema = msk_config_schema_new();
    g_autoptr(GError) error = NULL;
    g_auto(GStrv) files = msk_program_list_files(places, &error);

    msk_program_add_options(schema);
    msk_monitor_add_options(schema);
    msk_host_monitor_add_options(schema);
    g_autoptr(MskConfig) config =
        files != NULL
            ? msk_config_load(schema, &(MskConfigSources){.files = (const char *const *) files},
                              &error)
            : NULL;

    if (config != NULL) {
        check_matrix(self, config);
    } else {
        report_unusable(self, error);
    }
}
