/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * options: the schemas of the two configuration files. Every program knows all options of its
 * file, so that the programs can share the file and each of them detects errors in it.
 *
 * Threads: main.
 */

#include "config/config.h"

/** msk_options_masakari: masakari.conf: api, engine, manage. */
void msk_options_masakari(MskConfigSchema *schema);

/** msk_options_masakarimonitors: masakarimonitors.conf: the monitors. */
void msk_options_masakarimonitors(MskConfigSchema *schema);
