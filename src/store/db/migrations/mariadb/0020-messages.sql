-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_messages

-- The engines that have an [alerts] program. Without any, no message is stored.
CREATE TABLE IF NOT EXISTS masakari_c_announcers (
    engine_uuid VARCHAR(36) NOT NULL,
    PRIMARY KEY (engine_uuid)
) ENGINE=InnoDB;

-- The messages that this program has yet to accept. body is JSON in ASCII.
CREATE TABLE IF NOT EXISTS masakari_c_messages (
    id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY,
    queued_at BIGINT NOT NULL,
    tried_at BIGINT NOT NULL,
    n_failed INTEGER NOT NULL,
    is_set_aside INTEGER NOT NULL,
    engine_uuid VARCHAR(36) NOT NULL,
    failure TEXT CHARACTER SET utf8mb4,
    body MEDIUMTEXT CHARACTER SET utf8mb4 NOT NULL
) ENGINE=InnoDB;
