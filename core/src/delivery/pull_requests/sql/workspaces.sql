SELECT l.pull_request_id, l.workspace_id, w.name, w.environment, w.apply_mode, l.plan_run_id, l.is_removed,
       coalesce(retry.id, l.apply_run_id) AS apply_run_id,
       coalesce(p.status = 'open' AND plan.status = 'planned' AND l.apply_run_id IS NULL AND (
           w.fingerprint <> coalesce(l.base_fingerprint, '')
           OR ((s.head_lineage, s.head_serial) IS DISTINCT FROM (plan.base_lineage, plan.base_serial)
               -- A plan can be ahead of the copy of an external state.
               AND (w.state_mode = 'managed' OR s.head_version_id IS DISTINCT FROM plan.base_state_version_id))
           -- A revert changes the infrastructure before it writes the state.
           OR (l.released_at IS NOT NULL AND EXISTS (
               SELECT 1 FROM runs r WHERE r.workspace_id = w.id AND r.status = 'applying'))), false) AS is_outdated,
       p.status = 'open' AND w.depends_on <> '{}' AND EXISTS (
           WITH RECURSIVE upstream (id) AS (
               SELECT unnest(w.depends_on) UNION SELECT unnest(u.depends_on) FROM upstream JOIN workspaces u USING (id))
           SELECT 1 FROM upstream JOIN pull_request_workspaces o ON o.workspace_id = upstream.id AND o.pull_request_id = p.id
           WHERE o.is_affected
       ) AS is_provisional,
       w.held_by_pull_request_id IS NOT DISTINCT FROM p.id AS is_held
FROM pull_request_workspaces l
JOIN pull_requests p ON p.id = l.pull_request_id
JOIN workspaces w ON w.id = l.workspace_id
LEFT JOIN runs plan ON plan.id = l.plan_run_id
LEFT JOIN tfstates s ON s.workspace_id = w.id
-- The first run with which a user applied the merged change after its own run did not succeed.
LEFT JOIN LATERAL (
    SELECT r.id FROM runs old JOIN runs r ON includes_change(r, old)
    WHERE p.is_landed AND old.id = l.apply_run_id AND old.status IN ('failed', 'cancelled')
      AND r.trigger_source NOT IN ('push', 'pull_request', 'dependency')
    ORDER BY r.id LIMIT 1
) retry ON true
WHERE l.pull_request_id = ANY ($1) AND l.is_affected
ORDER BY w.name, w.environment, w.id
