/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-manage finding acknowledge, finding unacknowledge and monitor forget. */

#include "base/datetime.h"
#include "base/error.h"
#include "checks/results.h"
#include "manage/commands.h"
#include "program/find.h"
#include "store/records/monitors.h"

#include <string.h>

#define MAX_TYPOS 3

static bool
check_name(const char *name, GError **error)
{
    const char *nearest = NULL;
    size_t least = MAX_TYPOS + 1;

    if (msk_finding_type_find(name) != NULL) {
        return true;
    }
    for (MskFindingKind kind = 0; kind < MSK_N_FINDING_KINDS; kind++) {
        size_t distance = msk_edit_distance(name, msk_finding_type(kind)->name);

        if (distance < least) {
            least = distance;
            nearest = msk_finding_type(kind)->name;
        }
    }
    g_autofree char *typed = msk_quoted(name);
    g_autofree char *hint = nearest != NULL
                                ? g_strdup_printf("did you mean %s?", nearest)
                                : g_strdup("'masakari-status findings' shows the names");

    g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "no finding is called %s; %s", typed, hint);
    return false;
}

/* Returns: whether --host, if it was given, means a host or a machine. */
static bool
read_host(MskCommandCall *call, char **ret_host, GError **error)
{
    const char *typed = msk_command_option(call, "--host", NULL);

    return check_name(call->arguments[0], error) && msk_command_store(call, error) != NULL &&
           (typed == NULL ||
            (*ret_host = msk_find_machine(call->store, call->config, typed, error)) != NULL);
}

static bool
read_terms(const MskCommandCall *call, MskAcknowledge *ret, GError **error)
{
    const char *duration = msk_command_option(call, "--for", NULL);

    ret->reason = msk_command_option(call, "--reason", "");
    if (ret->reason[strspn(ret->reason, " \t")] == '\0' || duration == NULL) {
        g_set_error(
            error, MSK_ERROR, MSK_ERROR_INVALID,
            "an acknowledgement needs a reason and an end: add --reason TEXT --for DURATION");
        return false;
    }
    if (!msk_duration_parse(duration, &ret->duration_us) || ret->duration_us == 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "--for '%s' is not a duration; write a number above 0 and a unit, such as 30m, "
                    "2h or 7d",
                    duration);
        return false;
    }
    return true;
}

static unsigned
count_covered(const GPtrArray *findings, const MskAcknowledge *request)
{
    unsigned n = 0;

    for (unsigned i = 0; i < findings->len; i++) {
        const MskFinding *one = g_ptr_array_index(findings, i);

        n += g_str_equal(one->name, request->name) &&
                     (request->host == NULL || g_strcmp0(one->host, request->host) == 0)
                 ? 1
                 : 0;
    }
    return n;
}

bool
msk_manage_finding_acknowledge(MskCommandCall *call, GError **error)
{
    MskAcknowledge request = {.name = call->arguments[0], .user = msk_manage_user()};
    g_autoptr(GPtrArray) findings = NULL;
    g_autofree char *host = NULL;

    if (!read_terms(call, &request, error) || !read_host(call, &host, error)) {
        return false;
    }
    g_autoptr(MskEvent) event = msk_manage_event(
        MSK_WORDS("finding", "acknowledge", request.name, "--reason", request.reason, "--for",
                  msk_command_option(call, "--for", ""), host != NULL ? "--host" : NULL, host));

    request.host = host;
    request.event = event;
    if (msk_store_findings(call->store, &findings, error) != MSK_STORE_DONE ||
        msk_store_acknowledge(call->store, &request, error) != MSK_STORE_DONE) {
        return msk_command_failed(error);
    }
    g_autofree char *end = msk_date_text((MskWallTime){g_get_real_time() + request.duration_us});
    unsigned n_open = count_covered(findings, &request);

    return msk_manage_say(
        error, "%s is acknowledged for %s until %s. That covers %u stored finding%s.", request.name,
        host != NULL ? host : "all hosts", end, n_open, n_open == 1 ? "" : "s");
}

bool
msk_manage_finding_unacknowledge(MskCommandCall *call, GError **error)
{
    const char *name = call->arguments[0];
    g_autofree char *host = NULL;

    if (!read_host(call, &host, error)) {
        return false;
    }
    g_autoptr(MskEvent) event = msk_manage_event(
        MSK_WORDS("finding", "unacknowledge", name, host != NULL ? "--host" : NULL, host));
    MskStoreResult result = msk_store_acknowledge(
        call->store, &(MskAcknowledge){.name = name, .host = host, .event = event}, error);

    if (result == MSK_STORE_NOT_FOUND) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "%s has no acknowledgement%s%s; 'masakari-status findings' lists them", name,
                    host != NULL ? " for " : "", host != NULL ? host : "");
        return false;
    }
    return result == MSK_STORE_DONE
               ? msk_manage_say(error, "The acknowledgement of %s has ended.", name)
               : msk_command_failed(error);
}

bool
msk_manage_monitor_forget(MskCommandCall *call, GError **error)
{
    const char *name = call->arguments[0];
    const char *monitor = msk_command_option(call, "--monitor", NULL);
    MskSenderKind kind = msk_sender_kind_parse(monitor);

    if (monitor != NULL && kind == MSK_N_SENDER_KINDS) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "--monitor '%s' is no kind of monitor; 'masakari-status monitors' shows them",
                    monitor);
        return false;
    }
    if (msk_command_store(call, error) == NULL) {
        return false;
    }
    MskStoreResult result = msk_store_senders_forget(call->store, name, kind, error);

    if (result == MSK_STORE_NOT_FOUND) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_NOT_FOUND,
                    "no %s has checked in under the name '%s'; see 'masakari-status monitors'",
                    monitor != NULL ? msk_sender_kind_title(kind) : "monitor", name);
        return false;
    }
    if (result != MSK_STORE_DONE) {
        return msk_command_failed(error);
    }
    return msk_manage_record(
               call,
               MSK_WORDS("monitor", "forget", name, monitor != NULL ? "--monitor" : NULL, monitor),
               error) &&
           msk_manage_say(error, "The %s of %s %s no longer expected to check in.",
                          monitor != NULL ? msk_sender_kind_title(kind) : "monitors", name,
                          monitor != NULL ? "is" : "are");
}
