/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cib_devices.h"

#include "base/host_name.h"
#include "base/number.h"
#include "cluster/pacemaker_command.h"
#include "fence/fence_agent.h"

#include <string.h>

#define LEGACY_IPMI    "external/ipmi"
#define WATCHDOG_AGENT "fence_watchdog"

enum { MAX_LEVEL = 9 };

/* A primitive or a template. */
typedef struct {
    char *id;
    char *agent;       /* (nullable) of one that is of the class stonith */
    char *template_id; /* (nullable) */
    unsigned position; /* among all resources */
    bool is_template;
    bool is_disabled;
    bool is_opaque;         /* rules or references decide its parameters */
    GPtrArray *names;       /* of its parameters, in order; owned by values */
    GHashTable *values;     /* a parameter's name to its value */
    GHashTable *host_plugs; /* a host in lower case, to its entry in pcmk_host_map or NULL */
} Resource;

typedef struct {
    char *target; /* (nullable) each of these four */
    char *pattern;
    char *attribute;
    char *value;
    unsigned index;
    GStrv devices;
} Level;

/* A host, and what one of its devices switches. */
typedef struct {
    char *host;
    char *address;
} Claim;

struct MskCib {
    GHashTable *options;         /* of the cluster: name to value */
    GHashTable *node_attributes; /* "host\nname\nvalue", the host in lower case */
    GPtrArray *resources;        /* Resource */
    GHashTable *by_id;           /* to the Resources above */
    GPtrArray *levels;           /* Level */

    /* So that a question about one host does not read the devices and levels of all others. The
     * tables are keyed by a host in lower case, and have a GPtrArray for each. */
    GHashTable *listed_devices;
    GPtrArray *unlisted_devices; /* they may fence any host */
    GPtrArray *watchdogs;
    GHashTable *named_levels;
    GPtrArray *group_levels;

    GPtrArray *claims;
    GHashTable *claims_by_device; /* a network address to a GPtrArray of those Claims */
};

static void
resource_free(void *data)
{
    Resource *self = data;

    g_free(self->id);
    g_free(self->agent);
    g_free(self->template_id);
    g_ptr_array_unref(self->names);
    g_hash_table_unref(self->values);
    g_hash_table_unref(self->host_plugs);
    g_free(self);
}

static void
level_free(void *data)
{
    Level *self = data;

    g_free(self->target);
    g_free(self->pattern);
    g_free(self->attribute);
    g_free(self->value);
    g_strfreev(self->devices);
    g_free(self);
}

static void
claim_free(void *data)
{
    Claim *self = data;

    g_free(self->host);
    g_free(self->address);
    g_free(self);
}

void
msk_cib_free(MskCib *self)
{
    if (self != NULL) {
        g_hash_table_unref(self->options);
        g_hash_table_unref(self->node_attributes);
        g_hash_table_unref(self->by_id);
        g_ptr_array_unref(self->resources);
        g_ptr_array_unref(self->levels);
        g_hash_table_unref(self->listed_devices);
        g_ptr_array_unref(self->unlisted_devices);
        g_ptr_array_unref(self->watchdogs);
        g_hash_table_unref(self->named_levels);
        g_ptr_array_unref(self->group_levels);
        g_hash_table_unref(self->claims_by_device);
        g_ptr_array_unref(self->claims);
        g_free(self);
    }
}

static GHashTable *
text_table_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
}

static const char *
parameter(const Resource *self, const char *name)
{
    return g_hash_table_lookup(self->values, name);
}

/* As in Pacemaker, the first value counts. */
static void
set_parameter(Resource *self, const char *name, const char *value)
{
    if (parameter(self, name) == NULL) {
        g_ptr_array_add(self->names, g_strdup(name));
        (void) g_hash_table_insert(self->values, self->names->pdata[self->names->len - 1],
                                   g_strdup(value)); /* it is new */
    }
}

