-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_device_power

-- See MskDeviceCheck.
ALTER TABLE masakari_c_device_checks ADD COLUMN result_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_device_checks ADD COLUMN changed_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_device_checks ADD COLUMN reported TEXT;
ALTER TABLE masakari_c_device_checks ADD COLUMN wrong_system TEXT;
UPDATE masakari_c_device_checks SET reported = failure, result_at = checked_at WHERE result_at = 0;

-- device_answers.h describes this table.
CREATE TABLE masakari_c_device_power (
    host_uuid VARCHAR(36) NOT NULL,
    device VARCHAR(255) NOT NULL,
    is_refusal INTEGER NOT NULL,
    is_bmc INTEGER NOT NULL,
    word INTEGER NOT NULL,
    output TEXT,
    answered_at BIGINT NOT NULL,
    usual_us BIGINT NOT NULL,
    PRIMARY KEY (host_uuid, device, is_refusal)
);
