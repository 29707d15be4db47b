/* SPDX-License-Identifier: Apache-2.0 */

/* The commands segment follow and segment unfollow. The first adds the present hosts itself, so
 * that its caller sees the result; src/join adds the later ones. */

#include "operate/commands/commands.h"

#include "base/error.h"
#include "base/text.h"
#include "join/joiner.h"
#include "join/roster_reader.h"

#define MAX_NAMED 50 /* in one message */

/* Names of hosts, aggregates or zones, each once and in the order of their arrival. */
static void
add_name(GPtrArray *names, const char *name)
{
    g_autofree char *quoted = msk_quoted(name);

    if (!g_ptr_array_find_with_equal_func(names, quoted, g_str_equal, NULL)) {
        g_ptr_array_add(names, g_steal_pointer(&quoted));
    }
}

static GPtrArray *
names_new(void)
{
    return g_ptr_array_new_with_free_func(g_free);
}

static char *
names_text(const GPtrArray *names)
{
    GString *text = g_string_new(names->len == 0 ? "none" : NULL);

    for (unsigned i = 0; i < MIN(names->len, MAX_NAMED); i++) {
        g_string_append_printf(text, "%s%s", i > 0 ? ", " : "", (const char *) names->pdata[i]);
    }
    if (names->len > MAX_NAMED) {
        g_string_append_printf(text, " and %u more", names->len - MAX_NAMED);
    }
    return g_string_free(text, FALSE);
}

/* ---- the source -------------------------------------------------------------------------- */

/* @ret: (out) (nullable) a dry run may name none, and then lists what there is. */
static bool
read_source(const MskOperation *op, const MskSegment *segment, MskSegmentSource **ret,
            GError **error)
{
    const char *aggregate = msk_operation_text(op, "aggregate", NULL);
    const char *zone = msk_operation_text(op, "zone", NULL);
    int n = (aggregate != NULL) + (zone != NULL) + msk_operation_flag(op, "all_hosts");

    if (n > 1 || (n == 0 && !msk_operation_flag(op, "dry_run"))) {
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_INVALID,
                            "a segment follows one thing; give either --aggregate NAME, --zone "
                            "NAME or --all-hosts");
        return false;
    }
    *ret = aggregate != NULL ? msk_source_new(segment, MSK_SOURCE_AGGREGATE, aggregate)
           : zone != NULL    ? msk_source_new(segment, MSK_SOURCE_ZONE, zone)
           : n > 0           ? msk_source_new(segment, MSK_SOURCE_ALL_HOSTS, "")
                             : NULL;
    return true;
}

/* Returns: (transfer full) the names of Nova's aggregates, or of its zones. */
static char *
list_choices(const MskRoster *roster, MskSourceKind kind)
{
    g_autoptr(GPtrArray) names = names_new();

    for (unsigned i = 0; i < roster->aggregates->len; i++) {
        const MskAggregate *one = g_ptr_array_index(roster->aggregates, i);
        const char *name = kind == MSK_SOURCE_ZONE ? one->zone : one->name;

        if (name != NULL) {
            add_name(names, name);
        }
    }
    for (unsigned i = 0; kind == MSK_SOURCE_ZONE && i < roster->services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(roster->services, i);

        if (service->zone != NULL) {
            add_name(names, service->zone);
        }
    }
    return names_text(names);
}

static bool
refuse_taken(const MskSegmentSource *source, const char *by, GError **error)
{
    g_autofree char *text = msk_source_text(source);

    g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                "segment %s already follows %s, and a host can be in only one segment; first run: "
                "masakari-manage segment unfollow %s",
                by, text, by);
    return false;
}

static bool
check_source(const MskRoster *roster, const MskSegmentSource *source, GError **error)
{
    if (!msk_roster_has_source(roster, source)) {
        g_autofree char *text = msk_source_text(source);
        g_autofree char *choices = list_choices(roster, source->kind);

        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "Nova has no %s; its %ss are: %s", text,
                    msk_source_kind_name(source->kind), choices);
        return false;
    }
    for (unsigned i = 0; i < roster->sources->len; i++) {
        const MskSegmentSource *other = g_ptr_array_index(roster->sources, i);

        if (other != source && msk_source_equal(other, source)) {
            g_autofree char *segment = msk_quoted(other->segment);

            return refuse_taken(source, segment, error);
        }
    }
    return true;
}

