/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * triage: what a notification calls for. Pure.
 * Source: upstream masakari/engine/manager.py and masakari/engine/instance_events.py. Beyond its
 * events, LIFECYCLE STOPPED_CRASHED and CRASHED_PANICKED are recovered, too.
 */

#include "fence/proof.h"
#include "store/records/instance_records.h"
#include "store/tables/notification.h"
#include "store/tables/progress.h"

/* What a report says about an instance. */
typedef enum {
    MSK_INCIDENT_DOWN,        /* its process died, or its guest crashed */
    MSK_INCIDENT_IMPAIRED,    /* it runs, but its guest agent or a disk fails */
    MSK_INCIDENT_HOST_BOOTED, /* it ran before its host booted, and its turn has come */
} MskIncident;

typedef enum {
    MSK_TRIAGE_RECOVER_INSTANCE, /* with instance_uuid and incident */
    MSK_TRIAGE_RESUME_INSTANCE,  /* with instance_uuid */
    MSK_TRIAGE_NOTE_INSTANCE,    /* with instance_uuid and notice */
    MSK_TRIAGE_RECOVER_HOST,     /* with proof */
    MSK_TRIAGE_RECOVER_PROCESS,  /* of nova-compute */
    MSK_TRIAGE_END,              /* nothing to recover: with status, reason and perhaps message */
} MskTriageKind;

/* What a notification says about its host. */
typedef enum {
    MSK_REPORT_NONE,
    MSK_REPORT_FAILED,
    MSK_REPORT_UNCONFIRMED, /* its cluster has lost it, and could not fence it */
    MSK_REPORT_BACK,
} MskHostReport;

typedef struct {
    MskTriageKind kind;
    MskHostReport host_report;
    char *instance_uuid;  /* (nullable) */
    MskDownNotice notice; /* of a recovery: what is noted instead while the storage has failed */
    bool is_about_wait;   /* it begins or ends a wait for a host or a storage, which has no limit */
    MskIncident incident; /* of MSK_TRIAGE_RECOVER_INSTANCE */
    MskProof proof;       /* of MSK_TRIAGE_RECOVER_HOST; may be none */
    MskNotificationStatus status; /* of MSK_TRIAGE_END */
    const char *message;          /* (static) (nullable) for the row, where users read it */
    const char *reason;           /* (static) of MSK_TRIAGE_END: for the operator's log */
} MskTriage;

/**
 * msk_notification_triage:
 * @notification: its type and payload are looked at; the payload may be any text.
 * @segment_enabled: whether recovery is wanted in the host's failover segment.
 * @has_services: whether processes can be recovered, see MskHostBackend.
 *
 * Returns: what to do; clear it with msk_triage_clear().
 */
MskTriage msk_notification_triage(const MskNotification *notification, bool segment_enabled,
                                  bool has_services);

/** msk_need_payload: Returns: (transfer full) that of the engine's own notification for an instance
 *  whose turn has come. */
char *msk_need_payload(MskDownNeed need, const char *instance_uuid);

void msk_triage_clear(MskTriage *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskTriage, msk_triage_clear)

/**
 * msk_notification_end_status:
 * @attempt: from 1; 2 is the one more try that a row of status error gets.
 *
 * Source: upstream _process_unfinished_notifications.
 * Returns: the status in which a notification ends whose recovery had @outcome.
 */
MskNotificationStatus msk_notification_end_status(MskNotificationStatus outcome, int64_t attempt);

/** msk_notification_time: Returns: the time of the reported event. It is never later than the
 *  arrival of the notification, even if the monitor's clock is ahead. */
int64_t msk_notification_time(const MskNotification *self);

/** msk_notification_is_of_instance: whether @self is a report on the instance. */
bool msk_notification_is_of_instance(const MskNotification *self, const char *instance_uuid);

/** msk_notification_tells_of_stop: whether @self says that somebody stopped an instance. */
bool msk_notification_tells_of_stop(const MskNotification *self);

/** msk_notification_tells_of_death: whether @self says that a QEMU process has died, alone or with
 *  its host. A guest that has panicked can still have one. */
bool msk_notification_tells_of_death(const MskNotification *self);

/**
 * msk_flow_started_instance_since:
 * @flow: the progress of another recovery of the same instance.
 * @since_us: when a report was generated.
 *
 * Returns: whether @flow started the instance after @since_us, so that the report tells of the
 *   instance's former life.
 */
bool msk_flow_started_instance_since(const MskFlowProgress *flow, int64_t since_us);
