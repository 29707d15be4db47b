-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_refused_reports_digest_idx
-- An engine of an earlier release does not set this column, so it cannot register any more.
ALTER TABLE masakari_c_engines ADD COLUMN IF NOT EXISTS record_format INTEGER NOT NULL DEFAULT 3
    CHECK (record_format >= 4);
ALTER TABLE masakari_c_claims ADD COLUMN IF NOT EXISTS is_noted INTEGER NOT NULL DEFAULT 0;
CREATE TABLE IF NOT EXISTS masakari_c_clock (
    id INTEGER NOT NULL,
    last_at BIGINT NOT NULL,
    ahead BIGINT NOT NULL,
    PRIMARY KEY (id)
) ENGINE=InnoDB;
REPLACE INTO masakari_c_clock (id, last_at, ahead) VALUES (1, 0, 0);
-- The API of the previous release replaces whole rows, which leaves these defaults.
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS maintenance INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS shown_maintenance
    INTEGER NOT NULL DEFAULT -1;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS cancelled INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states
    ADD COLUMN IF NOT EXISTS cancelled_outage BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS absence VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS standing_report VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS missing_since BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS fresh_until BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states
    ADD COLUMN IF NOT EXISTS failed_in_service_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS alive_source VARCHAR(16);
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS service_failed_at
    BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS n_failed_attempts
    BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS next_attempt_at
    BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS failure TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS has_open_moves
    INTEGER NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN IF NOT EXISTS is_watched INTEGER NOT NULL DEFAULT 0;
CREATE INDEX IF NOT EXISTS masakari_c_host_states_watched_idx
    ON masakari_c_host_states (is_watched);
-- The collations of our tables may not be aligned yet. ASCII can be compared with any of them.
UPDATE masakari_c_host_states SET shown_maintenance = 1, is_watched = 1
    WHERE state NOT IN ('in_service', 'maintenance');
UPDATE masakari_c_host_states SET shown_maintenance = 0
    WHERE state IN ('suspect', 'fencing') AND state_if_alive = 'in_service';
UPDATE masakari_c_host_states SET shown_maintenance = 0, state_if_alive = 'in_service'
    WHERE state IN ('suspect', 'fencing')
    AND CONVERT(host_uuid USING ascii) IN (SELECT uuid FROM hosts WHERE on_maintenance = 0);
UPDATE masakari_c_host_states SET maintenance = 1
    WHERE state IN ('suspect', 'fencing') AND state_if_alive = 'maintenance';
UPDATE masakari_c_host_states SET state_if_alive = 'in_service' WHERE state_if_alive = 'maintenance';
UPDATE masakari_c_host_states SET absence = 'failed', standing_report = 'failed',
    missing_since = reported_at
    WHERE state IN ('suspect', 'fencing', 'evacuating', 'down');
UPDATE masakari_c_host_states SET failed_in_service_at = reported_at
    WHERE absence = 'failed' AND state_if_alive <> 'returning' AND maintenance = 0;
UPDATE masakari_c_host_states SET absence = 'unconfirmed', standing_report = 'unconfirmed'
    WHERE state = 'fencing' AND notification_uuid = '' AND proof_at = 0;
UPDATE masakari_c_host_states SET service_failed_at = since, next_attempt_at = 9223372036854775807
    WHERE state = 'degraded';
UPDATE masakari_c_host_states SET n_failed_attempts = 1
    WHERE state IN ('suspect', 'fencing', 'evacuating') AND CONVERT(notification_uuid USING ascii) IN
    (SELECT notification_uuid FROM notifications WHERE status IN ('error', 'failed'));
UPDATE masakari_c_host_states SET cancelled = 1
    WHERE state IN ('suspect', 'fencing', 'evacuating') AND CONVERT(notification_uuid USING ascii) IN
    (SELECT notification_uuid FROM notifications
     WHERE status = 'failed' AND message = 'Cancelled with masakari-manage.');
