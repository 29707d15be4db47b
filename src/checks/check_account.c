/* SPDX-License-Identifier: Apache-2.0 */

/* Every request here only reads. Source: Nova 31 and Placement 13, policies and handlers. */

#include "checks/check_account.h"

#include "checks/checks.h"

#include <jansson.h>

#define SUBJECT "permissions"
#define ACCOUNT "the account of [DEFAULT] os_privileged_user_name"
#define MANUAL  "docs/install/least-privilege.md"
#define ROLE    "instance-recovery" /* as in the manual */
#define RULE    "os_compute_api:"

/* Random ids are never the nil uuid. Both services check their policy before they look it up. */
#define NO_SUCH_ID "00000000-0000-0000-0000-000000000000"

#define NOT_TRIED                                                                                  \
    "not tried, because Nova would carry them out: stop, start, pause, unpause, lock, unlock and " \
    "reset of the state of an instance. "
#define UNTRIABLE_RULES                                                                            \
    RULE "servers:stop, " RULE "servers:start, " RULE "os-pause-server:pause, " RULE               \
         "os-pause-server:unpause, " RULE "os-lock-server:lock, " RULE                             \
         "os-lock-server:unlock and " RULE "os-admin-actions:reset_state"

typedef enum { NOVA, PLACEMENT } Service;
typedef enum { ALLOWED, REFUSED, UNKNOWN } Outcome;

typedef struct {
    Service service;
    const char *call; /* as operators read it */
    const char *path;
    const char *rule;
    const char *consequence;
    bool (*is_withheld)(
        const MskHttpAnswer *answer); /* (nullable) for a rule that only hides a field */
} Query;

static bool
lacks_host_status(const MskHttpAnswer *answer)
{
    json_t *root = json_loadb(answer->body, answer->body_length, 0, NULL);
    const json_t *server = json_array_get(json_object_get(root, "servers"), 0);
    /* Nova shows neither the host nor its status for an instance of an unreachable cell. */
    bool lacks = json_is_string(json_object_get(server, "OS-EXT-SRV-ATTR:host")) &&
                 json_object_get(server, "host_status") == NULL;

    json_decref(root);
    return lacks;
}

static const char *const service_names[] = {[NOVA] = "Nova", [PLACEMENT] = "Placement"};

static const Query needed[] = {
    {.service = NOVA,
     .call = "host_status in GET /servers/detail",
     .path = "/servers/detail?all_tenants=True&limit=1",
     .rule = RULE "servers:show:host_status",
     .consequence = "the engine cannot tell that the host of an instance is down, and waits longer",
     .is_withheld = lacks_host_status},
    {.service = NOVA,
     .call = "GET /os-server-groups?all_projects",
     .path = "/os-server-groups?all_projects=True&limit=1",
     .rule = RULE "os-server-groups:index and " RULE "os-server-groups:index:all_projects",
     .consequence = "evacuations are planned without regard to server groups"},
    {.service = PLACEMENT,
     .call = "GET /resource_providers/{id}/inventories",
     .path = "/resource_providers/" NO_SUCH_ID "/inventories",
     .rule = "placement:resource_providers:inventories:list",
     .consequence = "evacuations are planned without the size of the hosts"},
    {.service = PLACEMENT,
     .call = "GET /resource_providers/{id}/allocations",
     .path = "/resource_providers/" NO_SUCH_ID "/allocations",
     .rule = "placement:resource_providers:allocations:list",
     .consequence = "evacuations are planned without the free room of the hosts"},
    {.service = PLACEMENT,
     .call = "GET /allocations/{id}",
     .path = "/allocations/" NO_SUCH_ID,
     .rule = "placement:allocations:list",
     .consequence = "the engine cannot tell that the target of an evacuation failed before it took "
                    "the request"},
};

/* Nova allows it to users who may read all projects, by its old and its new default rules. */
static const Query not_needed = {.service = NOVA,
                                 .call = "GET /os-simple-tenant-usage/{id}",
                                 .path = "/os-simple-tenant-usage/" NO_SUCH_ID};

