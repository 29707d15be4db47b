-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_work_stale_idx
-- choices is a JSON object. attended_at is in microseconds, by the clock of the records.
ALTER TABLE masakari_c_work ADD COLUMN IF NOT EXISTS choices MEDIUMTEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_work ADD COLUMN IF NOT EXISTS attended_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_work ADD COLUMN IF NOT EXISTS stale INTEGER NOT NULL DEFAULT 0;
-- The action by which a drain has taken the instance.
ALTER TABLE masakari_c_origins ADD COLUMN IF NOT EXISTS taken_by VARCHAR(16);
CREATE INDEX IF NOT EXISTS masakari_c_work_stale_idx ON masakari_c_work (stale);
