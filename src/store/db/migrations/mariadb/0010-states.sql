-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_move_states
-- An engine of an earlier release does not set this column, so it cannot register any more.
ALTER TABLE masakari_c_engines ADD COLUMN IF NOT EXISTS engine_format INTEGER NOT NULL DEFAULT 2
    CHECK (engine_format >= 3);
ALTER TABLE masakari_c_claims ADD COLUMN IF NOT EXISTS retry_at BIGINT;
ALTER TABLE masakari_c_claims ADD COLUMN IF NOT EXISTS phase VARCHAR(16);
ALTER TABLE masakari_c_claims ADD COLUMN IF NOT EXISTS own_stop VARCHAR(16);
CREATE INDEX IF NOT EXISTS masakari_c_claims_retry_idx ON masakari_c_claims (retry_at);
-- Times are microseconds, UTC, by the database's clock; 0 is never.
CREATE TABLE IF NOT EXISTS masakari_c_host_states (
    host_uuid VARCHAR(36) NOT NULL,
    state VARCHAR(16) NOT NULL,
    since BIGINT NOT NULL,
    cause TEXT CHARACTER SET utf8mb4,
    state_if_alive VARCHAR(16) NOT NULL,
    notification_uuid VARCHAR(36) NOT NULL,
    reported_at BIGINT NOT NULL,
    evacuating_at BIGINT NOT NULL,
    alive_at BIGINT NOT NULL,
    off_at BIGINT NOT NULL,
    proof_kind VARCHAR(16),
    proof_source TEXT CHARACTER SET utf8mb4,
    proof_at BIGINT NOT NULL,
    release_state VARCHAR(16) NOT NULL,
    waits_for VARCHAR(16),
    wait_reason TEXT CHARACTER SET utf8mb4,
    wait_until BIGINT NOT NULL,
    PRIMARY KEY (host_uuid)
) ENGINE=InnoDB;
CREATE INDEX IF NOT EXISTS masakari_c_host_states_state_idx ON masakari_c_host_states (state);
CREATE TABLE IF NOT EXISTS masakari_c_events (
    id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY,
    happened_at BIGINT NOT NULL,
    kind VARCHAR(32) NOT NULL,
    notification_uuid VARCHAR(36) NOT NULL,
    host_uuid VARCHAR(36) NOT NULL,
    instance_uuid VARCHAR(36) NOT NULL,
    details TEXT CHARACTER SET utf8mb4 NOT NULL
) ENGINE=InnoDB;
CREATE INDEX IF NOT EXISTS masakari_c_events_notification_idx
    ON masakari_c_events (notification_uuid);
-- Ordered by time and not by host, so that a batch of `db purge` changes few pages.
CREATE INDEX IF NOT EXISTS masakari_c_events_kind_idx
    ON masakari_c_events (kind, happened_at, host_uuid);
CREATE TABLE IF NOT EXISTS masakari_c_move_states (
    vmove_uuid VARCHAR(36) NOT NULL,
    wanted VARCHAR(16) NOT NULL,
    locked INTEGER NOT NULL,
    PRIMARY KEY (vmove_uuid)
) ENGINE=InnoDB;
