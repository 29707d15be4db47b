-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_requests
ALTER TABLE masakari_c_pauses ADD COLUMN user_reason TEXT;
ALTER TABLE masakari_c_work ADD COLUMN user_reason TEXT;

-- The commands that an API has passed to the engines. body and answer are JSON in ASCII.
CREATE TABLE masakari_c_requests (
    uuid VARCHAR(36) NOT NULL,
    digest VARCHAR(64) NOT NULL,
    state VARCHAR(16) NOT NULL,
    touched_at BIGINT NOT NULL,
    body TEXT NOT NULL,
    answer TEXT,
    PRIMARY KEY (uuid)
);
