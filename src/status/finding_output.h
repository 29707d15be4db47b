/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* finding_output: what `doctor`, `findings` and `monitors` share. status_findings.c has it. */

#include "program/command.h"
#include "store/records/findings.h"

#include <jansson.h>

/** msk_finding_add_json: adds the keys that are the same in `doctor` and `findings` to @object. */
void msk_finding_add_json(json_t *object, const MskFinding *finding);

/** msk_acknowledged_text: Returns: (transfer full) (nullable) "by ann until …: the reason". */
char *msk_acknowledged_text(const MskFinding *finding);

/* --host and --segment. */
typedef struct {
    char *host;         /* (nullable) also a machine that is in no segment */
    char *host_segment; /* (nullable) */
    char *segment;      /* (nullable) */
} MskPlaceFilter;

/** msk_place_filter_read: opens the store too. @ret: (out) zeroed before. */
bool msk_place_filter_read(MskCommandCall *call, MskPlaceFilter *ret, GError **error);
void msk_place_filter_clear(MskPlaceFilter *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskPlaceFilter, msk_place_filter_clear)
