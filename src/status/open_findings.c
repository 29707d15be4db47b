/* SPDX-License-Identifier: Apache-2.0 */
#include "status/open_findings.h"

#include "base/wrap.h"
#include "status/finding_output.h"
#include "status/output.h"
#include "store/records/monitors.h"

#define WIDTH 100

bool
msk_findings_basis_read(MskFindingsBasis *self, MskStore *store, GError **error)
{
    g_autoptr(GPtrArray) checkers = NULL;
    g_autoptr(GPtrArray) uuids = NULL;

    if (msk_store_checkers(store, &checkers, error) != MSK_STORE_DONE ||
        msk_store_hosts_with_check_ins(store, &uuids, error) != MSK_STORE_DONE) {
        return false;
    }
    self->are_current = msk_checkers_leader(checkers) != NULL;
    self->verified = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (unsigned i = 0; i < uuids->len; i++) {
        g_hash_table_add(self->verified, g_strdup(g_ptr_array_index(uuids, i)));
    }
    return true;
}

void
msk_findings_basis_clear(MskFindingsBasis *self)
{
    g_clear_pointer(&self->verified, g_hash_table_unref);
}

char *
msk_not_verified_text(unsigned n_hosts)
{
    return n_hosts == 0
               ? NULL
               : g_strdup_printf("%u host%s not verified: no monitor has checked in from there. "
                                 "Python monitors and older ones of masakari-c never do.",
                                 n_hosts, n_hosts == 1 ? " is" : "s are");
}

char *
msk_open_finding_title(const MskFinding *self, bool names_host)
{
    const char *subject = self->host == NULL ? self->segment : names_host ? self->host : NULL;
    g_autofree char *name = subject != NULL ? msk_quoted(subject) : g_strdup("");
    g_autofree char *title = g_strconcat(msk_finding_level_name(self->level), " ", self->name,
                                         subject == NULL      ? ""
                                         : self->host != NULL ? " on "
                                                              : " in segment ",
                                         name, NULL);

    return msk_printable(title);
}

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

json_t *
msk_open_findings_json(const GPtrArray *findings)
{
    json_t *all = json_array();

    for (unsigned i = 0; findings != NULL && i < findings->len; i++) {
        const MskFinding *one = g_ptr_array_index(findings, i);
        json_t *object =
            json_pack("{s:s, s:o, s:o}", "level", msk_finding_level_name(one->level), "text",
                      msk_json_text(one->text), "remedy", msk_json_text(one->remedy));

        msk_finding_add_json(object, one);
        msk_json_push(all, object);
    }
    return all;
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
