/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* survey_groups: adds pinned availability zones and server groups to a survey, or else a gap. */

#include "engine/plan/survey.h"

void msk_nova_check_pins(MskCompute *compute, MskSurvey *survey);
void msk_nova_read_groups(MskCompute *compute, MskSurvey *survey);
