/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * default_sets: [DEFAULT] defaults, which replaces the defaults of several options by those that a
 * later release recommends. An option that the site has set wins.
 *
 * Pure; any thread.
 */

#include "config/config.h"

typedef struct {
    const char *group;
    const char *name;
    const char *value;  /* as it would be written in a file */
    const char *reason; /* whole sentences */
    bool needs_nova;    /* it changes nothing on plain KVM hosts */
} MskDefault;

/* It has the rows of both configuration files. */
typedef struct {
    const char *name; /* the release that brought it */
    const MskDefault *rows;
    size_t n_rows;
} MskDefaultSet;

/** msk_defaults_add_option: may be called more than once for a schema. */
void msk_defaults_add_option(MskConfigSchema *schema);

/** msk_defaults_option: Returns: (static) the row of [DEFAULT] defaults. */
const MskOption *msk_defaults_option(void);

/** msk_default_sets: Returns: (static) the oldest first; @ret_n of them. */
const MskDefaultSet *msk_default_sets(size_t *ret_n);

/** msk_default_set_find: @name: (nullable) Returns: (static) (nullable) */
const MskDefaultSet *msk_default_set_find(const char *name);

/** msk_default_of: @set: (nullable) Returns: (static) (nullable) its row for @wanted. */
const MskDefault *msk_default_of(const MskDefaultSet *set, const MskOption *wanted);

/**
 * msk_defaults_advise:
 * @config: of masakari.conf.
 *
 * Returns: (transfer full) what the latest set would change in @config, or that it is selected.
 */
char *msk_defaults_advise(const MskConfig *config, bool has_nova);
