-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_observations
-- What an observer would have done. failure tells the failures of one host or instance apart. The
-- times are in microseconds since the epoch, or 0. plan is JSON in ASCII.
CREATE TABLE IF NOT EXISTS masakari_c_observations (
    id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY,
    host_uuid VARCHAR(36) NOT NULL,
    instance_uuid VARCHAR(36) NOT NULL,
    failure BIGINT NOT NULL,
    instance_name VARCHAR(255) CHARACTER SET utf8mb4,
    action VARCHAR(16) NOT NULL,
    reason TEXT CHARACTER SET utf8mb4 NOT NULL,
    is_open INTEGER NOT NULL,
    noticed_at BIGINT NOT NULL,
    decided_at BIGINT NOT NULL,
    ended_at BIGINT NOT NULL,
    plan MEDIUMTEXT CHARACTER SET utf8mb4,
    UNIQUE (host_uuid, instance_uuid, failure)
) ENGINE=InnoDB;
