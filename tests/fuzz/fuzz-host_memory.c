/* SPDX-License-Identifier: Apache-2.0 */

/* The host monitor's file, and the texts that monitors send each other. */

#include "fuzz.h"

#include "monitor/hosts/host_memory.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autofree char *text = fuzz_text(data, size);
    g_autoptr(GHashTable) memories = msk_host_memories_new();
    const char *host = NULL;
    MskReportedState told = MSK_REPORTED_UP;

    if (msk_host_memory_from_text(memories, text, strlen(text), NULL)) {
        g_autofree char *written = msk_host_memory_to_text(memories);
        g_autoptr(GHashTable) again = msk_host_memories_new();

        g_assert_true(msk_host_memory_from_text(again, written, strlen(written), NULL));
        g_assert_cmpuint(g_hash_table_size(again), ==, g_hash_table_size(memories));
    }
    if (msk_host_message_read(text, &host, &told)) {
        g_autofree char *message = msk_host_message(host, told);

        g_assert_cmpstr(message, ==, text);
    }
    return 0;
}
