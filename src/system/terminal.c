/* SPDX-License-Identifier: Apache-2.0 */
#include "system/terminal.h"

#include <glib.h>
#include <signal.h>
#include <stdbool.h>
#include <termios.h>

#define MAX_SECRET_BYTES 16384u

static const int endings[] = {SIGINT, SIGQUIT, SIGTERM, SIGHUP};
static struct termios saved; /* for the signal handler */

/* Otherwise Ctrl-C would leave the terminal without its echo. Process 1 of a container survives
 * the signal; its read() then fails, and it gets no secret. */
static void
restore_and_end(int number)
{
    (void) tcsetattr(STDIN_FILENO, TCSANOW, &saved); /* nothing more can be done */
    (void) raise(number);
}

/* Byte by byte, because the rest of the input belongs to the caller's script. */
static char *
read_line(void)
{
    GString *line = g_string_new(NULL);
    char c = '\0';
    ssize_t n_read = 0;

    while (line->len < MAX_SECRET_BYTES && (n_read = read(STDIN_FILENO, &c, 1)) == 1 && c != '\n') {
        g_string_append_c(line, c);
    }
    if (line->len > 0 && line->str[line->len - 1] == '\r') {
        g_string_truncate(line, line->len - 1);
    }
    return g_string_free(line, n_read < 0 || *line->str == '\0');
}

char *
msk_terminal_read_secret(const char *prompt)
{
    const struct sigaction restore = {.sa_handler = restore_and_end,
                                      .sa_flags = (int) (SA_RESETHAND | SA_NODEFER)};
    struct sigaction before[G_N_ELEMENTS(endings)];

    if (tcgetattr(STDIN_FILENO, &saved) != 0) {
        return read_line();
    }
    struct termios hidden = saved;

    /* These calls fail only for a terminal that has gone, from which nothing is read either. */
    hidden.c_lflag &= ~(tcflag_t) ECHO;
    for (size_t i = 0; i < G_N_ELEMENTS(endings); i++) {
        (void) sigaction(endings[i], &restore, &before[i]);
    }
    (void) tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    (void) fputs(prompt, stderr);
    char *secret = read_line();

    (void) fputc('\n', stderr);
    (void) tcsetattr(STDIN_FILENO, TCSANOW, &saved);
    for (size_t i = 0; i < G_N_ELEMENTS(endings); i++) {
        (void) sigaction(endings[i], &before[i], NULL);
    }
    return secret;
}
