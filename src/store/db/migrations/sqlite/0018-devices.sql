-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_device_checks
ALTER TABLE masakari_c_host_states ADD COLUMN is_unreported INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN refuted_at BIGINT NOT NULL DEFAULT 0;

-- What the periodic checks have shown of each fence device of a host.
CREATE TABLE masakari_c_device_checks (
    host_uuid VARCHAR(36) NOT NULL,
    device VARCHAR(64) NOT NULL,
    trust VARCHAR(16) NOT NULL,
    checked_at BIGINT NOT NULL,
    n_failed INTEGER NOT NULL,
    failure TEXT,
    mistake TEXT,
    PRIMARY KEY (host_uuid, device)
);
