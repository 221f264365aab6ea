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

-- Uploaded code is not the code of the branch, and a saved plan has applied nothing.
CREATE OR REPLACE FUNCTION is_caught_up(run uuid) RETURNS boolean LANGUAGE sql STABLE SET search_path TO 'public', 'pg_temp' AS $$
    SELECT r.pull_request_id IS NULL AND NOT r.options ?| ARRAY['targets', 'refresh_only'] AND r.trigger_source <> 'drift_repair'
        AND r.upload_id IS NULL
        AND (r.status = 'applied'
             OR (r.status = 'planned' AND r.remote IS NULL AND (r.command = 'apply' OR r.trigger_source IN ('push', 'dependency'))))
    FROM runs r WHERE r.id = run
$$;
