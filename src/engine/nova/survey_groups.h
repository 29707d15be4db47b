/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* survey_groups: adds the server groups to a survey, or else a gap. */

#include "engine/plan/survey.h"

void msk_nova_read_groups(MskCompute *compute, MskSurvey *survey);
