/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * simulated_cloud: a few hosts and servers, as Nova shows them, and as they are. Where there is no
 * Nova, simulated_libvirt takes its place.
 *
 * Nova only knows what it was told: a server may have died, or run, without its noticing. So a
 * server has a record, which the engine reads, and copies, which are the QEMU processes that run.
 *
 * What takes time (to stop, to evacuate, to notice) is a task that sleeps in between.
 */

#include "compute/compute.h"
#include "exemptions.h"
#include "simulated_task.h"

#define SIM_MAX_HOSTS   8
#define SIM_MAX_SERVERS 16
#define SECOND          INT64_C(1000000)
/* From its power-on until a host runs. */
#define SIM_BOOT_US (300 * SECOND)

/* What the operator wants an engine to wait for. properties.c says which acts each forbids. */
typedef enum {
    SIM_HOLD_MAINTENANCE,
    SIM_HOLD_SEGMENT, /* it is disabled */
    SIM_HOLD_REMOVED, /* from its segment */
    SIM_HOLD_DISARMED,
    SIM_HOLD_DRY_RUN,
    SIM_HOLD_PAUSE,
    SIM_HOLD_CANCELLED,
    SIM_HOLD_STORM, /* with storm_needs_release */
    SIM_N_HOLDS,
} SimHold;

typedef enum {
    SIM_FENCE_NONE,
    SIM_FENCE_WORKS,
    SIM_FENCE_FAILS,
    SIM_FENCE_HANGS,
    SIM_FENCE_CUT_OFF, /* it is unreachable, until its network or its power is back */
} SimFence;

/* Of a host whose monitor and services are silent. */
typedef enum {
    SIM_KERNEL_ANSWERS,           /* pings */
    SIM_KERNEL_ANSWERS_ELSEWHERE, /* only its management network has failed */
    SIM_KERNEL_SILENT,
} SimKernel;

typedef struct SimHost {
    char *name;
    char *former_name; /* (nullable) it is still reached under that */
    unsigned segment;  /* 0 or 1 */
    int64_t clock_us;  /* how far the clock of its monitors is ahead of the API's */
    bool off;          /* without power */
    unsigned n_deaths;
    int64_t died_us;   /* the last time, on sim_now_us() */
    bool compute_dead; /* only its nova-compute does not run */
    bool libvirtd_down;
    bool starts_hang;         /* a plain KVM host has lost a storage that no probe covers */
    bool monitor_dead;        /* it neither checks in nor reports its storage */
    bool full;                /* takes no servers */
    unsigned cpu;             /* its generation; no guest is live-migrated to an older one */
    unsigned n_upgrades;      /* of its QEMU; the same */
    unsigned slots;           /* servers that Placement lets it have; 0: any number */
    bool holds_moves;         /* evacuations to it and live migrations from it do not end */
    bool stuck;               /* Nova refuses to change its service */
    int64_t beat_us;          /* when its nova-compute reported last, on sim_now_us() */
    int64_t restarted_us;     /* when it was started again after its death, the same */
    int64_t written_us;       /* when that one's row was written last, by Nova's clock */
    unsigned n_beats_to_boot; /* so many reports more, until it works on servers again */
    bool disabled;
    bool forced_down;
    char *disabled_reason;
    bool in_aggregate;
    bool has_other_ceph; /* its pool has the usual name, in another cluster */
    bool has_trait;
    bool reserved;
    bool is_booting;     /* a fence device has switched it on; it is still off */
    int64_t boots_at_us; /* the end of that */
    SimKernel kernel;
    unsigned n_power_ons;
    unsigned n_ordered_power_ons;
    int64_t confirmed_early_us; /* confirmed off while no host had power */
    int64_t returned_early_us;  /* put into service while it was booting */
    char *control_attributes;   /* (nullable) */
    SimFence fence;
    bool is_behind_switch; /* that restarts, and is back within storm_window */
    bool has_wrong_device; /* another host has it too, or it is another machine's */
    bool has_slow_fence;
    unsigned fence_gives_up_s; /* its agent fails after so long; 0: it does not */
    bool has_said_off_in_boot; /* its device, which does so until the boot has ended */
    bool never_boots;          /* although its device switches it on */
    bool hangs_in_firmware;    /* such a host has power, although it counts as off */
    bool has_only_left_corosync;
    bool is_blocked;           /* by Ceph, so its guests write nothing */
    bool has_no_uplink;        /* its guests serve nobody */
    unsigned n_fence_failures; /* so many runs of its agent fail first */

    /* For the properties: since when something is so, on sim_now_us(); 0: it is not. */
    int64_t holds_us[SIM_N_HOLDS];
    int64_t disabled_by_operator_us; /* its compute service */
    int64_t reported_gone_us;        /* the last STOPPED that the API has kept */
    int64_t reported_back_us;        /* a STARTED or a boot after that */
    int64_t answers_since_us;        /* the engines can see signs of life, without a break */
    bool may_be_cancelled;           /* that lasts, unless an engine has found it alive since */
    bool was_cancelled;              /* the operator has ended a recovery of it, or removed it */
    bool is_serviced;         /* it is off for work: disabled in Nova, emptied, and shut down */
    bool was_cleared;         /* the operator has put it in service, and left Nova as it was */
    bool is_drained_by_stops; /* by the operator's choice, so also instances that no plan has shown
                               */
} SimHost;

