/* SPDX-License-Identifier: Apache-2.0 */

/* What the views say that a host waits for comes true. They read it from msk_host_wait(),
 * and their advice agrees with it. */

#include "checks/host_advice.h"
#include "properties.h"
#include "simulation.h"
#include "store/records/hosts/host_states.h"

#define POLL_US (5 * SECOND)
/* An attempt that is taken over, one poll of Nova and one slow query of a fence device. */
#define SLACK_US  (90 * SECOND)
#define NOTICE_US (120 * SECOND)

typedef enum { NO_COMPANION, OFF_UNSEEN, SILENT } Companion;

typedef struct {
    MskRecordTime failure; /* its missing_since */
    MskHostWait wait;
    int64_t due_us;    /* since when the time of that wait has passed; 0: it has not */
    int64_t called_us; /* when this failure first needed an operator; 0: not yet */
    Companion companions[SIM_MAX_HOSTS];
    bool is_overruled; /* by an operator's command */
} Watched;

static Watched hosts[SIM_MAX_HOSTS];

bool
sim_can_engines_work(void)
{
    return sim_engine_since_us(NULL) != 0 && !cloud.away && !cloud.bus_down && !cloud.api_away &&
           !cloud.cell_silent && !cloud.other_cell_hangs && cloud.conductor_died_us == 0 &&
           (trouble.random == NULL || trouble.chance == 0.0);
}

static bool
is_known_off(const SimHost *host)
{
    return host->off && host->fence == SIM_FENCE_WORKS;
}

/* One whose device says "off" was not lost with the network, however late it says so. */
static void
note_companions(Watched *self, const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        const SimHost *other = &cloud.hosts[i];

        if (other == host || self->companions[i] == SILENT) {
            continue;
        }
        if (other->off) {
            self->companions[i] = is_known_off(other) ? NO_COMPANION : OFF_UNSEEN;
        } else if (other->monitor_dead) {
            self->companions[i] = SILENT;
        }
    }
}

/* A cluster can prove that a host is off whose device does not answer the engine. */
static bool
is_proven_off(const SimHost *host)
{
    g_autoptr(MskHostRecord) record = is_known_off(host) ? NULL : sim_host_status(host->name);

    return is_known_off(host) || (record != NULL && record->evidence.proof_kind != NULL);
}

static bool
was_lost_with_others(const Watched *self)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        if (self->companions[i] == SILENT ||
            (self->companions[i] == OFF_UNSEEN && !is_proven_off(&cloud.hosts[i]))) {
            return true;
        }
    }
    return false;
}

/* The engine has to believe a device or a monitor that says "off" during the boot. */
static bool
is_known_to_boot(const SimHost *host, const MskHostRecord *record)
{
    return host->is_booting && !host->has_said_off_in_boot && cloud.device_shift == 0 &&
           record->evidence.proof_kind == NULL && record->back.on != MSK_LAST_ON_FAILED;
}

/* An operator who is told that the engine goes on must not be told to do the same, and one who is
 * called must be told what to do. */
static void
check_advice(const SimHost *host, const MskHostRecord *record, const MskHostOverview *overview,
             const MskHostWait *wait)
{
    g_auto(MskHostAdvice) advice = msk_host_advise(record, overview);
    MskWayBack way = msk_way_back(record, overview->now);
    bool goes_on = !wait->needs_operator && wait->kind != MSK_WAIT_NONE;
    const char *fault = NULL;

    if ((wait->needs_operator || way.needs_operator) && advice.advice == NULL) {
        fault = "needs an operator, who gets no advice";
    } else if (goes_on &&
               (advice.instances_wait ||
                (advice.waits_for != NULL && g_str_has_prefix(advice.waits_for, "an operator")))) {
        fault = "needs nobody, but is said to wait for an operator";
    } else if (goes_on && wait->end == MSK_ENDS_SOON && advice.advice != NULL &&
               !g_str_has_prefix(advice.advice, "Wait ")) {
        fault = "is about to be recovered, but its operator is to act";
    } else if (way.step == MSK_DO_POWER_ON && is_known_to_boot(host, record)) {
        fault = "is booting by the engine's power-on, but its operator is to power it on";
    }
    if (fault != NULL) {
        sim_fail_in(SIM_GRADE_FIRST, "%s %s. Outlook: %s Advice: %s", host->name, fault,
                    wait->outlook != NULL ? wait->outlook : "none.",
                    advice.advice != NULL ? advice.advice : "none");
    }
}

