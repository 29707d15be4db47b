/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/crm_mon.h"

#include "base/datetime.h"
#include "base/error.h"
#include "cluster/pacemaker_command.h"

/* The node attribute that holds a monitor's note. */
#define NOTE "masakari-hostmonitor"
/* The suffix of the key of the operation that connects to a remote node. */
#define START "_start_0"

/* What was read so far. */
typedef struct {
    MskClusterState *state;
    char *node;          /* (nullable) the last one that was named */
    char *resource;      /* (nullable) whose history is being read */
    GPtrArray *fencings; /* of Fencing */
    int status;
    char *message; /* (nullable) why the status is not 0 */
} Answer;

typedef struct {
    char *host;
    bool is_pending;
    MskProof proof;
} Fencing;

static void
fencing_free(void *data)
{
    Fencing *self = data;

    g_free(self->host);
    g_free(self);
}

static void
answer_clear(Answer *self)
{
    msk_cluster_state_free(self->state);
    g_free(self->node);
    g_free(self->resource);
    g_ptr_array_unref(self->fencings);
    g_free(self->message);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Answer, answer_clear)

static bool
is_true(xmlTextReader *reader, const char *name)
{
    g_autofree char *value = msk_xml_attribute(reader, name);

    return g_strcmp0(value, "true") == 0 || g_strcmp0(value, "1") == 0;
}

static void
read_node(xmlTextReader *reader, MskClusterState *state)
{
    g_autofree char *name = msk_xml_attribute(reader, "name");
    g_autofree char *type = msk_xml_attribute(reader, "type");
    g_autofree char *online = msk_xml_attribute(reader, "online");
    bool is_remote = g_strcmp0(type, "remote") == 0;
    MskClusterHost *host;

    /* Resources and histories also contain <node> elements, but without a state. */
    if (name == NULL || online == NULL || (!is_remote && g_strcmp0(type, "member") != 0)) {
        return;
    }
    host = msk_cluster_state_add(state, name);
    host->id = msk_xml_attribute(reader, "id");
    host->is_remote = is_remote;
    if (!is_true(reader, "online")) {
        host->condition = MSK_NODE_DOWN;
        /* A remote node is never said to be expected. */
        host->left_in_order = !is_true(reader, "unclean") && !is_true(reader, "expected_up");
    } else if (!is_true(reader, "unclean") && !is_true(reader, "pending")) {
        host->condition = MSK_NODE_UP;
    }
}

/* <node name="r1"><attribute name="masakari-hostmonitor" value="running"/></node> */
static void
read_attribute(xmlTextReader *reader, const Answer *answer)
{
    g_autofree char *name = msk_xml_attribute(reader, "name");
    MskClusterHost *host =
        answer->node != NULL ? msk_cluster_state_host(answer->state, answer->node) : NULL;

    if (host != NULL && g_strcmp0(name, NOTE) == 0) {
        g_free(host->note);
        host->note = msk_xml_attribute(reader, "value");
    }
}

/* The connection to a remote node is a resource with the node's name, which can be stopped like
 * others. */
static void
read_resource(xmlTextReader *reader, const MskClusterState *state)
{
    g_autofree char *id = msk_xml_attribute(reader, "id");
    g_autofree char *role = msk_xml_attribute(reader, "target_role");
    MskClusterHost *host = id != NULL ? msk_cluster_state_host(state, id) : NULL;

    if (host != NULL && host->is_remote) {
        host->is_disabled = g_strcmp0(role, "Stopped") == 0;
    }
}

/* Pacemaker 3.0 shows a dead remote node online while it tries to connect to it. The CIB has that
 * attempt too, but it may have failed by the time the CIB is read. */
static void
read_history(xmlTextReader *reader, const Answer *answer)
{
    g_autofree char *task = msk_xml_attribute(reader, "task");
    g_autofree char *call = msk_xml_attribute(reader, "call");
    bool is_starting =
        answer->resource != NULL && g_strcmp0(task, "start") == 0 && g_strcmp0(call, "-1") == 0;
    MskClusterHost *host =
        is_starting ? msk_cluster_state_host(answer->state, answer->resource) : NULL;

    if (host != NULL && host->is_remote && host->condition == MSK_NODE_UP) {
        host->condition = MSK_NODE_UNKNOWN;
    }
}

int64_t
msk_crm_mon_time(const char *text)
{
    g_auto(GStrv) words = g_strsplit(text, " ", 0);
    g_autofree char *joined = NULL;
    int64_t time_us = 0;

    if (g_strv_length(words) == 3) {
        joined = g_strdup_printf("%s %s%s", words[0], words[1], words[2]);
    }
    return msk_datetime_parse(joined != NULL ? joined : text, &time_us) ? time_us : 0;
}

