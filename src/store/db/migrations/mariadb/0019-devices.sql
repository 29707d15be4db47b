-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_device_checks
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS is_unreported INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS refuted_at BIGINT NOT NULL DEFAULT 0;

-- What the periodic checks have shown of each fence device of a host.
CREATE TABLE IF NOT EXISTS masakari_c_device_checks (
    host_uuid VARCHAR(36) NOT NULL,
    device VARCHAR(64) NOT NULL,
    trust VARCHAR(16) NOT NULL,
    checked_at BIGINT NOT NULL,
    n_failed INTEGER NOT NULL,
    failure TEXT CHARACTER SET utf8mb4,
    mistake TEXT CHARACTER SET utf8mb4,
    PRIMARY KEY (host_uuid, device)
) ENGINE=InnoDB;
