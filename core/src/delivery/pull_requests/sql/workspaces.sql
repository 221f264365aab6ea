SELECT l.pull_request_id, l.workspace_id, w.name, w.environment, w.apply_mode, l.plan_run_id, l.is_removed,
       coalesce(merged.id, l.apply_run_id) AS apply_run_id,
       p.status = 'open' AND w.depends_on <> '{}' AND EXISTS (
           WITH RECURSIVE upstream (id) AS (
               SELECT unnest(w.depends_on) UNION SELECT unnest(u.depends_on) FROM upstream JOIN workspaces u USING (id))
           SELECT 1 FROM upstream JOIN pull_request_workspaces o ON o.workspace_id = upstream.id AND o.pull_request_id = p.id
           WHERE o.is_affected AND NOT EXISTS (SELECT 1 FROM runs r WHERE r.id = o.apply_run_id AND r.status = 'applied')
       ) AS is_provisional,
       w.held_by_pull_request_id IS NOT DISTINCT FROM p.id AS is_held
FROM pull_request_workspaces l
JOIN pull_requests p ON p.id = l.pull_request_id
JOIN workspaces w ON w.id = l.workspace_id
-- The result of a merge is that of its own run. A later change's run counts only if it has superseded that run,
-- and the head was not applied before the merge.
LEFT JOIN LATERAL (
    SELECT CASE WHEN r.status_reason = 'superseded' THEN coalesce((
        SELECT early.id FROM runs early
        WHERE early.pull_request_id = p.id AND early.workspace_id = w.id AND early.commit_sha = p.head_sha AND early.status = 'applied'
          AND NOT EXISTS (SELECT 1 FROM runs x WHERE x.workspace_id = w.id AND x.id > early.id AND x.id < r.id AND has_applied(x))
        LIMIT 1), (
        SELECT last.run_id FROM last_listed_runs() last
        WHERE last.pull_request_id = p.id AND last.workspace_id = w.id AND last.role <> 'dependent' LIMIT 1)) ELSE r.id END AS id
    FROM pull_request_runs e JOIN runs r ON r.id = e.run_id
    WHERE e.pull_request_id = p.id AND e.workspace_id = w.id AND e.role = 'merge'
    ORDER BY e.run_id DESC LIMIT 1
) merged ON true
WHERE l.pull_request_id = ANY ($1) AND l.is_affected
