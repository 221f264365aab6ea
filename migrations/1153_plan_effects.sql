-- The commands, cautions and changed types of a run's plan. NULL if its executor did not report them.
ALTER TABLE runs ADD COLUMN effects jsonb;

-- A user started the run although an upstream workspace had not applied its change.
ALTER TABLE runs ADD COLUMN was_released boolean NOT NULL DEFAULT false;

-- Automation does not apply what a user has rejected.
CREATE INDEX runs_rejected ON runs (workspace_id, id DESC) WHERE status_reason = 'rejected';
