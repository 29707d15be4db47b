/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pacemaker_command.h"

#include "base/error.h"
#include "system/child_process.h"

enum { TIMEOUT_MS = 30000, MAX_BYTES = 64 << 20, MAX_ERRORS = 300 };

/* ---- running one ----------------------------------------------------------------------------- */

typedef struct {
    GString *answer;
    GString *errors; /* also warnings, which are ignored if there is output */
} Said;

static void
on_output(const char *bytes, size_t length, bool errors, void *data)
{
    const Said *said = data;
    GString *text = errors ? said->errors : said->answer;

    if (text->len <= (errors ? MAX_ERRORS : MAX_BYTES)) {
        g_string_append_len(text, bytes, (ssize_t) length);
    }
}

/* These are only ever called with arguments that query. */
static bool
only_queries(const char *name)
{
    static const char *const names[] = {"cibadmin", "corosync-cmapctl", "crm_mon", "sbd", NULL};

    return g_strv_contains(names, name);
}

GString *
msk_pacemaker_command(const char *name, const char *const *arguments, GError **error)
{
    g_autofree char *path = g_build_filename("/usr/sbin", name, NULL);
    g_autoptr(GString) answer = g_string_new(NULL);
    g_autoptr(GString) errors = g_string_new(NULL);
    Said said = {answer, errors};
    g_autofree char *shown = NULL;
    int status;
    MskChildEnd end = msk_child_process_run(&(MskChildRun){.path = path,
                                                           .arguments = arguments,
                                                           .timeout_ms = TIMEOUT_MS,
                                                           .cancel_fd = -1,
                                                           .only_queries = only_queries(name),
                                                           .output = on_output,
                                                           .data = &said},
                                            &status);

    if (end == MSK_CHILD_NOT_STARTED) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                    "cannot run %s: %s; install the package pacemaker-cli-utils or pacemaker-cli",
                    path, g_strerror(status));
        return NULL;
    }
    if (end != MSK_CHILD_EXITED) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                    "Pacemaker did not answer %s within %d s", name, TIMEOUT_MS / 1000);
        return NULL;
    }
    if (answer->len > MAX_BYTES) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "the output of %s exceeds the limit of %d MiB, so the cluster's state cannot "
                    "be read; run %s by hand to see what is so large",
                    name, MAX_BYTES >> 20, name);
        return NULL;
    }
    if (answer->len == 0 && status != 0) {
        shown = g_utf8_make_valid(errors->str, (ssize_t) MIN(errors->len, MAX_ERRORS));
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "%s ended with status %d: %s", name,
                    status, g_strstrip(shown));
        return NULL;
    }
    return g_steal_pointer(&answer);
}

/* ---- reading its answer ---------------------------------------------------------------------- */

char *
msk_xml_attribute(xmlTextReader *reader, const char *name)
{
    xmlChar *value = xmlTextReaderGetAttribute(reader, (const xmlChar *) name);
    char *copy = g_strdup((const char *) value);

    xmlFree(value);
    return copy;
}

static bool
read_all(xmlTextReader *reader, const char *const *roots, MskXmlElement element, void *data,
         GError **error)
{
    const xmlError *reason;
    int status;

    while ((status = xmlTextReaderRead(reader)) == 1) {
        int type = xmlTextReaderNodeType(reader);
        const char *name = (const char *) xmlTextReaderConstLocalName(reader);
        bool is_begin = type == XML_READER_TYPE_ELEMENT;

        if (type == XML_READER_TYPE_DOCUMENT_TYPE ||
            (is_begin && xmlTextReaderDepth(reader) == 0 && !g_strv_contains(roots, name))) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "it begins with <%s>, not with <%s>",
                        type == XML_READER_TYPE_DOCUMENT_TYPE ? "!DOCTYPE" : name, roots[0]);
            return false;
        }
        if (is_begin || type == XML_READER_TYPE_END_ELEMENT) {
            element(reader, name, !is_begin, data);
        }
        if (is_begin && xmlTextReaderIsEmptyElement(reader) == 1) {
            element(reader, name, true, data);
        }
    }
    if (status == 0) {
        return true;
    }
    reason = xmlGetLastError();
    g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "it is damaged or cut short in line %d: %s",
                reason != NULL ? reason->line : 0,
                reason != NULL && reason->message != NULL ? g_strchomp(reason->message)
                                                          : "this is no XML");
    return false;
}

bool
msk_cmapctl_is_set(const char *key)
{
    const char *const arguments[] = {"-g", key, NULL};
    g_autoptr(GString) answer = msk_pacemaker_command("corosync-cmapctl", arguments, NULL);

    return answer != NULL && g_str_has_suffix(g_strchomp(answer->str), "= 1");
}

bool
msk_xml_read(const char *text, size_t length, const char *const *roots, MskXmlElement element,
             void *data, GError **error)
{
    xmlTextReader *reader = NULL;
    bool ok;

    xmlResetLastError();
    if (length > 0 && length <= MAX_BYTES) {
        reader = xmlReaderForMemory(text, (int) length, NULL, NULL,
                                    XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
    }
    if (reader == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "its size is %zu bytes, but must be between 1 byte and %d MiB", length,
                    MAX_BYTES >> 20);
        return false;
    }
    ok = read_all(reader, roots, element, data, error);
    xmlFreeTextReader(reader);
    return ok;
}
