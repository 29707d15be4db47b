-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_monitors
CREATE TABLE masakari_c_monitors (
    id INTEGER NOT NULL,
    PRIMARY KEY (id)
);
