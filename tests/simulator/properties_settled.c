/* SPDX-License-Identifier: Apache-2.0 */

/* What has to become true within SIM_SETTLE_US of the last fault. */

#include <string.h>

#include "engine/core/engine_metrics.h"
#include "properties.h"
#include "simulation.h"
#include "operate/history/history.h"
#include "store/records/hosts/host_states.h"

/*
 * 5. Every protected server that should run does run, if there is room for it, and one that is
 *    stopped can be started by its owner. What a notification says makes no difference. In the
 * third grade it may be undecided instead, or run although its owner has stopped it.
 */

/* The domain that a migration has left on another host does not bring a server back there. */
static const SimHost *
home_of(const SimServer *server)
{
    bool is_lost = cloud.is_libvirt && server->copies == 0 && server->last_ran_on->off;

    return is_lost ? server->last_ran_on : server->host;
}

static bool
has_room_on(const SimServer *server, const SimHost *host)
{
    if (host->off || (server->left_on & 1u << (host - cloud.hosts)) != 0) {
        return false;
    }
    for (unsigned i = 0; server->policy == MSK_GROUP_ANTI_AFFINITY && i < cloud.n_servers; i++) {
        const SimServer *other = &cloud.servers[i];

        if (other != server && other->policy == server->policy && other->host == host) {
            return false;
        }
    }
    if (cloud.is_libvirt) {
        return host->segment == home_of(server)->segment;
    }
    /* Only the operator enables what the operator has disabled, forced down or put in service. */
    return host->disabled_by_operator_us == 0 &&
           (!(host->disabled || host->forced_down) || !(host->was_cleared || host->reserved));
}

/* A Python API refuses every notification of a host that the operator does not take back. */
static bool
is_unheard(const SimHost *host)
{
    g_autoptr(MskHost) row =
        cloud.has_python_api && !host->off && host->disabled_by_operator_us != 0
            ? sim_host_row(host->name)
            : NULL;

    return row != NULL && row->on_maintenance;
}

/* It may run on the target of its lost evacuation, and only that host could refuse a second one. */
static bool
needs_operator(const SimServer *server)
{
    const SimHost *target = server->is_evacuation_lost    ? server->claimed
                            : server->has_lost_evacuation ? server->lost_on
                                                          : NULL;
    bool is_own_request = server->by_hand_us > server->requested_us && !server->host->off;

    return server->is_loss_hidden || (target != NULL && target->off && target->may_be_cancelled) ||
           (server->is_evacuation_lost && (is_own_request || sim_may_stay_off(server))) ||
           (target != NULL && !target->off &&
            (!has_room_on(server, target) || target->forced_down));
}

static bool
waits_for_operator(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        if (cloud.servers[i].host == host && needs_operator(&cloud.servers[i])) {
            return true;
        }
    }
    return false;
}

static bool
has_room(const SimServer *server)
{
    bool found = !home_of(server)->off;

    for (unsigned i = 0; !server->no_valid_host && i < cloud.n_hosts; i++) {
        found = found || (has_room_on(server, &cloud.hosts[i]) &&
                          !(cloud.hosts[i].forced_down && waits_for_operator(&cloud.hosts[i])));
    }
    return found;
}

bool
sim_is_refused_everywhere(const SimServer *server)
{
    bool has_old_domain = false;

    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        has_old_domain |= !cloud.hosts[i].off && (server->left_on & 1u << i) != 0;
    }
    return has_old_domain && !has_room(server);
}

/* The stopped servers of a serviced host are meant to stay on it. */
static bool
is_down(const SimServer *server)
{
    return !sim_is_right(server) && !sim_may_stay_off(server) && !needs_operator(server) &&
           !(server->host->is_serviced && server->wish != SIM_WISH_ON) &&
           !is_unheard(server->host) && !sim_is_undecided(server);
}

static bool
still_hangs(const SimServer *server)
{
    return server->hangs && server->copies != 0 && server->wish == SIM_WISH_ON &&
           !sim_may_stay_off(server) && sim_grade(server) == SIM_GRADE_SECOND;
}

