/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/agent_options.h"

#include <string.h>

#include "base/error.h"
#include "system/child_process.h"

#define MAX_METADATA_BYTES 262144u
#define TIMEOUT_MS         20000

struct MskAgentOptions {
    char *agents_dir;
    int cancel_fd;
    GHashTable *of_agents; /* an agent to the set of its options */
};

MskAgentOptions *
msk_agent_options_new(const char *agents_dir, int cancel_fd)
{
    MskAgentOptions *self = g_new0(MskAgentOptions, 1);

    self->agents_dir = g_strdup(agents_dir);
    self->cancel_fd = cancel_fd;
    self->of_agents =
        g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify) g_hash_table_unref);
    return self;
}

void
msk_agent_options_free(MskAgentOptions *self)
{
    g_hash_table_unref(self->of_agents);
    g_free(self->agents_dir);
    g_free(self);
}

static void
on_output(const char *bytes, size_t length, bool errors, void *data)
{
    GString *metadata = data;

    if (!errors && metadata->len < MAX_METADATA_BYTES) {
        g_string_append_len(metadata, bytes, (ssize_t) length);
    }
}

/* An agent takes the name of a parameter, and its long command-line option too. */
static void
add_names(GHashTable *names, const char *metadata)
{
    g_autoptr(GRegex) pattern = g_regex_new(
        "<parameter [^>]*?\\bname=[\"']([\\w-]+)|<getopt [^>]*?--([\\w-]+)", G_REGEX_RAW, 0, NULL);
    g_autoptr(GMatchInfo) match = NULL;

    for (bool has_more = g_regex_match(pattern, metadata, 0, &match); has_more;
         has_more = g_match_info_next(match, NULL)) {
        g_autofree char *name = g_match_info_fetch(match, g_match_info_get_match_count(match) - 1);

        (void) g_hash_table_add(names, g_strdelimit(g_steal_pointer(&name), "-", '_')); /* a set */
    }
}

static GHashTable *
options_of(MskAgentOptions *self, const char *agent)
{
    static const char input[] = "action=metadata\n";
    GHashTable *names = g_hash_table_lookup(self->of_agents, agent);

    if (names != NULL) {
        return names;
    }
    g_autofree char *path = g_build_filename(self->agents_dir, agent, NULL);
    g_autoptr(GString) metadata = g_string_new(NULL);
    const MskChildRun run = {.path = path,
                             .input = input,
                             .input_length = strlen(input),
                             .timeout_ms = TIMEOUT_MS,
                             .cancel_fd = self->cancel_fd,
                             .only_queries = true,
                             .output = on_output,
                             .data = metadata};
    int status = 0;

    names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    if (msk_child_process_run(&run, &status) == MSK_CHILD_EXITED && status == 0 &&
        strstr(metadata->str, "</parameters>") != NULL) {
        add_names(names, metadata->str);
    }
    (void) g_hash_table_insert(self->of_agents, g_strdup(agent), names); /* it is new */
    return names;
}

char *
msk_agent_options_find_mistake(MskAgentOptions *self, const MskFenceDevice *device,
                               const char *host)
{
    g_auto(GStrv) lines = g_strsplit(device->input, "\n", -1);

    for (char **line = lines; *line != NULL && **line != '\0'; line++) {
        GHashTable *known = options_of(self, device->agent);
        g_autofree char *name = g_strndup(*line, strcspn(*line, "="));
        g_autofree char *plain = g_strdelimit(g_strdup(name), "-", '_');
        /* These are harmless in a section that was copied from Pacemaker. */
        bool is_pacemakers = g_str_has_prefix(name, "pcmk_") || g_str_equal(name, "nodename");

        if (g_hash_table_size(known) > 0 && !g_hash_table_contains(known, plain) &&
            !is_pacemakers) {
            return g_strdup_printf("%s, a fence device of host %s, has the option '%s', which that "
                                   "agent ignores; '%s -o metadata' lists its options, and "
                                   "masakari-c adds agent, level and timeout",
                                   device->agent, host, name, device->agent);
        }
    }
    return NULL;
}

typedef struct {
    MskAgentOptions *options;
    char *mistake; /* (nullable) the first */
} Search;

static void
check_section(const char *host, const MskFenceDevice *device, void *data)
{
    Search *self = data;

    if (self->mistake == NULL) {
        self->mistake = msk_agent_options_find_mistake(self->options, device, host);
    }
}

bool
msk_agent_options_check_file(const char *path, const char *agents_dir, GError **error)
{
    g_autoptr(MskFenceFile) file = path != NULL ? msk_fence_file_read(path, error) : NULL;
    g_autoptr(MskAgentOptions) options = msk_agent_options_new(agents_dir, -1);
    Search search = {.options = options};

    msk_fence_file_each(file, check_section, &search);
    g_autofree char *mistake = search.mistake;

    if (mistake != NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "[fencing] devices_file %s: %s", path,
                    mistake);
    }
    return mistake == NULL && (path == NULL || file != NULL);
}
