-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_pauses
-- upgrade.c fills the tables of the previous step before this one runs.
CREATE TABLE IF NOT EXISTS masakari_c_pauses (
    segment_uuid VARCHAR(36) NOT NULL,
    since BIGINT NOT NULL,
    ends_at BIGINT NOT NULL,
    user_name TEXT CHARACTER SET utf8mb4 NOT NULL,
    PRIMARY KEY (segment_uuid)
) ENGINE=InnoDB;
