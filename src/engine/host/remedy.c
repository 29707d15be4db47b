/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/remedy.h"

#include "base/text.h"

static const MskRemedyType types[MSK_N_REMEDIES] = {
    [MSK_DO_CONFIRM_OFF] = {"host confirm-off", "Confirm off", .subject = MSK_FOR_HOST},
    [MSK_DO_FENCE] = {"host fence", "Fence", .subject = MSK_FOR_HOST},
    [MSK_DO_RELEASE] = {"recovery release", "Release", .subject = MSK_FOR_HOST},
    [MSK_DO_RETRY] = {"recovery retry", "Retry now", .subject = MSK_FOR_HOST},
    [MSK_DO_CANCEL] = {"recovery cancel", "Cancel recovery", .subject = MSK_FOR_HOST},
    [MSK_DO_POWER_ON] = {"host power-on", "Power on", .subject = MSK_FOR_HOST},
    [MSK_DO_RETURN] = {"host return", "Return to service", .subject = MSK_FOR_HOST},
    [MSK_DO_MOVE_BACK] = {"host return", "Move back", MSK_FOR_HOST, .flag = "move_back"},
    [MSK_DO_BEGIN_MAINTENANCE] = {"host maintenance", "Start maintenance", MSK_FOR_HOST,
                                  .value = "on"},
    [MSK_DO_END_MAINTENANCE] = {"host maintenance", "End maintenance", MSK_FOR_HOST,
                                .value = "off"},
    [MSK_DO_FORGET_REBOOT] = {"reboot forget", "Forget", .subject = MSK_FOR_HOST},
    [MSK_DO_DRAIN] = {"host drain", "Drain", .subject = MSK_FOR_HOST},
    [MSK_DO_RETRY_INSTANCE] = {"recovery retry", "Retry now", .subject = MSK_FOR_INSTANCE},
    [MSK_DO_GIVE_UP] = {"instance give-up", "Give up", .subject = MSK_FOR_INSTANCE},
    [MSK_DO_MAKE_ROOM] = {"instance make-room", "Make room", .subject = MSK_FOR_INSTANCE},
    [MSK_DO_EVACUATE] = {"instance evacuate", "Evacuate anyway", .subject = MSK_FOR_INSTANCE},
    [MSK_DO_PAUSE] = {"recovery pause", "Pause recovery", .subject = MSK_FOR_SEGMENT_OR_ALL},
    [MSK_DO_RESUME] = {"recovery resume", "Resume recovery", .subject = MSK_FOR_SEGMENT_OR_ALL},
    [MSK_DO_FOLLOW] = {"segment follow", "Follow Nova", .subject = MSK_FOR_SEGMENT},
    [MSK_DO_UNFOLLOW] = {"segment unfollow", "Stop following", .subject = MSK_FOR_SEGMENT},
};

const MskRemedyType *
msk_remedy_type(MskRemedyKind kind)
{
    return &types[kind];
}

char *
msk_remedy_line(MskRemedyKind kind, const char *subject)
{
    const MskRemedyType *type = &types[kind];

    if (kind == MSK_DO_NOTHING) {
        return NULL;
    }
    GString *line = g_string_new("masakari-manage ");

    g_string_append(line, type->command);
    if (subject != NULL) {
        g_autofree char *word = msk_quoted(subject);

        g_string_append_printf(line, "%s %s",
                               type->subject == MSK_FOR_SEGMENT_OR_ALL ? " --segment" : "", word);
    }
    if (type->value != NULL) {
        g_string_append_printf(line, " %s", type->value);
    }
    if (type->flag != NULL) {
        g_autofree char *option = g_strdelimit(g_strdup(type->flag), "_", '-');

        g_string_append_printf(line, " --%s", option);
    }
    return g_string_free(line, FALSE);
}

MskRemedy
msk_remedy(MskRemedyKind kind, const char *subject)
{
    return (MskRemedy){kind, g_strdup(subject), msk_remedy_line(kind, subject)};
}

void
msk_remedy_set(MskRemedy *self, MskRemedyKind kind, const char *subject)
{
    MskRemedy next = msk_remedy(kind, subject);

    msk_remedy_clear(self);
    *self = next;
}

void
msk_remedy_clear(MskRemedy *self)
{
    g_free(self->subject);
    g_free(self->line);
    *self = (MskRemedy){0};
}