/* ---- parsing ----------------------------------------------------------------------------- */

typedef struct {
    MskCib *cib;
    Resource *resource; /* (nullable) the one that is open */
    char *node;         /* (nullable) the one that is open, in lower case */
    bool in_options;
    bool in_operations;
    bool in_parameters;
} Reading;

static Resource *
add_resource(MskCib *cib, xmlTextReader *reader, bool is_template)
{
    g_autofree char *class = msk_xml_attribute(reader, "class");
    Resource *self = g_new0(Resource, 1);

    self->id = msk_xml_attribute(reader, "id");
    self->agent = g_strcmp0(class, "stonith") == 0 ? msk_xml_attribute(reader, "type") : NULL;
    self->template_id = msk_xml_attribute(reader, "template");
    self->is_template = is_template;
    self->names = g_ptr_array_new();
    self->values = text_table_new();
    self->host_plugs = text_table_new();
    g_ptr_array_add(cib->resources, self);
    if (self->id != NULL) {
        (void) g_hash_table_replace(cib->by_id, self->id, self); /* ids are unique */
    }
    return self;
}

static void
add_level(const MskCib *cib, xmlTextReader *reader)
{
    g_autofree char *index = msk_xml_attribute(reader, "index");
    g_autofree char *devices = msk_xml_attribute(reader, "devices");
    int64_t number = 0;

    if (index == NULL || devices == NULL || !msk_parse_int64(index, 1, MAX_LEVEL, &number)) {
        return;
    }
    Level *level = g_new0(Level, 1);

    level->target = msk_xml_attribute(reader, "target");
    level->pattern = msk_xml_attribute(reader, "target-pattern");
    level->attribute = msk_xml_attribute(reader, "target-attribute");
    level->value = msk_xml_attribute(reader, "target-value");
    level->index = (unsigned) number;
    level->devices = g_strsplit(devices, ",", 0);
    g_ptr_array_add(cib->levels, level);
}

static void
read_pair(const Reading *self, xmlTextReader *reader)
{
    g_autofree char *name = msk_xml_attribute(reader, "name");
    g_autofree char *value = msk_xml_attribute(reader, "value");

    if (name == NULL || value == NULL || self->in_operations) {
        return;
    }
    if (self->resource != NULL && self->in_parameters) {
        set_parameter(self->resource, name, value);
    } else if (self->resource != NULL && g_str_equal(name, "target-role")) {
        self->resource->is_disabled = g_ascii_strcasecmp(value, "Stopped") == 0;
    } else if (self->node != NULL) {
        (void) g_hash_table_add(self->cib->node_attributes, /* if it is new */
                                g_strjoin("\n", self->node, name, value, NULL));
    } else if (self->in_options && !g_hash_table_contains(self->cib->options, name)) {
        (void) g_hash_table_insert(self->cib->options, g_steal_pointer(&name),
                                   g_steal_pointer(&value)); /* it is new */
    }
}

static void
read_element(xmlTextReader *reader, const char *name, bool is_end, void *data)
{
    Reading *self = data;

    if (g_str_equal(name, "primitive") || g_str_equal(name, "template")) {
        self->resource =
            is_end ? NULL : add_resource(self->cib, reader, g_str_equal(name, "template"));
    } else if (g_str_equal(name, "node")) {
        g_autofree char *uname = is_end ? NULL : msk_xml_attribute(reader, "uname");

        g_free(self->node);
        self->node = uname != NULL ? g_ascii_strdown(uname, -1) : NULL;
    } else if (g_str_equal(name, "crm_config")) {
        self->in_options = !is_end;
    } else if (g_str_equal(name, "operations")) {
        self->in_operations = !is_end;
    } else if (g_str_equal(name, "instance_attributes")) {
        self->in_parameters = !is_end;
    } else if (!is_end && g_str_equal(name, "nvpair")) {
        read_pair(self, reader);
    } else if (!is_end && g_str_equal(name, "fencing-level")) {
        add_level(self->cib, reader);
    }
    if (!is_end && self->resource != NULL && self->in_parameters && !self->in_operations) {
        g_autofree char *reference = msk_xml_attribute(reader, "id-ref");

        self->resource->is_opaque |= reference != NULL || g_str_equal(name, "rule");
    }
}

