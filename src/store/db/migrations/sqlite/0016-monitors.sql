-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_monitors
ALTER TABLE masakari_c_storage_reports ADD COLUMN stamp_id INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_storage_reports ADD COLUMN n_lost INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_storage_reports ADD COLUMN n_unprobed INTEGER NOT NULL DEFAULT 0;
-- Each check-in changes a row of this table, so it has to stay narrow.
CREATE TABLE masakari_c_stamps (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    interval_s SMALLINT NOT NULL,
    unbroken_since BIGINT NOT NULL,
    seen_at BIGINT NOT NULL
);
CREATE INDEX masakari_c_stamps_since_idx ON masakari_c_stamps (unbroken_since);
CREATE TABLE masakari_c_cluster_views (
    monitor_id INTEGER NOT NULL,
    name VARCHAR(255) NOT NULL,
    label VARCHAR(255) NOT NULL,
    state VARCHAR(16) NOT NULL,
    PRIMARY KEY (monitor_id, name)
);
CREATE INDEX masakari_c_cluster_views_label_idx ON masakari_c_cluster_views (label);
-- id is that of the sender's stamp; check_in.h has the JSON.
CREATE TABLE masakari_c_monitors (
    id INTEGER NOT NULL,
    hostname VARCHAR(255) NOT NULL,
    kind VARCHAR(32) NOT NULL,
    machine VARCHAR(64) NOT NULL,
    machine_name VARCHAR(255) NOT NULL,
    host_uuid VARCHAR(36) NOT NULL,
    is_foreign INTEGER NOT NULL,
    boot VARCHAR(64) NOT NULL,
    previous_boot VARCHAR(64) NOT NULL,
    counter BIGINT NOT NULL,
    is_shutting_down INTEGER NOT NULL,
    clock_offset BIGINT NOT NULL,
    first_seen_at BIGINT NOT NULL,
    boot_seen_at BIGINT NOT NULL,
    changed_at BIGINT NOT NULL,
    check_in TEXT NOT NULL,
    PRIMARY KEY (id),
    UNIQUE (hostname, kind, machine)
);
CREATE INDEX masakari_c_monitors_host_idx ON masakari_c_monitors (host_uuid);
CREATE INDEX masakari_c_monitors_boot_idx ON masakari_c_monitors (boot_seen_at);
