-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_forecast
-- Consoles poll the events of the last days.
CREATE INDEX IF NOT EXISTS masakari_c_events_time_idx ON masakari_c_events (happened_at);

-- One row, so that replacing it holds the write lock for one statement only.
CREATE TABLE IF NOT EXISTS masakari_c_forecast (
    id INTEGER NOT NULL PRIMARY KEY,
    made_at BIGINT NOT NULL,
    hosts MEDIUMTEXT CHARACTER SET utf8mb4 NOT NULL
) ENGINE=InnoDB;
