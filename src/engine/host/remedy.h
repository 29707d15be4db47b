/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* remedy: a command that advice leads to, as data. The command line and the console's button are
 * both made from it. Pure. */

#include <glib.h>

/* The subject is a host's name, unless a comment says otherwise. */
typedef enum {
    MSK_DO_NOTHING,
    MSK_DO_CONFIRM_OFF,
    MSK_DO_FENCE,
    MSK_DO_RELEASE,
    MSK_DO_RETRY,
    MSK_DO_CANCEL,
    MSK_DO_POWER_ON,
    MSK_DO_RETURN,
    MSK_DO_MOVE_BACK,
    MSK_DO_BEGIN_MAINTENANCE,
    MSK_DO_END_MAINTENANCE,
    MSK_DO_FORGET_REBOOT,
    MSK_DO_DRAIN,
    MSK_DO_RETRY_INSTANCE, /* these four: an instance's UUID */
    MSK_DO_GIVE_UP,
    MSK_DO_MAKE_ROOM,
    MSK_DO_EVACUATE,
    MSK_DO_PAUSE, /* these two: a segment's name, or NULL for all hosts */
    MSK_DO_RESUME,
    MSK_DO_FOLLOW, /* these two: a segment's name */
    MSK_DO_UNFOLLOW,
    MSK_N_REMEDIES, /* keep last */
} MskRemedyKind;

typedef enum {
    MSK_FOR_HOST,
    MSK_FOR_INSTANCE,
    MSK_FOR_SEGMENT,
    MSK_FOR_SEGMENT_OR_ALL,
} MskRemedySubject;

typedef struct {
    const char *command; /* the words of masakari-manage */
    const char *label;   /* of a button */
    MskRemedySubject subject;
    const char *value; /* (nullable) the second argument */
    const char *flag;  /* (nullable) as a key of a request: "move_back" */
} MskRemedyType;

/* All zero is MSK_DO_NOTHING. */
typedef struct {
    MskRemedyKind kind;
    char *subject; /* (nullable) */
    char *line;    /* (nullable) ready for a shell */
} MskRemedy;

/** msk_remedy_type: Returns: (static) */
const MskRemedyType *msk_remedy_type(MskRemedyKind kind);

/** msk_remedy_line: Returns: (transfer full) (nullable) NULL for MSK_DO_NOTHING. */
char *msk_remedy_line(MskRemedyKind kind, const char *subject);

MskRemedy msk_remedy(MskRemedyKind kind, const char *subject);
/** msk_remedy_set: replaces what @self has. */
void msk_remedy_set(MskRemedy *self, MskRemedyKind kind, const char *subject);
void msk_remedy_clear(MskRemedy *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskRemedy, msk_remedy_clear)
