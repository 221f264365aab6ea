-- For each held run of the workspaces $1, the first upstream workspace that has not applied its latest change, if there is one.
-- A destroy instead waits for the dependents that its pull request may destroy. $2 is the dependency check that is asking, if one is.
-- The run $3 is examined although it is not held.
WITH RECURSIVE held AS (
    SELECT id, workspace_id, pull_request_id, command = 'destroy' AS is_destroy
    FROM runs WHERE workspace_id = ANY ($1) AND waiting AND hold_reason IS NOT NULL
    UNION ALL
    SELECT id, workspace_id, pull_request_id, false FROM runs WHERE id = $3::uuid
), upstream (run_id, workspace_id) AS (
    SELECT held.id, unnest(w.depends_on) FROM held JOIN workspaces w ON w.id = held.workspace_id
    UNION
    SELECT upstream.run_id, unnest(w.depends_on) FROM upstream JOIN workspaces w ON w.id = upstream.workspace_id
)
SELECT held.id, held.is_destroy, blocker.name, blocker.status, blocker.run_id
FROM held
LEFT JOIN LATERAL (
    SELECT w.name, latest.status, latest.id AS run_id
    FROM upstream
    JOIN workspaces w ON w.id = upstream.workspace_id
    -- Before a merge, the upstream workspace's latest change is the one in the same pull request.
    LEFT JOIN pull_request_workspaces l ON l.pull_request_id = held.pull_request_id AND l.workspace_id = w.id
    JOIN runs latest ON latest.id = coalesce(l.apply_run_id, w.push_run_id) AND latest.command = 'apply'
    WHERE upstream.run_id = held.id AND (
        -- A later run, such as a repeat of a failed one, can make up for it.
        NOT EXISTS (SELECT 1 FROM runs change JOIN runs r ON includes_change(r, change) WHERE change.id = latest.id)
            -- So can an apply of the branch that the workspace tracks now, if that is another one.
            AND NOT (latest.branch <> w.repo_ref AND EXISTS (
                SELECT 1 FROM deployment_of(w.id) d WHERE d.id > latest.id AND d.command = 'apply' AND d.branch = w.repo_ref))
            -- An excluded Terragrunt unit has nothing to apply.
            AND (SELECT true FROM run_steps s
                 WHERE s.run_id = latest.id AND s.notices @> '{"notices": [{"code": "unit_excluded"}]}' LIMIT 1) IS NULL
        -- Its check may yet start a run in a workspace between the two.
        OR EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = w.id AND t.kind = 'dependency_check' AND t.id IS DISTINCT FROM $2))
    ORDER BY latest.status IN ('failed', 'cancelled') DESC, w.name
    LIMIT 1
) blocker ON true
WHERE NOT held.is_destroy
UNION ALL
SELECT held.id, held.is_destroy, blocker.name, blocker.status, blocker.run_id
FROM held
LEFT JOIN LATERAL (
    SELECT w.name, latest.status, latest.id AS run_id
    FROM pull_request_workspaces own
    JOIN pull_request_workspaces l USING (pull_request_id)
    JOIN workspaces w ON w.id = l.workspace_id AND held.workspace_id = ANY (w.depends_on)
    LEFT JOIN runs latest ON latest.id = l.apply_run_id AND latest.command = 'destroy'
    JOIN pull_request_proposals p ON p.pull_request_id = l.pull_request_id AND p.workspace_id = w.id AND NOT p.is_settled
    WHERE own.workspace_id = held.workspace_id AND own.apply_run_id = held.id
      -- Before the merge, a user has selected what to apply.
      AND (latest.status <> 'applied' OR (held.pull_request_id IS NULL AND p.kind = 'removed' AND p.choice IS NULL))
    ORDER BY w.name
    LIMIT 1
) blocker ON true
WHERE held.is_destroy
