/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * left_behind: what would bring back an instance that an evacuation has left on its host. Pure.
 *
 * The record of such an instance has only the message of its move. The engine's own messages begin
 * with a fixed phrase, or with the text of a reason; any other is a fault of Nova or libvirt.
 */

#include <glib.h>
#include <stdbool.h>

typedef struct {
    const char *name;  /* any bytes */
    const char *cause; /* (nullable) of the forecast if it will stay, or else of its last move */
    bool fits;         /* on another host, by the forecast */
} MskLeftInstance;

typedef enum {
    MSK_NEEDS_NOTHING, /* it had no room, and has some now */
    MSK_NEEDS_ATTEMPT, /* none has reached it */
    MSK_NEEDS_REPAIR,  /* of a fault, and then another attempt */
    MSK_NEEDS_ROOM,
    MSK_NEEDS_HOST,     /* one that its group or its zone allows, whatever the room */
    MSK_NEEDS_PROOF,    /* that its host is off, as the blocklist does not cover its disks */
    MSK_NEEDS_COMMANDS, /* which the engine does not dare to run */
    MSK_NEEDS_OWN_HOST, /* it is never evacuated */
} MskLeftNeed;

MskLeftNeed msk_left_need(const MskLeftInstance *self);

/** msk_left_any: @left: (nullable) (element-type MskLeftInstance) */
bool msk_left_any(const GArray *left, MskLeftNeed need);

/** msk_left_causes: @left: as above.
 *  Returns: (transfer full) (nullable) sentences that name the instances with @need, and their
 *  causes; NULL if there is none. */
char *msk_left_causes(const GArray *left, MskLeftNeed need);

/** msk_left_commands: @self: with MSK_NEEDS_COMMANDS. @ret_line: (out) (transfer full) for a shell.
 *  Returns: (transfer full) the sentences that come before that line. */
char *msk_left_commands(const MskLeftInstance *self, char **ret_line);