static char *
find_forgotten_server(SimGrade *ret_grade)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if ((is_down(server) || still_hangs(server)) && !sim_runs_once_more(server) &&
            has_room(server)) {
            *ret_grade = sim_grade(server);
            return g_strdup_printf("%s is forgotten: %s%s%s on %s, which is %s", server->uuid,
                                   server->paused_by_storage ? "paused"
                                   : server->had_io_errors   ? "with I/O errors"
                                   : server->hangs           ? "hanging"
                                                             : msk_vm_state_name(server->vm_state),
                                   server->task_state != NULL ? " and " : "",
                                   server->task_state != NULL ? server->task_state : "",
                                   server->host->name, server->host->off ? "off" : "on");
        }
    }
    return NULL;
}

/*
 * 6. What `hosts` and `instances` show agrees with the truth. A dead host is shown as missing,
 *    and as failed but not down while something that should run is left there. A living host is in
 * service, unless the operator keeps it out. No server that runs is shown as down.
 */
static bool
has_server_to_start(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (server->host == host && server->wish == SIM_WISH_ON && is_down(server)) {
            return true;
        }
    }
    return false;
}

static bool
is_true_of(const SimHost *host, const MskHostRecord *record)
{
    MskHostState state = msk_host_record_shown_state(record);

    if (!host->off) {
        return state == MSK_HOST_IN_SERVICE ||
               (!msk_host_state_is_failed(state) && state != MSK_HOST_MAINTENANCE &&
                (host->disabled_by_operator_us != 0 || host->reserved || waits_for_operator(host)));
    }
    if (has_server_to_start(host)) {
        return msk_host_state_is_failed(state) && state != MSK_HOST_DOWN;
    }
    return record->evidence.absence != MSK_ABSENCE_NONE || host->was_cancelled;
}

static char *
find_false_host(const GPtrArray *records)
{
    for (unsigned i = 0; i < records->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(records, i);
        const SimHost *host = sim_find_host(record->host->name);

        if (!is_true_of(host, record)) {
            return g_strdup_printf("%s is %s%s, and is shown as %s: %s", host->name,
                                   host->off ? "off" : "on",
                                   has_server_to_start(host) ? " with a server that is down" : "",
                                   msk_host_state_name(msk_host_record_shown_state(record)),
                                   record->wait_reason != NULL ? record->wait_reason : "-");
        }
    }
    return NULL;
}

/* One that its owner has stopped may be undecided; check_undecided() judges that by its grade. */
static bool
is_falsely_down(const SimServer *server)
{
    return sim_is_right(server) && server->wish != SIM_WISH_OTHER &&
           (server->wish != SIM_WISH_OFF || !sim_is_undecided(server));
}

static char *
find_false_instance(const GPtrArray *records)
{
    for (unsigned i = 0; i < records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(records, i);
        const SimServer *server = sim_find_server(record->uuid);

        if (is_falsely_down(server)) {
            return g_strdup_printf("%s is as its owner wants it, and is shown as %s", server->uuid,
                                   msk_down_state_name(record->state));
        }
    }
    return NULL;
}

/* Work that is left could still do harm. Servers without room keep theirs, and so does one whose
 * lost evacuation a wrong clock hides. */
static char *
find_open_notification(void)
{
    g_autoptr(GPtrArray) all = sim_notifications();

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (!sim_is_right(server) || (server->is_loss_hidden && server->is_evacuation_lost)) {
            return NULL;
        }
    }
    for (unsigned i = 0; i < all->len; i++) {
        const MskNotification *one = g_ptr_array_index(all, i);

        if (one->status < MSK_NOTIFICATION_FAILED) {
            return g_strdup_printf("notification %.8s is still %s", one->uuid,
                                   msk_notification_status_name(one->status));
        }
    }
    return NULL;
}

/* Planned work ends too, or it would keep a host closed. */
static char *
find_open_work(void)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        g_autoptr(MskWork) work = sim_last_work(&cloud.hosts[i]);

        if (work != NULL && work->state == MSK_WORK_OPEN) {
            return g_strdup_printf("the %s of %s is still open", msk_work_kind_name(work->kind),
                                   work->host);
        }
    }
    return NULL;
}