static MskProof
proof_of(const char *action, const char *host, const char *delegate, int64_t when_us)
{
    if (g_strcmp0(delegate, "a human") == 0) {
        return msk_proof_make(MSK_PROOF_CONFIRMED, "stonith_admin --confirm", when_us);
    }
    g_autofree char *source = delegate != NULL && !g_str_equal(delegate, host)
                                  ? g_strdup_printf("Pacemaker on %s", delegate)
                                  : g_strdup("Pacemaker");

    return msk_proof_make(g_str_equal(action, "off") ? MSK_PROOF_POWERED_OFF : MSK_PROOF_REBOOTED,
                          source, when_us);
}

static void
read_fencing(xmlTextReader *reader, GPtrArray *fencings)
{
    g_autofree char *status = msk_xml_attribute(reader, "status");
    g_autofree char *action = msk_xml_attribute(reader, "action");
    g_autofree char *host = msk_xml_attribute(reader, "target");
    g_autofree char *delegate = msk_xml_attribute(reader, "delegate");
    g_autofree char *completed = msk_xml_attribute(reader, "completed");
    int64_t when_us = completed != NULL ? msk_crm_mon_time(completed) : 0;
    Fencing *fencing;

    if (host == NULL || (g_strcmp0(action, "off") != 0 && g_strcmp0(action, "reboot") != 0)) {
        return;
    }
    fencing = g_new0(Fencing, 1);
    fencing->is_pending = g_strcmp0(status, "pending") == 0;
    if (g_strcmp0(status, "success") == 0 && when_us != 0) {
        fencing->proof = proof_of(action, host, delegate, when_us);
    }
    fencing->host = g_steal_pointer(&host);
    g_ptr_array_add(fencings, fencing);
}

static void
read_element(xmlTextReader *reader, const char *name, bool is_end, void *data)
{
    Answer *answer = data;

    if (is_end) {
        return;
    }
    if (g_str_equal(name, "node")) {
        read_node(reader, answer->state);
        g_free(answer->node);
        answer->node = msk_xml_attribute(reader, "name");
    } else if (g_str_equal(name, "attribute")) {
        read_attribute(reader, answer);
    } else if (g_str_equal(name, "resource")) {
        read_resource(reader, answer->state);
    } else if (g_str_equal(name, "resource_history")) {
        g_free(answer->resource);
        answer->resource = msk_xml_attribute(reader, "id");
    } else if (g_str_equal(name, "operation_history")) {
        read_history(reader, answer);
    } else if (g_str_equal(name, "current_dc")) {
        answer->state->is_quorate = is_true(reader, "with_quorum");
    } else if (g_str_equal(name, "cluster_options")) {
        answer->state->can_fence =
            is_true(reader, "fencing-enabled") || is_true(reader, "stonith-enabled");
        answer->state->in_maintenance = is_true(reader, "maintenance-mode");
    } else if (g_str_equal(name, "fence_event")) {
        read_fencing(reader, answer->fencings);
    } else if (g_str_equal(name, "status")) {
        g_autofree char *code = msk_xml_attribute(reader, "code");

        answer->status = code != NULL ? (int) g_ascii_strtoll(code, NULL, 10) : 0;
        g_free(answer->message);
        answer->message = msk_xml_attribute(reader, "message");
    }
}

/* Keeps the newest fencing of each host. */
static void
settle_fencings(Answer *answer)
{
    for (unsigned i = 0; i < answer->fencings->len; i++) {
        const Fencing *fencing = g_ptr_array_index(answer->fencings, i);
        MskClusterHost *host = msk_cluster_state_host(answer->state, fencing->host);

        if (host != NULL) {
            host->is_being_fenced |= fencing->is_pending;
            host->fencing =
                fencing->proof.when_us > host->fencing.when_us ? fencing->proof : host->fencing;
        }
    }
}

MskClusterState *
msk_crm_mon_parse(const char *text, size_t length, GError **error)
{
    static const char *const roots[] = {"pacemaker-result", "crm_mon", NULL};
    g_auto(Answer) answer = {.state = msk_cluster_state_new(),
                             .fencings = g_ptr_array_new_with_free_func(fencing_free)};

    if (!msk_xml_read(text, length, roots, read_element, &answer, error)) {
        g_prefix_error(error, "the answer of crm_mon cannot be used: ");
        return NULL;
    }
    if (answer.status != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "crm_mon: %s",
                    answer.message != NULL ? answer.message : "it gives no reason");
        return NULL;
    }
    settle_fencings(&answer);
    return g_steal_pointer(&answer.state);
}

static void
read_node_state(xmlTextReader *reader, MskClusterState *state)
{
    g_autofree char *name = msk_xml_attribute(reader, "uname");
    g_autofree char *member = msk_xml_attribute(reader, "in_ccm");
    MskClusterHost *host = name != NULL ? msk_cluster_state_host(state, name) : NULL;
    bool is_connected = member != NULL && !g_str_equal(member, "false");

    /* Pacemaker 3.0 writes 0 for every remote node, whatever its state. */
    if (host == NULL || g_strcmp0(member, "0") == 0) {
        return;
    }
    if (!host->is_remote) {
        host->is_member = host->condition == MSK_NODE_DOWN && is_connected;
        host->condition = host->is_member ? MSK_NODE_UNKNOWN : host->condition;
        return;
    }
    if ((host->condition == MSK_NODE_UP && !is_connected) ||
        (host->condition == MSK_NODE_DOWN && host->left_in_order && is_connected)) {
        host->condition = MSK_NODE_UNKNOWN;
        host->left_in_order = false;
    }
}

