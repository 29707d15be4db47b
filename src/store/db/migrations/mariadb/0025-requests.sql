-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_requests
ALTER TABLE masakari_c_pauses ADD COLUMN IF NOT EXISTS user_reason TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_work ADD COLUMN IF NOT EXISTS user_reason TEXT CHARACTER SET utf8mb4;

-- The commands that an API has passed to the engines. body and answer are JSON in ASCII.
CREATE TABLE IF NOT EXISTS masakari_c_requests (
    uuid VARCHAR(36) NOT NULL,
    digest VARCHAR(64) NOT NULL,
    state VARCHAR(16) NOT NULL,
    touched_at BIGINT NOT NULL,
    body MEDIUMTEXT CHARACTER SET utf8mb4 NOT NULL,
    answer MEDIUMTEXT CHARACTER SET utf8mb4,
    PRIMARY KEY (uuid)
) ENGINE=InnoDB;