static void
apply_template(const MskCib *cib, Resource *self)
{
    const Resource *template =
        self->template_id != NULL ? g_hash_table_lookup(cib->by_id, self->template_id) : NULL;

    if (template == NULL || !template->is_template || self->is_template) {
        return;
    }
    g_free(self->agent);
    self->agent = g_strdup(template->agent);
    self->is_opaque |= template->is_opaque;
    for (unsigned i = 0; i < template->names->len; i++) {
        const char *name = g_ptr_array_index(template->names, i);

        set_parameter(self, name, parameter(template, name));
    }
}

/* Host names are compared by Pacemaker's rule, which ignores only the letter case, and not by that
 * of base/host_name.h: a device that Pacemaker would not use for a host says nothing about it. */
static void
read_host_list(const Resource *self, const char *list)
{
    g_auto(GStrv) hosts = g_strsplit_set(list != NULL ? list : "", " ,;\t\n", 0);

    for (size_t i = 0; hosts[i] != NULL; i++) {
        (void) g_hash_table_insert(self->host_plugs, g_ascii_strdown(hosts[i], -1),
                                   NULL); /* if it is new */
    }
}

/* "h1:1;h2:2,3". A comma is part of the value: the host has two outlets. */
static void
read_host_map(Resource *self, const char *map)
{
    g_auto(GStrv) entries = g_strsplit_set(map, "; \t", 0);

    /* It escapes the next character in Pacemaker 2.1, and not in later releases. */
    self->is_opaque |= strchr(map, '\\') != NULL;
    for (size_t i = 0; entries[i] != NULL; i++) {
        const char *separator = strpbrk(entries[i], ":=");

        if (separator != NULL && separator[1] != '\0') {
            (void) g_hash_table_insert(self->host_plugs, /* the last entry counts */
                                       g_ascii_strdown(entries[i], separator - entries[i]),
                                       g_strdup(separator + 1));
        }
    }
}

/* Returns: (nullable) */
static const char *
host_list_of(const Resource *self)
{
    const char *list = parameter(self, "pcmk_host_list");

    return list == NULL && g_strcmp0(self->agent, LEGACY_IPMI) == 0 ? parameter(self, "hostname")
                                                                    : list;
}

static bool
has_static_list(const Resource *self)
{
    const char *check = parameter(self, "pcmk_host_check");

    return check != NULL ? g_ascii_strcasecmp(check, "static-list") == 0
                         : host_list_of(self) != NULL || parameter(self, "pcmk_host_map") != NULL;
}

static GHashTable *
index_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free,
                                 (GDestroyNotify) g_ptr_array_unref);
}

static void
index_add(GHashTable *index, const char *host, void *item)
{
    g_autofree char *key = g_ascii_strdown(host, -1);
    GPtrArray *items = g_hash_table_lookup(index, key);

    if (items == NULL) {
        items = g_ptr_array_new();
        (void) g_hash_table_insert(index, g_steal_pointer(&key), items);
    }
    g_ptr_array_add(items, item);
}

/* Returns: (transfer container) */
static GPtrArray *
index_copy(GHashTable *index, const char *key)
{
    GPtrArray *items = g_hash_table_lookup(index, key);

    return items != NULL ? g_ptr_array_copy(items, NULL, NULL) : g_ptr_array_new();
}

