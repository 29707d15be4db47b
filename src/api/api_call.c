/* SPDX-License-Identifier: Apache-2.0 */
#include "api/api_call.h"

#include "api/fault.h"
#include "base/log.h"

#include <string.h>

void
msk_call_clear(MskApiCall *self)
{
    msk_client_view_clear(&self->view);
    g_clear_pointer(&self->version, g_free);
    msk_caller_clear(&self->caller);
    for (size_t i = 0; i < MSK_API_MAX_IDS; i++) {
        g_clear_pointer(&self->ids[i], g_free);
    }
    g_clear_pointer(&self->query, msk_query_free);
    g_clear_pointer(&self->body, json_decref);
}

MskActor
msk_call_actor(const MskApiCall *self, const char *reason)
{
    const char *door = msk_http_request_header(self->http, MSK_API_DOOR_HEADER);

    return (MskActor){
        .name = msk_caller_name(&self->caller),
        .project = self->caller.project_name != NULL ? self->caller.project_name
                                                     : self->caller.credentials.project_id,
        .door = g_strcmp0(door, MSK_DOOR_CONSOLE) == 0 ? MSK_DOOR_CONSOLE : MSK_DOOR_REST,
        .request_id = msk_log_request_id(),
        .reason =
            reason != NULL ? reason : msk_http_request_header(self->http, MSK_API_REASON_HEADER),
    };
}

const char *
msk_call_client(const MskApiCall *self)
{
    return self->view.address != NULL ? self->view.address : self->http->client;
}

const MskQuery *
msk_call_query(MskApiCall *self)
{
    if (self->query == NULL) {
        self->query = msk_query_parse(self->query_text);
        if (self->query == NULL) {
            msk_fault(self, 400, "Invalid input received: the query is not valid UTF-8");
        }
    }
    return self->query;
}

bool
msk_call_check_text(MskApiCall *self, const char *name, const char *value)
{
    if (value == NULL || strlen(value) <= MSK_API_MAX_TEXT_BYTES) {
        return true;
    }
    msk_fault(self, 400,
              "Invalid input for field/attribute %s. It is longer than %d bytes of UTF-8", name,
              MSK_API_MAX_TEXT_BYTES);
    return false;
}

void
msk_call_reply(MskApiCall *self, unsigned status, json_t *body)
{
    GString *text = body == NULL ? NULL : g_string_new(NULL);

    if (body != NULL) {
        msk_json_write(text, body);
        json_decref(body);
    }
    msk_call_reply_text(self, status, text);
}

void
msk_call_reply_text(MskApiCall *self, unsigned status, GString *body)
{
    MskHttpResponse *response = self->response;

    response->status = status;
    response->body = body;
    msk_http_response_add_header(response, "Content-Type", "application/json");
    if (self->version != NULL) {
        g_autofree char *version = g_strconcat("masakari ", self->version, NULL);

        msk_http_response_add_header(response, "OpenStack-API-Version", version);
        msk_http_response_add_header(response, "Vary", "OpenStack-API-Version");
    }
}

void
msk_call_reply_object(MskApiCall *self, unsigned status, const char *name, json_t *value)
{
    msk_call_reply(self, status, json_pack("{s:o}", name, value));
}

char *
msk_call_host_url(const MskApiCall *self)
{
    const char *host =
        self->view.host != NULL ? self->view.host : msk_http_request_header(self->http, "Host");
    const char *own_scheme = self->http->is_tls ? "https" : "http";
    const char *scheme = self->view.scheme != NULL ? self->view.scheme : own_scheme;
    const char *usual_port = "";

    if (host == NULL || *host == '\0') {
        return g_strdup_printf("%s://localhost:%u", scheme, self->settings->port);
    }
    g_autofree char *shown = msk_latin1_decode(host); /* any bytes; the answer is text */
    size_t size = strlen(shown);

    if (strcmp(scheme, "http") == 0) {
        usual_port = ":80";
    } else if (strcmp(scheme, "https") == 0) {
        usual_port = ":443";
    }
    /* Omit an empty port and the scheme's default port. */
    if (*usual_port != '\0' && g_str_has_suffix(shown, usual_port)) {
        size -= strlen(usual_port);
    } else if (g_str_has_suffix(shown, ":")) {
        size--;
    }

    return g_strdup_printf("%s://%.*s", scheme, (int) size, shown);
}

char *
msk_call_link(const MskApiCall *self, const char *script)
{
    const char *prefix = self->settings->link_prefix;
    g_autofree char *sent = msk_latin1_decode(self->view.prefix != NULL ? self->view.prefix : "");
    g_autofree char *behind = msk_path_encode(sent);

    if (prefix == NULL || *prefix == '\0') {
        g_autofree char *host_url = msk_call_host_url(self);

        return g_strconcat(host_url, behind, script, NULL);
    }
    char *link = g_strconcat(prefix, behind, script, NULL);
    size_t size = strlen(link);

    while (size > 0 && link[size - 1] == '/') {
        link[--size] = '\0';
    }
    return link;
}
