/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * simulated_libvirt: the libvirt daemons of the hosts, where no cloud knows of the servers.
 *
 * Each daemon knows what is defined on its own host, and why it is off; it forgets the latter when
 * it is restarted. So a server may be defined on several hosts. Where it runs is in
 * SimServer.copies, and SimServer.host is where its owner looks for it.
 */

#include "simulated_cloud.h"

/** sim_libvirt_begin: the servers are defined on their hosts. */
void sim_libvirt_begin(void);

/** sim_libvirt_new: Returns: (transfer full) the driver of an engine. */
MskCompute *sim_libvirt_new(void);

/* ---- what happens to a server, and what its owner does -------------------------------------- */

void sim_guest_crash(SimServer *server);
void sim_guest_halt(SimServer *server); /* a disk fails, or its guest hangs */
void sim_guest_stop(SimServer *server);
void sim_guest_start(SimServer *server);
/** sim_guest_start_on: an operator defines and starts one that runs nowhere.
 *  Returns: false if that is not safe. */
bool sim_guest_start_on(SimServer *server, SimHost *host);
void sim_guest_pause(SimServer *server, MskVmState vm_state);
void sim_guest_resume(SimServer *server);
void sim_guest_redefine(SimServer *server); /* once it is off: it is another server then */
void sim_guest_vanish(SimServer *server);   /* it is defined nowhere any more */
void sim_guest_save(SimServer *server);
void sim_guest_leave(SimServer *server); /* it is migrated to a host that we don't know */
/** sim_guest_migrate: live. @undefine: the old host forgets it. */
void sim_guest_migrate(SimServer *server, SimHost *target, bool undefine);
void sim_guest_set_autostart(SimServer *server);
void sim_guest_set_transient(SimServer *server);
/** sim_guest_strand: its host has died as its migration to @target began. */
void sim_guest_strand(SimServer *server, SimHost *target);

/* ---- and to a host --------------------------------------------------------------------------- */

void sim_libvirt_boot(SimHost *host);
void sim_libvirt_restart(SimHost *host); /* the daemon alone */
