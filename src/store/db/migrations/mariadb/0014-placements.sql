-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_tombstones_instance_idx
-- Without a cloud: where each instance may run, and which hosts still have an outdated domain of it.
CREATE TABLE IF NOT EXISTS masakari_c_placements (
    instance_uuid VARCHAR(36) NOT NULL,
    host_uuid VARCHAR(36) NOT NULL,
    target_uuid VARCHAR(36) NOT NULL,
    version BIGINT NOT NULL,
    wish VARCHAR(16) NOT NULL,
    protected INTEGER NOT NULL,
    name VARCHAR(255) CHARACTER SET utf8mb4 NOT NULL,
    definition MEDIUMTEXT CHARACTER SET utf8mb4 NOT NULL,
    memory_mib BIGINT NOT NULL,
    priority BIGINT NOT NULL,
    autostart INTEGER NOT NULL,
    last_seen INTEGER NOT NULL DEFAULT 0,
    is_presumed INTEGER NOT NULL DEFAULT 0,
    source_read_after BIGINT NOT NULL DEFAULT 0,
    targeted_at BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (instance_uuid)
) ENGINE=InnoDB;
CREATE INDEX IF NOT EXISTS masakari_c_placements_host_idx ON masakari_c_placements (host_uuid);
CREATE TABLE IF NOT EXISTS masakari_c_tombstones (
    host_uuid VARCHAR(36) NOT NULL,
    instance_uuid VARCHAR(36) NOT NULL,
    kind VARCHAR(16) NOT NULL,
    since BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (host_uuid, instance_uuid)
) ENGINE=InnoDB;
-- uptime is in seconds. uptime_read_at is in microseconds, UTC, and 0 is never.
CREATE TABLE IF NOT EXISTS masakari_c_host_readings (
    host_uuid VARCHAR(36) NOT NULL,
    name VARCHAR(255) CHARACTER SET utf8mb4 NOT NULL,
    uptime BIGINT NOT NULL,
    uptime_read_at BIGINT NOT NULL,
    outage BIGINT NOT NULL,
    read_after BIGINT NOT NULL,
    outage_before_boot BIGINT NOT NULL DEFAULT 0,
    read_after_before_boot BIGINT NOT NULL DEFAULT 0,
    problem TEXT CHARACTER SET utf8mb4,
    PRIMARY KEY (host_uuid)
) ENGINE=InnoDB;
-- The earlier tables are keyed by the host's name. A name without a host becomes a removed host.
-- The uptime is a minute less than the stored boot suggests, as that was an estimate.
-- The collations of these tables are not aligned yet, so texts are compared as bytes.
INSERT IGNORE INTO masakari_c_host_readings (host_uuid, name, uptime, uptime_read_at, outage, read_after)
SELECT COALESCE(CONVERT(h.uuid USING ascii), CONVERT(LEFT(SHA2(g.host, 256), 32) USING ascii)),
    g.host,
    CASE WHEN EXISTS (SELECT 1 FROM masakari_c_hosts_off f WHERE HEX(f.host) = HEX(g.host)) THEN 2000000000
        ELSE COALESCE(GREATEST(UNIX_TIMESTAMP() - b.booted_at DIV 1000000 - 60, 0), 0) END,
    0, 0, 0
FROM (SELECT DISTINCT host FROM masakari_c_guests) g
LEFT JOIN hosts h ON HEX(h.name) = HEX(g.host) AND h.deleted = 0
LEFT JOIN masakari_c_host_boots b ON HEX(b.host) = HEX(g.host);
-- Several hosts could have a row for one instance. The first in this order keeps the instance.
INSERT IGNORE INTO masakari_c_placements (instance_uuid, host_uuid, target_uuid, version, wish,
    protected, name, definition, memory_mib, priority, autostart)
SELECT g.uuid, r.host_uuid,
    COALESCE((SELECT MAX(t.uuid) FROM vmoves v JOIN hosts t ON HEX(t.name) = HEX(v.dest_host) AND t.deleted = 0
        WHERE v.status = 'ongoing' AND v.deleted = 0 AND HEX(v.instance_uuid) = HEX(g.uuid)
        AND HEX(v.source_host) = HEX(g.host)), ''),
    1, CASE WHEN g.running = 1 THEN 'running' ELSE 'unknown' END,
    1, g.name, g.definition, g.memory_mib, g.priority, g.autostart
FROM masakari_c_guests g JOIN masakari_c_host_readings r ON HEX(r.name) = HEX(g.host)
WHERE g.moved = 0
ORDER BY g.running DESC,
    EXISTS (SELECT 1 FROM hosts h WHERE HEX(h.name) = HEX(g.host) AND h.deleted = 0) DESC,
    EXISTS (SELECT 1 FROM masakari_c_hosts_off f WHERE HEX(f.host) = HEX(g.host)), g.host;
INSERT IGNORE INTO masakari_c_tombstones (host_uuid, instance_uuid, kind)
SELECT r.host_uuid, g.uuid,
    CASE WHEN EXISTS (SELECT 1 FROM masakari_c_hosts_off f WHERE HEX(f.host) = HEX(g.host)) THEN 'evacuated'
        ELSE 'abandoned' END
FROM masakari_c_guests g JOIN masakari_c_host_readings r ON HEX(r.name) = HEX(g.host)
LEFT JOIN masakari_c_placements p ON p.instance_uuid = CONVERT(g.uuid USING ascii)
WHERE p.instance_uuid IS NULL OR r.host_uuid NOT IN (p.host_uuid, p.target_uuid);
-- The emptied tables stay, as the programs of earlier releases look for them.
DELETE FROM masakari_c_guests;
DELETE FROM masakari_c_hosts_off;
DELETE FROM masakari_c_host_boots;
CREATE INDEX IF NOT EXISTS masakari_c_tombstones_instance_idx ON masakari_c_tombstones (instance_uuid);