static void
follow(const SimHost *host, const MskHostRecord *record, const MskHostOverview *overview)
{
    Watched *self = &hosts[host - cloud.hosts];
    MskHostWait wait = msk_host_wait(record, overview->now);
    /* The views show these wishes in place of the wait. */
    bool is_shown = !record->wish.maintenance && record->host->segment->enabled;
    bool is_due = is_shown && wait.end != MSK_ENDS_BY_OPERATOR && wait.until.wall_us != 0 &&
                  wait.until.wall_us <= overview->wall.wall_us;

    /* Other advice comes first for a host that may run twice, and an observer gives none. */
    if (is_shown && record->evidence.refuted_at.us == 0 && !overview->of_observer) {
        check_advice(host, record, overview, &wait);
    }
    if (self->failure.us != record->evidence.missing_since.us) {
        *self = (Watched){.failure = record->evidence.missing_since};
    }
    self->due_us = !is_due || !sim_can_engines_work()                  ? 0
                   : self->due_us != 0 && wait.kind == self->wait.kind ? self->due_us
                                                                       : sim_now_us();
    self->wait = wait;
    self->called_us = self->called_us == 0 && wait.needs_operator ? sim_now_us() : self->called_us;
    if (wait.kind == MSK_WAIT_STORM || wait.kind == MSK_WAIT_NETWORK) {
        note_companions(self, host);
    }
    self->is_overruled =
        self->is_overruled || record->wish.is_released || record->wish.fence != MSK_FENCE_BY_RULES;
    if (self->due_us != 0 && sim_now_us() - self->due_us > SLACK_US) {
        sim_fail_in(SIM_GRADE_FIRST, "the wait of %s is long past its time: %s", host->name,
                    wait.outlook);
    }
}

static void
follow_all(void)
{
    g_auto(MskHostOverview) overview = {0};

    g_assert_cmpint(msk_store_host_overview(sim_store(), &overview, NULL), ==, MSK_STORE_DONE);
    for (unsigned i = 0; i < overview.troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(overview.troubled, i);
        const SimHost *host = sim_find_host(record->host->name);

        if (host != NULL) {
            follow(host, record, &overview);
        }
    }
}

void
sim_watch_waits([[maybe_unused]] void *data)
{
    for (;; sim_sleep(POLL_US)) {
        follow_all();
    }
}

void
check_operator_was_called(const SimHost *host)
{
    const Watched *self = &hosts[host - cloud.hosts];
    g_autoptr(MskHostRecord) record =
        was_lost_with_others(self) ? sim_host_status(host->name) : NULL;

    /* A host that is fenced for its storage is heard, so it was not lost with the network. */
    if (record == NULL || host->off || record->storage.is_cause ||
        sim_has_option("host_failure.storm_window") ||
        record->evidence.missing_since.us != self->failure.us || self->is_overruled ||
        record->wish.is_released || record->wish.fence != MSK_FENCE_BY_RULES) {
        return;
    }
    if (self->called_us == 0 || sim_now_us() - self->called_us < NOTICE_US) {
        sim_fail_in(SIM_GRADE_FIRST,
                    "%s was lost together with others, and is powered off before an operator has "
                    "had two minutes to prevent that",
                    host->name);
    }
}

const char *
sim_advice_for(const SimHost *host)
{
    g_autoptr(MskHostRecord) record = sim_host_status(host->name);
    const char *advice =
        record != NULL
            ? msk_host_wait(record, (MskRecordTime){g_get_real_time() + record->ahead_us}).advice
            : NULL;

    return advice != NULL ? advice : "";
}
