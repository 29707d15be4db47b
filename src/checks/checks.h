/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * doctor: the checks of `masakari-status doctor`.
 *
 *   read: database, broker, Keystone, Nova, cluster    side by side, each on a thread
 *     └─▶ if Nova answers: its servers, Placement      side by side; long in a large cloud
 *            └──▶ the engine's permissions in Nova
 *     └─▶ facts ─▶ compare: names, protection, disks, room
 *            └──▶ ask: fence devices, libvirt daemons  side by side again
 *
 * A check that does not end in time is left behind with what it has, and the others go on: so it
 * writes to its own findings and facts only, and reads those of others once they have ended.
 */

#include "base/text.h"
#include "cluster/cluster_state.h"
#include "compute/cloud_records.h"
#include "compute/server.h"
#include "engine/plan/survey.h"
#include "engine/settings/engine_settings.h"
#include "store/db/store.h"
#include "store/tables/host.h"

typedef enum {
    MSK_FINDING_OK,
    MSK_FINDING_NOT_CHECKED, /* and nothing is wrong with that, as on a machine without Pacemaker */
    MSK_FINDING_WARNING,
    MSK_FINDING_PROBLEM,
} MskFindingLevel;

typedef struct {
    MskFindingLevel level;
    const char *subject; /* (static) "database" */
    char *text;
    char *remedy; /* (nullable) */
} MskFinding;

/* What was read; NULL is what could not be read, or was not looked for. */
typedef struct {
    GPtrArray *segments;    /* MskSegment */
    GPtrArray *hosts;       /* MskHost */
    GPtrArray *troubled;    /* MskHostRecord, as in MskHostOverview */
    GPtrArray *services;    /* MskComputeService: nova-compute of each host */
    MskSurvey *survey;      /* all instances; with Nova, without the room, which is in: */
    GPtrArray *hypervisors; /* MskHypervisor */
    MskClusterState *cluster;
    bool may_have_cells; /* Nova has several conductors, or does not show any */
    bool nova_answers;   /* even if only to refuse the list of services */
} MskDoctorFacts;

typedef struct MskDoctor MskDoctor;
typedef struct MskDoctorCheck MskDoctorCheck;

/* How a cloud and plain KVM hosts are examined differently. status_doctor.c has both. */
typedef struct {
    void (*first_check)(MskDoctorCheck *self); /* (nullable) of Nova, beside that of the database */
    /** examine: the checks that need the first ones. Returns: whether all have ended in time. */
    bool (*examine)(MskDoctor *doctor, GPtrArray *findings);
    bool has_room_in_survey; /* otherwise Placement has it */
    bool may_rebuild_disks;  /* an evacuation replaces a disk that the hosts do not share */
    bool may_serve_locally;  /* each host can have an API of its own, which needs no Keystone */
    const char *noauth_remedy;
    const char *segment_remedy; /* enables one */
    MskFindingLevel unknown_fencing;
    MskFindingLevel no_fence_device;
    const char *no_fence_device_risk;
} MskDoctorSite;

struct MskDoctor {
    MskConfig *config;
    MskEngineSettings *engine; /* (nullable) NULL: they cannot be used */
    const MskDoctorSite *site;
    bool shared_storage;  /* the operator says that all hosts have the servers' disks */
    bool only_cluster;    /* on a host of Pacemaker's cluster, without masakari.conf */
    unsigned timeout_s;   /* of each check */
    MskDoctorFacts facts; /* of the checks that have ended */
};

struct MskDoctorCheck {
    const char *subject; /* (static) */
    void (*run)(MskDoctorCheck *self);
    const char *unfinished;  /* (static) (nullable) of a long one: the warning when time is over */
    const MskDoctor *doctor; /* does not change while checks run */
    GPtrArray *findings;     /* MskFinding */
    MskDoctorFacts facts;    /* that this check has read */
};

/** msk_doctor_add: @remedy: (nullable) */
void msk_doctor_add(GPtrArray *findings, MskFindingLevel level, const char *subject,
                    const char *remedy, const char *format, ...) G_GNUC_PRINTF(5, 6);

/** msk_doctor_ask_each: calls @ask(one, @data) for each of @all, some at a time. Blocks. */
void msk_doctor_ask_each(GPtrArray *all, GFunc ask, void *data);

/* The checks that query another service. */
void msk_doctor_database(MskDoctorCheck *self);
void msk_doctor_broker(MskDoctorCheck *self);
void msk_doctor_keystone(MskDoctorCheck *self);
void msk_doctor_nova(MskDoctorCheck *self);
void msk_doctor_nova_survey(MskDoctorCheck *self);
void msk_doctor_kvm_survey(MskDoctorCheck *self);
void msk_doctor_permissions(MskDoctorCheck *self);
void msk_doctor_placement(MskDoctorCheck *self);
void msk_doctor_cluster(MskDoctorCheck *self);
void msk_doctor_cluster_fencing(MskDoctorCheck *self);
void msk_doctor_fencing(MskDoctorCheck *self);
void msk_doctor_libvirt(MskDoctorCheck *self);
void msk_doctor_host_monitor(MskDoctorCheck *self);
void msk_doctor_instance_monitor(MskDoctorCheck *self);
void msk_doctor_container(MskDoctorCheck *self);

/** msk_doctor_recoveries: those that are held or paused. Part of msk_doctor_database(). */
void msk_doctor_recoveries(MskStore *store, MskDoctorFacts *facts, GPtrArray *findings);

#define MSK_DOCTOR_NOVA_REMEDY                                                                     \
    "see that it runs, and that [DEFAULT] os_privileged_user_* has the role admin"

/** msk_doctor_compare: what follows from the facts. Asks nobody. */
void msk_doctor_compare(const MskDoctor *self, GPtrArray *findings);

/** msk_doctor_compare_forecast: the part of it that needs the survey. */
void msk_doctor_compare_forecast(const MskDoctor *self, GPtrArray *findings);

/* A list of names for a finding, which stays short: "a, b, c and 12 more". */
typedef struct {
    GString *text;
    size_t names_length; /* of the text without its " and 12 more" */
    unsigned n;
} MskNames;

/** msk_names_add_name: quotes it, so that a user's text cannot pass for the doctor's. */
void msk_names_add_name(MskNames *self, const char *name);
void msk_names_add(MskNames *self, const char *format, ...) G_GNUC_PRINTF(2, 3);
/** msk_names_text: Returns: (owned by @self) */
const char *msk_names_text(const MskNames *self);
void msk_names_clear(MskNames *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskNames, msk_names_clear)
