/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * step_method: what is done with one instance, by the operator's choice and by what can work. Pure.
 *
 *   the chosen method ─cannot work─▶ the next of its fallbacks ─…─▶ the step is blocked
 *
 * A fallback stops or strands a guest, so it applies only to an instance for which the operator has
 * seen it in the plan. An outage of Nova or Neutron therefore never makes a drain stop the others.
 */

#include "engine/core/work_backend.h"

/** msk_step_choose_method: sets the action, the state and the message of @step, which has its
 *  fallbacks and failed methods. */
void msk_step_choose_method(MskWorkStep *step, MskDrainMethod wanted, bool is_running,
                            const MskMobility *mobility);

/** msk_step_add_doubt: about the target of a pending move. Its fallbacks apply if that fails. */
void msk_step_add_doubt(MskWorkStep *step, const char *doubt);
/** msk_step_add_warning: the same without the fallbacks, for what an outage can have caused. */
void msk_step_add_warning(MskWorkStep *step, const char *warning);

/** msk_step_limit_fallbacks: to those that its line in the plan shows. */
void msk_step_limit_fallbacks(MskWorkStep *step);

/** msk_step_fall_back: after the last try of a move. Returns: whether the next plan has another
 *  method to choose; @step then has no tries. */
bool msk_step_fall_back(MskWorkStep *step, const char *why);

/** msk_step_next_stage: of a staged step whose present action is done, or has failed because of
 *  @failure (nullable). Returns: whether it goes on; it is then pending. */
bool msk_step_next_stage(MskWorkStep *step, const char *failure);

/** msk_step_strand: fails a step that is midway. */
void msk_step_strand(MskWorkStep *step, const char *why);

/** msk_step_max_tries: more while each is for another target. */
unsigned msk_step_max_tries(const MskWorkStep *step);

/** msk_step_note_refusal: the next plan looks for another target, unless this one was named. */
void msk_step_note_refusal(MskWorkStep *step);
bool msk_step_was_refused_by(const MskWorkStep *step, const char *host);
