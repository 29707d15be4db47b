-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_findings
CREATE TABLE masakari_c_findings (
    id INTEGER NOT NULL,
    PRIMARY KEY (id)
);