/* What its owner wants a server to be. */
typedef enum {
    SIM_WISH_ON,
    SIM_WISH_OFF,
    SIM_WISH_DELETED,
    SIM_WISH_OTHER, /* paused, for instance */
} SimWish;

/* Under whose UUID Placement holds room for a server. */
typedef enum {
    SIM_CONSUMER_SERVER,
    SIM_CONSUMER_MIGRATION, /* its last one, live or cold */
    SIM_CONSUMER_LOST,      /* earlier ones that have not ended */
    SIM_N_CONSUMERS,
} SimConsumer;

/* A command for one server that an engine has yet to end. */
typedef enum {
    SIM_ORDER_NONE,
    SIM_ORDER_MOVE,
    SIM_ORDER_START,
    SIM_ORDER_STOP,
    SIM_ORDER_SLOW_STOP, /* its guest takes its time, or does not shut down at all */
} SimOrder;

typedef struct {
    char *uuid;
    SimWish wish;
    bool is_boot_unreported; /* no monitor has said yet that it ran before a boot */
    bool is_loss_hidden;     /* its evacuation or task got stuck while the control host had a wrong
                                clock */
    bool is_end_unreported;  /* its monitor had not checked in when its host last died */
    unsigned misreported_life;  /* in which another host than its own has reported a crash */
    bool is_given_up;           /* the operator has decided that it may stay off */
    SimExemption limit;         /* by which it may stay off, although it should run */
    const SimHost *lost_with;   /* (nullable) it ran until this host went down */
    const SimHost *last_ran_on; /* of plain KVM hosts */
    int64_t by_hand_us;         /* when somebody last started or evacuated it; 0: never */
    int64_t resumed_us;         /* when an engine last resumed it; 0: never */
    int64_t owner_acted_us;     /* when its owner last stopped or rebuilt it; 0: never */
    SimOrder order;
    const SimHost *arriving_on;  /* see SimCloud.loses_arrivals */
    bool is_outage_given_up;     /* `instance give-up` has ended the wait for its storage */
    bool has_left_storage;       /* it has run on another host since its storage failed */
    int64_t unseen_us;           /* a change that no engine can have read from libvirt yet */
    bool is_host_unread;         /* that change was the adding of its host */
    int64_t saved_us;            /* when a late target changed its record, by Nova's clock */
    int64_t arrived_us;          /* the end of its last migration; without Nova 0 after a start */
    int64_t storage_reported_us; /* when the API learnt of the present outage; 0: not yet */
    unsigned copies;             /* a bit for each host where it runs */
    unsigned life;               /* counts its starts */
    int64_t booted_us;           /* of the last one, on sim_now_us() */
    int64_t started_by_id;       /* the evacuation that has started it, as its owner wants */
    unsigned n_evacuations;      /* that ended on another host */
    bool hangs;                  /* its guest, or a disk */
    bool powered_itself_off;     /* its guest did, and nobody has started it since */
    const SimHost *crashed_on;   /* (nullable) where its QEMU last died */
    unsigned ran_on;             /* a bit for each host that went down while it ran there */
    const SimHost *storage_failed_on; /* (nullable) */
    bool paused_by_storage;
    bool has_local_disk;    /* and none in Ceph */
    bool has_image_disk;    /* Nova shows that its root disk is no volume, wherever that is */
    bool is_in_second_pool; /* which never fails */
    bool had_io_errors;     /* its present guest */
    unsigned reported_life; /* the life whose end a monitor has reported */
    unsigned vanished_life; /* the life of whose end its monitor has found no reason */
    unsigned impaired_life; /* the life of which a monitor said that the guest or a disk hangs */

    /* Nova's record. */
    SimHost *host;
    MskVmState vm_state;
    const char *task_state; /* (static) (nullable) */
    bool is_off;            /* its power state */
    bool has_no_state;      /* that is NOSTATE, which Nova ignores: its host has no domain for it */
    bool has_stale_no_state; /* the target of an evacuation has stored NOSTATE */
    bool locked;
    bool locked_by_engine;
    GPtrArray *actions; /* MskServerAction, the last one first */
    GPtrArray *queues;  /* for each of them, the first one first: see record() */
    bool ha_enabled;
    char *priority;       /* (nullable) */
    unsigned size;        /* in virtual processors */
    unsigned slots;       /* that it takes of a host's; 0: one */
    bool is_excluded;     /* by its metadata */
    unsigned project;     /* only with Nova */
    unsigned start_order; /* 0: none */
    unsigned start_delay_s;
    unsigned rebuild_s; /* the target of its evacuation needs that much longer */
    bool has_vtpm;
    bool needs_owners_secret; /* for that */
    bool has_gpu;             /* Nova accepts its live migration, and fails that later */
    bool has_sev;
    bool stays_in_place;  /* HA_MoveForRoom=False */
    bool needs_aggregate; /* by its flavor */
    bool needs_trait;
    bool forbids_trait;
    unsigned n_snapshots; /* in libvirt */
    bool has_share;
    bool has_never_run;
    bool has_autostart;
    MskGroupPolicy policy; /* all servers with the same hard policy are one group */
    SimHost *claimed;      /* (nullable) the target of its evacuation, once that is chosen */
    SimHost *shown_on; /* (nullable) it was evacuated, and Nova shows it at rest on this host yet */

    unsigned job; /* counts what was begun to be done to it */
    bool evacuating;
    bool is_evacuation_lost;  /* Nova still shows it, and it cannot start the server any more */
    SimHost *lost_on;         /* (nullable) the target of the last such one that was repeated */
    bool has_lost_evacuation; /* there was such a one, and none has ended since */
    unsigned left_on;         /* a bit for each host that has its domain from such an evacuation */
    const SimHost *start_queued_on;  /* RabbitMQ keeps that request until the host takes it */
    const SimHost *shelve_queued_on; /* the same */
    bool has_stuck_start;  /* nova-compute still waits to see a QEMU process run that has died */
    SimHost *migrating_to; /* (nullable) */
    MskMigration live_migration;   /* the last one; it has no status if there was none */
    GPtrArray *earlier_migrations; /* MskMigration, the live ones before it, the newest first */
    unsigned allocations[SIM_N_CONSUMERS]; /* in Placement: a bit for each host */

    /* What goes wrong with it. */
    bool no_valid_host;       /* the scheduler finds none */
    unsigned n_failed_claims; /* so many targets have no pinned CPUs left for it */
    unsigned lease_s;         /* its disk stays locked for so long after its host has died */
    unsigned n_refused_stops;
    unsigned n_refused_starts;
    bool never_converges; /* its live migration goes on until it is aborted */
    unsigned copy_s;      /* that its live migration takes, with steady progress; 0: a moment */
    bool has_post_copy;   /* that migration cannot be aborted after its first ten seconds */
    int64_t copy_began_us;
    const char *failure; /* (static) (nullable) of its last action, as the events show it */
    bool may_be_stopped; /* the operator's plan of a drain says so */
    bool is_stopped_by_drain;
    bool ignores_stops;
    bool loses_stops; /* no host takes them, so the task stays */
    bool ignores_starts;
    unsigned n_freezes;         /* so many starts freeze its host, */
    unsigned freeze_after_s;    /* after this long */
    unsigned n_flaps;           /* so many starts are followed by a crash */
    unsigned n_failed_launches; /* so many evacuations lose their QEMU process at once */
    unsigned n_forgotten;       /* so many are lost in a restart of the target's nova-compute, */
    bool is_forgotten_running;  /* which has launched it by then */

    /* What the engine has seen of it, for the properties. */
    int64_t crashed_us;   /* when its QEMU last died; 0: never */
    int64_t stopped_us;   /* when its owner last asked Nova to stop it; 0: never */
    int64_t requested_us; /* when it last requested a change; 0: never */
    char *requested_by;   /* (nullable) the id of that request */
    bool is_in_outage;    /* by the events */
    unsigned dead_life;   /* its life + 1 if it had no QEMU process when that outage was recorded */
    int64_t late_move_at_us; /* the time of an event that must not end that outage; 0: none */
    int64_t seen_us;         /* when Nova last showed it as it should be, and it was so */
} SimServer;

