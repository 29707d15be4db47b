/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * properties: what must hold whatever happens. They are judged against the simulated truth, and
 * never against what an engine says. A function that finds one broken ends the simulation.
 *
 *   properties.c           at every moment: the engines do no harm
 *   properties_settled.c   once the faults have ended: nothing is forgotten, and all is shown
 *   properties_order.c     in histories with "order-checked": the start order
 *   properties_views.c     now and then in a history: the views agree
 *   properties_offers.c    the same: the step that is offered is accepted
 *   properties_protection.c  the same: "Protected: Yes" holds when one more host fails
 *   properties_outages.c   at the end of a history: the outages are as long as they were
 */

#include "grades.h"
#include "simulated_cloud.h"
#include "store/records/history/event.h"
#include "store/tables/notification.h"

/* So long after the last fault, everything has to be settled. It allows for Nova's comparison of
 * power states every ten minutes, and for the pause between two attempts, which doubles. */
#define SIM_SETTLE_US (1800 * SECOND)

/* Neither Nova nor libvirt lets an engine make a request depend on what it has read. What an
 * operator does to the same object this shortly before the request cannot be seen. */
#define SIM_RACE_US (5 * SECOND)

typedef enum {
    SIM_ACT_FENCE,
    SIM_ACT_EVACUATE,
    SIM_ACT_EVACUATE_AGAIN, /* what Nova has lost has left its source, even if that is back */
    SIM_ACT_START_AFTER_BOOT,
    SIM_ACT_AUTOSTART, /* the same, in the place of libvirt */
    SIM_ACT_RESTART,   /* a stop, start or resume after a crash, a hang or a storage outage */
} SimAct;

/** check_request: an engine's request to @what the server is about to be carried out. */
void check_request(SimServer *server, const char *what);
/** sim_runs_once_more: an evacuation has started a server that its owner had stopped, and its grade
 *  allows the engine to leave it so. */
bool sim_runs_once_more(const SimServer *server);
/** check_copies: something has become of the server. */
void check_copies(const SimServer *server);
/** check_event: it is about to be stored. */
void check_event(const MskEvent *event);
void check_late_move(SimServer *server);
/** check_act: an engine sends a request that does @act to @host, or to a server of it. */
void check_not_observing(const char *request);
void check_act(SimAct act, const SimHost *host);
/** check_restart: the same, for a request that stops, starts or resumes @server on @host. */
void check_restart(const SimServer *server, const SimHost *host);
/** check_migration: an engine requests a live migration. @target: (nullable) */
void check_migration(const SimServer *server, const SimHost *target);
/** check_power_on: an engine switches a host on that is off. */
void check_power_off(const SimHost *machine);
void check_power_on(SimHost *host);
/** check_service_change: an engine's request is about to be carried out. */
void check_service_change(SimHost *host, const MskServiceChange *change);
/** check_finished: a notification was ended as finished.
 *  @down: (element-type MskInstanceRecord) */
void check_finished(const MskNotification *notification, const GPtrArray *down);

/** sim_watch_start_order: a task, without which the next function checks nothing. */
void sim_watch_start_order(void *data);
/** check_start_order: an engine sends a request that may start @server. */
void check_start_order(const SimServer *server);

bool sim_is_undecided(const SimServer *server);
/** sim_find_hidden_server: Returns: (nullable) one that is down, and that nothing shows so. */
const SimServer *sim_find_hidden_server(void);
/** check_undecided: at the end. Only the third grade may leave a server undecided. */
void check_undecided(void);

/** sim_find_unsettled: @ret_grade: (out) whose promise that breaks if it lasts.
 *  Returns: (transfer full) (nullable) what is not yet as it has to become. */
char *sim_find_unsettled(SimGrade *ret_grade);
/** sim_count_final_exemptions: those that sim_find_unsettled() needed to find nothing. */
void sim_count_final_exemptions(void);
/** sim_is_refused_everywhere: each possible target still has its domain from a lost evacuation. */
bool sim_is_refused_everywhere(const SimServer *server);

void check_views_agree(void);
/** check_outage: `report` has one outage of the instance, and that has this @result. */
void check_outage(const char *uuid, const char *result);
/** sim_reported_downtime_us: the sum of its outages in the list of failures of `report`. */
int64_t sim_reported_downtime_us(const char *uuid);
/** check_shown_downtime: `report` and the incidents add its outages up to @down_us. */
void check_shown_downtime(const char *uuid, int64_t down_us);
/** check_own_result: `report --instance` has one failure, with this @result. */
void check_own_result(const char *uuid, const char *result);
/** sim_count_shown_down: @ret_is_shown: (out) for each server, whether an incident has it as down,
 *  unreachable or undecided. Returns: "instances_down" of the views. */
unsigned sim_count_shown_down(bool *ret_is_shown);

/* ---- properties_offers.c --------------------------------------------------------------------- */

/** check_offered_steps: the command of each step that an incident offers now is accepted. */
void check_offered_steps(void);
/** sim_has_unnoticed_failure: a host does not work, and its record does not show that yet. */
bool sim_has_unnoticed_failure(void);

/* ---- properties_protection.c ----------------------------------------------------------------- */

/** check_protection: no instance is down while the site is called protected. At the first
 *  such moment, a host fails as well. */
void check_protection(void);

/* ---- properties_outages.c -------------------------------------------------------------------- */

/** sim_watch_outages: a task, which notes the truth for check_outages(), and has the outages
 * stored. */
void sim_watch_outages(void *data);
void check_outages(void);
/** sim_forget_outages: `db purge` has deleted those that have ended. */
void sim_forget_outages(void);
/** check_downtime: the number of its outages, and their sum.
 *  @kind: (nullable) "planned" if they all are, "open" if the last has not ended, or "dropped" if
 *  the views list none. */
void check_downtime(const char *uuid, unsigned n_outages, int least_s, int most_s,
                    const char *kind);

/* ---- properties_waits.c ---------------------------------------------------------------------- */

/** sim_can_engines_work: otherwise no engine could carry out what it has announced. */
bool sim_can_engines_work(void);

/** sim_watch_waits: a task. A wait that is shown with the time of its end has ended by then. */
void sim_watch_waits(void *data);

/** check_operator_was_called: before a power-off. With the default storm_window, hosts that were
 *  lost together have needed an operator for two minutes by then. */
void check_operator_was_called(const SimHost *host);

/** sim_advice_for: Returns: (static) what `hosts` advises for the wait of @host, or "". */
const char *sim_advice_for(const SimHost *host);
