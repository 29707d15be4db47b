/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * compute: what runs the virtual machines, behind one interface. The driver is the option
 * [DEFAULT] compute_driver: `nova` asks OpenStack's compute service; `libvirt` talks to the libvirt
 * daemons of a few hosts itself, and knows only hosts and servers: whatever needs a cloud
 * (services, evacuation, locks, aggregates) it answers with INVALID, see MskComputeDriver.is_cloud.
 *
 * Every call blocks, but not longer than [libvirt] call_timeout, or four times that to start and
 * stop servers; with Nova not longer than [nova] call_timeout for each request it consists of. A
 * peer that hangs costs its callers that long and no more. Any thread may call; at most
 * MSK_COMPUTE_MAX_CALLS reads and as many changes are under way at a time, and other callers wait.
 * A driver repeats nothing by itself but what was refused because its token had ended: whether and
 * when to try again is the caller's business.
 *
 * Errors, of every call:
 *   UNAVAILABLE  the peer is away, hangs, is overloaded or dropped the connection; see the call's
 *                effect_unknown before an order is repeated
 *   NOT_FOUND    the cloud does not know the server (host, service, aggregate)
 *   CONFLICT     the present state does not allow the call
 *   DENIED       the credentials are refused
 *   INVALID      the peer calls the request wrong, or the driver cannot do such a thing at all
 *   INTERNAL     anything else
 * Messages name the host and the server, and what Nova said.
 *
 * What could not be read is an error, never missing: Nova leaves out of its lists what is in a cell
 * whose database does not answer, with status 200. So where a list of the servers, or of the
 * evacuations, of one host comes out empty, the driver makes sure that the cell of that host
 * answers, and a service is NOT_FOUND only when all cells, or that of its host, have said so. The
 * exceptions are msk_compute_list_changed_evacuations() and msk_compute_list_services().
 *
 * Source: api-ref of the Compute API 2.53 to 2.93; upstream masakari/compute/nova.py.
 */

#include <stdint.h>

#include "base/metrics.h"
#include "base/task.h"
#include "compute/cloud_records.h"
#include "compute/server.h"
#include "config/config.h"

typedef struct MskCompute MskCompute;

#define MSK_COMPUTE_MAX_CALLS 32

/* A server, and the name of the host that reported it. */
typedef struct {
    const char *uuid;
    const char *host; /* (nullable) with Nova, which knows where it is */
} MskServerRef;

/* What goes with one call, and what became of it beside its result and error. All zero is a call
 * of which nothing is known; one struct serves one call at a time. */
typedef struct {
    const char *request_id; /* (nullable) "req-" and a UUID: Nova's log lines show it, too */
    /* 0, or when the request must have been sent, on msk_now_us(): later it is not sent any more,
     * and the call fails with UNAVAILABLE. */
    int64_t until_us;
    /* Set by the call. */
    unsigned status;        /* of the last HTTP answer; 0 without one */
    unsigned retry_after_s; /* how long the peer asks to be left alone; 0 when it does not say */
    /* The call failed, and yet may have been carried out, or may still be: an evacuation is not
     * ordered again before the migrations have been asked for. False: refused, nothing happened. */
    bool effect_unknown;
} MskComputeCall;

/* A driver. Functions below `is_cloud` are NULL in a driver that has it false, those below
 * `list_guests` in one that has it true, all others are set; see the msk_compute_* function of the
 * same name. @call is never NULL. */