static void
index_resource(MskCib *self, Resource *resource)
{
    GHashTableIter iter;
    void *host = NULL;

    if (g_strcmp0(resource->agent, WATCHDOG_AGENT) == 0) {
        g_ptr_array_add(self->watchdogs, resource);
    }
    if (!has_static_list(resource)) {
        if (resource->agent != NULL) {
            g_ptr_array_add(self->unlisted_devices, resource);
        }
        return;
    }
    g_hash_table_iter_init(&iter, resource->host_plugs);
    while (g_hash_table_iter_next(&iter, &host, NULL)) {
        index_add(self->listed_devices, host, resource);
    }
}

static void
index_level(MskCib *self, Level *level)
{
    if (level->target != NULL) {
        index_add(self->named_levels, level->target, level);
    }
    if (level->pattern != NULL || level->attribute != NULL) {
        g_ptr_array_add(self->group_levels, level);
    }
}

static void index_claims(MskCib *self);

MskCib *
msk_cib_parse(const char *text, size_t length, GError **error)
{
    static const char *const roots[] = {"cib", "configuration", NULL};
    g_autoptr(MskCib) self = g_new0(MskCib, 1);
    Reading reading = {.cib = self};

    self->options = text_table_new();
    self->node_attributes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    self->resources = g_ptr_array_new_with_free_func(resource_free);
    self->by_id = g_hash_table_new(g_str_hash, g_str_equal);
    self->levels = g_ptr_array_new_with_free_func(level_free);
    self->listed_devices = index_new();
    self->unlisted_devices = g_ptr_array_new();
    self->watchdogs = g_ptr_array_new();
    self->named_levels = index_new();
    self->group_levels = g_ptr_array_new();
    self->claims = g_ptr_array_new_with_free_func(claim_free);
    self->claims_by_device = index_new();
    bool is_whole = msk_xml_read(text, length, roots, read_element, &reading, error);

    g_free(reading.node);
    if (!is_whole) {
        g_prefix_error(error, "Pacemaker's configuration cannot be used: ");
        return NULL;
    }
    for (unsigned i = 0; i < self->resources->len; i++) {
        Resource *resource = g_ptr_array_index(self->resources, i);

        apply_template(self, resource);
        read_host_list(resource, host_list_of(resource));
        if (parameter(resource, "pcmk_host_map") != NULL) {
            read_host_map(resource, parameter(resource, "pcmk_host_map"));
        }
        resource->position = i;
        index_resource(self, resource);
    }
    for (unsigned i = 0; i < self->levels->len; i++) {
        index_level(self, g_ptr_array_index(self->levels, i));
    }
    index_claims(self);
    return g_steal_pointer(&self);
}

MskCib *
msk_cib_read(GError **error)
{
    static const char *const arguments[] = {"--query", "--scope=configuration", NULL};
    g_autoptr(GString) answer = msk_pacemaker_command("cibadmin", arguments, error);

    return answer != NULL ? msk_cib_parse(answer->str, answer->len, error) : NULL;
}

/* ---- options of the cluster -------------------------------------------------------------- */

/* Returns: (nullable) Where both are set, Pacemaker 3.0.2 takes the new name. */
static const char *
fencing_option(const MskCib *self, const char *new_name, const char *old_name)
{
    const char *value = g_hash_table_lookup(self->options, new_name);

    return value != NULL ? value : g_hash_table_lookup(self->options, old_name);
}

bool
msk_cib_turns_off(const MskCib *self)
{
    const char *action = fencing_option(self, "fencing-action", "stonith-action");

    return g_strcmp0(action, "off") == 0 || g_strcmp0(action, "poweroff") == 0;
}

bool
msk_cib_fences_at_startup(const MskCib *self)
{
    static const char *const no[] = {"false", "off", "no", "n", "0", NULL};
    const char *text = g_hash_table_lookup(self->options, "startup-fencing");
    g_autofree char *value = g_ascii_strdown(text != NULL ? text : "true", -1);

    return !g_strv_contains(no, value);
}

