/* SPDX-License-Identifier: Apache-2.0 */
#define LOG_NAME "masakari.api.openstack.wsgi"
#include "api/fault.h"

#include "base/error.h"
#include "base/log.h"

#include <stdarg.h>
#include <string.h>

#define RETRY_AFTER "1" /* seconds */

static const struct {
    unsigned status;
    const char *name;   /* (nullable) of the member that holds the fault */
    const char *reason; /* of the status line */
} statuses[] = {
    {400, "badRequest", "Bad Request"},
    {401, "unauthorized", "Unauthorized"},
    {403, "forbidden", "Forbidden"},
    {404, "itemNotFound", "Not Found"},
    {405, "badMethod", "Method Not Allowed"},
    {409, "conflictingRequest", "Conflict"},
    {413, "overLimit", "Request Entity Too Large"},
    {415, "badMediaType", "Unsupported Media Type"},
    {503, "serviceUnavailable", "Service Unavailable"},
};

/* Maps our error codes to HTTP statuses. */
static const struct {
    MskErrorCode code;
    unsigned status;
    const char *message;
} errors[] = {
    {MSK_ERROR_INVALID, 400, "The request cannot be processed as it is."},
    {MSK_ERROR_DENIED, 403, "The service may not do this."},
    {MSK_ERROR_NOT_FOUND, 404, "The resource could not be found."},
    {MSK_ERROR_CONFLICT, 409, "The present state does not allow this."},
    {MSK_ERROR_UNAVAILABLE, 503,
     "The database or Nova is unavailable and nothing was changed; try again."},
    {MSK_ERROR_INTERNAL, 500,
     "The server has either erred or is incapable of performing the requested operation."},
};

static const char *
fault_name(unsigned status)
{
    for (size_t i = 0; i < G_N_ELEMENTS(statuses); i++) {
        if (statuses[i].status == status) {
            return statuses[i].name;
        }
    }
    return "masakariFault";
}

static const char *
status_reason(unsigned status)
{
    for (size_t i = 0; i < G_N_ELEMENTS(statuses); i++) {
        if (statuses[i].status == status) {
            return statuses[i].reason;
        }
    }
    g_assert_not_reached();
}

void
msk_fault(MskApiCall *call, unsigned status, const char *format, ...)
{
    MskHttpResponse *response = call->response;
    va_list arguments;

    va_start(arguments, format);
    g_autofree char *message = g_strdup_vprintf(format, arguments);

    va_end(arguments);
    g_autoptr(MskJson) body = json_pack("{s:{s:i, s:o}}", fault_name(status), "code", (int) status,
                                        "message", msk_json_text(message));

    response->status = status;
    response->body = g_string_new(NULL);
    msk_json_write(response->body, body);
    msk_http_response_add_header(response, "Content-Type", "application/json; charset=UTF-8");
    if (call->version != NULL) {
        g_autofree char *version = g_strconcat("instance-ha ", call->version, NULL);

        msk_http_response_add_header(response, "OpenStack-API-Version", version);
        msk_http_response_add_header(response, "Vary", "OpenStack-API-Version");
    }
    if (status == 503) {
        msk_http_response_add_header(response, "Retry-After", RETRY_AFTER);
    }
}

void
msk_fault_error(MskApiCall *call, const GError *error)
{
    MskErrorCode code =
        error->domain == MSK_ERROR ? (MskErrorCode) error->code : MSK_ERROR_INTERNAL;

    for (size_t i = 0; i < G_N_ELEMENTS(errors); i++) {
        if (errors[i].code == code) {
            if (code == MSK_ERROR_INTERNAL) {
                log_error("%s %s failed with status %u: %s", call->http->method, call->http->target,
                          errors[i].status, error->message);
            } else {
                log_warning("%s %s failed with status %u: %s", call->http->method,
                            call->http->target, errors[i].status, error->message);
            }
            msk_fault(call, errors[i].status, "%s", errors[i].message);
            return;
        }
    }
    g_assert_not_reached();
}

void
msk_fault_plain(MskApiCall *call, unsigned status, const char *message)
{
    const char *reason = status_reason(status);
    g_autofree char *code = g_strdup_printf("%u %s", status, reason);

    call->response->status = status;
    msk_http_response_add_header(call->response, "Content-Type", "application/json");
    if (status == 503) {
        msk_http_response_add_header(call->response, "Retry-After", RETRY_AFTER);
    }
    g_autoptr(MskJson) body =
        json_pack("{s:s, s:s, s:s}", "message", message, "code", code, "title", reason);

    call->response->body = g_string_new(NULL);
    msk_json_write(call->response->body, body);
}
