/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * read_only: a switch that keeps the whole program from changing anything but its own database. It
 * cannot be turned off again, and each way out of the program asks it at one place:
 *
 *   openstack/keystone_session.c   only GET is sent to Nova and the other services
 *   libvirt/libvirt_open.c         connections are read-only, which libvirt enforces
 *   system/child_process.c         only programs that query are run: no hook, no alert program, and
 *                                  a fence agent only for its status and its metadata
 *   bus/bus_settings.c             every transport_url counts as local://
 *
 * Threads: any.
 */

#include <stdbool.h>

void msk_read_only_begin(void);
bool msk_is_read_only(void);
