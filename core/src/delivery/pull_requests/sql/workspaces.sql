SELECT l.pull_request_id, l.workspace_id, w.name, w.environment, w.apply_mode, l.plan_run_id, l.apply_run_id, l.is_removed,
       coalesce(p.status = 'open' AND plan.status = 'planned' AND l.apply_run_id IS NULL AND (
           w.fingerprint <> coalesce(l.base_fingerprint, '')
           OR (s.head_lineage, s.head_serial) IS DISTINCT FROM (plan.base_lineage, plan.base_serial)), false) AS is_outdated,
       p.status = 'open' AND w.depends_on <> '{}' AND EXISTS (
           WITH RECURSIVE upstream (id) AS (
               SELECT unnest(w.depends_on) UNION SELECT unnest(u.depends_on) FROM upstream JOIN workspaces u USING (id))
           SELECT 1 FROM upstream JOIN pull_request_workspaces o ON o.workspace_id = upstream.id AND o.pull_request_id = p.id
       ) AS is_provisional,
       w.held_by_pull_request_id IS NOT DISTINCT FROM p.id AS is_held
FROM pull_request_workspaces l
JOIN pull_requests p ON p.id = l.pull_request_id
JOIN workspaces w ON w.id = l.workspace_id
LEFT JOIN runs plan ON plan.id = l.plan_run_id
LEFT JOIN tfstates s ON s.workspace_id = w.id
WHERE l.pull_request_id = ANY ($1)
ORDER BY w.name, w.environment, w.id
