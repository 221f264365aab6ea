-- The drift status of workspaces: $1 business unit or NULL, $2 workspace IDs or NULL. Statements continue after this CTE.
-- It follows the CTE `stored`, which has the current rows of `workspace_evidence` or none.
, facts AS (
    SELECT w.id, w.business_unit_id, w.name, w.kind, w.environment, w.region, w.aws_account_id, w.azure_subscription_id,
           w.gcp_project_id, w.drift_status, w.drift_checked_at, e.drift AS stored,
           -- For evidence/sql/read.sql.
           e.health AS stored_health, w.repo_url, w.repo_ref, w.repository_id, w.linked_url, w.fingerprint, w.path_status,
           w.path_checked_at, w.seen_commit, w.seen_changed_at, w.same_inputs_commit, w.unaccepted_run_id,
           w.blocked_reason, w.blocked_run_id, r.stale_reason AS drift_doubt, w.locked_at, w.state_mode,
           w.declares_state, t.workspace_id IS NOT NULL AS has_tfstate, u.frozen_at,
           w.id IN (SELECT workspace_id FROM schedules WHERE command = 'drift') AS has_any_schedule,
           r.run_id, r.requested_at, r.partly_checked,
           -- The first apply of an instance checks it.
           coalesce(r.attempted_at, CASE WHEN w.instance_id IS NOT NULL THEN w.created_at END) AS attempted_at,
           coalesce(r.modified, 0) AS modified, coalesce(r.deleted, 0) AS deleted, coalesce(r.mismatch, 0) AS mismatch,
           coalesce(r.is_truncated, false) AS is_truncated, coalesce(r.additions, 0) AS additions,
           -- Drift that was found before reports existed.
           w.drift_status = 'drifted' AND r.run_id IS NULL AS lacks_report,
           CASE WHEN r.stale_reason IS NOT NULL THEN r.stale_reason
                WHEN w.is_drift_stale THEN 'the workspace was edited, applied or checked without success since'
                END AS stored_reason,
           -- The catalog manages the workspaces of its instances.
           w.instance_id IS NULL AND w.proposed_by IS NULL AS is_listed,
           u.archived_at IS NULL AS is_unit_active,
           3600 * CASE WHEN jsonb_typeof(c.value) = 'number' THEN c.value::bigint
                       ELSE (SELECT default_drift_interval_hours FROM installation) END AS interval_seconds,
           -- A grant may add checks, but not make them rarer than the interval.
           w.id IN (SELECT workspace_id FROM schedules
                    WHERE command = 'drift' AND next_due_at IS NOT NULL AND grantee_id IS NULL) AS has_schedule,
           -- Not correlated, so that the runs are read once for all workspaces.
           (w.id, CASE WHEN w.repo_url = '' THEN '' ELSE w.repo_ref END) IN (
               SELECT x.workspace_id, unnest(ARRAY['', x.branch]) FROM runs x
               WHERE x.command = 'drift' AND x.status IN ('pending', 'running', 'planning')) AS is_under_way,
           -- Why no background check can start: a word of `Obstacle`.
           CASE WHEN u.archived_at IS NOT NULL THEN 'archived'
                WHEN w.instance_id IS NOT NULL AND w.instance_id NOT IN (SELECT id FROM instances WHERE status = 'ready') THEN 'instance'
                WHEN w.blocked_at IS NOT NULL THEN 'blocked'
                WHEN w.path_status = 'orphaned' THEN 'directory_missing'
                WHEN CASE WHEN w.kind = 'helm'
                    THEN a.last_applied IS DISTINCT FROM 'apply'
                    -- The resources of an encrypted state cannot be counted.
                    ELSE t.head_version_id IS NULL OR t.head_resource_count IS NOT DISTINCT FROM 0 END THEN 'not_applied'
                -- Its state can have been migrated or pushed without a run.
                WHEN w.repo_url = '' AND a.last_applied IS NULL THEN 'no_code'
                WHEN w.held_by_pull_request_id IS NOT NULL THEN 'held'
                WHEN w.active_run_id IS NOT NULL THEN 'busy'
                WHEN t.lock_id IS NOT NULL THEN 'state_locked' END AS obstacle
    FROM workspaces w
    JOIN business_units u ON u.id = w.business_unit_id
    LEFT JOIN drift_reports r ON r.workspace_id = w.id
    LEFT JOIN tfstates t ON t.workspace_id = w.id AND t.business_unit_id = w.business_unit_id
    LEFT JOIN unit_config c ON c.business_unit_id = w.business_unit_id AND c.key = 'drift.interval_hours'
    LEFT JOIN stored e ON e.workspace_id = w.id
    CROSS JOIN LATERAL (
        SELECT CASE WHEN e.drift IS NOT NULL THEN e.drift ->> 'last_applied'
                    ELSE (SELECT command FROM last_successful_apply(w.id)) END AS last_applied) a
    -- With OR instead of CASE, a cached plan expects a few workspaces, and looks up each of thousands by index.
    WHERE CASE WHEN $1::uuid IS NULL THEN true ELSE w.business_unit_id = $1 END
      AND CASE WHEN $2::uuid[] IS NULL THEN true ELSE w.id = ANY ($2) END
)
