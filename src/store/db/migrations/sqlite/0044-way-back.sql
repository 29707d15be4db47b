-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_host_states_last_on_idx
-- See MskHostReturn, MskHostStorage and MskLeftCause. The index shows that this step was applied.
ALTER TABLE masakari_c_host_states ADD COLUMN last_off VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN last_off_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN last_on VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN last_on_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN last_on_by TEXT;
ALTER TABLE masakari_c_host_states ADD COLUMN readiness VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN return_obstacle TEXT;
ALTER TABLE masakari_c_host_states ADD COLUMN is_fence_refused INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_instance_records ADD COLUMN left_need VARCHAR(16);
ALTER TABLE masakari_c_instance_records ADD COLUMN left_cause TEXT;
ALTER TABLE masakari_c_instance_records ADD COLUMN left_remedy TEXT;
CREATE INDEX masakari_c_host_states_last_on_idx ON masakari_c_host_states (last_on_at);
