/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * api_service: the REST API as a handler for an HTTP server: where a target leads, what is checked
 * before a resource's handler runs, and what every answer carries.
 *
 *   /             the list of versions
 *   /healthcheck  for load balancers
 *   /v1…          request id ─▶ size ─▶ caller ─▶ route ─▶ version ─▶ content type ─▶ body ─▶
 *                 project ─▶ schema ─▶ policy ─▶ handler (see routes.h)
 *   a mount       request id ─▶ size ─▶ its own function (see MskApiMount)
 *   others        300, the choices
 *
 * Source: upstream etc/masakari/api-paste.ini, masakari/api/urlmap.py, masakari/api/auth.py
 * (NoAuthMiddleware), masakari/api/openstack/wsgi.py.
 */

#include "api/api_call.h"
#include "base/metrics.h"

/** msk_api_handle: for msk_http_server_new(); @data: a const MskApiSettings. */
void msk_api_handle(const MskHttpRequest *request, MskHttpResponse *response, void *data);

/* The metrics of the API. */
extern const MskMetricFamily msk_api_metrics[];
extern const size_t msk_n_api_metrics;
