-- Retention by kind of run.

-- When retention removed the run's logs, artifacts and steps.
ALTER TABLE runs ADD COLUMN details_expired_at timestamptz;
-- Takes the place of `completed_at` for a run that was still needed when it was due, so that sweeps do not examine it every time.
ALTER TABLE runs ADD COLUMN retained_since timestamptz;

-- Which retention period applies to an ended run. `runs_to_expire` must be rebuilt if this changes.
CREATE FUNCTION retention_kind(command text, status text, has_changes boolean, apply_begun_at timestamptz) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE WHEN apply_begun_at IS NOT NULL THEN 'apply'
                WHEN command = 'drift' AND status = 'planned' AND NOT has_changes THEN 'clean_check'
                ELSE 'plan' END
$$;

-- A step's notices without their details, which quote its log.
CREATE FUNCTION without_details(notices jsonb) RETURNS jsonb LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$
    SELECT jsonb_set(notices, '{notices}', coalesce(jsonb_agg(notice - 'detail' ORDER BY number), '[]'))
    FROM jsonb_array_elements(notices -> 'notices') WITH ORDINALITY AS listed (notice, number)
$$;

CREATE INDEX runs_to_expire ON runs (retention_kind(command, status, has_changes, apply_begun_at), coalesce(retained_since, completed_at))
    WHERE completed_at IS NOT NULL AND details_expired_at IS NULL;
-- Each deleted run is checked against the foreign key `workspaces_active_run`.
CREATE INDEX workspaces_of_active_run ON workspaces (business_unit_id, active_run_id) WHERE active_run_id IS NOT NULL;
CREATE INDEX executors_to_expire ON executors (coalesce(stopped_at, launched_at)) WHERE status = 'stopped';