int64_t
msk_cib_watchdog_timeout_ms(const MskCib *self)
{
    const char *text = fencing_option(self, "fencing-watchdog-timeout", "stonith-watchdog-timeout");
    char *unit = NULL;

    if (text == NULL) {
        return 0;
    }
    int64_t number = g_ascii_strtoll(text, &unit, 10);

    number = CLAMP(number, -1, G_MAXINT32);
    unit += strspn(unit, "0123456789. ");
    if (g_ascii_strncasecmp(unit, "ms", 2) == 0) {
        return number;
    }
    switch (g_ascii_tolower(*unit)) {
    case 'u':
        return number / 1000;
    case 'm':
        return number * 60000;
    case 'h':
        return number * 3600000;
    default:
        return number * 1000;
    }
}

/* ---- the devices of a host --------------------------------------------------------------- */

static bool
is_device(const Resource *self)
{
    return self != NULL && self->agent != NULL && !self->is_template && !self->is_disabled;
}

/* @key: the host in lower case. */
static bool
may_fence(const Resource *self, const char *key)
{
    return is_device(self) &&
           (!has_static_list(self) || g_hash_table_contains(self->host_plugs, key));
}

static int
compare_positions(const void *a, const void *b)
{
    return (int) (*(Resource *const *) a)->position - (int) (*(Resource *const *) b)->position;
}

/* Returns: (transfer container) the resources that may_fence() can be true of, in their order. */
static GPtrArray *
candidates_of(const MskCib *self, const char *key)
{
    GPtrArray *found = index_copy(self->listed_devices, key);

    g_ptr_array_extend(found, self->unlisted_devices, NULL, NULL);
    g_ptr_array_sort(found, compare_positions);
    return found;
}

static bool
matches_group(const MskCib *self, const Level *level, const char *host, const char *key)
{
    if (level->pattern != NULL) {
        g_autoptr(GRegex) regex = g_regex_new(level->pattern, G_REGEX_RAW, 0, NULL);

        return regex != NULL && g_regex_match(regex, host, 0, NULL);
    }
    if (level->attribute == NULL || level->value == NULL) {
        return false;
    }
    g_autofree char *entry = g_strjoin("\n", key, level->attribute, level->value, NULL);

    return g_hash_table_contains(self->node_attributes, entry);
}

static bool
has_same_group(const Level *one, const Level *other)
{
    return g_strcmp0(one->pattern, other->pattern) == 0 &&
           g_strcmp0(one->attribute, other->attribute) == 0 &&
           g_strcmp0(one->value, other->value) == 0;
}

/* Levels with the host's name go before those of a pattern or an attribute. Pacemaker never
 * combines them. Returns: (transfer container) */
static GPtrArray *
levels_of(const MskCib *self, const char *host, const char *key)
{
    GPtrArray *found = index_copy(self->named_levels, key);

    if (found->len > 0) {
        return found;
    }
    for (unsigned i = 0; i < self->group_levels->len; i++) {
        Level *level = g_ptr_array_index(self->group_levels, i);

        if (found->len > 0 ? has_same_group(level, g_ptr_array_index(found, 0))
                           : matches_group(self, level, host, key)) {
            g_ptr_array_add(found, level);
        }
    }
    return found;
}

/* A resource of fence_watchdog limits the watchdog to its hosts. */
static bool
has_watchdog(const MskCib *self, const char *key)
{
    for (unsigned i = 0; i < self->watchdogs->len; i++) {
        if (!may_fence(g_ptr_array_index(self->watchdogs, i), key)) {
            return false;
        }
    }
    return msk_cib_watchdog_timeout_ms(self) != 0;
}

static MskProofKind
combine(MskProofKind one, MskProofKind other)
{
    return one == MSK_PROOF_NONE || one == other ? other : MSK_PROOF_UNSPECIFIED;
}

