/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/heartbeat_read.h"

#include <string.h>

#include "base/error.h"
#include "base/number.h"
#include "system/child_process.h"

#define REQUEST          "object="
#define ANSWER           "heartbeat "
#define FAILURE          "Failed: "
#define GRACE_MS         700u /* for the agent's start, before its own limit runs */
#define MAX_OUTPUT_BYTES ((size_t) MSK_HEARTBEAT_MAX_READS * 512)

static const char *const result_names[] = {[MSK_HEARTBEAT_FAILED] = "failed",
                                           [MSK_HEARTBEAT_READ] = "read",
                                           [MSK_HEARTBEAT_MISSING] = "missing",
                                           [MSK_HEARTBEAT_INVALID] = "invalid"};

char *
msk_heartbeat_request_line(const MskHeartbeatReport *wanted)
{
    MskHeartbeatReport valid = {0};

    (void) msk_heartbeat_report_locate(&valid, wanted->fsid, wanted->pool,
                                       wanted->object); /* else the agent says so */
    return g_strdup_printf(REQUEST "%s %s %s\n", valid.fsid, valid.pool, valid.object);
}

bool
msk_heartbeat_request_parse(const char *line, MskHeartbeatReport *ret)
{
    if (!g_str_has_prefix(line, REQUEST)) {
        return false;
    }
    g_auto(GStrv) words = g_strsplit(line + strlen(REQUEST), " ", 3);

    *ret = (MskHeartbeatReport){0};
    ret->is_enabled =
        g_strv_length(words) == 3 && msk_heartbeat_report_locate(ret, words[0], words[1], words[2]);
    return true;
}

MskHeartbeatReading
msk_heartbeat_reading_of(const char *bytes, size_t length)
{
    MskHeartbeatReading self = {.result = MSK_HEARTBEAT_READ};

    if (!msk_heartbeat_parse(bytes, length, &self.value)) {
        self.result = MSK_HEARTBEAT_INVALID;
        msk_heartbeat_set_cause(self.cause, length > MSK_HEARTBEAT_BYTES
                                                ? "the object is larger than a heartbeat"
                                                : "the content of the object is no heartbeat");
    }
    return self;
}

char *
msk_heartbeat_answer_line(size_t index, const MskHeartbeatReading *reading)
{
    g_autofree char *text = reading->result == MSK_HEARTBEAT_READ
                                ? g_strchomp(msk_heartbeat_format(&reading->value))
                                : g_strdup(reading->cause);

    return g_strdup_printf(ANSWER "%zu %s %" G_GINT64_FORMAT " %s\n", index,
                           result_names[reading->result], reading->took_us, text);
}

bool
msk_heartbeat_answer_parse(const char *line, size_t *ret_index, MskHeartbeatReading *ret)
{
    enum { INDEX, RESULT, TOOK, TEXT, N_WORDS };
    g_auto(GStrv) words =
        g_strsplit(g_str_has_prefix(line, ANSWER) ? line + strlen(ANSWER) : "", " ", N_WORDS);
    MskHeartbeatReading reading = {0};
    int64_t index = 0;
    int64_t took_us = 0;

    if (g_strv_length(words) != N_WORDS ||
        !msk_parse_int64(words[INDEX], 0, MSK_HEARTBEAT_MAX_READS - 1, &index) ||
        !msk_parse_int64(words[TOOK], 0, G_TIME_SPAN_DAY, &took_us)) {
        return false;
    }
    for (unsigned i = 0; i < G_N_ELEMENTS(result_names); i++) {
        reading.result =
            g_str_equal(words[RESULT], result_names[i]) ? (MskHeartbeatResult) i : reading.result;
    }
    if (reading.result == MSK_HEARTBEAT_READ) {
        g_autofree char *content = g_strdup_printf("%-*s\n", MSK_HEARTBEAT_BYTES - 1, words[TEXT]);

        reading = msk_heartbeat_reading_of(content, strlen(content));
    } else {
        msk_heartbeat_set_cause(reading.cause, words[TEXT]);
    }
    reading.took_us = took_us;
    *ret_index = (size_t) index;
    *ret = reading;
    return true;
}

static void
on_output(const char *bytes, size_t length, G_GNUC_UNUSED bool errors, void *data)
{
    GString *output = data;

    g_string_append_len(output, bytes, (ssize_t) MIN(length, MAX_OUTPUT_BYTES - output->len));
}

/* Returns: (transfer full) the cause for the objects that have no answer. */
static char *
explain(const MskFenceDevice *device, const MskChildRun *run, MskChildEnd end, int status,
        const char *output)
{
    const char *failure = g_strrstr(output, FAILURE);

    if (end == MSK_CHILD_NOT_STARTED) {
        return g_strdup_printf("%s cannot be run: %s; correct [fencing] agents_dir", run->path,
                               g_strerror(status));
    }
    if (failure != NULL) {
        return msk_fence_plan_mask(device, failure + strlen(FAILURE),
                                   strcspn(failure + strlen(FAILURE), "\n"));
    }
    return g_strdup_printf("%s %s", device->agent,
                           end == MSK_CHILD_TIMEOUT     ? "has not answered in time"
                           : end == MSK_CHILD_CANCELLED ? "was cancelled"
                                                        : "has ended without an answer");
}

bool
msk_storage_heartbeats_read(const MskFenceDevice *device, const char *agents_dir, int cancel_fd,
                            const MskHeartbeatReport *const *wanted, size_t n,
                            MskHeartbeatReading *ret, GError **error)
{
    g_autofree char *path = g_build_filename(agents_dir, device->agent, NULL);
    g_autoptr(GString) input = g_string_new(device->input);
    g_autoptr(GString) output = g_string_new(NULL);

    g_assert(n <= MSK_HEARTBEAT_MAX_READS);
    g_string_append(input, "action=" MSK_HEARTBEAT_ACTION "\n");
    for (size_t i = 0; i < n; i++) {
        g_autofree char *line = msk_heartbeat_request_line(wanted[i]);

        g_string_append(input, line);
    }
    const MskChildRun run = {.path = path,
                             .input = input->str,
                             .input_length = input->len,
                             .timeout_ms = MSK_HEARTBEAT_READ_LIMIT_MS + GRACE_MS,
                             .cancel_fd = cancel_fd,
                             .merged_errors = true,
                             .only_queries = true,
                             .output = on_output,
                             .data = output};
    int status = 0;
    MskChildEnd end = msk_child_process_run(&run, &status);
    g_autofree char *cause = explain(device, &run, end, status, output->str);
    g_auto(GStrv) lines = g_strsplit(output->str, "\n", -1);
    bool has_answer = n == 0;

    for (size_t i = 0; i < n; i++) {
        ret[i] = (MskHeartbeatReading){.result = MSK_HEARTBEAT_FAILED};
        msk_heartbeat_set_cause(ret[i].cause, cause);
    }
    /* What follows the last newline may be torn, so that a boot ID would seem to be another. */
    for (size_t i = 0; lines[i] != NULL && lines[i + 1] != NULL; i++) {
        MskHeartbeatReading reading;
        size_t index = 0;

        if (msk_heartbeat_answer_parse(lines[i], &index, &reading) && index < n) {
            ret[index] = reading;
            has_answer = true;
        }
    }
    if (!has_answer) {
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, cause);
    }
    return has_answer;
}
