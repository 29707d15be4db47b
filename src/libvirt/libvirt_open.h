/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * libvirt_open: how every program of ours connects to a libvirt daemon. One that asks for a name
 * and a password (SASL) gets those of libvirt's own file auth.conf: /etc/libvirt/auth.conf,
 * ~/.config/libvirt/auth.conf, $LIBVIRT_AUTH_FILE, or ?authfile= in the URI.
 */

#include <libvirt/libvirt.h>

/** msk_libvirt_open: @flags: of virConnectOpenAuth. Blocks. A program that is read-only gets a
 *  read-only connection, whatever they say. Returns: NULL with libvirt's last error. */
virConnectPtr msk_libvirt_open(const char *uri, unsigned flags);

/** msk_libvirt_if_writable: for a flag that asks for secrets, which libvirt refuses on a read-only
 *  connection. Returns: @flag, or 0 in a program that is read-only. */
unsigned msk_libvirt_if_writable(unsigned flag);

/** msk_libvirt_silence_errors: libvirt's errors go to the debug log instead of stderr. Call it
 *  before the first call of libvirt. */
void msk_libvirt_silence_errors(void);
