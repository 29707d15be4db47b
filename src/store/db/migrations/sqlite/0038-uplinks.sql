-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_host_states_uplink_idx
-- See MskHostUplink.
ALTER TABLE masakari_c_host_states ADD COLUMN dead_uplinks TEXT;
ALTER TABLE masakari_c_host_states ADD COLUMN is_uplink_common INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN uplink_changed_at BIGINT NOT NULL DEFAULT 0;
CREATE INDEX masakari_c_host_states_uplink_idx ON masakari_c_host_states (is_uplink_common);
