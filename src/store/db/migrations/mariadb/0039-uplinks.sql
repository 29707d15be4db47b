-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_host_states_uplink_idx
-- See MskHostUplink.
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS dead_uplinks
    TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS is_uplink_common
    INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS uplink_changed_at
    BIGINT NOT NULL DEFAULT 0;
CREATE INDEX IF NOT EXISTS masakari_c_host_states_uplink_idx
    ON masakari_c_host_states (is_uplink_common);
