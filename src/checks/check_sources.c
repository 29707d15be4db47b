/* SPDX-License-Identifier: Apache-2.0 */

/* The check of the segments that follow Nova. An engine only adds hosts, so every other difference
 * is left to an operator. msk_check_names() reports the hosts that are in no segment. */

#include "checks/checks.h"

#include "base/error.h"
#include "join/roster_reader.h"

#define SUBJECT "segments"

/* Returns: (transfer full) "aggregate rack1, which segment r1 follows" */
static char *
describe(const MskSegmentSource *source)
{
    g_autofree char *text = msk_source_text(source);
    g_autofree char *segment = msk_quoted(source->segment);

    return g_strdup_printf("%s, which segment %s follows", text, segment);
}

static void
tell_missing(const MskSegmentSource *source, GPtrArray *findings)
{
    g_autofree char *text = describe(source);
    g_autofree char *segment = msk_quoted(source->segment);
    g_autofree char *remedy = g_strdup_printf(
        "if it was renamed, run: masakari-manage segment follow %s --%s NAME; if it was deleted, "
        "run: masakari-manage segment unfollow %s",
        segment, msk_source_kind_name(source->kind), segment);

    msk_found(findings, MSK_AS(MSK_FOUND_SOURCE_MISSING, .segment = source->segment), remedy,
              "Nova has no %s; its hosts stay protected, but no new host joins", text);
}

static void
tell_outside(const MskRoster *roster, const MskRosterEntry *entry, GPtrArray *findings)
{
    const MskSegmentSource *own = msk_source_find(roster->sources, entry->place->segment_uuid);
    const MskAbout *about = MSK_AS(MSK_FOUND_HOST_OUTSIDE_SOURCE, .host_name = entry->place->host,
                                   .segment = own->segment);
    g_autofree char *own_text = describe(own);

    if (entry->claim == NULL) {
        g_autofree char *source = msk_source_text(own);
        g_autofree char *remedy = g_strdup_printf(
            "add it to %s in Nova, or, if it needs no protection there, run: masakari-manage host "
            "remove " MSK_HOST,
            source);

        msk_found(findings, about, remedy, "Nova does not have " MSK_HOST " in %s", own_text);
        return;
    }
    g_autofree char *to = msk_quoted(entry->claim->segment);
    g_autofree char *other_source = msk_source_text(entry->claim);
    g_autofree char *remedy =
        g_strdup_printf("correct that in Nova, or move it: masakari-manage host remove " MSK_HOST
                        " && masakari-manage host add " MSK_HOST " --segment %s",
                        to);

    msk_found(findings, about, remedy,
              MSK_HOST " is no longer in %s, but is still a member of that segment; segment %s "
                       "would take it, as it follows %s",
              own_text, to, other_source);
}

static void
tell_claimed_twice(const MskRosterEntry *entry, GPtrArray *findings)
{
    bool is_member = msk_roster_entry_is_member(entry);
    g_autofree char *one = describe(entry->claim);
    g_autofree char *other = describe(entry->rival);

    msk_found(findings,
              MSK_AS(MSK_FOUND_HOST_CLAIMED_TWICE,
                     .host_name = is_member ? entry->place->host : entry->host,
                     .segment = is_member ? entry->place->segment : NULL),
              is_member ? "take it out of one of them in Nova, or let one segment follow "
                          "something else"
                        : "take it out of one of them in Nova, or choose its segment: "
                          "masakari-manage host add " MSK_HOST " --segment SEGMENT",
              "Nova has " MSK_HOST " in %s, and in %s; %s", one, other,
              is_member ? "the first segment keeps the protection"
                        : "neither takes such a host, so no instance there is recovered");
}

static void
judge_roster(const MskRoster *roster, GPtrArray *findings)
{
    for (unsigned i = 0; i < roster->sources->len; i++) {
        const MskSegmentSource *source = g_ptr_array_index(roster->sources, i);

        if (!msk_roster_has_source(roster, source)) {
            tell_missing(source, findings);
        }
    }
    for (unsigned i = 0; i < roster->sorted->len; i++) {
        const MskRosterEntry *entry = g_ptr_array_index(roster->sorted, i);

        if (entry->standing == MSK_STANDING_OUTSIDE_SOURCE) {
            tell_outside(roster, entry, findings);
        } else if (entry->standing == MSK_STANDING_CLAIMED_TWICE) {
            tell_claimed_twice(entry, findings);
        }
    }
    if (roster->sources->len > 0 && findings->len == 0) {
        msk_found_ok(findings, SUBJECT, "Nova agrees with the segments that follow it");
    }
}

static void
tell_unread(MskCheck *self, const GError *error)
{
    self->is_incomplete = true;
    if (error->code == MSK_ERROR_DENIED) {
        msk_found(self->findings, MSK_AS(MSK_FOUND_PERMISSION_MISSING, .object = "sources"),
                  "give the account of [DEFAULT] os_privileged_user_name the role admin, or allow "
                  "it os_compute_api:os-aggregates:index in Nova's policy",
                  "no new host joins its segment: %s", error->message);
    } else {
        msk_found(self->findings, MSK_AS(MSK_FOUND_CHECK_INCOMPLETE, .subject = SUBJECT),
                  "check nova-api, and run doctor again", "not compared with Nova: %s",
                  error->message);
    }
}

void
msk_check_sources(MskCheck *self)
{
    const MskCheckRun *run = self->run;
    g_autoptr(GError) error = NULL;

    if (!msk_check_has(self, run->facts.store) || !msk_check_has(self, run->facts.services)) {
        return;
    }
    MskRosterReader *reader = msk_check_session_roster_reader(run);
    g_autoptr(MskRoster) roster = msk_roster_read_store(run->facts.store, NULL);

    if (!msk_check_has(self, reader) || !msk_check_has(self, roster)) {
        return;
    }
    roster->services = g_ptr_array_ref(run->facts.services);
    if (!msk_roster_read_nova(reader, roster, false, &error)) {
        tell_unread(self, error);
        return;
    }
    judge_roster(roster, self->findings);
    self->facts.roster = g_steal_pointer(&roster);
}
