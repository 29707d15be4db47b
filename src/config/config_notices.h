/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * config_notices: finds probable mistakes in valid files: misspelt sections and options, and
 * inline comments, which oslo.config treats as part of the value.
 *
 * Pure; any thread.
 */

#include "config/config_source.h"

/**
 * msk_config_find_mistakes:
 * @options: all options of the program, @n_options of them.
 * @notices: (of char *) gets a sentence for each finding, "path:line: ..."
 */
void msk_config_find_mistakes(const MskConfigFiles *files, const MskOption *const *options,
                              size_t n_options, GPtrArray *notices);