typedef struct {
    const char *name;
    bool (*find_host)(MskCompute *self, MskComputeCall *call, const char *host, GError **error);
    MskServer *(*get_server)(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                             GError **error);
    bool (*stop_server)(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                        GError **error);
    bool (*start_server)(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                         GError **error);
    void (*free)(MskCompute *self);

    /* It has services, locks, aggregates, and moves servers to other hosts. */
    bool is_cloud;
    MskComputeService *(*get_service)(MskCompute *self, MskComputeCall *call, const char *host,
                                      const char *binary, GError **error);
    GPtrArray *(*list_services)(MskCompute *self, MskComputeCall *call, const char *binary,
                                GError **error);
    bool (*set_service)(MskCompute *self, MskComputeCall *call, const MskComputeService *service,
                        const MskServiceChange *change, GError **error);
    GPtrArray *(*list_servers)(MskCompute *self, MskComputeCall *call, const char *host,
                               GError **error);
    GPtrArray *(*list_migrations)(MskCompute *self, MskComputeCall *call, const char *source_host,
                                  GError **error);
    GPtrArray *(*list_changed_evacuations)(MskCompute *self, MskComputeCall *call, int64_t since_us,
                                           GError **error);
    GPtrArray *(*list_actions)(MskCompute *self, MskComputeCall *call, const char *uuid,
                               GError **error);
    bool (*is_running)(MskCompute *self, MskComputeCall *call, const char *uuid, bool *ret,
                       GError **error);
    bool (*find_live_migration)(MskCompute *self, MskComputeCall *call, const char *uuid,
                                char **ret_target, GError **error);
    bool (*evacuate)(MskCompute *self, MskComputeCall *call, const char *uuid, const char *target,
                     GError **error);
    bool (*set_locked)(MskCompute *self, MskComputeCall *call, const char *uuid, bool locked,
                       GError **error);
    bool (*reset_state)(MskCompute *self, MskComputeCall *call, const char *uuid,
                        MskVmState vm_state, GError **error);
    GPtrArray *(*list_aggregates)(MskCompute *self, MskComputeCall *call, GError **error);
    bool (*set_aggregate_host)(MskCompute *self, MskComputeCall *call, int64_t aggregate_id,
                               const char *host, bool member, GError **error);

    /* Its hosts know nothing of one another: which of them has a server is for the caller to say.
     * NULL, as the functions below, also where a program only asks for hosts. */
    GPtrArray *(*list_guests)(MskCompute *self, MskComputeCall *call, const char *host,
                              GError **error);
    bool (*get_node)(MskCompute *self, MskComputeCall *call, const char *host, MskNode *ret,
                     GError **error);
    bool (*define_guest)(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                         const char *definition, GError **error);
    bool (*undefine_guest)(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                           GError **error);
    bool (*set_autostart)(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                          bool autostart, GError **error);
} MskComputeDriver;

/* The head of each driver's own struct, which sets it with MSK_COMPUTE(). */
struct MskCompute {
    const MskComputeDriver *driver; /* (static) */
    MskLimit reads;
    MskLimit changes; /* one rests on what was read just now, so it does not wait behind reads */
};

#define MSK_COMPUTE(of)                                                                            \
    ((MskCompute){.driver = (of),                                                                  \
                  .reads = MSK_LIMIT(MSK_COMPUTE_MAX_CALLS),                                       \
                  .changes = MSK_LIMIT(MSK_COMPUTE_MAX_CALLS)})

/** What the calls below feed. */
extern const MskMetricFamily msk_compute_metrics[];
extern const size_t msk_n_compute_metrics;

/** msk_compute_add_options: those below [DEFAULT] and [libvirt] that the drivers read. */
void msk_compute_add_options(MskConfigSchema *schema);

/** msk_compute_free: @self: (nullable); no call may be under way. */
void msk_compute_free(MskCompute *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskCompute, msk_compute_free)

/*
 * The calls. @call: (inout) (nullable) see MskComputeCall. The error codes above hold; only what a
 * call adds to them is said.
 */

/**
 * msk_compute_find_host:
 * @host: the name a user gives a host of a segment; upper and lower case are different.
 * @error: %MSK_ERROR_NOT_FOUND when the cloud has no such host.
 *
 * With the nova driver a host is known when it has a compute service. With the libvirt driver a
 * host is known when [libvirt] host_uris names it, when it is [DEFAULT] host, or when host_uris is
 * empty. Returns: whether the host is known.
 */
bool msk_compute_find_host(MskCompute *self, MskComputeCall *call, const char *host,
                           GError **error);

/** msk_compute_get_server: Returns: (transfer full) the server as it is now, or NULL. */
MskServer *msk_compute_get_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                                  GError **error);

