-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_observations
-- What an observer would have done. failure tells the failures of one host or instance apart. The
-- times are in microseconds since the epoch, or 0. plan is JSON in ASCII.
CREATE TABLE masakari_c_observations (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    host_uuid VARCHAR(36) NOT NULL,
    instance_uuid VARCHAR(36) NOT NULL,
    failure BIGINT NOT NULL,
    instance_name VARCHAR(255),
    action VARCHAR(16) NOT NULL,
    reason TEXT NOT NULL,
    is_open INTEGER NOT NULL,
    noticed_at BIGINT NOT NULL,
    decided_at BIGINT NOT NULL,
    ended_at BIGINT NOT NULL,
    plan TEXT,
    UNIQUE (host_uuid, instance_uuid, failure)
);
