-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_storage_reports
ALTER TABLE masakari_c_host_states ADD COLUMN storage_lost_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN storage_back_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN storage_problem TEXT;
ALTER TABLE masakari_c_host_states ADD COLUMN storage_instances TEXT;
ALTER TABLE masakari_c_host_states ADD COLUMN is_shared_outage INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN storage_is_cause INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN loss_wish VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN closure VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN storage_wait_reason TEXT;
ALTER TABLE masakari_c_host_states ADD COLUMN blocked_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN lifting_until BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN cut_off TEXT;
-- The last report of each host's instance monitor; storage_report.h has the JSON.
CREATE TABLE masakari_c_storage_reports (
    host_uuid VARCHAR(36) NOT NULL,
    reported_at BIGINT NOT NULL,
    storages TEXT NOT NULL,
    instances TEXT NOT NULL,
    PRIMARY KEY (host_uuid)
);
