/* SPDX-License-Identifier: Apache-2.0 */

/* The end of a QEMU's log: any bytes give a reason, and none after a later start. */

#include "fuzz.h"

#include "monitor/instance/domain_log.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autoptr(GString) text = g_string_new_len((const char *) data, (ssize_t) size);

    (void) msk_domain_log_parse((const char *) data, size); /* any reason will do */
    g_string_append(text, "\n2026-11-23 07:00:00.000+0000: starting up libvirt version: 9.0.0\n");
    g_assert_cmpint(msk_domain_log_parse(text->str, text->len), ==, MSK_SHUTOFF_UNKNOWN);
    return 0;
}
