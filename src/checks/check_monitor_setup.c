/* SPDX-License-Identifier: Apache-2.0 */

/* The checks of the monitors of this machine or container. A monitor that runs keeps what it has
 * read, so a mistake in its files would stop it only at its next start. */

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
report_unusable(MskCheck *self, const GError *error)
{
    if (error->code == MSK_ERROR_DENIED) {
        msk_found_skipped(self->findings, SUBJECT,
                          "not checked: %s; run doctor as root to check that file", error->message);
        return;
    }
    msk_found(self->findings, MSK_AS(MSK_FOUND_MONITOR_SETUP),
              "correct that file; masakari-hostmonitor does not start again until you do", "%s",
              error->message);
}

static void
check_matrix(MskCheck *self, const MskConfig *config)
{
    const char *path = msk_config_string(config, "consul", "matrix_config_file");
    g_autoptr(GError) error = NULL;
    MskHealthMatrix matrix;

    if (!g_str_equal(msk_config_string(config, "host", "monitoring_driver"), "consul") ||
        path == NULL || *path == '\0') {
        return;
    }
    if (msk_health_matrix_load(path, &matrix, &error)) {
        msk_found_ok(self->findings, SUBJECT, "%s is valid", path);
    } else {
        report_unusable(self, error);
    }
}

void
msk_check_host_monitor(MskCheck *self)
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
check_restrictions(MskCheck *self, const MskConfig *config)
{
    g_auto(MskRestrictions) found = {0};
    g_autoptr(GError) error = NULL;

    if (!msk_restrictions_find(msk_config_string(config, "libvirt", "connection_uri"), &found,
                               &error)) {
        msk_found(self->findings, MSK_AS(MSK_FOUND_MONITOR_SETUP, .subject = self->type->subject),
                  "run doctor as the monitor's user, and check [libvirt] connection_uri", "%s",
                  error->message);
    } else if (!found.is_complete) {
        msk_found(self->findings,
                  MSK_AS(MSK_FOUND_CHECK_INCOMPLETE, .subject = self->type->subject),
                  "run doctor again while an instance runs on this host",
                  "not checked: whether it can see the instances' disks");
    } else if (found.of[MSK_RESTRICTED_DISKS].text == NULL) {
        msk_found_ok(self->findings, self->type->subject,
                     "no image file of a running instance is hidden from it");
    }
    for (size_t i = 0; i < MSK_N_RESTRICTIONS; i++) {
        const MskRestriction *one = &found.of[i];

        if (one->text != NULL && one->remedy == NULL) {
            msk_found_ok(self->findings, self->type->subject, "%s", one->text);
        } else if (one->text != NULL) {
            msk_found(self->findings,
                      MSK_AS(MSK_FOUND_MONITOR_SETUP, .subject = self->type->subject,
                             .level = MSK_FINDING_WARNING),
                      one->remedy, "%s", one->text);
        }
    }
}

static void
check_state_path(MskCheck *self, MskFindingKind kind, const MskConfig *config, const char *loss)
{
    const char *path = msk_config_string(config, "DEFAULT", "state_path");

    if (access(path, W_OK) < 0) {
        msk_found(self->findings,
                  MSK_AS(kind, .subject = self->type->subject, .level = MSK_FINDING_WARNING),
                  "mount a volume there that the program's user can write to",
                  "[DEFAULT] state_path %s is not writable (%s), so %s", path, g_strerror(errno),
                  loss);
    }
}

void
msk_check_instance_monitor(MskCheck *self)
{
    g_autoptr(GArray) places =
        msk_program_places(NULL, "masakarimonitors", "masakari-instancemonitor");
    g_autoptr(GError) error = NULL;
    g_autoptr(MskConfig) config = load_config(places, &error);

    if (config == NULL) {
        msk_found(self->findings, MSK_AS(MSK_FOUND_MONITOR_SETUP, .subject = self->type->subject),
                  "correct that file, or run doctor as the monitor's user", "%s", error->message);
        return;
    }
    check_restrictions(self, config);
    check_state_path(self, MSK_FOUND_MONITOR_SETUP, config,
                     "it forgets which instances ran, and none is started after a reboot");
}

/* ---- the engine's container -------------------------------------------------------------- */

void
msk_check_container(MskCheck *self)
{
    msk_found_skipped(self->findings, self->type->subject,
                      "not checked: what their containers hide from the instance monitors; run "
                      "masakari-status doctor --only instancemonitor in each of them");
    if (msk_service_node_is_unknown(self->run->config)) {
        msk_found(self->findings, MSK_AS(MSK_FOUND_CONTAINER_SETUP), MSK_UNKNOWN_NODE_REMEDY,
                  MSK_UNKNOWN_NODE);
    }
    check_state_path(
        self, MSK_FOUND_CONTAINER_SETUP, self->run->config,
        "an engine that crashes resumes its recoveries only when its lease has expired");
}
