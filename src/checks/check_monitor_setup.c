/* SPDX-License-Identifier: Apache-2.0 */

/* doctor: the monitors of this machine or container. A monitor that runs keeps what it has read, so
 * a mistake in its files would stop it only at its next start. */

#include "base/error.h"
#include "monitor/hosts/health_matrix.h"
#include "monitor/hosts/host_monitor.h"
#include "monitor/instance/instance_monitor.h"
#include "monitor/instance/restrictions.h"
#include "program/program.h"
#include "program/program_args.h"
#include "program/service_options.h"
#include "checks/checks.h"
#include "system/machine.h"

#include <errno.h>
#include <unistd.h>

#define SUBJECT "host monitor"

/* Kolla-Ansible and openstack-helm name these on the monitors' command lines. */
static const char *const deployers_files[] = {
    "/etc/masakari-monitors/masakari-monitors.conf",
    "/etc/masakari/masakarimonitors.conf",
};

static const char *
find_deployers_file(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(deployers_files); i++) {
        if (msk_runs_in_container() && g_file_test(deployers_files[i], G_FILE_TEST_EXISTS)) {
            return deployers_files[i];
        }
    }
    return NULL;
}

/* Returns: (transfer full) (nullable) */
static MskConfig *
load_config(const GArray *places, GError **error)
{
    g_autoptr(MskConfigSchema) schema = msk_config_schema_new();
    const char *deployers[] = {find_deployers_file(), NULL};
    g_auto(GStrv) found = msk_program_list_files(places, error);
    MskConfigSources sources = {.files =
                                    deployers[0] != NULL ? deployers : (const char *const *) found};

    msk_program_add_options(schema);
    msk_monitor_add_options(schema);
    msk_host_monitor_add_options(schema);
    msk_instance_monitor_add_options(schema);
    return found != NULL ? msk_config_load(schema, &sources, error) : NULL;
}

/* ---- the host monitor -------------------------------------------------------------------- */

static void
report_unusable(MskDoctorCheck *self, const GError *error)
{
    if (error->code == MSK_ERROR_DENIED) {
        msk_doctor_add(self->findings, MSK_FINDING_NOT_CHECKED, SUBJECT, NULL,
                       "not checked: %s; run doctor as root to check that file", error->message);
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
    g_autoptr(GError) error = NULL;
    g_autoptr(MskConfig) config = load_config(places, &error);

    if (config != NULL) {
        check_matrix(self, config);
    } else {
        report_unusable(self, error);
    }
}

/* ---- the instance monitor ---------------------------------------------------------------- */

static void
check_restrictions(MskDoctorCheck *self, const MskConfig *config)
{
    g_auto(MskRestrictions) found = {0};
    g_autoptr(GError) error = NULL;

    if (!msk_restrictions_find(msk_config_string(config, "libvirt", "connection_uri"), &found,
                               &error)) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, self->subject,
                       "run doctor as the monitor's user, and check [libvirt] connection_uri", "%s",
                       error->message);
    } else if (!found.is_complete) {
        msk_doctor_add(self->findings, MSK_FINDING_WARNING, self->subject,
                       "run doctor again while an instance runs on this host",
                       "not checked: whether it can see the instances' disks");
    } else if (found.of[MSK_RESTRICTED_DISKS].text == NULL) {
        msk_doctor_add(self->findings, MSK_FINDING_OK, self->subject, NULL,
                       "no image file of a running instance is hidden from it");
    }
    for (size_t i = 0; i < MSK_N_RESTRICTIONS; i++) {
        const MskRestriction *one = &found.of[i];

        if (one->text != NULL) {
            msk_doctor_add(self->findings,
                           one->remedy != NULL ? MSK_FINDING_WARNING : MSK_FINDING_OK,
                           self->subject, one->remedy, "%s", one->text);
        }
    }
}

static void
check_state_path(MskDoctorCheck *self, const MskConfig *config, const char *loss)
{
    const char *path = msk_config_string(config, "DEFAULT", "state_path");

    if (access(path, W_OK) < 0) {
        msk_doctor_add(self->findings, MSK_FINDING_WARNING, self->subject,
                       "mount a volume there that the program's user can write to",
                       "[DEFAULT] state_path %s is not writable (%s), so %s", path,
                       g_strerror(errno), loss);
    }
}

void
msk_doctor_instance_monitor(MskDoctorCheck *self)
{
    g_autoptr(GArray) places =
        msk_program_places(NULL, "masakarimonitors", "masakari-instancemonitor");
    g_autoptr(GError) error = NULL;
    g_autoptr(MskConfig) config = load_config(places, &error);

    if (config == NULL) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, self->subject,
                       "correct that file, or run doctor as the monitor's user", "%s",
                       error->message);
        return;
    }
    check_restrictions(self, config);
    check_state_path(self, config,
                     "it forgets which instances ran, and none is started after a reboot");
}

/* ---- the engine's container -------------------------------------------------------------- */

void
msk_doctor_container(MskDoctorCheck *self)
{
    msk_doctor_add(self->findings, MSK_FINDING_NOT_CHECKED, self->subject, NULL,
                   "not checked: what their containers hide from the instance monitors; run "
                   "masakari-status doctor --only instancemonitor in each of them");
    if (msk_service_node_is_unknown(self->doctor->config)) {
        msk_doctor_add(self->findings, MSK_FINDING_WARNING, self->subject, MSK_UNKNOWN_NODE_REMEDY,
                       MSK_UNKNOWN_NODE);
    }
    check_state_path(
        self, self->doctor->config,
        "an engine that crashes resumes its recoveries only when its lease has expired");
}
