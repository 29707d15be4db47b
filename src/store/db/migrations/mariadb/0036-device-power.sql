-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_device_power

-- See MskDeviceCheck.
ALTER TABLE masakari_c_device_checks ADD COLUMN IF NOT EXISTS result_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_device_checks ADD COLUMN IF NOT EXISTS changed_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_device_checks ADD COLUMN IF NOT EXISTS reported TEXT CHARACTER SET utf8mb4;
ALTER TABLE masakari_c_device_checks ADD COLUMN IF NOT EXISTS wrong_system TEXT CHARACTER SET utf8mb4;
UPDATE masakari_c_device_checks SET reported = failure, result_at = checked_at WHERE result_at = 0;

-- device_answers.h describes this table.
CREATE TABLE IF NOT EXISTS masakari_c_device_power (
    host_uuid VARCHAR(36) NOT NULL,
    device VARCHAR(255) CHARACTER SET utf8mb4 NOT NULL,
    is_refusal INTEGER NOT NULL,
    is_bmc INTEGER NOT NULL,
    word INTEGER NOT NULL,
    output TEXT CHARACTER SET utf8mb4,
    answered_at BIGINT NOT NULL,
    usual_us BIGINT NOT NULL,
    PRIMARY KEY (host_uuid, device, is_refusal)
) ENGINE=InnoDB;
