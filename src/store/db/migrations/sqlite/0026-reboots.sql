-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_reboots
-- How far a rolling reboot has got. The times are in microseconds, by the clock of the records.
CREATE TABLE masakari_c_reboots (
    host_uuid VARCHAR(36) NOT NULL,
    stage VARCHAR(16) NOT NULL,
    user_name VARCHAR(255) NOT NULL,
    changed_at BIGINT NOT NULL,
    maintenance_since BIGINT NOT NULL,
    PRIMARY KEY (host_uuid)
);
