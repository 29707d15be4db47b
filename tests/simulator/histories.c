/* SPDX-License-Identifier: Apache-2.0 */
#include "histories.h"

#include <stdlib.h>
#include <string.h>

#include "simulation.h"

GRand *dice;

int64_t
seconds(int most)
{
    return g_rand_int_range(dice, 0, most * 1000) * SECOND / 1000;
}

bool
chance(double of)
{
    return g_rand_double(dice) < of;
}

SimServer *
any_server(void)
{
    return &cloud.servers[g_rand_int_range(dice, 0, (int) cloud.n_servers)];
}

SimHost *
any_host(void)
{
    return &cloud.hosts[g_rand_int_range(dice, 0, (int) cloud.n_hosts)];
}

typedef struct {
    unsigned seed;
    void (*run)(void);
} History;

static void
simulate(void *data)
{
    const History *history = data;

    dice = g_rand_new_with_seed(history->seed);
    history->run();
}

int
sim_run_histories(int argc, char **argv, unsigned n_usual, void (*history)(void))
{
    unsigned n = 0;
    unsigned first = 0;
    unsigned n_broken = 0;

    for (int i = 1; i < argc; i++) {
        const char *equals = strchr(argv[i], '=');

        if (g_str_has_prefix(argv[i], "--histories=")) {
            n = (unsigned) strtoul(equals + 1, NULL, 10);
        } else if (g_str_has_prefix(argv[i], "--seed=")) {
            first = (unsigned) strtoul(equals + 1, NULL, 10);
        }
    }
    bool alone = first > 0 && n == 0;

    n = alone ? 1 : n > 0 ? n : n_usual;
    first = MAX(first, 1);
    sim_init();
    for (unsigned seed = first; seed < first + n; seed++) {
        if (!sim_run_alone(simulate, &(History){seed, history}, alone ? SIM_SHOW_LOG : SIM_SHOW_VERDICT, NULL)) {
            g_print("# history %u went wrong; alone: %s --seed=%u\n", seed, argv[0], seed);
            n_broken++;
        }
    }
    g_print("1..1\n%s 1 %u histories\n", n_broken == 0 ? "ok" : "not ok", n);
    return n_broken == 0 ? 0 : 1;
}