/**
 * msk_compute_stop_server:
 *
 * Asks for power off; hard with libvirt, as the server's image says with Nova. When it returns true
 * the order was taken; the server may need a moment.
 * @error: %MSK_ERROR_CONFLICT when it is off already, or (Nova) something is being done to it.
 */
bool msk_compute_stop_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                             GError **error);

/**
 * msk_compute_start_server:
 *
 * Asks for power on. @error: %MSK_ERROR_CONFLICT when it is running already, (Nova) something is
 * being done to it, or (libvirt) another process has one of its disks open.
 */
bool msk_compute_start_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                              GError **error);

#define MSK_NOVA_COMPUTE "nova-compute" /* the service of a host that runs its servers */

/**
 * msk_compute_get_service:
 * @binary: such as %MSK_NOVA_COMPUTE.
 * @error: %MSK_ERROR_NOT_FOUND when @host, in this very spelling, has no such service.
 *
 * Returns: (transfer full) the service of a host.
 */
MskComputeService *msk_compute_get_service(MskCompute *self, MskComputeCall *call, const char *host,
                                           const char *binary, GError **error);

/** msk_compute_list_services: @binary: as above. Returns: (transfer full)
 *  (element-type MskComputeService) those of all hosts that answer. */
GPtrArray *msk_compute_list_services(MskCompute *self, MskComputeCall *call, const char *binary,
                                     GError **error);

/**
 * msk_compute_set_service:
 * @service: of msk_compute_get_service(); only its id and names are used.
 * @change: what is to be different; at least one thing.
 * @error: %MSK_ERROR_CONFLICT when forced_down cannot be taken back because evacuations of the host
 *   are not cleaned up yet: its compute service must be restarted first.
 *
 * Giving it what it has already is no error. Nova lets forced_down be taken back while evacuations
 * are under way, so ask the migrations first. All goes out as one request: a host that has just
 * died is disabled and forced down together, because Nova would try to tell a service that it still
 * takes for up, and wait for its answer.
 */
bool msk_compute_set_service(MskCompute *self, MskComputeCall *call,
                             const MskComputeService *service, const MskServiceChange *change,
                             GError **error);

/**
 * msk_compute_list_servers: the servers of all projects on @host, page after page until there are
 * no more. A host that the cloud does not know has none. Nova takes "CMP1" for "cmp1" here; servers
 * of a host with another spelling are left out.
 *
 * Returns: (transfer full) (element-type MskServer)
 */
GPtrArray *msk_compute_list_servers(MskCompute *self, MskComputeCall *call, const char *host,
                                    GError **error);

/**
 * msk_compute_list_migrations: the evacuations away from @source_host, the newest first.
 *
 * An evacuation's record is there before msk_compute_evacuate() answers.
 * Returns: (transfer full) (element-type MskMigration)
 */
GPtrArray *msk_compute_list_migrations(MskCompute *self, MskComputeCall *call,
                                       const char *source_host, GError **error);

/**
 * msk_compute_list_changed_evacuations: those whose records Nova has changed at or after @since_us,
 * or a few seconds before; of all hosts, the newest first.
 * @since_us: by this machine's clock; by how much the cloud's differs, its answers tell.
 *
 * For polling many evacuations with one request. One that is not in the list was not changed, as
 * far as the clocks can be trusted, or its cell did not answer: nothing follows from that.
 * Returns: (transfer full) (element-type MskMigration)
 */
GPtrArray *msk_compute_list_changed_evacuations(MskCompute *self, MskComputeCall *call,
                                                int64_t since_us, GError **error);

/** msk_compute_list_actions: Returns: (transfer full) (element-type MskServerAction) what was done
 *  to a server, the last thing first; also to one that was deleted. */
GPtrArray *msk_compute_list_actions(MskCompute *self, MskComputeCall *call, const char *uuid,
                                    GError **error);

/**
 * msk_compute_is_running: asks the hypervisor, through nova-compute, and waits 10 s at most.
 * @ret: (out) whether the server's QEMU process runs and is not paused.
 * @error: %MSK_ERROR_UNAVAILABLE while libvirtd or nova-compute is down; any other code when the
 *   hypervisor cannot be asked at all.
 *
 * Nova stores a fault of the server for each answer but "it runs", so this is not for polling.
 */
