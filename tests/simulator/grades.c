/* SPDX-License-Identifier: Apache-2.0 */
#include "grades.h"

#include <stdio.h>
#include <sys/mman.h>

#include "simulation.h"

typedef struct {
    unsigned n_simulations;
    unsigned n_instances;
    unsigned n_undecided;
    unsigned n_extra_starts;
    unsigned n_broken;
} Counts;

typedef struct {
    unsigned n_events;
    bool has_left_second;
} Record;

static Counts *counts; /* for each grade; shared by all processes of a run */
static Record common;
static Record records[SIM_MAX_SERVERS];

void
sim_grades_init(void)
{
    counts = mmap(NULL, (SIM_GRADE_THIRD + 1) * sizeof *counts, PROT_READ | PROT_WRITE,
                  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    g_assert(counts != MAP_FAILED);
}

static Record *
record_of(const SimServer *server)
{
    return server != NULL ? &records[server - cloud.servers] : &common;
}

/* Without runs, only a single failure is promised. */
static unsigned
count_allowed_events(void)
{
    return sim_has_runs() ? 2 : 1;
}

void
sim_count_event(const SimServer *server)
{
    record_of(server)->n_events++;
}

bool
sim_has_own_event(const SimServer *server)
{
    return record_of(server)->n_events > 0;
}

unsigned
sim_count_events_left(void)
{
    unsigned n_events = common.n_events;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        n_events = MAX(n_events, common.n_events + records[i].n_events);
    }
    return count_allowed_events() - MIN(n_events, count_allowed_events());
}

void
sim_leave_second_grade(const SimServer *server, const char *why)
{
    if (!record_of(server)->has_left_second) {
        sim_log("third grade for %s: %s", server != NULL ? server->uuid : "all instances", why);
    }
    record_of(server)->has_left_second = true;
}

static SimGrade
grade_of(const Record *record)
{
    return common.has_left_second || record->has_left_second ||
                   common.n_events + record->n_events > count_allowed_events()
               ? SIM_GRADE_THIRD
               : SIM_GRADE_SECOND;
}

SimGrade
sim_grade(const SimServer *server)
{
    if (server != NULL) {
        return grade_of(record_of(server));
    }
    SimGrade worst = grade_of(&(Record){0});

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        worst = MAX(worst, grade_of(&records[i]));
    }
    return worst;
}

bool
sim_allow_extra_start(SimServer *server)
{
    if (sim_grade(server) != SIM_GRADE_THIRD) {
        return false;
    }
    sim_log("%s is started once more, as the third grade allows", server->uuid);
    counts[SIM_GRADE_THIRD].n_extra_starts++;
    server->wish = server->wish == SIM_WISH_ON ? SIM_WISH_ON : SIM_WISH_OTHER;
    return true;
}

void
sim_count_undecided(const SimServer *server)
{
    counts[sim_grade(server)].n_undecided++;
}

void
sim_count_simulation(SimGrade broken)
{
    counts[sim_grade(NULL)].n_simulations++;
    counts[broken].n_broken++;
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        counts[grade_of(&records[i])].n_instances++;
    }
}

void
sim_print_grades(void)
{
    /* g_print() would add a second "#" in a GLib test. */
    (void) printf("# grade 1: %u broken\n", counts[SIM_GRADE_FIRST].n_broken);
    for (int grade = SIM_GRADE_SECOND; grade <= SIM_GRADE_THIRD; grade++) {
        const Counts *of = &counts[grade];

        (void) printf("# grade %d: %u broken, %u simulations, %u instances, %u undecided, %u "
                      "started once more\n",
                      grade, of->n_broken, of->n_simulations, of->n_instances, of->n_undecided,
                      of->n_extra_starts);
    }
}
