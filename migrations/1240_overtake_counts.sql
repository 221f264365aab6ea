-- Every claim reads `queue_units.overtakes`, and no request of a running executor does. A server that predates the new name
-- therefore starts no task on this schema, while an apply in progress still saves its state.
-- squawk-ignore renaming-column
ALTER TABLE queue_units RENAME COLUMN overtakes TO overtake_count;
-- squawk-ignore renaming-column
ALTER TABLE agent_pools RENAME COLUMN overtakes TO overtake_count;
