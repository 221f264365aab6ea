-- `remote` has the options of a run that was created through the HCP Terraform API. It is null for other runs.
ALTER TABLE runs ADD COLUMN remote jsonb;

-- Only a saved plan is planned but not completed.
CREATE INDEX runs_saved ON runs (plan_expires_at) WHERE status = 'planned' AND completed_at IS NULL;

-- The space that earlier attempts take in the joined log of a phase, whose offsets must not move.
ALTER TABLE run_steps ADD COLUMN log_discarded_bytes bigint NOT NULL DEFAULT 0;

-- Terraform specifies on the upload, not on the run, that it only wants a plan.
ALTER TABLE source_uploads
    ADD COLUMN is_speculative boolean NOT NULL DEFAULT false,
    ADD COLUMN is_provisional boolean NOT NULL DEFAULT false;
