-- Pages of workspaces in name order. The "C" collation gives the same order in every database.
CREATE INDEX workspaces_by_name ON workspaces (business_unit_id, (lower(name) COLLATE "C"), id) WHERE instance_id IS NULL;
