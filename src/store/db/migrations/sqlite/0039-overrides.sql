-- SPDX-License-Identifier: Apache-2.0
-- Not recorded, adds masakari_c_host_states_overrides_idx
-- See MskHostWish. The index shows that this step was applied.
ALTER TABLE masakari_c_host_states ADD COLUMN overrides TEXT;
CREATE INDEX masakari_c_host_states_overrides_idx ON masakari_c_host_states (overrides);
