/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * domain_watch: connects one domain's state machine (instance_life.h) to the pidfd of its QEMU
 * and to the timers that the state machine requests.
 *
 * Threads: belongs to the thread that iterates the default GMainContext.
 */

#include "monitor/instance/instance_life.h"

typedef struct MskDomainWatch MskDomainWatch;

/** Called for each output of the state machine other than timers and pidfds. */
typedef void (*MskDomainWatchOutput)(MskDomainWatch *watch, const MskLifeOutput *output,
                                     void *data);

/* How to find QEMUs on this machine. */
typedef struct {
    bool is_local;       /* libvirt's QEMUs are processes of this machine */
    const char *run_dir; /* (nullable) (static) of their pid files */
} MskQemuPlace;

struct MskDomainWatch {
    char uuid[37];
    char *name;
    MskDomainLife life;
    MskProcessId process;    /* the last QEMU; pid 0: none was found */
    int64_t since_us;        /* UTC; when this life was first seen */
    int64_t touched_mono_us; /* time of the last event; older listings are ignored */

    MskQemuPlace place;
    int64_t *last_run;
    MskDomainWatchOutput output;
    void *data;
    int pidfd; /* -1: none */
    unsigned pidfd_source;
    unsigned grace_source;
    unsigned panic_source;
    unsigned reason_source;
};

/** msk_domain_watch_new: @place: copied. @last_run: of the host; outlives the watch. */
MskDomainWatch *msk_domain_watch_new(const char *uuid, const char *name, const MskQemuPlace *place,
                                     int64_t *last_run, MskDomainWatchOutput output, void *data);
/** msk_domain_watch_free: @self: (nullable) */
void msk_domain_watch_free(MskDomainWatch *self);

/** msk_domain_watch_step: feeds @input to the state machine and carries out its actions. */
void msk_domain_watch_step(MskDomainWatch *self, const MskLifeInput *input);

/** msk_domain_watch_resume: resumes watching from saved state; QEMU may have exited meanwhile. */
void msk_domain_watch_resume(MskDomainWatch *self);

/**
 * msk_domain_watch_listed_active: libvirt lists the domain as active.
 * @first_start: see MskLifeInput.
 */
void msk_domain_watch_listed_active(MskDomainWatch *self, const MskDomainStatus *status,
                                    bool first_start);

/**
 * msk_domain_watch_settle_process: takes the end of its QEMU into account now, if it has ended.
 *
 * Returns: whether a QEMU of it is still alive.
 */
bool msk_domain_watch_settle_process(MskDomainWatch *self);

/** msk_domain_watch_check_sigterm: see MSK_LIFE_SIGTERM_SEEN. */
void msk_domain_watch_check_sigterm(MskDomainWatch *self);

/** msk_domain_watch_is_down: whether neither the state machine nor /proc shows a QEMU. */
bool msk_domain_watch_is_down(const MskDomainWatch *self);
