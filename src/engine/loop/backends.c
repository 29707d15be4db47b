/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/loop/backends.h"

#include "engine/libvirt/libvirt_host.h"
#include "engine/libvirt/libvirt_instance.h"
#include "engine/nova/nova_host.h"
#include "engine/nova/nova_instance.h"

void
msk_backends_open(MskRecoveryContext *context)
{
    if (context->compute->driver->nova != NULL) {
        context->instance_backend = &msk_nova_instance_backend;
        context->host_backend = &msk_nova_host_backend;
    } else {
        context->instance_backend = &msk_libvirt_instance_backend;
        context->host_backend = &msk_libvirt_host_backend;
    }
    context->backend_data = context->host_backend->open(context->compute);
}

void
msk_backends_close(MskRecoveryContext *context)
{
    context->host_backend->close(g_steal_pointer(&context->backend_data));
}
