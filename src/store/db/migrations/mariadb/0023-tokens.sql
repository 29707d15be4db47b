-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_tokens

-- digest is the SHA-256 of the token. A revoked row stays, and its name can be used again.
CREATE TABLE IF NOT EXISTS masakari_c_tokens (
    digest VARCHAR(64) NOT NULL,
    name VARCHAR(64) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
    role VARCHAR(16) NOT NULL,
    host VARCHAR(255) CHARACTER SET utf8mb4,
    segment_uuid VARCHAR(36) NOT NULL,
    created_at BIGINT NOT NULL,
    created_by VARCHAR(255) CHARACTER SET utf8mb4 NOT NULL,
    revoked_at BIGINT,
    PRIMARY KEY (digest)
) ENGINE=InnoDB;
