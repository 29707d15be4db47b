/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * survey_eligibility: adds to a survey which hosts its instances may use, by their pinned zones,
 * aggregates and traits. That takes one request for the aggregates and one for each trait, and none
 * for what no instance asks for. What cannot be read is a note, because the right to read it is
 * optional.
 */

#include "engine/plan/survey.h"

/** msk_nova_read_eligibility: after the hosts and instances. Blocks. */
void msk_nova_read_eligibility(MskCompute *compute, MskSurvey *survey);

/** msk_nova_apply_traits: Placement knows a host only by the ID of its @hypervisor. */
void msk_nova_apply_traits(MskSurvey *survey, const MskTarget *host,
                           const MskHypervisor *hypervisor);
