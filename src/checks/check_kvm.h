/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* check_kvm: the checks of plain KVM hosts, as docs/install/libvirt.md sets them up. */

#include "libvirt/kvm_setup.h"
#include "checks/checks.h"

/** msk_check_kvm_site: the check on the machine of an engine. It includes that machine's own
 *  setup if it is one of the hosts. */
void msk_check_kvm_site(MskCheck *self);

/** msk_check_kvm_host: the check of --only host, which needs no database. */
void msk_check_kvm_host(MskCheck *self);

/** msk_check_kvm_setup: libvirt-guests, virtlockd and the services of this machine. */
void msk_check_kvm_setup(const MskConfig *config, const MskKvmSetup *setup, GPtrArray *findings);

void msk_check_libvirt_certificates(GPtrArray *findings);

/** msk_check_inventory: what the engines have found when they last read the hosts. */
void msk_check_inventory(MskCheck *self);

/* Instances that would lose some state if they were started on another host. */
typedef struct {
    const MskKvmSetup *setup; /* (nullable) NULL: this machine does not see the hosts' storage */
    MskNames tpm;
    MskNames uefi;
} MskLocalState;

void msk_local_state_add(MskLocalState *self, const char *name, const char *definition);
void msk_local_state_report(const MskLocalState *self, GPtrArray *findings);
void msk_local_state_clear(MskLocalState *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskLocalState, msk_local_state_clear)

#define MSK_ASK_HOSTS "run masakari-status doctor --only host as root on each host"
