-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_runs
-- An engine of 0.4.0 replaces whole rows, which leaves these defaults.
ALTER TABLE masakari_c_instance_records
    ADD COLUMN IF NOT EXISTS run_number BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_instance_records
    ADD COLUMN IF NOT EXISTS run_state VARCHAR(16);
ALTER TABLE masakari_c_instance_records
    ADD COLUMN IF NOT EXISTS run_changed_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_instance_records
    ADD COLUMN IF NOT EXISTS failed_run BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_instance_records
    ADD COLUMN IF NOT EXISTS stopped_run BIGINT NOT NULL DEFAULT 0;

-- The last run of each instance on each host. changed_at is by the clock of that host.
CREATE TABLE IF NOT EXISTS masakari_c_runs (
    host_uuid VARCHAR(36) NOT NULL,
    instance_uuid VARCHAR(36) NOT NULL,
    number BIGINT NOT NULL,
    state VARCHAR(16) NOT NULL,
    domain_id INTEGER NOT NULL,
    changed_at BIGINT NOT NULL,
    ended_at BIGINT NOT NULL,
    PRIMARY KEY (host_uuid, instance_uuid),
    INDEX masakari_c_runs_ended_idx (ended_at)
) ENGINE=InnoDB;
