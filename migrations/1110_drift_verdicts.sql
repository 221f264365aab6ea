-- The default of the setting drift.interval_hours. An installation that is already in use keeps scheduled checks off.
ALTER TABLE installation ADD COLUMN default_drift_interval_hours int NOT NULL DEFAULT 24;
UPDATE installation SET default_drift_interval_hours = 0 WHERE EXISTS (SELECT FROM business_units);

-- Workspace health looks up the latest failed apply of each workspace.
CREATE INDEX runs_failed_applies ON runs (workspace_id, id DESC) WHERE status = 'failed' AND apply_begun_at IS NOT NULL;

-- For a workspace that does not follow pushes: the commit that a repository sync last read, the fingerprint of the
-- workspace's inputs there, and the commit of a drift result that is known to have the same inputs.
ALTER TABLE workspaces
    ADD COLUMN seen_commit text,
    ADD COLUMN seen_fingerprint bytea,
    ADD COLUMN same_inputs_commit text;

-- The first scan of a scope is overdue relative to this time.
-- squawk-ignore adding-field-with-default
ALTER TABLE inventory_scopes ADD COLUMN created_at timestamptz NOT NULL DEFAULT plumbline_now();
