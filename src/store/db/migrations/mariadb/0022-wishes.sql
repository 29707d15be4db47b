-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_wishes

-- With Nova: the wish of an instance's owner before the engine's last request, and the ID under
-- which Nova has logged that request. The row is purged with the notification of that recovery.
CREATE TABLE IF NOT EXISTS masakari_c_wishes (
    instance_uuid VARCHAR(36) NOT NULL,
    notification_uuid VARCHAR(36) NOT NULL,
    wish VARCHAR(16) NOT NULL,
    request_id VARCHAR(255) NOT NULL,
    n_unanswered INTEGER NOT NULL,
    PRIMARY KEY (instance_uuid),
    INDEX masakari_c_wishes_notification_idx (notification_uuid)
) ENGINE=InnoDB;
