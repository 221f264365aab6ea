-- Follows `workspaces.sql` as `listed`. A failed plan is reported as failed, and a destroy preview was never meant to be applied.
SELECT p.id AS pull_request_id, listed.workspace_id, newest.id AS plan_run_id, later.id AS later_run_id,
    coalesce(later.status <> 'applied', false) AS is_pending,
    CASE WHEN l.compared_run_id = later.id THEN l.omission END AS omission,
    ARRAY(SELECT x.id FROM runs x
          WHERE x.workspace_id = listed.workspace_id AND x.id <= later.id AND l.compared_run_id IS DISTINCT FROM later.id
            AND x.has_changes AND (x.id = later.id OR x.completed_at > newest.started_at AND has_applied(x))) AS applies
FROM listed
JOIN pull_request_workspaces l USING (pull_request_id, workspace_id)
JOIN pull_requests p ON p.id = listed.pull_request_id AND p.is_landed
JOIN runs plan ON plan.id = listed.plan_run_id AND plan.has_changes AND NOT plan.plans_destroy
LEFT JOIN runs r ON r.id = listed.apply_run_id
-- A later change may have taken this one back.
LEFT JOIN runs later ON later.id = r.id AND r.status IN ('awaiting_approval', 'applying', 'applied') AND EXISTS (
    SELECT 1 FROM pull_request_runs e
    WHERE e.pull_request_id = p.id AND e.workspace_id = r.workspace_id AND e.run_id = r.id AND e.role = 'later')
-- The merge's run planned from a newer state than the pull request, if it planned at all.
CROSS JOIN LATERAL (
    SELECT x.id, x.started_at FROM runs x
    WHERE x.has_changes AND x.id = ANY (plan.id || ARRAY(
        SELECT e.run_id FROM pull_request_runs e
        WHERE e.pull_request_id = p.id AND e.workspace_id = listed.workspace_id AND e.role = 'merge'))
    ORDER BY x.id DESC LIMIT 1) newest
WHERE NOT listed.is_removed AND plan.status_reason IS DISTINCT FROM 'error'
  AND (r.id IS NULL OR r.pull_request_id = p.id AND r.status_reason = 'superseded' OR later.id IS NOT NULL)
  AND NOT EXISTS (
      SELECT 1 FROM runs early
      WHERE early.pull_request_id = p.id AND early.workspace_id = listed.workspace_id AND early.id > plan.id
        AND early.status = 'applied')
ORDER BY listed.name, listed.workspace_id
