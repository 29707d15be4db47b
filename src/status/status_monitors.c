/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status monitors: the last check-in of each monitor and each API. */

#include "checks/checks.h"
#include "status/finding_output.h"
#include "status/output.h"
#include "status/status_commands.h"
#include "store/tables/host_rows.h"

typedef struct {
    MskPlaceFilter filter;
    GPtrArray *hosts;
    MskWatch *watch;
    GPtrArray *senders;    /* MskSender: those that pass the filter */
    GPtrArray *unverified; /* char *: the hosts from which no monitor has ever checked in */
} Listing;

static void
listing_clear(Listing *self)
{
    msk_place_filter_clear(&self->filter);
    g_clear_pointer(&self->senders, g_ptr_array_unref);
    g_clear_pointer(&self->unverified, g_ptr_array_unref);
    g_clear_pointer(&self->watch, msk_watch_free);
    g_clear_pointer(&self->hosts, g_ptr_array_unref);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Listing, listing_clear)

static const char *
name_of(const MskSender *sender)
{
    return sender->host_name != NULL ? sender->host_name : sender->check_in->hostname;
}

/* Returns: (nullable) */
static const char *
segment_of(const Listing *self, const char *host_uuid)
{
    const MskHostWatch *host = msk_watch_find(self->watch, host_uuid);

    return host != NULL && host->host->segment != NULL ? host->host->segment->name : NULL;
}

static bool
passes(const Listing *self, const char *name, const char *host_uuid)
{
    return (self->filter.host == NULL || g_str_equal(self->filter.host, name)) &&
           (self->filter.segment == NULL ||
            g_strcmp0(self->filter.segment, segment_of(self, host_uuid)) == 0);
}

static int
compare_names(const void *a, const void *b)
{
    return g_strcmp0(*(char *const *) a, *(char *const *) b);
}

static bool
read_listing(MskCommandCall *call, Listing *self, GError **error)
{
    if (!msk_place_filter_read(call, &self->filter, error)) {
        return false;
    }
    if (msk_store_host_list(call->store, NULL, NULL, &self->hosts, error) != MSK_STORE_DONE ||
        (self->watch = msk_watch_read(call->store, call->config, &(MskFacts){.hosts = self->hosts},
                                      error)) == NULL) {
        return msk_command_failed(error);
    }
    self->senders = g_ptr_array_new();
    self->unverified = g_ptr_array_new();
    for (unsigned i = 0; i < self->watch->senders.senders->len; i++) {
        MskSender *sender = g_ptr_array_index(self->watch->senders.senders, i);

        if (passes(self, name_of(sender), sender->host_uuid)) {
            g_ptr_array_add(self->senders, sender);
        }
    }
    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(self->hosts, i);

        if (msk_watch_find(self->watch, host->uuid)->newest == NULL &&
            passes(self, host->name, host->uuid)) {
            g_ptr_array_add(self->unverified, host->name);
        }
    }
    g_ptr_array_sort(self->unverified, compare_names);
    return true;
}

/* Returns: (static) */
static const char *
state_of(const MskSender *sender)
{
    const MskCheckIn *check_in = sender->check_in;

    if (sender->state != MSK_SENDER_RUNNING) {
        return sender->state == MSK_SENDER_STOPPED ? "stopped" : "shut_down";
    }
    if (sender->is_silent) {
        return "silent";
    }
    if (sender->is_foreign) {
        return "duplicated";
    }
    if (msk_sender_is_misnamed(sender)) {
        return "misnamed";
    }
    if (msk_check_in_problem(check_in, MSK_PROBLEM_BLIND) != NULL) {
        return "blind";
    }
    if (msk_check_in_problem(check_in, MSK_PROBLEM_REFUSED) != NULL) {
        return "refused";
    }
    return check_in->has_cluster && !check_in->is_quorate ? "no_quorum" : "ok";
}

/* ---- JSON -------------------------------------------------------------------------------- */

static json_t *
cluster_json(const MskCheckIn *check_in)
{
    if (!check_in->has_cluster) {
        return json_null();
    }
    json_t *hosts = json_array();

    for (unsigned i = 0; i < check_in->hosts->len; i++) {
        const MskWatchedHost *one = &g_array_index(check_in->hosts, MskWatchedHost, i);

        msk_json_push(hosts, json_pack("{s:o, s:s, s:s}", "name", msk_json_text(one->name), "state",
                                       msk_cluster_word_name(one->state), "devices",
                                       msk_devices_state_name(one->devices)));
    }
    return json_pack("{s:b, s:o}", "quorate", check_in->is_quorate, "hosts", hosts);
}

static json_t *
sender_json(const Listing *self, const MskSender *sender)
{
    const MskCheckIn *check_in = sender->check_in;
    json_t *problems = json_array();

    for (unsigned i = 0; i < check_in->problems->len; i++) {
        const MskProblem *one = &g_array_index(check_in->problems, MskProblem, i);

        msk_json_push(problems,
                      json_pack("{s:s, s:o, s:o}", "kind", msk_problem_kind_name(one->kind),
                                "cause", msk_json_text(one->cause), "remedy",
                                msk_json_text(one->remedy)));
    }
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:s, s:o, s:s, s:o, s:i, s:I, s:o, s:o}", "host",
        msk_json_text(sender->host_name), "segment",
        msk_json_text(segment_of(self, sender->host_uuid)), "hostname",
        msk_json_text(check_in->hostname), "machine", msk_json_text(check_in->machine_name),
        "monitor", msk_sender_kind_name(check_in->kind), "version",
        msk_json_text(check_in->version), "state", state_of(sender), "last_contact",
        msk_json_time(msk_to_wall(sender->seen_at, self->watch->senders.ahead_us).wall_us),
        "interval_seconds", check_in->interval_s, "clock_offset_seconds",
        (json_int_t) (sender->clock_offset_us / G_USEC_PER_SEC), "problems", problems, "cluster",
        cluster_json(check_in));
}

