-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_guests
-- Without a cloud: the virtual machines that were defined on each host, and the hosts that were
-- turned off since.
CREATE TABLE masakari_c_hosts_off (
    host VARCHAR(255) NOT NULL,
    since BIGINT NOT NULL,
    PRIMARY KEY (host)
);
CREATE TABLE masakari_c_guests (
    host VARCHAR(255) NOT NULL,
    uuid VARCHAR(36) NOT NULL,
    name VARCHAR(255) NOT NULL,
    definition TEXT NOT NULL,
    memory_mib BIGINT NOT NULL,
    priority BIGINT NOT NULL,
    running INTEGER NOT NULL,
    autostart INTEGER NOT NULL,
    moved INTEGER NOT NULL,
    PRIMARY KEY (host, uuid)
);