/*
 * 7. The gauges agree with that. All engines of a simulation share them, and they are turned on
 *    only now, as they cost time.
 */
static double
sum_of(const GString *text, const char *series)
{
    g_autofree char *begin = g_strconcat("\n", series, NULL);
    double sum = 0;

    for (const char *at = text->str; (at = strstr(at + 1, begin)) != NULL;) {
        sum += g_ascii_strtod(strchr(at, ' '), NULL);
    }
    return sum;
}

static char *
find_false_gauge(const GPtrArray *hosts, const GPtrArray *instances)
{
    if (!msk_metrics_are_on()) {
        msk_metrics_start(msk_engine_metrics, msk_n_engine_metrics);
    }
    g_autoptr(GString) text = msk_metrics_text();

    for (MskHostState state = 0; state < MSK_N_HOST_STATES; state++) {
        g_autofree char *series =
            g_strdup_printf("masakari_hosts{state=\"%s\"}", msk_host_state_name(state));
        unsigned n = 0;

        for (unsigned i = 0; i < hosts->len; i++) {
            n += msk_host_record_shown_state(g_ptr_array_index(hosts, i)) == state ? 1 : 0;
        }
        if ((unsigned) sum_of(text, series) != n) {
            return g_strdup_printf("the gauge %s is not %u", series, n);
        }
    }
    unsigned n_with_record = 0;

    for (MskDownState state = 0; state < MSK_N_DOWN_STATES; state++) {
        g_autofree char *series =
            g_strdup_printf("masakari_instances_down{state=\"%s\"}", msk_down_state_name(state));

        n_with_record += (unsigned) sum_of(text, series);
    }
    unsigned n_down = 0;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        n_down += msk_down_find(instances, cloud.servers[i].uuid) != NULL ? 1 : 0;
    }
    if (n_with_record != n_down) {
        return g_strdup_printf("the gauge masakari_instances_down is not %u", n_down);
    }
    return sum_of(text, "masakari_recovery_paused_seconds ") > 0
               ? g_strdup("the gauge masakari_recovery_paused_seconds shows a pause")
               : NULL;
}

/*
 * 8. `report` and `watch` agree with the truth. They show no server as down that is as its owner
 *    wants it, and each that is down either by itself or by its host, which is not recovered.
 */
static bool
shows_as_down(const MskHistoryEntry *entry, const SimServer *server)
{
    for (unsigned i = 0; i < entry->outages->len; i++) {
        const MskOutage *outage = g_ptr_array_index(entry->outages, i);

        if (outage->state == MSK_OUTAGE_IS_DOWN && g_str_equal(outage->uuid, server->uuid)) {
            return true;
        }
    }
    return false;
}

static char *
find_false_report(void)
{
    g_autoptr(MskHistory) history = msk_history_new();

    g_assert_true(msk_history_read(history, sim_store(), 1, 0, NULL));
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];
        bool is_listed = false;
        bool is_host_open = false;

        for (unsigned j = 0; j < history->entries->len; j++) {
            const MskHistoryEntry *entry = g_ptr_array_index(history->entries, j);

            is_listed = is_listed || shows_as_down(entry, server);
            is_host_open = is_host_open || (entry->host_state == MSK_ENTRY_HOST_FAILED &&
                                            sim_find_host(entry->host) == server->host);
        }
        if (is_listed && is_falsely_down(server)) {
            return g_strdup_printf("%s is as its owner wants it, and is reported as down",
                                   server->uuid);
        }
        if (!is_listed && !is_host_open && server->wish == SIM_WISH_ON && is_down(server)) {
            return g_strdup_printf("%s is down, and the report does not say so", server->uuid);
        }
    }
    return NULL;
}

/*
 * 9. The incidents name each server that is down, and none that runs. The gauge has their number.
 */