CREATE TABLE IF NOT EXISTS masakari_c_instance_records (
    host_uuid VARCHAR(36) NOT NULL,
    instance_uuid VARCHAR(36) NOT NULL,
    state VARCHAR(16) NOT NULL,
    need VARCHAR(24) NOT NULL,
    since BIGINT NOT NULL,
    reason TEXT CHARACTER SET utf8mb4,
    reported_at BIGINT NOT NULL,
    failed_at BIGINT NOT NULL,
    clocks_agree INTEGER NOT NULL DEFAULT 0,
    is_superseded INTEGER NOT NULL DEFAULT 0,
    has_left INTEGER NOT NULL DEFAULT 0,
    stopped_at BIGINT NOT NULL DEFAULT 0,
    died_at BIGINT NOT NULL DEFAULT 0,
    notification_uuid VARCHAR(36) NOT NULL,
    n_failed_attempts BIGINT NOT NULL DEFAULT 0,
    next_attempt_at BIGINT NOT NULL DEFAULT 0,
    turn_at BIGINT NOT NULL DEFAULT 0,
    started_at BIGINT NOT NULL DEFAULT 0,
    n_restarts BIGINT NOT NULL DEFAULT 0,
    phase VARCHAR(16),
    own_stop VARCHAR(16),
    is_given_up INTEGER NOT NULL DEFAULT 0,
    ran_until_boot INTEGER NOT NULL DEFAULT 0,
    is_outage_given_up INTEGER NOT NULL DEFAULT 0,
    ran_at BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (host_uuid, instance_uuid)
) ENGINE=InnoDB;
CREATE INDEX IF NOT EXISTS masakari_c_instance_records_state_idx
    ON masakari_c_instance_records (state, since);
CREATE INDEX IF NOT EXISTS masakari_c_instance_records_instance_idx
    ON masakari_c_instance_records (instance_uuid);
CREATE INDEX IF NOT EXISTS masakari_c_instance_records_notification_idx
    ON masakari_c_instance_records (notification_uuid);
REPLACE INTO masakari_c_instance_records (host_uuid, instance_uuid, state, need, since, reason,
    reported_at, failed_at, notification_uuid, n_failed_attempts, phase, own_stop)
    SELECT d.host_uuid, d.instance_uuid, d.state, d.need, d.since, d.reason, d.since, d.failed_at,
        d.notification_uuid, CASE WHEN n.status IN ('error', 'failed') THEN 1 ELSE 0 END, c.phase,
        c.own_stop
    FROM masakari_c_down_instances d
    LEFT JOIN notifications n ON n.notification_uuid = CONVERT(d.notification_uuid USING ascii)
    LEFT JOIN masakari_c_claims c ON c.notification_uuid = CONVERT(d.notification_uuid USING ascii)
    WHERE d.state <> 'recovering' OR n.status IN ('new', 'running', 'error')
        OR c.retry_at IS NOT NULL;
UPDATE masakari_c_instance_records SET died_at = failed_at WHERE state <> 'host_stopping';
DELETE FROM masakari_c_down_instances;
-- An instance that waits for its next attempt gets its record when its notification is claimed.
UPDATE notifications SET status = 'error' WHERE status = 'failed' AND type = 'VM'
    AND notification_uuid IN
    (SELECT CONVERT(notification_uuid USING ascii) FROM masakari_c_claims WHERE retry_at IS NOT NULL);
UPDATE masakari_c_claims SET retry_at = NULL, ended_at = 0 WHERE retry_at IS NOT NULL;
-- after_id: the last notification that the API had accepted before.
CREATE TABLE IF NOT EXISTS masakari_c_refused_reports (
    id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY,
    after_id BIGINT NOT NULL,
    host_uuid VARCHAR(36) NOT NULL,
    type VARCHAR(36) NOT NULL,
    payload TEXT CHARACTER SET utf8mb4 NOT NULL,
    digest VARCHAR(64) NOT NULL,
    generated_at BIGINT NOT NULL,
    received_at BIGINT NOT NULL
) ENGINE=InnoDB;
CREATE INDEX IF NOT EXISTS masakari_c_refused_reports_digest_idx
    ON masakari_c_refused_reports (digest);