/* @source: (nullable) */
static bool
store_source(MskOperation *op, const MskSegment *segment, const MskSegmentSource *source,
             GError **error)
{
    MskStoreResult result = msk_store_source_set(op->store, &op->actor, segment, source, error);

    if (result == MSK_STORE_NOT_FOUND) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "segment %s has just been removed by another operator; nothing was changed",
                    segment->name);
    } else if (result == MSK_STORE_NAME_TAKEN) {
        return refuse_taken(source, "SEGMENT", error);
    }
    op->result = result == MSK_STORE_DUPLICATE ? MSK_OPERATION_UNCHANGED : MSK_OPERATION_DONE;
    return result == MSK_STORE_DONE || result == MSK_STORE_DUPLICATE;
}

/* ---- its hosts --------------------------------------------------------------------------- */

static bool
join_hosts(MskOperation *op, const MskRoster *roster, const MskSegmentSource *source,
           GError **error)
{
    const MskInventory inventory = {.store = op->store, .events = op->events, .actor = op->actor};
    bool is_dry_run = op->result == MSK_OPERATION_DRY_RUN;
    g_autoptr(GPtrArray) added = names_new();

    for (unsigned i = 0; i < roster->sorted->len; i++) {
        const MskRosterEntry *entry = g_ptr_array_index(roster->sorted, i);

        if (entry->claim != source || entry->standing != MSK_STANDING_JOINS) {
            continue;
        }
        /* An engine may have been faster. */
        MskStoreResult result =
            is_dry_run ? MSK_STORE_DONE : msk_join_host(&inventory, entry, error);

        if (result == MSK_STORE_FAILED) {
            g_prefix_error(error, "cannot add host %s: ", entry->host);
            return msk_command_failed(error);
        }
        if (result == MSK_STORE_DONE) {
            add_name(added, entry->host);
        }
    }
    g_autofree char *names = names_text(added);

    if (added->len > 0) {
        op->result = is_dry_run ? MSK_OPERATION_DRY_RUN : MSK_OPERATION_DONE;
        msk_operation_say(op, "%s %u host%s: %s", is_dry_run ? "Would add" : "Added", added->len,
                          added->len == 1 ? "" : "s", names);
    } else {
        msk_operation_say(op, "There is no host to add now.");
    }
    return true;
}

/* Returns: (transfer full) (nullable) the heading under which the host is listed. */
static char *
describe_exception(const MskRoster *roster, const MskRosterEntry *entry,
                   const MskSegmentSource *source)
{
    bool is_own = msk_roster_entry_is_member(entry) &&
                  g_str_equal(entry->place->segment_uuid, source->segment_uuid);
    bool is_claimed = entry->claim == source || entry->rival == source;

    if (is_own) {
        return entry->standing == MSK_STANDING_OUTSIDE_SOURCE
                   ? g_strdup("Kept, but outside what the segment follows")
               : entry->standing == MSK_STANDING_CLAIMED_TWICE
                   ? g_strdup("Kept, but also claimed by another segment")
                   : NULL;
    }
    g_autofree char *obstacle = is_claimed ? msk_roster_obstacle(roster, entry) : NULL;

    return obstacle != NULL ? g_strdup_printf("Not added (%s)", obstacle) : NULL;
}

static void
say_exceptions(MskOperation *op, const MskRoster *roster, const MskSegmentSource *source)
{
    g_autoptr(GPtrArray) headings = names_new();
    g_autoptr(GPtrArray) lists = g_ptr_array_new_with_free_func((GDestroyNotify) g_ptr_array_unref);

    for (unsigned i = 0; i < roster->sorted->len; i++) {
        const MskRosterEntry *entry = g_ptr_array_index(roster->sorted, i);
        g_autofree char *heading = describe_exception(roster, entry, source);
        unsigned place = 0;

        if (heading == NULL) {
            continue;
        }
        if (!g_ptr_array_find_with_equal_func(headings, heading, g_str_equal, &place)) {
            place = headings->len;
            g_ptr_array_add(headings, g_steal_pointer(&heading));
            g_ptr_array_add(lists, names_new());
        }
        add_name(g_ptr_array_index(lists, place), entry->host);
    }
    for (unsigned i = 0; i < headings->len; i++) {
        g_autofree char *names = names_text(g_ptr_array_index(lists, i));

        msk_operation_say(op, "%s: %s", (const char *) headings->pdata[i], names);
    }
}

