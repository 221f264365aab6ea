-- The list of pull request $1 without its plans, oldest first.
SELECT e.run_id, e.workspace_id, e.role, w.name, w.environment,
    e.run_id IN (SELECT awaited_runs($1)) AS is_awaited,
    (e.run_id, e.role) IN (SELECT run_id, role FROM last_listed_runs() WHERE pull_request_id = $1) AS is_last,
    (w.push_run_id = r.id AND w.webhook_enabled AND length(w.fingerprint) > 0) IS TRUE AS is_tip,
    (w.repository_id = p.repository_id AND r.trigger_source IN ('push', 'dependency', 'pull_request')) IS TRUE AS is_local,
    (SELECT max(other.number) FROM pull_request_runs o JOIN pull_requests other ON other.id = o.pull_request_id
     WHERE o.workspace_id = e.workspace_id AND o.run_id = e.run_id AND o.role IN ('apply', 'merge', 'revert')
       AND other.id <> p.id AND other.repository_id = p.repository_id) AS owner
FROM pull_requests p
JOIN pull_request_runs e ON e.pull_request_id = p.id
JOIN runs r ON r.id = e.run_id
JOIN workspaces w ON w.id = e.workspace_id
WHERE p.id = $1 AND e.role <> 'plan'
ORDER BY e.run_id, e.role DESC
