/* SPDX-License-Identifier: Apache-2.0 */

/* What the doctor asks of others: the database, the broker, Keystone, Nova and libvirt. */

#include "api/authenticate.h"
#include "base/error.h"
#include "base/host_name.h"
#include "bus/bus_link.h"
#include "compute/kvm_client.h"
#include "compute/nova_client.h"
#include "openstack/keystone_session.h"
#include "openstack/nova_json.h"
#include "openstack/nova_link.h"
#include "program/compute_new.h"
#include "checks/checks.h"
#include "store/db/store_options.h"
#include "store/records/claims.h"
#include "store/tables/host_rows.h"
#include "store/tables/segment_rows.h"

#include <jansson.h>
#include <string.h>

#define FORBIDDEN 403

/* ---- database ---------------------------------------------------------------------------- */

static void
tell_of_engines(MskDoctorCheck *self, const GPtrArray *engines)
{
    unsigned n = 0;

    for (unsigned i = 0; i < engines->len; i++) {
        const MskEngineRecord *engine = g_ptr_array_index(engines, i);

        n += engine->stamp != 0 && engine->lease_left_ms > 0 ? 1 : 0;
    }
    if (n == 0) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "engine",
                       "start masakari-engine: systemctl start masakari-engine",
                       "no engine runs, so nothing is recovered");
    } else {
        msk_doctor_add(self->findings, MSK_FINDING_OK, "engine", NULL, "%u run%s", n,
                       n == 1 ? "s" : "");
    }
}

/* Before a cloud moves here: its segments and hosts can be looked at already. */
static void
look_at_pythons(MskDoctorCheck *self, MskStoreOptions *options, const char *missing)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskStore) store = NULL;

    options->of_python = true;
    store = msk_store_open(options, &error);
    if (store == NULL ||
        msk_store_segment_list(store, &MSK_SEGMENT_FILTER_ANY, NULL, &self->facts.segments,
                               &error) != MSK_STORE_DONE ||
        msk_store_host_list(store, &MSK_HOST_FILTER_ANY, NULL, &self->facts.hosts, &error) !=
            MSK_STORE_DONE) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "database",
                       "start it, or correct [database] connection", "%s", missing);
        return;
    }
    msk_doctor_add(self->findings, MSK_FINDING_WARNING, "database",
                   "do so before a program of this release starts",
                   "segments and hosts can be read, but %s", missing);
}

void
msk_doctor_database(MskDoctorCheck *self)
{
    MskStoreOptions options = msk_store_options(self->doctor->config);
    g_autoptr(GError) error = NULL;
    g_autoptr(MskStore) store = msk_store_open(&options, &error);
    g_autoptr(GPtrArray) engines = NULL;

    if (g_error_matches(error, MSK_ERROR, MSK_ERROR_CONFLICT)) {
        look_at_pythons(self, &options, error->message);
        return;
    }
    if (store == NULL ||
        msk_store_segment_list(store, &MSK_SEGMENT_FILTER_ANY, NULL, &self->facts.segments,
                               &error) != MSK_STORE_DONE ||
        msk_store_host_list(store, &MSK_HOST_FILTER_ANY, NULL, &self->facts.hosts, &error) !=
            MSK_STORE_DONE ||
        msk_store_engine_list(store, &engines, &error) != MSK_STORE_DONE) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "database",
                       "start it, or correct [database] connection", "%s", error->message);
        return;
    }
    msk_doctor_add(self->findings, MSK_FINDING_OK, "database", NULL, "it answers");
    tell_of_engines(self, engines);
    msk_doctor_recoveries(store, &self->facts, self->findings);
}

/* ---- broker ------------------------------------------------------------------------------ */

void
msk_doctor_broker(MskDoctorCheck *self)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskBusSettings) settings = msk_bus_settings_new(self->doctor->config, NULL, &error);
    g_auto(MskNames) away = {0};
    unsigned n = settings != NULL ? MAX(settings->url->hosts->len, 1) : 0;

    if (settings == NULL) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "broker",
                       "correct [DEFAULT] transport_url", "%s", error->message);
        return;
    }
    if (settings->local) {
        msk_doctor_add(self->findings, MSK_FINDING_OK, "broker", NULL,
                       "none is needed with this transport_url");
        return;
    }
    for (unsigned i = 0; i < n; i++) {
        g_autoptr(GError) why = NULL;
        g_autoptr(MskAmqp) amqp = msk_bus_open(settings, i, &why);

        if (amqp == NULL) {
            msk_names_add(&away, "%s", why->message);
        }
    }
    if (away.n == 0) {
        msk_doctor_add(self->findings, MSK_FINDING_OK, "broker", NULL, "%u of %u answer", n, n);
    } else {
        msk_doctor_add(self->findings, away.n == n ? MSK_FINDING_PROBLEM : MSK_FINDING_WARNING,
                       "broker", "start it, or correct [DEFAULT] transport_url",
                       "%u of %u cannot be used: %s", away.n, n, msk_names_text(&away));
    }
}

/* ---- Keystone ---------------------------------------------------------------------------- */

static bool
listens_on_loopback(const MskConfig *config)
{
    const char *address = msk_config_string(config, "DEFAULT", "masakari_api_listen");

    return g_strcmp0(address, "127.0.0.1") == 0 || g_strcmp0(address, "::1") == 0;
}

