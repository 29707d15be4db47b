/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * grades: which promise of docs/concepts/what-is-recovered.md applies to a simulation, and to each
 * instance in it. The grade follows from the site and the events, never from what an engine did.
 * It can only get worse as events happen.
 */

#include "simulated_cloud.h"

typedef enum {
    SIM_GRADE_FIRST = 1, /* holds always; no simulation has this grade */
    SIM_GRADE_SECOND,    /* each instance comes back by itself, unless its owner has stopped it */
    SIM_GRADE_THIRD,     /* an instance may be undecided, or be started once more */
} SimGrade;

/** sim_grades_init: before the first simulation, whose process shares the counts. */
void sim_grades_init(void);

/** sim_count_event: a failure, or an action of the operator or an owner.
 *  @server: (nullable) NULL if it concerns a host or the site, and so counts for all instances. */
void sim_count_event(const SimServer *server);
/** sim_has_own_event: whether an event has hit this server alone. */
bool sim_has_own_event(const SimServer *server);
/** sim_count_events_left: Returns: how many more the second grade allows for all instances. */
unsigned sim_count_events_left(void);

/** sim_leave_second_grade: one of its conditions does not hold. @server: (nullable) NULL for all.
 */
void sim_leave_second_grade(const SimServer *server, const char *why);

/** sim_grade: @server: (nullable) NULL for the simulation, which has the worst of its instances. */
SimGrade sim_grade(const SimServer *server);

/** sim_allow_extra_start: an engine starts a server that its owner has stopped or deleted, or
 *  restarts one that is healthy. Returns: whether its grade allows that. If so, one that was to be
 * off may run or not from now on. */
bool sim_allow_extra_start(SimServer *server);
/** sim_count_undecided: the server is undecided at the end of the simulation. */
void sim_count_undecided(const SimServer *server);

/** sim_count_simulation: at its end. @broken: the grade whose promise it has broken, or 0. */
void sim_count_simulation(SimGrade broken);
/** sim_print_grades: the counts of all simulations, as TAP comments. */
void sim_print_grades(void);
