/* SPDX-License-Identifier: Apache-2.0 */
#include "program/init_signals.h"

#include <signal.h>
#include <unistd.h>

/* Raising the signal again would have no effect either. */
static void
exit_at_signal(int number)
{
    _exit(128 + number);
}

void
msk_end_at_signals_as_init(void)
{
    const struct sigaction action = {.sa_handler = exit_at_signal};

    if (getpid() == 1) {
        (void) sigaction(SIGTERM, &action, NULL); /* fails only for a wrong number */
        (void) sigaction(SIGINT, &action, NULL);  /* as above */
    }
}
