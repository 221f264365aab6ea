-- The default of the setting drift.interval_hours. An installation that is already in use keeps scheduled checks off.
ALTER TABLE installation ADD COLUMN default_drift_interval_hours int NOT NULL DEFAULT 24;
UPDATE installation SET default_drift_interval_hours = 0 WHERE EXISTS (SELECT FROM business_units);

-- Workspace health looks up the latest failed apply of each workspace.
CREATE INDEX runs_failed_applies ON runs (workspace_id, id DESC) WHERE status = 'failed' AND apply_begun_at IS NOT NULL;
