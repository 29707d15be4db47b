-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_fault_forecasts
-- host_devices.h describes it.
CREATE TABLE IF NOT EXISTS masakari_c_fault_forecasts (
    host_uuid VARCHAR(36) NOT NULL,
    forecast TEXT NOT NULL,
    PRIMARY KEY (host_uuid)
) ENGINE=InnoDB;
