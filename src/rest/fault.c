/* SPDX-License-Identifier: Apache-2.0 */

/* The error answers of route.h. */

#define LOG_NAME "masakari.api"
#include "rest/route.h"

#include "base/error.h"
#include "base/log.h"
#include "program/find.h"

#define RETRY_S 2

static const char *
status_name(unsigned status)
{
    static const struct {
        unsigned status;
        const char *name;
    } names[] = {
        {400, "invalid"},
        {401, "unauthorized"},
        {403, "denied"},
        {404, "not_found"},
        {405, "method_not_allowed"},
        {409, "conflict"},
        {415, "unsupported_media_type"},
        {429, "too_many_requests"},
        {503, "unavailable"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
        if (names[i].status == status) {
            return names[i].name;
        }
    }
    return "internal";
}

static void
answer(MskApiCall *call, unsigned status, unsigned retry_s, const char *message)
{
    g_autofree char *retry = g_strdup_printf("%u", retry_s);

    msk_call_reply_object(call, status, "error",
                          json_pack("{s:i, s:s, s:o}", "code", (int) status, "name",
                                    status_name(status), "message", msk_json_text(message)));
    if (status == 429 || status == 503) {
        msk_http_response_add_header(call->response, "Retry-After", retry);
    }
}

void
msk_rest_fault_retry(MskApiCall *call, unsigned retry_s, const char *message)
{
    answer(call, 429, retry_s, message);
}

void
msk_rest_fault(MskApiCall *call, unsigned status, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    g_autofree char *message = g_strdup_vprintf(format, arguments);

    va_end(arguments);
    answer(call, status, RETRY_S, message);
}

static unsigned
status_of(const GError *error)
{
    static const unsigned statuses[] = {
        [MSK_ERROR_INVALID] = 400,  [MSK_ERROR_DENIED] = 403,      [MSK_ERROR_NOT_FOUND] = 404,
        [MSK_ERROR_CONFLICT] = 409, [MSK_ERROR_UNAVAILABLE] = 503, [MSK_ERROR_INTERNAL] = 500,
    };

    if (error->domain == MSK_UNKNOWN_NAME) {
        return error->code == MSK_NAME_FITS_NONE ? 404 : 400;
    }
    return error->domain == MSK_ERROR ? statuses[error->code] : 500;
}

/* Unlike upstream's routes, these pass the message on: their callers are operators. */
void
msk_rest_fault_error(MskApiCall *call, const GError *error)
{
    unsigned status = status_of(error);

    if (status >= 500) {
        log_warning("%s %s failed with status %u: %s", call->http->method, call->http->target,
                    status, error->message);
    }
    msk_rest_fault(call, status, "%s", error->message);
}
