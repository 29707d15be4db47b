-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_down_instances
-- Times are microseconds, UTC; 0 is never.
-- Without a cloud: when each host booted, as far as its uptime tells.
CREATE TABLE masakari_c_host_boots (
    host VARCHAR(255) NOT NULL,
    booted_at BIGINT NOT NULL,
    PRIMARY KEY (host)
);
CREATE TABLE masakari_c_down_instances (
    host_uuid VARCHAR(36) NOT NULL,
    instance_uuid VARCHAR(36) NOT NULL,
    state VARCHAR(16) NOT NULL,
    need VARCHAR(24) NOT NULL,
    since BIGINT NOT NULL,
    failed_at BIGINT NOT NULL,
    notification_uuid VARCHAR(36) NOT NULL,
    reason TEXT,
    PRIMARY KEY (host_uuid, instance_uuid)
);
