-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_host_states_isolated_idx
-- Whether a missing host still runs, and whether its fence devices answer; see host_record.h. The
-- index shows that this step was applied.
ALTER TABLE masakari_c_host_states ADD COLUMN unanswered_since BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN reached_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE masakari_c_host_states ADD COLUMN isolated_at BIGINT NOT NULL DEFAULT 0;
CREATE INDEX masakari_c_host_states_isolated_idx ON masakari_c_host_states (isolated_at);
