-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_origins_host_idx
-- Planned work. ordered_at is in microseconds, by the clock of the records. steps is a JSON array.
CREATE TABLE IF NOT EXISTS masakari_c_work (
    uuid VARCHAR(36) NOT NULL,
    kind VARCHAR(16) NOT NULL,
    host_uuid VARCHAR(36) NOT NULL,
    user_name VARCHAR(255) CHARACTER SET utf8mb4 NOT NULL,
    automatic INTEGER NOT NULL,
    ordered_at BIGINT NOT NULL,
    state VARCHAR(16) NOT NULL,
    cancelled_by VARCHAR(255) CHARACTER SET utf8mb4,
    engine_uuid VARCHAR(36) NOT NULL,
    reason TEXT CHARACTER SET utf8mb4,
    steps MEDIUMTEXT CHARACTER SET utf8mb4 NOT NULL,
    PRIMARY KEY (uuid)
) ENGINE=InnoDB;
CREATE INDEX IF NOT EXISTS masakari_c_work_state_idx ON masakari_c_work (state, ordered_at);
CREATE INDEX IF NOT EXISTS masakari_c_work_host_idx ON masakari_c_work (host_uuid);
-- The host from which a drain or an evacuation last took an instance, and the name of its new one.
CREATE TABLE IF NOT EXISTS masakari_c_origins (
    instance_uuid VARCHAR(36) NOT NULL,
    host_uuid VARCHAR(36) NOT NULL,
    name VARCHAR(255) CHARACTER SET utf8mb4,
    place VARCHAR(255) CHARACTER SET utf8mb4,
    PRIMARY KEY (instance_uuid)
) ENGINE=InnoDB;
CREATE INDEX IF NOT EXISTS masakari_c_origins_host_idx ON masakari_c_origins (host_uuid);