static void
append_json(GString *out, const Listing *self)
{
    json_t *monitors = json_array();
    json_t *apis = json_array();
    json_t *unverified = json_array();

    for (unsigned i = 0; i < self->senders->len; i++) {
        const MskSender *sender = g_ptr_array_index(self->senders, i);

        msk_json_push(sender->check_in->kind == MSK_SENDER_API ? apis : monitors,
                      sender_json(self, sender));
    }
    for (unsigned i = 0; i < self->unverified->len; i++) {
        msk_json_push(unverified, msk_json_text(g_ptr_array_index(self->unverified, i)));
    }
    msk_json_append(out, json_pack("{s:o, s:o, s:o}", "monitors", monitors, "apis", apis,
                                   "not_verified", unverified));
}

/* ---- text -------------------------------------------------------------------------------- */

/* Returns: (transfer full) (nullable) */
static char *
trouble_text(const MskSender *sender)
{
    const MskCheckIn *check_in = sender->check_in;
    g_autoptr(GString) text = g_string_new(NULL);

    if (sender->is_foreign) {
        g_string_append_printf(text, "it runs on another machine, %s",
                               check_in->machine_name != NULL ? check_in->machine_name
                                                              : check_in->machine);
    } else if (msk_sender_is_misnamed(sender)) {
        g_string_append(text, "its name fits no host of a segment, or several");
    }
    for (unsigned i = 0; i < check_in->problems->len; i++) {
        g_string_append_printf(text, "%s%s", text->len > 0 ? "; " : "",
                               g_array_index(check_in->problems, MskProblem, i).cause);
    }
    return text->len > 0 ? g_strdup(text->str) : NULL;
}

static void
add_row(MskTable *table, const MskSender *sender, MskRecordTime now)
{
    int64_t age_s = MAX(msk_age_us(sender->seen_at, now) / G_USEC_PER_SEC, 1);
    g_autofree char *age = msk_duration_text(age_s * G_USEC_PER_SEC);
    g_autofree char *contact = g_strconcat(age, " ago", NULL);
    g_autofree char *clock =
        g_strdup_printf("%+" G_GINT64_FORMAT " s", sender->clock_offset_us / G_USEC_PER_SEC);
    g_autofree char *trouble = trouble_text(sender);

    msk_table_add_row(table, (const char *const[]){name_of(sender),
                                                   msk_sender_kind_name(sender->check_in->kind),
                                                   sender->check_in->version, state_of(sender),
                                                   contact, clock, trouble});
}

static void
append_text(GString *out, const Listing *self)
{
    static const char *const heading[] = {"HOST",         "MONITOR", "VERSION",   "STATE",
                                          "LAST CONTACT", "CLOCK",   "CANNOT SEE"};
    g_auto(MskTable) table = {.n_columns = G_N_ELEMENTS(heading)};
    g_auto(MskNames) unverified = {0};
    unsigned n_monitors = 0;
    unsigned n_working = 0;

    msk_table_add_row(&table, heading);
    for (unsigned i = 0; i < self->senders->len; i++) {
        const MskSender *sender = g_ptr_array_index(self->senders, i);

        add_row(&table, sender, self->watch->senders.now);
        if (sender->check_in->kind != MSK_SENDER_API) {
            n_monitors++;
            n_working += g_str_equal(state_of(sender), "ok") ? 1 : 0;
        }
    }
    for (unsigned i = 0; i < self->unverified->len; i++) {
        msk_names_add_name(&unverified, g_ptr_array_index(self->unverified, i));
    }
    if (n_monitors == 0) {
        g_string_append(out, "No monitor has checked in.\n");
    } else {
        g_string_append_printf(out, "%u of %u monitors work.\n", n_working, n_monitors);
    }
    if (self->watch->flow == MSK_FLOW_NO_API) {
        g_string_append(out, "No masakari-api is running, so no monitor can check in.\n");
    }
    if (unverified.n > 0) {
        g_string_append_printf(out,
                               "Not verified: %s. A host without check-ins has no monitor, or only "
                               "those of Python Masakari or of an earlier release.\n",
                               msk_names_text(&unverified));
    }
    if (self->senders->len > 0) {
        g_string_append_c(out, '\n');
        (void) msk_table_append(&table, "", out); /* it has rows */
    }
}

bool
msk_status_monitors(MskCommandCall *call, GError **error)
{
    g_auto(Listing) listing = {0};
    g_autoptr(GString) out = g_string_new(NULL);

    if (!read_listing(call, &listing, error)) {
        return false;
    }
    if (msk_command_flag(call, "--json")) {
        append_json(out, &listing);
    } else {
        append_text(out, &listing);
    }
    return msk_print(out->str, error);
}