static void
report_noauth(MskDoctorCheck *self)
{
    if (self->doctor->site->may_serve_locally && listens_on_loopback(self->doctor->config)) {
        msk_doctor_add(self->findings, MSK_FINDING_OK, "Keystone", NULL,
                       "none is needed, as the API listens only on this machine");
    } else {
        msk_doctor_add(self->findings, MSK_FINDING_WARNING, "Keystone",
                       self->doctor->site->noauth_remedy,
                       "every client of the API is an administrator, as auth_strategy is noauth2");
    }
}

void
msk_doctor_keystone(MskDoctorCheck *self)
{
    int64_t until_us = g_get_monotonic_time() + (int64_t) self->doctor->timeout_s * G_USEC_PER_SEC;
    g_autoptr(GError) error = NULL;

    if (strcmp(msk_config_string(self->doctor->config, "DEFAULT", "auth_strategy"), "noauth2") ==
        0) {
        report_noauth(self);
        return;
    }
    g_autoptr(MskKeystoneSession) session = msk_api_auth_session(self->doctor->config, &error);
    g_autoptr(MskKeystoneToken) token =
        session != NULL ? msk_keystone_session_token(session, until_us, &error) : NULL;

    if (token == NULL) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "Keystone",
                       "correct [keystone_authtoken], without which the API refuses everybody",
                       "%s", error->message);
    } else {
        msk_doctor_add(self->findings, MSK_FINDING_OK, "Keystone", NULL,
                       "it takes the account of [keystone_authtoken]");
    }
}

/* ---- Nova -------------------------------------------------------------------------------- */

static bool
get(MskNovaLink *nova, MskComputeCall *call, const char *what, const char *path, MskHttpAnswer *ret,
    GError **error)
{
    const MskNovaRequest request = {.what = what, .method = "GET", .path = path};

    return msk_nova_link_send(nova, call, &request, ret, error);
}

static GPtrArray *
read_services(MskNovaLink *nova, MskComputeCall *call, GError **error)
{
    g_auto(MskHttpAnswer) answer = {0};

    return get(nova, call, "list its compute services", "/os-services", &answer, error)
               ? msk_nova_parse_services(answer.body, answer.body_length, error)
               : NULL;
}

/* Leaves only the nova-compute of each host in the facts. */
static void
check_control_services(MskDoctorCheck *self)
{
    static const char *const binaries[] = {MSK_NOVA_CONDUCTOR, MSK_NOVA_SCHEDULER};
    GPtrArray *services = self->facts.services;

    for (size_t i = 0; i < G_N_ELEMENTS(binaries); i++) {
        if (msk_services_are_down(services, binaries[i])) {
            msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "Nova",
                           "start it, and check: openstack compute service list",
                           "every %s is down, so evacuations wait", binaries[i]);
        }
    }
    self->facts.may_have_cells = msk_services_count(services, MSK_NOVA_CONDUCTOR) != 1;
    for (unsigned i = services->len; i > 0; i--) {
        const MskComputeService *service = g_ptr_array_index(services, i - 1);

        if (!g_str_equal(service->binary, MSK_NOVA_COMPUTE)) {
            g_ptr_array_remove_index(services, i - 1);
        }
    }
}

void
msk_doctor_nova(MskDoctorCheck *self)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskNovaLink) nova = msk_nova_link_new(self->doctor->config, &error);
    MskComputeCall call = {0};

    if (nova == NULL || (self->facts.services = read_services(nova, &call, &error)) == NULL) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "Nova", MSK_DOCTOR_NOVA_REMEDY, "%s",
                       error->message);
    } else {
        check_control_services(self);
    }
    self->facts.nova_answers = self->facts.services != NULL || call.status == FORBIDDEN;
}

/* ---- libvirt ----------------------------------------------------------------------------- */

void
msk_doctor_libvirt(MskDoctorCheck *self)
{
    const GPtrArray *hosts = self->doctor->facts.hosts;
    g_autoptr(GError) error = NULL;
    g_autoptr(MskCompute) compute = msk_compute_new(self->doctor->config, &error);
    unsigned n_good = 0;

    if (compute == NULL) {
        msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "libvirt", "correct the option", "%s",
                       error->message);
        return;
    }
    for (unsigned i = 0; hosts != NULL && i < hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(hosts, i);
        g_autoptr(GError) why = NULL;

        if (!msk_compute_find_host(compute, NULL, host->name, &why)) {
            msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "names",
                           "give it the name that [libvirt] host_uris has, or add it there", "%s",
                           why->message);
        } else if (msk_compute_get_node(compute, NULL, host->name, &(MskNode){0}, &why)) {
            n_good++;
        } else if (!host->on_maintenance) {
            msk_doctor_add(self->findings, MSK_FINDING_PROBLEM, "libvirt",
                           "see that its libvirtd runs, and that [libvirt] host_uris leads to it",
                           "host %s: %s", host->name, why->message);
        }
    }
    if (n_good > 0) {
        msk_doctor_add(self->findings, MSK_FINDING_OK, "libvirt", NULL, "%u of %u hosts answer",
                       n_good, hosts->len);
    }
}
