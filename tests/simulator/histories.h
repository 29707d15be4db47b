/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* histories: what the two programs of random histories share. */

#include "simulated_cloud.h"

/* Seeded with the number of the history. */
extern GRand *dice;

/** seconds: Returns: a random time below @most seconds. */
int64_t seconds(int most);
bool chance(double of);
SimServer *any_server(void);
SimHost *any_host(void);

/** sim_run_histories: their main(). @n_usual: how many are run without arguments. */
int sim_run_histories(int argc, char **argv, unsigned n_usual, void (*history)(void));