static char *
find_false_incident(void)
{
    bool is_shown[G_N_ELEMENTS(cloud.servers)] = {0};
    unsigned n_down = sim_count_shown_down(is_shown);
    g_autoptr(GString) gauges = msk_metrics_text();

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (is_shown[i] && server->copies != 0 && is_falsely_down(server)) {
            return g_strdup_printf("%s runs, and an incident has it as down", server->uuid);
        }
        if (!is_shown[i] && server->wish == SIM_WISH_ON && is_down(server)) {
            return g_strdup_printf("%s is down, and no incident names it", server->uuid);
        }
    }
    return (unsigned) sum_of(gauges, "masakari_instances_down{") != n_down
               ? g_strdup_printf("the views have %u instances down, and the gauge has not", n_down)
               : NULL;
}

void
check_late_move(SimServer *server)
{
    g_autoptr(MskHistory) history = msk_history_new();

    g_assert_true(msk_history_read(history, sim_store(), 1, 0, NULL));
    for (unsigned i = 0; i < history->entries->len; i++) {
        const MskHistoryEntry *entry = g_ptr_array_index(history->entries, i);

        for (unsigned j = 0; j < entry->outages->len; j++) {
            const MskOutage *outage = g_ptr_array_index(entry->outages, j);

            if (outage->state == MSK_OUTAGE_IS_BACK && g_str_equal(outage->uuid, server->uuid) &&
                outage->end_us == MAX(server->late_move_at_us, outage->start_us)) {
                sim_fail_in(SIM_GRADE_FIRST,
                            "%s is reported as back, and has not run since it failed",
                            server->uuid);
            }
        }
    }
    server->late_move_at_us = 0;
}

/* These depend on the state at the end, and not on an event. */
void
sim_count_final_exemptions(void)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if (sim_is_right(server) || (sim_runs_once_more(server) && sim_allow_extra_start(server))) {
            continue;
        }
        if (needs_operator(server)) {
            sim_exempt(server->is_loss_hidden ? SIM_EXEMPT_CLOCK_HIDES_STUCK_TASK
                                              : SIM_EXEMPT_LOST_EVACUATION);
        } else if (is_unheard(server->host)) {
            sim_exempt(SIM_EXEMPT_HOST_NOT_TAKEN_BACK);
        }
    }
}

/* A Python API accepts it only after the host's return, and it then decides the instance. */
static char *
find_kept_notification(void)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];
        g_autoptr(MskHostRecord) host = sim_has_c_monitors() && server->is_boot_unreported &&
                                                !server->host->off && !server->host->monitor_dead
                                            ? sim_host_status(server->host->name)
                                            : NULL;

        if (host != NULL && !host->host->on_maintenance && sim_is_undecided(server)) {
            return g_strdup_printf("%s is undecided, and its notification is kept", server->uuid);
        }
    }
    return NULL;
}

char *
sim_find_unsettled(SimGrade *ret_grade)
{
    g_autoptr(GPtrArray) hosts = NULL;
    g_autoptr(GPtrArray) instances = NULL;
    const SimServer *hidden = sim_find_hidden_server();

    if (hidden != NULL) {
        *ret_grade = SIM_GRADE_FIRST;
        return g_strdup_printf("%s is down on %s, and nothing shows that", hidden->uuid,
                               hidden->host->name);
    }
    *ret_grade = sim_grade(NULL);
    char *found = find_forgotten_server(ret_grade);

    if (found != NULL) {
        return found;
    }
    g_assert_cmpint(msk_store_host_records(sim_store(), NULL, &hosts, NULL), ==, MSK_STORE_DONE);
    g_assert_cmpint(msk_store_down_list(sim_store(), NULL, &instances, NULL), ==, MSK_STORE_DONE);
    found = find_false_host(hosts);
    found = found != NULL ? found : find_false_instance(instances);
    found = found != NULL ? found : find_kept_notification();
    found = found != NULL ? found : find_open_notification();
    found = found != NULL ? found : find_open_work();
    found = found != NULL ? found : find_false_gauge(hosts, instances);
    found = found != NULL ? found : find_false_report();
    return found != NULL ? found : find_false_incident();
}
