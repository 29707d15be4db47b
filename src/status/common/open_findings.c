/* SPDX-License-Identifier: Apache-2.0 */
#include "status/common/open_findings.h"

#include "base/wrap.h"
#include "status/common/output.h"

#define WIDTH 100

char *
msk_open_finding_cause(const MskFinding *self)
{
    if (self->acknowledged_by == NULL) {
        return msk_printable(self->text);
    }
    g_autofree char *until = msk_moment_text(self->acknowledged_until.wall_us, MSK_SHORT_MOMENT);
    g_autofree char *text =
        g_strdup_printf("%s (acknowledged by %s until %s: %s)", self->text, self->acknowledged_by,
                        until, self->acknowledged_reason != NULL ? self->acknowledged_reason : "");

    return msk_printable(text);
}

void
msk_open_findings_append(GString *out, const GPtrArray *findings)
{
    for (unsigned i = 0; i < MIN(findings->len, MSK_MAX_FINDINGS_SHOWN); i++) {
        const MskFinding *finding = g_ptr_array_index(findings, i);
        g_autofree char *title = msk_open_finding_title(finding, true);
        g_autofree char *cause = msk_open_finding_cause(finding);
        g_autofree char *remedy = msk_printable(finding->remedy);
        g_autofree char *to_do = g_strconcat("To do: ", remedy, NULL);

        g_string_append_printf(out, "  %s\n", title);
        msk_append_wrapped(out, "    ", WIDTH, cause);
        msk_append_wrapped(out, "    ", WIDTH, remedy != NULL ? to_do : "");
    }
    if (findings->len > MSK_MAX_FINDINGS_SHOWN) {
        g_string_append_printf(out, "  and %u more; see 'masakari-status findings'\n",
                               findings->len - MSK_MAX_FINDINGS_SHOWN);
    }
}

char *
msk_open_findings_summary(const GPtrArray *findings)
{
    const MskFinding *gravest = NULL;
    unsigned n = 0;

    for (unsigned i = 0; i < findings->len; i++) {
        const MskFinding *finding = g_ptr_array_index(findings, i);

        if (finding->acknowledged_by == NULL && n++ == 0) {
            gravest = finding;
        }
    }
    if (gravest == NULL) {
        return NULL;
    }
    g_autofree char *title = msk_open_finding_title(gravest, true);

    return n == 1 ? g_strdup_printf("1 finding is open: %s. See 'masakari-status findings'.", title)
                  : g_strdup_printf("%u findings are open, the gravest: %s. See 'masakari-status "
                                    "findings'.",
                                    n, title);
}

char *
msk_acknowledgement_text(const char *user, MskWallTime until, const char *reason)
{
    g_autofree char *end = msk_moment_text(until.wall_us, MSK_SHORT_MOMENT);
    g_autofree char *text = g_strdup_printf("by %s until %s: %s", user, end, reason);

    return msk_printable(text);
}

char *
msk_acknowledged_text(const MskFinding *finding)
{
    return finding->acknowledged_by != NULL
               ? msk_acknowledgement_text(finding->acknowledged_by, finding->acknowledged_until,
                                          finding->acknowledged_reason)
               : NULL;
}
