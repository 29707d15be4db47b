/* SPDX-License-Identifier: Apache-2.0 */
/* /storage-reports, which Python Masakari does not have. store/records/storage_report.h has the
 * body. A report is no notification: it is repeated, it replaces the last one, and it is accepted
 * during a maintenance too. */
#include "api/resources.h"

#include "api/fault.h"
#include "store/records/storage_reports.h"

#define LOG_NAME "masakari.api"
#include "base/log.h"

void
msk_api_storage_report_create(MskApiCall *call)
{
    const json_t *fields = json_object_get(call->body, "storage_report");
    const char *host = json_string_value(json_object_get(fields, "hostname"));
    g_autoptr(GError) error = NULL;
    g_autoptr(MskStorageReport) report = msk_storage_report_parse(
        json_object_get(fields, "storages"), json_object_get(fields, "instances"), &error);
    g_auto(MskRecordChanged) changed = {0};

    if (report == NULL) {
        msk_fault(call, 400, "Invalid input for field/attribute storage_report: %s.",
                  error->message);
        return;
    }
    MskStoreResult result =
        msk_store_storage_report_put(call->settings->store, host, report, &changed, &error);

    for (unsigned i = 0; changed.events != NULL && i < changed.events->len; i++) {
        g_autofree char *text = msk_event_text(g_ptr_array_index(changed.events, i));

        log_info("%s", text);
    }
    if (result == MSK_STORE_FAILED) {
        msk_fault_error(call, error);
    } else if (result == MSK_STORE_NOT_FOUND) {
        msk_fault(call, 400, "Host with name %s could not be found.", host);
    } else {
        msk_call_reply(call, 204, NULL);
    }
}