/* The instance monitors of a site. Each does what those before it do. */
typedef enum {
    SIM_MONITORS_NONE,
    SIM_MONITORS_PYTHON,  /* report crashes, hangs and stops */
    SIM_MONITORS_CURRENT, /* and boots, shutdowns, storage outages and runs */
} SimMonitors;

typedef struct {
    bool is_libvirt;
    SimMonitors monitors;
    bool reports_by_itself; /* otherwise a scenario says when crashes are reported */
    bool posts_twice;       /* each crash and hang */
    bool api_away;          /* for the monitors on the compute hosts */
    bool is_history;  /* monitors and operators behave like real ones, and not as a scenario says */
    bool is_scripted; /* its requests come from no engine, so no property applies to them */
    bool has_python_api;
    bool has_consul;
    bool tells_uuids;      /* each BMC and each instance monitor, so that the BMCs are identified */
    bool has_corosync;     /* its host monitors say so; otherwise the reports may be anybody's */
    unsigned device_shift; /* each host has the fence device of the one so many places further */
    int64_t shutdown_us;   /* from the stop of a host's servers until it is off */
    /** on_power: (nullable) the host is about to lose its power, or has got it back. */
    void (*on_power)(SimHost *host, bool is_on);
    SimHost hosts[SIM_MAX_HOSTS];
    unsigned n_hosts;
    SimServer servers[SIM_MAX_SERVERS];
    unsigned n_servers;
    GPtrArray *migrations;     /* MskMigration, the newest first */
    bool away;                 /* it does not answer */
    bool neutron_away;         /* a live migration then puts its server into error */
    bool queues_migrations;    /* a host runs one live migration at a time */
    bool bus_down;             /* no nova-compute can report */
    bool cell_silent;          /* the database of a cell does not answer, see sim_is_silent() */
    bool other_cell_hangs;     /* so each list waits for its time-out */
    bool has_cells;            /* two, see sim_is_silent(); the second has one conductor */
    unsigned n_conductors;     /* of the first cell */
    int64_t conductor_died_us; /* all of these, on sim_now_us(); 0: they run */
    int64_t scheduler_died_us; /* the same */
    bool fails_to_list_groups;
    bool is_placement_away;
    bool ignores_aggregates; /* its scheduler lacks that filter */
    bool hides_aggregates;   /* its policy forbids that list, and Placement's that of the traits */
    bool hides_actions;      /* its policy forbids the list of instance actions, */
    bool hides_diagnostics;  /* or the query of the hypervisor */
    unsigned n_silent;       /* so many lists of migrations fail, as a cell does not answer */
    int64_t call_us;         /* how long a call takes */
    int64_t notice_us;       /* until Nova or libvirt notices that a server has died */
    int64_t stop_us;
    int64_t evacuation_us;
    unsigned n_calls; /* to Nova and Placement, but for the heartbeats that every engine polls */
    int64_t rebuild_gap_us; /* Nova completes one evacuation in this time; 0: any number */
    int64_t next_rebuild_us;
    int64_t snapshot_us;        /* to copy the disk */
    bool loses_arrivals;        /* the last answer of the target of a live migration is lost */
    bool migration_errs;        /* one whose source dies leaves the server in error, not active */
    int64_t rest_us;            /* see shown_on */
    int64_t flap_us;            /* see n_flaps */
    unsigned n_ignored_changes; /* of services, at first: they are accepted, and have no effect */
    int64_t service_us;         /* until a change of a service has an effect */
} SimCloud;

