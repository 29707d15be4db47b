/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/views/monitors.h"

#include "program/command.h"
#include "store/tables/host_rows.h"

void
msk_monitors_view_clear(MskMonitorsView *self)
{
    msk_place_filter_clear(&self->filter);
    g_clear_pointer(&self->senders, g_ptr_array_unref);
    g_clear_pointer(&self->unverified, g_ptr_array_unref);
    g_clear_pointer(&self->watch, msk_watch_free);
    g_clear_pointer(&self->hosts, g_ptr_array_unref);
}

const char *
msk_sender_shown_name(const MskSender *sender)
{
    return sender->host_name != NULL ? sender->host_name : sender->check_in->hostname;
}

/* Returns: (nullable) */
static const char *
segment_of(const MskMonitorsView *self, const char *host_uuid)
{
    const MskHostWatch *host = msk_watch_find(self->watch, host_uuid);

    return host != NULL && host->host->segment != NULL ? host->host->segment->name : NULL;
}

static bool
passes(const MskMonitorsView *self, const char *name, const char *host_uuid)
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

bool
msk_monitors_view_read(const MskViewQuery *query, MskMonitorsView *self, GError **error)
{
    if (!msk_place_filter_read(query, &self->filter, error)) {
        return false;
    }
    if (msk_store_host_list(query->store, NULL, NULL, &self->hosts, error) != MSK_STORE_DONE ||
        (self->watch = msk_watch_read(query->store, query->config,
                                      &(MskFacts){.hosts = self->hosts}, error)) == NULL) {
        return msk_command_failed(error);
    }
    self->senders = g_ptr_array_new();
    self->unverified = g_ptr_array_new();
    for (unsigned i = 0; i < self->watch->senders.senders->len; i++) {
        MskSender *sender = g_ptr_array_index(self->watch->senders.senders, i);

        if (passes(self, msk_sender_shown_name(sender), sender->host_uuid)) {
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

const char *
msk_sender_shown_state(const MskSender *sender)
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
sender_json(const MskMonitorsView *self, const MskSender *sender)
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
        msk_json_text(check_in->version), "state", msk_sender_shown_state(sender), "last_contact",
        msk_json_time(msk_to_wall(sender->seen_at, self->watch->senders.ahead_us).wall_us),
        "interval_seconds", check_in->interval_s, "clock_offset_seconds",
        (json_int_t) (sender->clock_offset_us / G_USEC_PER_SEC), "problems", problems, "cluster",
        cluster_json(check_in));
}

static json_t *
describe(const MskMonitorsView *self)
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
    return json_pack("{s:o, s:o, s:o}", "monitors", monitors, "apis", apis, "not_verified",
                     unverified);
}

json_t *
msk_view_monitors(const MskViewQuery *query, GError **error)
{
    g_auto(MskMonitorsView) view = {0};

    return msk_monitors_view_read(query, &view, error) ? describe(&view) : NULL;
}
