-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_findings
-- is_own: an engine has made the notification, and nobody has posted it.
ALTER TABLE masakari_c_claims ADD COLUMN is_own INTEGER NOT NULL DEFAULT 0;
CREATE TABLE masakari_c_checkers (
    id VARCHAR(64) NOT NULL,
    machine TEXT NOT NULL,
    since BIGINT NOT NULL,
    valid_until BIGINT NOT NULL,
    PRIMARY KEY (id)
);
CREATE TABLE masakari_c_acknowledgements (
    id VARCHAR(64) NOT NULL,
    name TEXT NOT NULL,
    host TEXT,
    user_name TEXT NOT NULL,
    reason TEXT NOT NULL,
    ends_at BIGINT NOT NULL,
    PRIMARY KEY (id)
);
-- set_id is a digest of the check and the machine, and id is msk_finding_identity().
CREATE TABLE masakari_c_findings (
    set_id VARCHAR(64) NOT NULL,
    id VARCHAR(64) NOT NULL,
    check_name TEXT NOT NULL,
    machine TEXT,
    name TEXT NOT NULL,
    level VARCHAR(16) NOT NULL,
    lapse VARCHAR(16) NOT NULL,
    host TEXT,
    segment TEXT,
    object TEXT,
    cause TEXT NOT NULL,
    remedy TEXT,
    since BIGINT NOT NULL,
    is_announced INTEGER NOT NULL,
    PRIMARY KEY (set_id, id)
);
