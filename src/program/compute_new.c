/* SPDX-License-Identifier: Apache-2.0 */
#include "program/compute_new.h"

#include <string.h>

#include "libvirt/libvirt_compute.h"
#include "openstack/nova_compute.h"

MskCompute *
msk_compute_new(MskConfig *config, GError **error)
{
    return strcmp(msk_config_string(config, "DEFAULT", "compute_driver"), "nova") == 0
               ? msk_nova_compute_new(config, error)
               : msk_libvirt_compute_new(config, error);
}
