-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_findings
-- is_own: an engine has made the notification, and nobody has posted it.
ALTER TABLE masakari_c_claims ADD COLUMN IF NOT EXISTS is_own INTEGER NOT NULL DEFAULT 0;
CREATE TABLE IF NOT EXISTS masakari_c_checkers (
    id VARCHAR(64) NOT NULL,
    machine TEXT CHARACTER SET utf8mb4 NOT NULL,
    since BIGINT NOT NULL,
    valid_until BIGINT NOT NULL,
    PRIMARY KEY (id)
) ENGINE=InnoDB;
CREATE TABLE IF NOT EXISTS masakari_c_acknowledgements (
    id VARCHAR(64) NOT NULL,
    name TEXT CHARACTER SET utf8mb4 NOT NULL,
    host TEXT CHARACTER SET utf8mb4,
    user_name TEXT CHARACTER SET utf8mb4 NOT NULL,
    reason TEXT CHARACTER SET utf8mb4 NOT NULL,
    ends_at BIGINT NOT NULL,
    PRIMARY KEY (id)
) ENGINE=InnoDB;
-- set_id is a digest of the check and the machine, and id is msk_finding_identity().
CREATE TABLE IF NOT EXISTS masakari_c_findings (
    set_id VARCHAR(64) NOT NULL,
    id VARCHAR(64) NOT NULL,
    check_name TEXT CHARACTER SET utf8mb4 NOT NULL,
    machine TEXT CHARACTER SET utf8mb4,
    name TEXT CHARACTER SET utf8mb4 NOT NULL,
    level VARCHAR(16) NOT NULL,
    lapse VARCHAR(16) NOT NULL,
    host TEXT CHARACTER SET utf8mb4,
    segment TEXT CHARACTER SET utf8mb4,
    object TEXT CHARACTER SET utf8mb4,
    cause TEXT CHARACTER SET utf8mb4 NOT NULL,
    remedy TEXT CHARACTER SET utf8mb4,
    since BIGINT NOT NULL,
    is_announced INTEGER NOT NULL,
    PRIMARY KEY (set_id, id)
) ENGINE=InnoDB;
