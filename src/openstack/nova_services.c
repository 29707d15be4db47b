/* SPDX-License-Identifier: Apache-2.0 */

/* The compute services of the hosts, and whether their cells answer. */

#include <string.h>

#include "openstack/nova_api.h"
#include "openstack/nova_json.h"
#include "openstack/nova_requests.h"

/* Nova's default service_down_time. */
#define SERVICE_DOWN_US (INT64_C(60) * G_USEC_PER_SEC)

/*
 * Nova's scattered lists leave out a cell whose database does not answer, with status 200 and
 * without a word. The list of hypervisors reads one cell after another and fails instead.
 */

/* Whether all cells answer: below MSK_NOVA_DOWN_CELLS the only way to tell a host that is not there
 * from one in such a cell. */
static bool
check_all_cells(MskCompute *compute, MskComputeCall *call, const char *host, GError **error)
{
    g_autofree char *pattern = g_uri_escape_string(host, NULL, false);
    g_autofree char *path =
        g_strconcat("/os-hypervisors?hypervisor_hostname_pattern=", pattern, NULL);
    g_auto(MskHttpAnswer) answer = {0};
    GError *reason = NULL;

    return msk_nova_api_get(compute, call, "ask whether all cells answer", path, 0, &answer,
                            &reason) ||
           msk_nova_api_is_not_found(reason, error); /* no such hypervisor, in any of them */
}

/* Nova reads the rows at once, waits a minute for a cell that hangs, and only then compares their
 * heartbeats with its clock. Such a list shows every service as down. */
static GPtrArray *
read_services(MskCompute *compute, MskComputeCall *call, const char *what, const char *path,
              unsigned minor, GError **error)
{
    int64_t asked_mono_us = g_get_monotonic_time();
    g_auto(MskHttpAnswer) answer = {0};
    GPtrArray *services = msk_nova_api_get(compute, call, what, path, minor, &answer, error)
                              ? msk_nova_parse_services(answer.body, answer.body_length, error)
                              : NULL;
    int64_t took_us = g_get_monotonic_time() - asked_mono_us;
    int64_t asked_us = g_get_real_time() - took_us;
    int64_t ahead_us = 0;

    if (services == NULL || took_us < SERVICE_DOWN_US / 2) {
        return services;
    }
    (void) msk_nova_link_clock(msk_nova_link_of(compute),
                               &ahead_us); /* or the clocks are taken to agree */
    for (unsigned i = 0; i < services->len; i++) {
        MskComputeService *one = g_ptr_array_index(services, i);

        one->up = one->up ||
                  (!one->forced_down && one->updated_us > asked_us + ahead_us - SERVICE_DOWN_US);
    }
    return services;
}

MskComputeService *
msk_nova_api_get_service(MskCompute *compute, MskComputeCall *call, const char *host,
                         const char *binary, GError **error)
{
    g_autofree char *what = g_strdup_printf("look for %s of host '%s'", binary, host);
    g_autofree char *host_text = g_uri_escape_string(host, NULL, false);
    g_autofree char *binary_text = g_uri_escape_string(binary, NULL, false);
    g_autofree char *path =
        g_strdup_printf("/os-services?host=%s&binary=%s", host_text, binary_text);
    g_autoptr(GPtrArray) services = NULL;
    unsigned minor = 0;

    if (!msk_nova_link_minor(msk_nova_link_of(compute), call, &minor, error)) {
        return NULL;
    }
    bool tells_down_cells = minor >= MSK_NOVA_DOWN_CELLS;

    services = read_services(compute, call, what, path,
                             tells_down_cells ? MSK_NOVA_DOWN_CELLS : MSK_NOVA_FLOOR, error);
    if (services == NULL) {
        return NULL;
    }
    for (unsigned i = 0; i < services->len; i++) {
        MskComputeService *service = g_ptr_array_index(services, i);

        if (strcmp(service->host, host) != 0 || strcmp(service->binary, binary) != 0) {
            continue;
        }
        if (service->id == NULL) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                        "Could not %s: the database of its cell does not answer Nova", what);
            return NULL;
        }
        return g_ptr_array_steal_index(services, i);
    }
    if (tells_down_cells || check_all_cells(compute, call, host, error)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_NOT_FOUND, "Nova has no %s on a host '%s'", binary,
                    host);
    }
    return NULL;
}

bool
msk_nova_api_find_host(MskCompute *compute, MskComputeCall *call, const char *host, GError **error)
{
    g_autoptr(MskComputeService) service =
        msk_nova_api_get_service(compute, call, host, MSK_NOVA_COMPUTE, error);

    return service != NULL;
}

GPtrArray *
msk_nova_api_list_services(MskCompute *compute, MskComputeCall *call, const char *binary,
                           GError **error)
{
    g_autofree char *what = g_strjoin(" ", "list the services", binary, NULL);
    g_autofree char *binary_text = binary != NULL ? g_uri_escape_string(binary, NULL, false) : NULL;
    g_autofree char *path = g_strjoin("?binary=", "/os-services", binary_text, NULL);

    return read_services(compute, call, what, path, 0, error);
}

bool
msk_nova_api_set_service(MskCompute *compute, MskComputeCall *call,
                         const MskComputeService *service, const MskServiceChange *wanted,
                         GError **error)
{
    g_autofree char *what =
        g_strdup_printf("change %s of host '%s'", service->binary, service->host);
    g_autofree char *id = g_uri_escape_string(service->id, NULL, false);
    g_autofree char *path = g_strdup_printf("/os-services/%s", id);
    g_autofree char *body = msk_nova_service_body(wanted);
    GError *reason = NULL;

    if (msk_nova_api_change(
            compute, call,
            &(MskNovaRequest){.what = what, .method = "PUT", .path = path, .body = body},
            &reason)) {
        return true;
    }
    if (call->status == 400 && wanted->forced_down == MSK_CHANGE_TO_FALSE) {
        reason->code = MSK_ERROR_CONFLICT;
    }
    g_propagate_error(error, reason);
    return false;
}
