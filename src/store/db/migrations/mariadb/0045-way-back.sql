-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_host_states_last_on_idx
-- See MskHostReturn, MskHostStorage and MskLeftCause. The index shows that this step was applied.
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS last_off VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS last_off_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS last_on VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS last_on_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS last_on_by TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS readiness VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS return_obstacle TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS is_fence_refused INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_instance_records ADD COLUMN IF NOT EXISTS left_need VARCHAR(16);
ALTER TABLE masakari_c_instance_records ADD COLUMN IF NOT EXISTS left_cause TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_instance_records ADD COLUMN IF NOT EXISTS left_remedy TEXT CHARACTER SET utf8mb4;
CREATE INDEX IF NOT EXISTS masakari_c_host_states_last_on_idx ON masakari_c_host_states (last_on_at);
