/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * definition: what the planner needs of a domain's XML. Pure.
 * Source: libvirt's "Domain XML format".
 */

#include <glib.h>
#include <stdbool.h>

typedef struct {
    GPtrArray *disks;  /* char *: the files and devices without which it does not start */
    GPtrArray *images; /* char *: the same for its CD-ROM and floppy drives */
    bool has_passthrough;
    bool has_huge_pages;
    bool has_pinning; /* to CPUs or NUMA nodes of its host */
} MskDefinition;

/** msk_definition_parse: @xml: any text; what cannot be read is left out.
 *  @metadata: (inout) char * to char *, both owned: gets the entries of masakari-c's element. */
MskDefinition msk_definition_parse(const char *xml, GHashTable *metadata);

void msk_definition_clear(MskDefinition *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskDefinition, msk_definition_clear)