static void
count_agent(MskCibFencing *fencing, const char *agent, const char *off_action)
{
    MskProofKind kind = msk_fence_agent_proves(agent);
    MskProofKind of_reboot = kind == MSK_PROOF_POWERED_OFF ? MSK_PROOF_REBOOTED : kind;
    bool is_bmc = g_str_equal(agent, LEGACY_IPMI) || msk_fence_agent_is_bmc(agent);

    /* A crash dump is no help when the power fails. */
    if (kind != MSK_PROOF_CRASH_DUMP) {
        bool is_first = !fencing->has_device || fencing->off_proves == MSK_PROOF_CRASH_DUMP;

        fencing->has_only_bmc = is_bmc && (is_first || fencing->has_only_bmc);
    }
    fencing->has_device = true;
    fencing->relies_on_sbd |= kind == MSK_PROOF_WATCHDOG;
    fencing->off_proves =
        combine(fencing->off_proves,
                off_action == NULL || g_str_equal(off_action, "off") ? kind : of_reboot);
    fencing->reboot_proves = combine(fencing->reboot_proves, of_reboot);
}

/* Returns: whether the device stops the host. */
static bool
count_device(MskCibFencing *fencing, const Resource *device)
{
    if (msk_fence_agent_proves(device->agent) == MSK_PROOF_NONE) {
        return false;
    }
    if (!g_str_equal(device->agent, WATCHDOG_AGENT)) {
        count_agent(fencing, device->agent, parameter(device, "pcmk_off_action"));
    }
    return true;
}

static void
count_level(MskCibFencing *fencing, const MskCib *self, const Level *level, const char *key)
{
    bool has_device = false;
    bool stops_host = false;

    for (size_t i = 0; level->devices[i] != NULL; i++) {
        const Resource *device = g_hash_table_lookup(self->by_id, level->devices[i]);

        if (may_fence(device, key)) {
            has_device = true;
            stops_host = count_device(fencing, device) || stops_host;
        }
    }
    fencing->may_leave_running |= has_device && !stops_host;
}

MskCibFencing
msk_cib_fencing_of(const MskCib *self, const char *host)
{
    g_autofree char *key = g_ascii_strdown(host, -1);
    g_autoptr(GPtrArray) levels = levels_of(self, host, key);
    g_autoptr(GPtrArray) candidates = candidates_of(self, key);
    MskCibFencing fencing = {0};
    bool may_use_watchdog = levels->len == 0;

    for (unsigned i = 0; levels->len == 0 && i < candidates->len; i++) {
        const Resource *device = g_ptr_array_index(candidates, i);

        if (may_fence(device, key) && !count_device(&fencing, device)) {
            fencing.may_leave_running = true;
        }
    }
    for (unsigned i = 0; i < levels->len; i++) {
        const Level *level = g_ptr_array_index(levels, i);

        count_level(&fencing, self, level, key);
        /* That id is reserved. */
        may_use_watchdog |= g_strv_contains((const char *const *) level->devices, "watchdog");
    }
    if (may_use_watchdog && has_watchdog(self, key)) {
        count_agent(&fencing, WATCHDOG_AGENT, NULL);
        fencing.assumes_reset = true;
    }
    return fencing;
}

/* ---- querying the power ------------------------------------------------------------------ */

static bool
copy_parameter(const Resource *from, const char *name, MskFenceDevice *to)
{
    /* What heartbeat's plug-in calls its options. */
    static const char *const ipmi[][2] = {
        {"ipaddr", "ip"}, {"userid", "username"}, {"passwd", "password"}};
    /* These are for Pacemaker, or mean something else in a MskFenceDevice. */
    static const char *const skipped[] = {"action", "option", "timeout", "level", "provides", NULL};
    const char *value = parameter(from, name);

    if (g_str_has_prefix(name, "pcmk_") || g_strv_contains(skipped, name) ||
        g_ascii_strcasecmp(value, "dynamic") == 0) {
        return true;
    }
    if (g_str_equal(from->agent, LEGACY_IPMI)) {
        if (g_str_equal(name, "hostname")) {
            return true;
        }
        if (g_str_equal(name, "interface")) {
            return msk_fence_device_set(to, "lanplus", g_str_equal(value, "lanplus") ? "1" : "0",
                                        NULL);
        }
        for (size_t i = 0; i < G_N_ELEMENTS(ipmi); i++) {
            name = g_str_equal(name, ipmi[i][0]) ? ipmi[i][1] : name;
        }
    }
    /* "lrm://" stands for a secret that only Pacemaker can read. */
    return !g_str_equal(value, "lrm://") && msk_fence_device_set(to, name, value, NULL);
}

