-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_monitors
ALTER TABLE masakari_c_storage_reports ADD COLUMN IF NOT EXISTS stamp_id
    INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_storage_reports ADD COLUMN IF NOT EXISTS n_lost
    INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_storage_reports ADD COLUMN IF NOT EXISTS n_unprobed
    INTEGER NOT NULL DEFAULT 0;
-- Each check-in changes a row of this table, so it has to stay narrow.
CREATE TABLE IF NOT EXISTS masakari_c_stamps (
    id INTEGER NOT NULL AUTO_INCREMENT,
    interval_s SMALLINT NOT NULL,
    unbroken_since BIGINT NOT NULL,
    seen_at BIGINT NOT NULL,
    PRIMARY KEY (id),
    KEY masakari_c_stamps_since_idx (unbroken_since)
) ENGINE=InnoDB;
CREATE TABLE IF NOT EXISTS masakari_c_cluster_views (
    monitor_id INTEGER NOT NULL,
    name VARCHAR(255) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
    label VARCHAR(255) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
    state VARCHAR(16) NOT NULL,
    PRIMARY KEY (monitor_id, name),
    KEY masakari_c_cluster_views_label_idx (label)
) ENGINE=InnoDB;
-- id is that of the sender's stamp; check_in.h has the JSON.
CREATE TABLE IF NOT EXISTS masakari_c_monitors (
    id INTEGER NOT NULL,
    hostname VARCHAR(255) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
    kind VARCHAR(32) NOT NULL,
    machine VARCHAR(64) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
    machine_name VARCHAR(255) CHARACTER SET utf8mb4 NOT NULL,
    host_uuid VARCHAR(36) NOT NULL,
    is_foreign INTEGER NOT NULL,
    boot VARCHAR(64) CHARACTER SET utf8mb4 NOT NULL,
    previous_boot VARCHAR(64) CHARACTER SET utf8mb4 NOT NULL,
    counter BIGINT NOT NULL,
    is_shutting_down INTEGER NOT NULL,
    clock_offset BIGINT NOT NULL,
    first_seen_at BIGINT NOT NULL,
    boot_seen_at BIGINT NOT NULL,
    changed_at BIGINT NOT NULL,
    check_in MEDIUMTEXT CHARACTER SET utf8mb4 NOT NULL,
    PRIMARY KEY (id),
    UNIQUE KEY masakari_c_monitors_sender_idx (hostname, kind, machine),
    KEY masakari_c_monitors_host_idx (host_uuid),
    KEY masakari_c_monitors_boot_idx (boot_seen_at)
) ENGINE=InnoDB;