/* One cloud a process. */
extern SimCloud cloud;
extern SimMachine nova;

/** sim_cloud_begin: its nova-computes begin to report. */
void sim_cloud_begin(void);
/** sim_cloud_is_idle: whether nothing but their heartbeats is under way. */
bool sim_cloud_is_idle(void);

/** sim_has_c_monitors: whether they are those of masakari-c. */
bool sim_has_c_monitors(void);
/** sim_has_runs: whether the monitors send runs, and the API stores them. */
bool sim_has_runs(void);

SimHost *sim_add_host(const char *name);
SimServer *sim_add_server(const char *uuid, SimHost *host, MskVmState vm_state);
/** sim_find_host, sim_find_server: Returns: (nullable) */
SimHost *sim_find_host(const char *name);
SimServer *sim_find_server(const char *uuid);

/** sim_is_silent: whether Nova cannot tell of a host. All but the last one are in one cell. */
bool sim_is_silent(const SimHost *host);
/** sim_working_copies: its copies, without those that Ceph blocks if it has another. */
unsigned sim_working_copies(const SimServer *server);
/** sim_runs_where_shown: one copy runs, on the host that Nova shows. */
bool sim_runs_where_shown(const SimServer *server);
/** sim_is_right: whether a server is as its owner wants it, on a host that is alive. */
bool sim_is_right(const SimServer *server);

