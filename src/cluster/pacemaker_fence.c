/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pacemaker_fence.h"

#include "base/error.h"
#include "cluster/pacemaker_command.h"

typedef struct {
    int status;
    char *message; /* (nullable) */
} Answer;

static void
read_element(xmlTextReader *reader, const char *name, bool is_end, void *data)
{
    Answer *answer = data;

    if (!is_end && g_str_equal(name, "status")) {
        g_autofree char *code = msk_xml_attribute(reader, "code");

        answer->status = code != NULL ? (int) g_ascii_strtoll(code, NULL, 10) : -1;
        g_free(answer->message);
        answer->message = msk_xml_attribute(reader, "message");
    } else if (!is_end && g_str_equal(name, "error")) { /* follows <status>, with more detail */
        xmlChar *text = xmlTextReaderReadString(reader);

        g_free(answer->message);
        answer->message = g_strdup((const char *) text);
        xmlFree(text);
    }
}

bool
msk_pacemaker_fence(const char *host, bool turns_off, unsigned tolerance_s, GError **error)
{
    static const char *const roots[] = {"pacemaker-result", NULL};
    g_autofree char *tolerance = g_strdup_printf("--tolerance=%u", tolerance_s);
    const char *const arguments[] = {turns_off ? "--fence" : "--reboot", host, tolerance,
                                     "--output-as=xml", NULL};
    g_autoptr(GString) text = msk_pacemaker_command("stonith_admin", arguments, error);
    Answer answer = {.status = -1};
    bool is_fenced;

    if (text == NULL || !msk_xml_read(text->str, text->len, roots, read_element, &answer, error)) {
        g_free(answer.message);
        return false;
    }
    is_fenced = answer.status == 0;
    if (!is_fenced) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "%s",
                    answer.message != NULL ? answer.message : "it gives no reason");
    }
    g_free(answer.message);
    return is_fenced;
}
