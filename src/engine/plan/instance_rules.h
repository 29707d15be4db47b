/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* instance_rules: what the operator's options and the owner's metadata make of an instance. Pure.
 */

#include "engine/plan/planner.h"
#include "engine/settings/engine_settings.h"

/* Without Nova, instances that have the same value here are kept on different hosts. */
#define MSK_APART_KEY "HA_AntiAffinity"

/* With False, the instance is not live-migrated to make room for another. */
#define MSK_MOVE_FOR_ROOM_KEY "HA_MoveForRoom"

#define MSK_START_ORDER_KEY   "HA_StartOrder"
#define MSK_START_DELAY_KEY   "HA_StartDelay"
#define MSK_MAX_START_ORDER   9999
#define MSK_MAX_START_DELAY_S 600

typedef struct {
    MskHostSettings host;
    bool restarts_all;       /* [instance_failure] process_all_instances */
    const char *restart_key; /* (nullable) its ha_enabled_instance_metadata_key */
    GStrv exclude_metadata;
    GStrv exclude_projects;
    GStrv exclude_flavors;
    GStrv priority_projects;
    GStrv shared_paths;
    GPtrArray *keys; /* char *: of all metadata that mean something. MSK_APART_KEY is the last. */
} MskInstanceRules;

/** msk_instance_rules: @settings: outlive the result. */
MskInstanceRules msk_instance_rules(MskEngineSettings *settings);
void msk_instance_rules_clear(MskInstanceRules *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskInstanceRules, msk_instance_rules_clear)

/**
 * msk_instance_rules_apply: sets the mark, the priority, the start order and the obstacle of
 * @instance. Its own metadata win over its flavor's. Those that cannot be read are named in it, and
 * otherwise count as absent.
 * @server: its metadata, project and flavor.
 * @instance: (inout) with its error, its disk_loss, and the backend's own obstacle, which an
 *   exclusion replaces.
 */
void msk_instance_rules_apply(const MskInstanceRules *self, const MskServer *server,
                              MskInstance *instance);

/** msk_instance_is_excluded: whether the options or its metadata leave it on a failed host. */
bool msk_instance_is_excluded(const MskInstance *instance);

/** msk_instance_override: undoes that, for engine/host/override.h. */
void msk_instance_override(const MskInstanceRules *rules, MskInstance *instance);

/** msk_describe_override: Returns: (transfer full) sentences on what an excluded instance loses if
 *  it is evacuated. */
char *msk_describe_override(const MskInstance *instance);

/** msk_instance_rules_is_shared: whether @path is in, or below, [host_failure]
 *  shared_storage_paths. */
bool msk_instance_rules_is_shared(const MskInstanceRules *self, const char *path);

/** msk_is_restarted: whether the options ask for the restart of @server after a crash. */
bool msk_is_restarted(const MskEngineSettings *settings, const MskServer *server);