/* <lrm_rsc_op operation_key="r1_start_0" op-status="-1"/>: the cluster tries to connect to r1. */
static void
read_operation(xmlTextReader *reader, MskClusterState *state)
{
    g_autofree char *key = msk_xml_attribute(reader, "operation_key");
    g_autofree char *status = msk_xml_attribute(reader, "op-status");
    MskClusterHost *host;

    if (key == NULL || !g_str_has_suffix(key, START) || g_strcmp0(status, "-1") != 0) {
        return;
    }
    key[strlen(key) - strlen(START)] = '\0';
    host = msk_cluster_state_host(state, key);
    if (host != NULL && host->is_remote && host->condition == MSK_NODE_UP) {
        host->condition = MSK_NODE_UNKNOWN;
    }
}

static void
read_status(xmlTextReader *reader, const char *name, bool is_end, void *data)
{
    if (!is_end && g_str_equal(name, "node_state")) {
        read_node_state(reader, data);
    } else if (!is_end && g_str_equal(name, "lrm_rsc_op")) {
        read_operation(reader, data);
    }
}

static bool
read_states(MskClusterState *state, const char *text, size_t length, MskXmlElement element,
            GError **error)
{
    static const char *const roots[] = {"xpath-query", "node_state", NULL};

    if (!msk_xml_read(text, length, roots, element, state, error)) {
        g_prefix_error(error, "the answer of cibadmin cannot be used: ");
        return false;
    }
    return true;
}

bool
msk_crm_mon_settle_remotes(MskClusterState *state, const char *text, size_t length, GError **error)
{
    return read_states(state, text, length, read_status, error);
}

/* The CIB's status is empty when the cluster starts. A member gets "in_ccm" when it first joins or
 * is fenced. A remote node has that at once, and gets "node_fenced" on these occasions. */
static void
read_sighting(xmlTextReader *reader, const char *name, bool is_end, void *data)
{
    if (is_end || !g_str_equal(name, "node_state")) {
        return;
    }
    g_autofree char *node = msk_xml_attribute(reader, "uname");
    MskClusterHost *host = node != NULL ? msk_cluster_state_host(data, node) : NULL;

    if (host != NULL) {
        g_autofree char *mark =
            msk_xml_attribute(reader, host->is_remote ? "node_fenced" : "in_ccm");

        host->is_unseen &= mark == NULL;
    }
}

bool
msk_crm_mon_find_unseen(MskClusterState *state, const char *text, size_t length, GError **error)
{
    for (unsigned i = 0; i < state->hosts->len; i++) {
        MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        host->is_unseen = host->condition != MSK_NODE_UP && !host->is_disabled;
    }
    return read_states(state, text, length, read_sighting, error);
}

static bool
is_any_down(const MskClusterState *state)
{
    bool found = false;

    for (unsigned i = 0; i < state->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        found = found || host->condition == MSK_NODE_DOWN;
    }
    return found;
}

static bool
has_remotes(const MskClusterState *state)
{
    for (unsigned i = 0; i < state->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        if (host->is_remote) {
            return true;
        }
    }
    return false;
}

MskClusterState *
msk_crm_mon_run(bool asks_members, GError **error)
{
    static const char *const arguments[] = {
        "--output-as=xml",
        "--include=none,dc,options,nodes,resources,attributes,operations,fencing", NULL};
    static const char *const states[] = {
        "--query", "--xpath=//node_state | //lrm_resource[@type='remote']/lrm_rsc_op",
        "--no-children", NULL};
    g_autoptr(GString) answer = msk_pacemaker_command("crm_mon", arguments, error);
    g_autoptr(MskClusterState) state =
        answer != NULL ? msk_crm_mon_parse(answer->str, answer->len, error) : NULL;
    bool needs_settling = state != NULL && (asks_members || has_remotes(state));

    if (needs_settling || (state != NULL && is_any_down(state))) {
        g_autoptr(GString) nodes = msk_pacemaker_command("cibadmin", states, error);

        if (nodes == NULL ||
            (needs_settling && !msk_crm_mon_settle_remotes(state, nodes->str, nodes->len, error)) ||
            !msk_crm_mon_find_unseen(state, nodes->str, nodes->len, error)) {
            return NULL;
        }
    }
    return g_steal_pointer(&state);
}

bool
msk_crm_mon_write_note(const char *host, const char *note, GError **error)
{
    /* attrd_updater of Pacemaker 3.0 does not write the attributes of remote nodes to the CIB. */
    const char *const arguments[] = {"--node", host,         "--name", NOTE, "--update",
                                     note,     "--lifetime", "reboot", NULL};
    g_autoptr(GString) answer = msk_pacemaker_command("crm_attribute", arguments, error);

    return answer != NULL;
}
