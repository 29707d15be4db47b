/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* libvirt_instance: the state of an instance on a plain KVM host. The record of a domain comes
 * from the hypervisor itself, and has the reason why it is off. */

#include "engine/instance/instance_backend.h"

extern const MskInstanceBackend msk_libvirt_instance_backend;
