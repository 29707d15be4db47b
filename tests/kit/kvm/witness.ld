/* SPDX-License-Identifier: Apache-2.0 */
/* The disk must be empty after the code. Some assemblers add a note, which would land in sector 2,
 * and read as a second writer. */
SECTIONS
{
    .text 0x7c00 : { *(.text) }
    /DISCARD/ : { *(.note*) }
}