/** sim_excuse_by_operator, sim_excuse_by_limit: it may stay off until it has been started again. */
void sim_excuse_by_operator(SimServer *server, SimExemption decision);
void sim_excuse_by_limit(SimServer *server, SimExemption limit);
/** sim_may_stay_off: for either reason. */
bool sim_may_stay_off(const SimServer *server);
/** sim_forget_wish: it may run or not, until its owner starts or stops it. */
void sim_forget_wish(SimServer *server, SimExemption why);

/** sim_compute_new: Returns: (transfer full) the driver of an engine. */
MskCompute *sim_compute_new(void);

/* ---- what happens to a server, and what its owner does -------------------------------------- */

void sim_crash(SimServer *server);        /* its QEMU dies */
void sim_destroy(SimServer *server);      /* with virsh */
void sim_halt(SimServer *server);         /* its guest or a disk hangs */
void sim_shut_down(SimServer *server);    /* its guest powers it off, without Nova */
void sim_stop(SimServer *server);         /* by its owner */
void sim_start_server(SimServer *server); /* the same */
void sim_lose_stop(SimServer *server);    /* it runs on, after a reset of its state */
void sim_detach_volume(SimServer *server);
void sim_delete(SimServer *server);
void sim_reboot(SimServer *server); /* hard */
void sim_rebuild(SimServer *server);
/** sim_owner_has_overtaken: whether a lost request that arrives now would undo what its owner has
 *  just done. No engine can take a request back; see README.md. @server: (nullable) */
bool sim_owner_has_overtaken(const SimServer *server);
void sim_snapshot(SimServer *server);
/** sim_hand_over: the source of a cold migration does that even if @target is dead. */
void sim_hand_over(SimServer *server, SimHost *target);
void sim_resize(SimServer *server);                   /* nobody confirms it for a while */
void sim_evacuate(SimServer *server);                 /* by an operator */
void sim_migrate(SimServer *server, SimHost *target); /* live */
/** sim_is_copying: whether its live migration needs more time. */
bool sim_is_copying(const SimServer *server);
/** sim_copy_progress: of a live migration that runs. */
MskMigrationProgress sim_copy_progress(const SimServer *server);
/** sim_follow_drain: before an engine's request. While a drain that may do so keeps the server off,
 *  that counts as its wish. Returns: whether this is the start that the operator's work includes.
 */
bool sim_follow_drain(SimServer *server, const MskComputeCall *call, bool is_start);
/** sim_leave_old_migration: Nova lost it a month ago, and still lists it as running. */
void sim_leave_old_migration(SimServer *server, SimHost *target);
/** sim_leave_old_evacuation: it has brought the server from @source, which has booted since.
 *  @lost_on: (nullable) the target of a first attempt, which died during it. */
void sim_leave_old_evacuation(SimServer *server, const SimHost *source, const SimHost *lost_on);
/** sim_age_actions: all that was done to the server so far was a month earlier. */
void sim_age_actions(SimServer *server);
/** sim_shelve: its owner asks for that while its host is dead. */
void sim_shelve(SimServer *server);
/** sim_reset_task: an operator resets its state, which leaves its request in RabbitMQ. */
void sim_reset_task(SimServer *server);
/** sim_migrate_without_task: as after a restart of nova-compute; it begins after 40 s. */
void sim_migrate_without_task(SimServer *server, SimHost *target);

/* ---- and to a host --------------------------------------------------------------------------- */

void sim_power_off(SimHost *host);
void sim_power_on(SimHost *host);
void sim_touch_service(SimHost *host); /* an edit of its compute service writes the time */
/** sim_restart_compute: it cleans up after the evacuations that have ended. */
void sim_restart_compute(const SimHost *host);
/** sim_delete_queue: no request that RabbitMQ has kept for a dead host is ever taken. */
void sim_delete_queue(const SimHost *host);
/** sim_purge_starts: the operator empties the queue of a dead host, and resets those servers.
 *  Returns: whether there was one. */
bool sim_purge_starts(const SimHost *host);
/** sim_edit_service: as an operator does in Nova. */
void sim_edit_service(SimHost *host, const MskServiceChange *change);
/** sim_is_up: as Nova shows its compute service. */
bool sim_is_up(const SimHost *host);
