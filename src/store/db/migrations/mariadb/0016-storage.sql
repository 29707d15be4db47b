-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_storage_reports
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS storage_lost_at
    BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS storage_back_at
    BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS storage_problem
    TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS storage_instances
    TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS is_shared_outage
    INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS storage_is_cause
    INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS loss_wish
    VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS closure
    VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS storage_wait_reason
    TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS blocked_at
    BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS lifting_until
    BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS cut_off
    TEXT CHARACTER SET utf8mb4;
-- The last report of each host's instance monitor; storage_report.h has the JSON.
CREATE TABLE IF NOT EXISTS masakari_c_storage_reports (
    host_uuid VARCHAR(36) NOT NULL,
    reported_at BIGINT NOT NULL,
    storages MEDIUMTEXT CHARACTER SET utf8mb4 NOT NULL,
    instances MEDIUMTEXT CHARACTER SET utf8mb4 NOT NULL,
    PRIMARY KEY (host_uuid)
) ENGINE=InnoDB;