/* @is_assigned: a level with the host's name has the device.
 * Returns: (transfer full) (nullable) NULL when it is not certain what Pacemaker would query. */
static MskFenceDevice *
device_for(const Resource *self, const char *host, const char *key, bool is_assigned)
{
    g_autoptr(MskFenceDevice) device = msk_fence_device_new();
    bool is_legacy = g_str_equal(self->agent, LEGACY_IPMI);
    const char *argument = parameter(self, "pcmk_host_argument");
    const char *plug = g_hash_table_lookup(self->host_plugs, key);

    if (self->is_opaque ||
        !msk_fence_device_set(device, "agent", is_legacy ? "fence_ipmilan" : self->agent, NULL)) {
        return NULL;
    }
    for (unsigned i = 0; i < self->names->len; i++) {
        if (!copy_parameter(self, g_ptr_array_index(self->names, i), device)) {
            return NULL;
        }
    }
    argument = argument != NULL ? argument : "plug";
    bool takes_host = !is_legacy && g_ascii_strcasecmp(argument, "none") != 0 &&
                      !msk_fence_device_has(device, argument);
    bool is_fixed = !takes_host || msk_fence_agent_is_bmc(device->agent);

    /* A device that always addresses one machine and does not say which may be another host's. */
    if ((is_fixed && !is_assigned && !g_hash_table_contains(self->host_plugs, key)) ||
        (takes_host && !msk_fence_device_set(device, argument, plug != NULL ? plug : host, NULL))) {
        return NULL;
    }
    return g_steal_pointer(&device);
}

static bool
switches_power(const Resource *self)
{
    return msk_fence_agent_proves(self->agent) == MSK_PROOF_POWERED_OFF;
}

/* Adds all devices of a level, or none: half of a host's outlets prove nothing. */
static void
add_whole_level(MskFencePlan *plan, const MskFencePlan *level)
{
    if (plan->devices->len + level->devices->len <= MSK_FENCE_MAX_DEVICES) {
        for (unsigned i = 0; i < level->devices->len; i++) {
            (void) msk_fence_plan_add(plan, g_ptr_array_index(level->devices, i),
                                      NULL); /* there is room */
        }
    }
}

/* Pacemaker joins the entries of a host that have the same index. */
static void
add_level_to_plan(const MskCib *self, const GPtrArray *levels, unsigned index, const char *host,
                  MskFencePlan *plan)
{
    g_autofree char *key = g_ascii_strdown(host, -1);
    g_autoptr(MskFencePlan) of_level = msk_fence_plan_new();

    for (unsigned i = 0; i < levels->len; i++) {
        const Level *level = g_ptr_array_index(levels, i);

        for (size_t j = 0; level->index == index && level->devices[j] != NULL; j++) {
            const Resource *resource = g_hash_table_lookup(self->by_id, level->devices[j]);

            if (!may_fence(resource, key)) {
                return;
            }
            if (!switches_power(resource)) {
                continue;
            }
            g_autoptr(MskFenceDevice) device =
                device_for(resource, host, key, level->target != NULL);

            if (device == NULL) {
                return;
            }
            device->level = index;
            if (!msk_fence_plan_add(of_level, device, NULL)) {
                return;
            }
        }
    }
    add_whole_level(plan, of_level);
}

