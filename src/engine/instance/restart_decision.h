/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * restart_decision: whether an instance that was reported is to be restarted. Pure.
 *
 * A report says what a monitor saw on one host at one moment. Here it is compared with what is true
 * now: where the instance is, whether it runs, and who started or stopped it since.
 */

#include "compute/compute.h"

#define MSK_CLOCKS_US (INT64_C(60) * G_USEC_PER_SEC) /* clocks of a cloud differ by less */

/* ---- what was done to an instance since it was reported -------------------------------------- */

typedef enum {
    MSK_OWNER_NOT_ASKED,  /* its actions were not read */
    MSK_OWNER_WANTS_IT,   /* it is to run, and nobody started it since the report */
    MSK_OWNER_STOPPED_IT, /* the last thing its owner did was to stop it */
    MSK_OWNER_DELETED_IT,
    MSK_OWNER_STARTED_IT,          /* after the report */
    MSK_OWNER_MAY_HAVE_STARTED_IT, /* the clocks leave it open whether that was after the report */
} MskOwnerWish;

typedef struct {
    int64_t us;        /* when the report was generated, by the monitor's clock */
    int64_t differ_us; /* by how much Nova's clock may differ from that */
    bool of_hang;      /* it says that the guest or a disk hangs, not that its process has ended */
} MskReportTime;

/**
 * msk_owner_wish:
 * @actions: (element-type MskServerAction) the last one first.
 * @stopped_by_us: whether a stop with our own credentials was a recovery's.
 */
MskOwnerWish msk_owner_wish(const GPtrArray *actions, bool stopped_by_us,
                            const MskReportTime *report);

/** msk_was_found_dead_since: whether an instance that is off is so because nova-compute has found
 *  it dead since then, and nobody has asked for a stop. */
bool msk_was_found_dead_since(const GPtrArray *actions, int64_t since_us);

/** msk_was_evacuated_since: whether its last evacuation was requested since then. It may have
 *  failed. */
bool msk_was_evacuated_since(const GPtrArray *actions, int64_t since_us);

/* ---- is it to be restarted? ------------------------------------------------------------------ */

/* What is known of an instance that was reported. */
typedef struct {
    const MskServer *server; /* its state now */
    bool live_truth;         /* of the compute driver: that state is no database's belief */
    bool enabled;            /* for recovery, by its metadata or the configuration */
    bool elsewhere;          /* than on the host that reported it */
    bool evacuations_known;  /* then: one that was evacuated from there, and is off, is not */

    bool process_ended; /* the report says so; otherwise its guest or a disk hangs */
    bool settled;       /* libvirt has had the time to notice what the monitor saw */
    bool late;          /* the time for a decision is over */

    MskOwnerWish wish;
    bool stop_requested;   /* by a recovery: it is no owner's */
    bool stopped_since;    /* its monitor has reported an orderly stop after the present report */
    bool restarted_before; /* by an earlier attempt of this recovery */
    bool restarted;        /* by another recovery, after the report was made */
    bool may_be_restarted; /* the same, unless clocks differ and it has died once more */
} MskRestartFacts;

typedef enum {
    MSK_RESTART,
    MSK_RESTART_ASK_EVACUATIONS, /* it depends on them */
    MSK_RESTART_ASK_OWNER,       /* it depends on @wish */
    MSK_RESTART_WAIT,            /* for another state */
    MSK_RESTART_WATCH,           /* it seems to run: until Nova would have noticed that it died */
    MSK_RESTART_GIVE_UP,         /* it is in no state to be restarted, and does not leave it */
    MSK_RESTART_DONE,            /* it runs again already */

    /* It is left alone, because: */
    MSK_RESTART_NOT_ENABLED,
    MSK_RESTART_ELSEWHERE,
    MSK_RESTART_DEPARTED, /* it was migrated, saved or reverted to a snapshot */
    MSK_RESTART_STOPPED,  /* on purpose */
    MSK_RESTART_SET_ASIDE,
    MSK_RESTART_DELETED,
    MSK_RESTART_STARTED, /* by its owner, since it was reported */
    MSK_RESTART_RUNS,
} MskRestart;

MskRestart msk_restart_decide(const MskRestartFacts *facts);

/** msk_restart_if_off: Returns: why an instance that is off stays off, where the compute driver
 *  knows; MSK_RESTART when nothing speaks for that. */
MskRestart msk_restart_if_off(const MskRestartFacts *facts);
