-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_vmoves_notification_idx
-- Reports, lists and recoveries find their rows without reading the whole history.
CREATE INDEX IF NOT EXISTS masakari_c_notifications_generated_idx
    ON notifications (generated_time, id);
CREATE INDEX IF NOT EXISTS masakari_c_vmoves_source_idx ON vmoves (source_host);
CREATE INDEX IF NOT EXISTS masakari_c_vmoves_notification_idx ON vmoves (notification_uuid);
