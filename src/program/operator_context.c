/* SPDX-License-Identifier: Apache-2.0 */
#include "program/operator_context.h"

#include "engine/loop/backends.h"
#include "program/compute_new.h"

MskOperatorContext *
msk_operator_context_new(MskConfig *config, MskStore *store, MskEventNotifier *events,
                         GError **error)
{
    g_autoptr(MskOperatorContext) self = g_new0(MskOperatorContext, 1);

    self->lease_until_us = INT64_MAX; /* no engine takes over from an operator */
    self->context = (MskRecoveryContext){.store = store,
                                         .settings = &self->settings,
                                         .events = events,
                                         .lease_until_us = &self->lease_until_us};
    if (!msk_engine_settings_load_options(config, &self->settings, error) ||
        (self->context.compute = msk_compute_new(config, error)) == NULL) {
        return NULL;
    }
    msk_backends_open(&self->context);
    return g_steal_pointer(&self);
}

void
msk_operator_context_free(MskOperatorContext *self)
{
    if (self->context.compute != NULL) {
        msk_backends_close(&self->context);
        msk_compute_free(self->context.compute);
    }
    msk_engine_settings_clear(&self->settings);
    g_free(self);
}
