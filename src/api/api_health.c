/* SPDX-License-Identifier: Apache-2.0 */
/* /healthcheck, for load balancers. Source: oslo.middleware healthcheck with its back ends
 * disable_by_file and disable_by_files_ports. */
#include "api/resources.h"

#include "base/datetime.h"

#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#define MAX_RESULTS 2

/* What one back end says. */
typedef struct {
    bool available;
    char *details;
} Result;

typedef struct {
    Result results[MAX_RESULTS];
    size_t n_results;
} Report;

static void
report_clear(Report *self)
{
    for (size_t i = 0; i < self->n_results; i++) {
        g_free(self->results[i].details);
    }
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Report, report_clear)

static const char *
reason_of(const Result *result)
{
    return result->available ? "OK" : "DISABLED BY FILE";
}

static bool
exists(const char *path)
{
    struct stat status;

    return *path != '\0' && stat(path, &status) == 0;
}

static void
add(Report *report, bool available, char *details)
{
    report->results[report->n_results++] = (Result){available, details};
}

static void
check_file(const char *path, Report *report)
{
    bool found = exists(path);

    add(report, !found,
        *path == '\0' ? g_strdup("No 'disable_by_file_path' configuration value specified")
                      : g_strdup_printf("Path '%s' was %sfound", path, found ? "" : "not "));
}

/* The last entry of our port counts. */
static void
check_port(const MskHealthSettings *settings, uint16_t port, Report *report)
{
    g_autofree char *prefix = g_strdup_printf("%u:", port);
    const char *path = "";

    for (size_t i = 0; settings->port_paths[i] != NULL; i++) {
        if (g_str_has_prefix(settings->port_paths[i], prefix)) {
            path = settings->port_paths[i] + strlen(prefix);
        }
    }
    add(report, !exists(path), g_strdup(""));
}

static char *
platform(void)
{
    struct utsname name;

    return uname(&name) == 0 ? g_strdup_printf("%s-%s-%s", name.sysname, name.release, name.machine)
                             : g_strdup("");
}

/* {"detailed": b, "now": s, "platform": s, "reasons": [s] or
 * [{"class": s, "details": s, "reason": s}]} */
static void
write_json(const Report *report, bool detailed, GString *out)
{
    g_autoptr(MskJson) body = json_pack("{s:b}", "detailed", detailed);
    json_t *reasons = json_array();

    if (detailed) {
        g_autofree char *now = msk_datetime_format_sql(g_get_real_time());
        g_autofree char *system = platform();

        json_object_set_new(body, "now", msk_json_text(now));
        json_object_set_new(body, "platform", msk_json_text(system));
    }
    json_object_set_new(body, "reasons", reasons);
    for (size_t i = 0; i < report->n_results; i++) {
        const Result *result = &report->results[i];

        json_t *reason = json_string(reason_of(result));

        if (detailed) {
            reason = json_pack("{s:s, s:o, s:o}", "class", "HealthcheckResult", "details",
                               msk_json_text(result->details), "reason", reason);
        }
        json_array_append_new(reasons, reason);
    }
    msk_json_write(out, body);
}

static void
write_text(const Report *report, GString *out)
{
    for (size_t i = 0; i < report->n_results; i++) {
        g_string_append_printf(out, "%s%s", i > 0 ? "\n" : "", reason_of(&report->results[i]));
    }
}

/* Text for load balancers, JSON for clients that accept it. */
static void
write_body(const MskApiCall *call, const Report *report, MskHttpResponse *response)
{
    const char *accept = msk_http_request_header(call->http, "Accept");

    response->body = g_string_new(NULL);
    if (accept != NULL && strstr(accept, "application/json") != NULL) {
        write_json(report, call->settings->health.detailed, response->body);
        msk_http_response_add_header(response, "Content-Type", "application/json");
    } else {
        write_text(report, response->body);
        msk_http_response_add_header(response, "Content-Type", "text/plain; charset=UTF-8");
    }
}

void
msk_api_health(MskApiCall *call)
{
    const MskHealthSettings *settings = &call->settings->health;
    g_auto(Report) report = {0};
    bool available = true;

    if (settings->by_file) {
        check_file(settings->file_path, &report);
    }
    if (settings->by_port) {
        check_port(settings, call->settings->port, &report);
    }
    for (size_t i = 0; i < report.n_results; i++) {
        available = available && report.results[i].available;
    }
    if (strcmp(call->http->method, "HEAD") == 0) {
        call->response->status = available ? 204 : 503;
        if (!available) {
            msk_http_response_add_header(call->response, "Content-Type",
                                         "text/plain; charset=UTF-8");
        }
        return;
    }
    call->response->status = available ? 200 : 503;
    write_body(call, &report, call->response);
}
