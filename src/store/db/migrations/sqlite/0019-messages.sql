-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_messages
CREATE TABLE masakari_c_messages (
    id INTEGER NOT NULL,
    PRIMARY KEY (id)
);