static bool
has_role(const MskKeystoneToken *token, const char *role)
{
    for (size_t i = 0; token->roles[i] != NULL; i++) {
        if (g_ascii_strcasecmp(token->roles[i], role) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds a finding if the outcome is UNKNOWN. */
static Outcome
try_query(MskNovaLink *nova, const Query *query, GPtrArray *findings)
{
    g_autofree char *what = g_strconcat("call ", query->call, NULL);
    const MskNovaRequest request = {.what = what, .method = "GET", .path = query->path};
    g_auto(MskHttpAnswer) answer = {0};
    g_autoptr(GError) error = NULL;
    MskComputeCall call = {0};
    bool is_answered = query->service == NOVA
                           ? msk_nova_link_send(nova, &call, &request, &answer, &error)
                           : msk_nova_link_ask_placement(nova, query->path, 0, 0, &answer, &error);

    if (is_answered) {
        return query->is_withheld != NULL && query->is_withheld(&answer) ? REFUSED : ALLOWED;
    }
    if (query->service == PLACEMENT && g_error_matches(error, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
        return ALLOWED;
    }
    if (g_error_matches(error, MSK_ERROR, MSK_ERROR_DENIED)) {
        return REFUSED;
    }
    g_autofree char *remedy =
        g_strdup_printf("check %s, and run doctor again", service_names[query->service]);

    msk_found(findings, MSK_AS(MSK_FOUND_CHECK_INCOMPLETE, .subject = SUBJECT), remedy,
              "one permission is not checked: %s", error->message);
    return UNKNOWN;
}

static void
check_needed(MskNovaLink *nova, GPtrArray *findings)
{
    size_t n_allowed = 0;

    for (size_t i = 0; i < G_N_ELEMENTS(needed); i++) {
        const Query *query = &needed[i];
        const char *service = service_names[query->service];
        Outcome outcome = try_query(nova, query, findings);

        n_allowed += outcome == ALLOWED ? 1 : 0;
        if (outcome == REFUSED) {
            g_autofree char *remedy = g_strdup_printf(
                "allow " ACCOUNT " %s in %s's policy; see " MANUAL, query->rule, service);

            msk_found(findings,
                      MSK_AS(MSK_FOUND_PERMISSION_MISSING, .object = query->call,
                             .level = MSK_FINDING_WARNING),
                      remedy, "%s refuses %s, so %s", service, query->call, query->consequence);
        }
    }
    if (n_allowed == G_N_ELEMENTS(needed)) {
        msk_found_ok(findings, SUBJECT,
                     "the account may read server groups, and Placement's inventories and "
                     "allocations");
    }
}

static void
check_excess(MskNovaLink *nova, const MskKeystoneToken *token, GPtrArray *findings)
{
    Outcome outcome = try_query(nova, &not_needed, findings);

    if (outcome == ALLOWED) {
        msk_found(findings, MSK_AS(MSK_FOUND_PERMISSION_EXCESS),
                  "write Nova's rule context_is_admin as " MANUAL
                  " has it, and set [oslo_policy] enforce_new_defaults = true in nova.conf",
                  "Nova allows %s for another project, which the engine does not need, so the "
                  "account can probably also delete the instances of all projects",
                  not_needed.call);
    } else if (outcome == REFUSED) {
        msk_found_ok(findings, SUBJECT,
                     "Nova refuses the account a call that only administrators need");
    }
    if (has_role(token, "service")) {
        msk_found(findings, MSK_AS(MSK_FOUND_PERMISSION_EXCESS),
                  "use another account than that of [keystone_authtoken]; see " MANUAL,
                  "the account has the role service, which the engine does not need, and to "
                  "which Placement's default policy allows every change");
    }
}

void
msk_check_account(MskNovaLink *nova, const MskKeystoneToken *token, GPtrArray *findings)
{
    if (has_role(token, "admin")) {
        msk_found_skipped(findings, SUBJECT,
                          NOT_TRIED
                          "The account has the role admin, to which Nova's default policy "
                          "allows them");
        return;
    }
    if (has_role(token, ROLE)) {
        msk_found_skipped(findings, SUBJECT,
                          NOT_TRIED "The account has the role " ROLE
                                    ", to which the rules of " MANUAL " allow them");
    } else {
        g_autofree char *roles = g_strjoinv(", ", token->roles);

        msk_found(
            findings,
            MSK_AS(MSK_FOUND_PERMISSION_MISSING, .object = "role", .level = MSK_FINDING_WARNING),
            "give " ACCOUNT
            " the role admin, or check that Nova's policy allows it " UNTRIABLE_RULES,
            NOT_TRIED "The account lacks the role admin (it has: %s), so Nova's default "
                      "policy refuses them, and no instance is restarted or evacuated",
            *roles != '\0' ? roles : "none");
    }
    check_needed(nova, findings);
    check_excess(nova, token, findings);
}