static MskFencePlan *
plan_of(const MskCib *self, const char *host)
{
    g_autofree char *key = g_ascii_strdown(host, -1);
    g_autoptr(GPtrArray) levels = levels_of(self, host, key);
    g_autoptr(GPtrArray) candidates = candidates_of(self, key);
    MskFencePlan *plan = msk_fence_plan_new();

    for (unsigned index = 1; levels->len > 0 && index <= MAX_LEVEL; index++) {
        add_level_to_plan(self, levels, index, host, plan);
    }
    for (unsigned i = 0; levels->len == 0 && i < candidates->len; i++) {
        const Resource *resource = g_ptr_array_index(candidates, i);
        g_autoptr(MskFenceDevice) device = may_fence(resource, key) && switches_power(resource)
                                               ? device_for(resource, host, key, false)
                                               : NULL;

        if (device != NULL) {
            (void) msk_fence_plan_add(plan, device, NULL); /* Pacemaker would be content with one */
        }
    }
    return plan;
}

/* ---- devices that two hosts share -------------------------------------------------------- */

/* Returns: (transfer full) the address without its plug. */
static char *
device_key(const char *address)
{
    return g_ascii_strdown(address, (gssize) strcspn(address, " "));
}

static void
add_claims(MskCib *self, const char *host)
{
    g_autoptr(MskFencePlan) plan = plan_of(self, host);

    for (unsigned i = 0; i < plan->devices->len; i++) {
        char *address = msk_fence_device_address(g_ptr_array_index(plan->devices, i));

        if (address != NULL) {
            g_autofree char *key = device_key(address);
            Claim *claim = g_new0(Claim, 1);

            *claim = (Claim){g_strdup(host), address};
            g_ptr_array_add(self->claims, claim);
            index_add(self->claims_by_device, key, claim);
        }
    }
}

/* A host that neither a device nor a level names is its own plug, which no other host has. */
static void
index_claims(MskCib *self)
{
    GHashTableIter iter;
    void *host = NULL;

    g_hash_table_iter_init(&iter, self->listed_devices);
    while (g_hash_table_iter_next(&iter, &host, NULL)) {
        if (*(const char *) host != '\0') {
            add_claims(self, host);
        }
    }
    g_hash_table_iter_init(&iter, self->named_levels);
    while (g_hash_table_iter_next(&iter, &host, NULL)) {
        if (!g_hash_table_contains(self->listed_devices, host)) {
            add_claims(self, host);
        }
    }
}

/* A list may have one host both with and without its domain. */
static void
distrust_if_shared(const MskCib *self, const char *host, MskFenceDevice *device)
{
    g_autofree char *address = msk_fence_device_address(device);
    g_autofree char *key = address != NULL ? device_key(address) : NULL;
    const GPtrArray *claims = key != NULL ? g_hash_table_lookup(self->claims_by_device, key) : NULL;

    for (unsigned i = 0; claims != NULL && i < claims->len && device->distrust == NULL; i++) {
        const Claim *other = g_ptr_array_index(claims, i);

        if (msk_fence_addresses_overlap(address, other->address) &&
            !msk_host_name_equal(other->host, host)) {
            device->trust = MSK_DEVICE_SHARED;
            device->distrust = g_strdup_printf(
                "%s %s, Pacemaker's fence device of host %s, may switch host %s too", device->agent,
                address, host, other->host);
        }
    }
}

MskFencePlan *
msk_cib_power_plan(const MskCib *self, const char *host)
{
    MskFencePlan *plan = plan_of(self, host);

    for (unsigned i = 0; i < plan->devices->len; i++) {
        distrust_if_shared(self, host, g_ptr_array_index(plan->devices, i));
    }
    return plan;
}

bool
msk_cib_plan_is_shared(const MskFencePlan *plan)
{
    for (unsigned i = 0; i < plan->devices->len; i++) {
        if (((const MskFenceDevice *) g_ptr_array_index(plan->devices, i))->distrust != NULL) {
            return true;
        }
    }
    return false;
}