bool msk_compute_is_running(MskCompute *self, MskComputeCall *call, const char *uuid, bool *ret,
                            GError **error);

/** msk_compute_find_live_migration: @ret_target: (out) (transfer full) (nullable) the host that a
 *  server is being migrated to; NULL when it is not. */
bool msk_compute_find_live_migration(MskCompute *self, MskComputeCall *call, const char *uuid,
                                     char **ret_target, GError **error);

/**
 * msk_compute_evacuate: orders a server's evacuation.
 * @target: (nullable) the host to go to; NULL lets the scheduler choose.
 * @error: %MSK_ERROR_CONFLICT when its host is still in use, or its vm_state forbids it;
 *   %MSK_ERROR_NOT_FOUND for the server or the target; %MSK_ERROR_INVALID when it is on @target.
 *
 * True says that the order was taken, not more: "no valid host" comes out later, as a migration in
 * error and the server in MSK_VM_ERROR on its old host. Nova does not refuse a second evacuation of
 * a server that is on its way and thereby breaks it: never call this twice without having asked the
 * migrations in between. The request is sent on a fresh connection, so that libcurl does not repeat
 * it either.
 */
bool msk_compute_evacuate(MskCompute *self, MskComputeCall *call, const char *uuid,
                          const char *target, GError **error);

/** msk_compute_set_locked: locks a server against its users, or unlocks it. Twice is no error. */
bool msk_compute_set_locked(MskCompute *self, MskComputeCall *call, const char *uuid, bool locked,
                            GError **error);

/** msk_compute_reset_state: @vm_state: %MSK_VM_ACTIVE or %MSK_VM_ERROR. The cloud's record is
 *  changed, and its task_state cleared; the server itself is not touched. */
bool msk_compute_reset_state(MskCompute *self, MskComputeCall *call, const char *uuid,
                             MskVmState vm_state, GError **error);

/** msk_compute_list_aggregates: Returns: (transfer full) (element-type MskAggregate) */
GPtrArray *msk_compute_list_aggregates(MskCompute *self, MskComputeCall *call, GError **error);

/**
 * msk_compute_set_aggregate_host: adds @host to an aggregate, or takes it out.
 * @member: whether it shall be in.
 * @error: %MSK_ERROR_CONFLICT when it is in already; %MSK_ERROR_INVALID when it cannot be, being in
 *   another availability zone; %MSK_ERROR_NOT_FOUND for an aggregate or host that is not there, or
 * a host that is not in.
 */
bool msk_compute_set_aggregate_host(MskCompute *self, MskComputeCall *call, int64_t aggregate_id,
                                    const char *host, bool member, GError **error);

/* ---- hosts without a cloud ------------------------------------------------------------------- */

/** msk_compute_list_guests: Returns: (transfer full) (element-type MskGuest) the servers that @host
 *  has defined, but for those that it forgets once they are off. */
GPtrArray *msk_compute_list_guests(MskCompute *self, MskComputeCall *call, const char *host,
                                   GError **error);

/** msk_compute_get_node: Returns: whether @host answers. */
bool msk_compute_get_node(MskCompute *self, MskComputeCall *call, const char *host, MskNode *ret,
                          GError **error);

/**
 * msk_compute_define_guest: makes a server known to a host, or changes its definition there, and
 * looks for its disks. It does not start it.
 * @error: %MSK_ERROR_INTERNAL when the host cannot use the definition, or has not all disks; it
 * stays defined in the latter case.
 */
bool msk_compute_define_guest(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                              const char *definition, GError **error);

/** msk_compute_undefine_guest: a host forgets a server; its disks and the variables of its firmware
 *  are kept. @error: %MSK_ERROR_CONFLICT when it runs there. */
bool msk_compute_undefine_guest(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                                GError **error);

/** msk_compute_set_autostart: whether its host is to start a server by itself when that boots. */
bool msk_compute_set_autostart(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                               bool autostart, GError **error);
