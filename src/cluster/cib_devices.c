/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cib_devices.h"

#include "cluster/pacemaker_command.h"

#include <jansson.h>
#include <string.h>

/* One primitive or template of the class stonith while it is read. */
typedef struct {
    const char *host; /* whose devices are wanted */
    bool is_device;   /* within one */
    bool is_template; /* that others refer to */
    bool is_attribute;
    bool is_chosen; /* it names its hosts */
    bool is_ours;   /* this host among them */
    char *agent;
    char *plug; /* (nullable) what it calls the host */
    json_t *options;

    bool has_device;
    json_t *devices; /* as in control_attributes, see fence_plan.h */
} Reading;

static void
reading_clear(Reading *self)
{
    g_free(self->agent);
    g_free(self->plug);
    json_decref(self->options);
    json_decref(self->devices);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Reading, reading_clear)

/* pcmk_host_list: "h1 h2"; pcmk_host_map: "h1:plug;h2:plug". */
static void
read_hosts(Reading *self, const char *value)
{
    g_auto(GStrv) words = g_strsplit_set(value, " ,;\t\n", 0);

    self->is_chosen = true;
    for (size_t i = 0; words[i] != NULL; i++) {
        char *colon = strpbrk(words[i], ":=");

        if (colon != NULL) {
            *colon = '\0';
        }
        /* Pacemaker's own rule, not that of base/host_name.h: a device that Pacemaker would not
         * use for this node says nothing about it. */
        if (g_ascii_strcasecmp(words[i], self->host) == 0) {
            self->is_ours = true;
            if (colon != NULL) {
                g_free(self->plug);
                self->plug = g_strdup(colon + 1);
            }
        }
    }
}

static void
read_attribute(Reading *self, const char *name, const char *value)
{
    /* What heartbeat's plug-in calls its options. */
    static const char *const ipmi[][2] = {
        {"ipaddr", "ip"}, {"userid", "username"}, {"passwd", "password"}};

    if (g_str_equal(name, "pcmk_host_list") || g_str_equal(name, "pcmk_host_map") ||
        (g_str_equal(self->agent, "external/ipmi") && g_str_equal(name, "hostname"))) {
        read_hosts(self, value);
        return;
    }
    if (g_str_has_prefix(name, "pcmk_")) {
        return; /* for Pacemaker itself */
    }
    if (g_str_equal(self->agent, "external/ipmi")) {
        for (size_t i = 0; i < G_N_ELEMENTS(ipmi); i++) {
            name = g_str_equal(name, ipmi[i][0]) ? ipmi[i][1] : name;
        }
        if (g_str_equal(name, "interface")) {
            name = "lanplus";
            value = g_str_equal(value, "lanplus") ? "1" : "0";
        }
    }
    (void) json_object_set_new(self->options, name, json_string(value)); /* NULL: no UTF-8 */
}

static void
begin_device(Reading *self, xmlTextReader *reader, bool is_template)
{
    g_autofree char *class = msk_xml_attribute(reader, "class");

    self->is_device = g_strcmp0(class, "stonith") == 0;
    if (!self->is_device) {
        return;
    }
    self->is_template = is_template;
    self->is_chosen = false;
    self->is_ours = false;
    g_free(self->agent);
    self->agent = msk_xml_attribute(reader, "type");
    if (self->agent == NULL) {
        self->agent = g_strdup("");
    }
    g_clear_pointer(&self->plug, g_free);
    json_decref(self->options);
    self->options = json_object();
}

static void
end_device(Reading *self)
{
    bool is_ipmi = g_str_equal(self->agent, "external/ipmi");

    self->is_device = false;
    if (self->is_template || (self->is_chosen && !self->is_ours)) {
        /* Who uses a template is not followed up: it may be for this host. */
        self->has_device = self->has_device || self->is_template;
        return;
    }
    self->has_device = true;
    if (!is_ipmi && !g_str_has_prefix(self->agent, "fence_")) {
        return;
    }
    (void) json_object_set_new(self->options, "agent", /* of known names, so it is UTF-8 */
                               json_string(is_ipmi ? "fence_ipmilan" : self->agent));
    if (!is_ipmi && json_object_get(self->options, "plug") == NULL &&
        json_object_get(self->options, "port") == NULL) {
        (void) json_object_set_new(self->options, "plug",
                                   json_string(self->plug != NULL ? self->plug : self->host));
    }
    (void) json_array_append(self->devices, self->options); /* it is an array */
}

static void
read_element(xmlTextReader *reader, const char *name, bool is_end, void *data)
{
    Reading *self = data;

    if (g_str_equal(name, "primitive") || g_str_equal(name, "template")) {
        if (!is_end) {
            begin_device(self, reader, g_str_equal(name, "template"));
        } else if (self->is_device) {
            end_device(self);
        }
    } else if (g_str_equal(name, "instance_attributes")) {
        self->is_attribute = !is_end;
    } else if (g_str_equal(name, "nvpair") && !is_end) {
        g_autofree char *key = msk_xml_attribute(reader, "name");
        g_autofree char *value = msk_xml_attribute(reader, "value");

        if (key == NULL || value == NULL) {
            return;
        }
        if (self->is_device && self->is_attribute) {
            read_attribute(self, key, value);
        } else if (g_str_equal(key, "stonith-watchdog-timeout") && !g_str_equal(value, "0")) {
            self->has_device = true; /* each host's own watchdog */
        }
    }
}

MskFencePlan *
msk_cib_devices_parse(const char *text, size_t length, const char *host, bool *ret_has_device,
                      GError **error)
{
    static const char *const roots[] = {"cib", "configuration", NULL};
    g_auto(Reading) reading = {.host = host, .devices = json_array()};
    json_t *attributes;
    char *json;
    MskFencePlan *plan;

    if (!msk_xml_read(text, length, roots, read_element, &reading, error)) {
        g_prefix_error(error, "Pacemaker's configuration cannot be used: ");
        return NULL;
    }
    *ret_has_device = reading.has_device;
    attributes = json_pack("{s:O}", "fencing", reading.devices);
    json = json_dumps(attributes, 0);
    plan =
        msk_fence_plan_from_attributes(json_array_size(reading.devices) > 0 ? json : NULL, error);
    memset(json, 0, strlen(json));
    free(json); /* jansson allocates with malloc */
    json_decref(attributes);
    return plan;
}

char *
msk_cib_read(GError **error)
{
    static const char *const arguments[] = {"--query", "--scope=configuration", NULL};
    GString *answer = msk_pacemaker_command("cibadmin", arguments, error);

    return answer != NULL ? g_string_free(answer, FALSE) : NULL;
}