/* ---- the commands ------------------------------------------------------------------------ */

static bool
check_has_nova(const MskOperation *op, GError **error)
{
    if (!g_str_equal(msk_config_string(op->config, "DEFAULT", "compute_driver"), "nova")) {
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                            "a segment can only follow Nova, and [DEFAULT] compute_driver is not "
                            "nova; add the hosts with 'masakari-manage host add'");
        return false;
    }
    return true;
}

/* @source: (nullable) (transfer full) takes the place of what its segment follows now. */
static MskRoster *
read_roster(const MskOperation *op, MskSegmentSource *source, GError **error)
{
    g_autoptr(MskRosterReader) reader = msk_roster_reader_new(op->config, 0, error);
    g_autoptr(MskRoster) roster = reader != NULL ? msk_roster_read_store(op->store, error) : NULL;

    if (roster == NULL) {
        msk_source_free(source);
        return NULL;
    }
    if (source != NULL) {
        (void) g_ptr_array_remove(roster->sources, /* if it has one */
                                  msk_source_find(roster->sources, source->segment_uuid));
        g_ptr_array_add(roster->sources, source);
    }
    return msk_roster_read_nova(reader, roster, source == NULL, error) ? g_steal_pointer(&roster)
                                                                       : NULL;
}

static void
say_choices(MskOperation *op, const MskRoster *roster)
{
    g_autofree char *aggregates = list_choices(roster, MSK_SOURCE_AGGREGATE);
    g_autofree char *zones = list_choices(roster, MSK_SOURCE_ZONE);

    msk_operation_say(op, "Nova's aggregates: %s", aggregates);
    msk_operation_say(op, "Nova's zones: %s", zones);
}

bool
msk_operate_segment_follow(MskOperation *op, GError **error)
{
    g_autoptr(MskSegment) segment =
        msk_find_segment(op->store, msk_operation_text(op, "segment", ""), error);
    g_autoptr(MskSegmentSource) wanted = NULL;

    if (segment == NULL || !check_has_nova(op, error) ||
        !read_source(op, segment, &wanted, error) || !msk_operation_may_query(op, error)) {
        return false;
    }
    const MskSegmentSource *source = wanted;
    g_autoptr(MskRoster) roster = read_roster(op, g_steal_pointer(&wanted), error);
    bool is_dry_run = msk_operation_end_dry_run(op);

    if (roster == NULL) {
        /* Nova has refused the engine's account, not the caller. */
        if (error != NULL && g_error_matches(*error, MSK_ERROR, MSK_ERROR_DENIED)) {
            (*error)->code = MSK_ERROR_CONFLICT;
        }
        return msk_command_failed(error);
    }
    if (source == NULL) {
        say_choices(op, roster);
        return true;
    }
    if (!check_source(roster, source, error) ||
        (!is_dry_run && (msk_store_host_places_save(op->store, error) != MSK_STORE_DONE ||
                         !store_source(op, segment, source, error)))) {
        return false;
    }
    g_autofree char *text = msk_source_text(source);

    msk_operation_say(op, "Segment %s %s %s.", segment->name,
                      is_dry_run ? "would follow" : "follows", text);
    msk_roster_judge(roster, source);
    if (!join_hosts(op, roster, source, error)) {
        return false;
    }
    say_exceptions(op, roster, source);
    return true;
}

bool
msk_operate_segment_unfollow(MskOperation *op, GError **error)
{
    g_autoptr(MskSegment) segment =
        msk_find_segment(op->store, msk_operation_text(op, "segment", ""), error);

    if (segment == NULL || !store_source(op, segment, NULL, error)) {
        return false;
    }
    msk_operation_say(op,
                      op->result == MSK_OPERATION_UNCHANGED
                          ? "Segment %s follows nothing; nothing was changed."
                          : "Segment %s follows nothing now. Its hosts stay, and no new one joins.",
                      segment->name);
    return true;
}

bool
msk_operation_say_stays_out(MskOperation *op, const MskHost *removed, GError **error)
{
    g_autoptr(GPtrArray) sources = NULL;
    g_autofree char *name = msk_quoted(removed->name);

    if (msk_store_sources(op->store, &sources, error) != MSK_STORE_DONE) {
        return false;
    }
    if (sources->len > 0) {
        msk_operation_say(op,
                          "It joins no segment by itself again. To have it back, run: "
                          "masakari-manage host add %s",
                          name);
    }
    return true;
}
