-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_segment_sources
-- The last segment of each host. It outlasts the purge of a removed host, which must not join again.
CREATE TABLE IF NOT EXISTS masakari_c_last_segments (
    host VARCHAR(255) NOT NULL,
    segment_uuid VARCHAR(36) NOT NULL,
    is_removed INTEGER NOT NULL,
    PRIMARY KEY (host)
) ENGINE=InnoDB;
-- What a segment follows in Nova.
CREATE TABLE IF NOT EXISTS masakari_c_segment_sources (
    segment_uuid VARCHAR(36) NOT NULL,
    kind VARCHAR(16) NOT NULL,
    name VARCHAR(255) CHARACTER SET utf8mb4 NOT NULL,
    PRIMARY KEY (segment_uuid)
) ENGINE=InnoDB;
