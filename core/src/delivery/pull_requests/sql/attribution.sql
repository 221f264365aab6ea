-- The users and the other pull requests behind each of the runs $2, for the comment of pull request $1.
SELECT r.id, jsonb_build_object(
    'approvers', ARRAY(
        SELECT jsonb_build_array(voter.id, i.login, u.display_name)
        FROM (SELECT user_id FROM run_approvals WHERE run_id = r.id UNION SELECT r.approved_by) AS voter (id)
        LEFT JOIN users u ON u.id = voter.id
        LEFT JOIN forge_identities i ON i.business_unit_id = r.business_unit_id AND i.user_id = voter.id
            AND split_part(i.account, '/', 1) = split_part(own.author_account, '/', 1)
        WHERE voter.id IS NOT NULL ORDER BY i.login, voter.id),
    'is_auto_applied', r.automatic_approval IS NOT NULL,
    'replaces', (SELECT jsonb_build_array(old.id, old.error) FROM runs old WHERE old.id = r.replaced_run_id AND old.error IS NOT NULL),
    'contains', ARRAY(
        SELECT jsonb_build_array(p.number, bool_or(change.status_reason = 'rejected') IS TRUE)
        FROM pull_request_runs e JOIN runs change ON change.id = e.run_id JOIN pull_requests p ON p.id = e.pull_request_id
        WHERE e.workspace_id = r.workspace_id AND e.role = 'merge' AND change.command = 'apply' AND change.branch = r.branch
          AND p.id <> own.id AND p.repository_id = own.repository_id
          -- Until the merge's run has a plan, that of the pull request tells whether there is a change.
          AND coalesce(change.has_changes, (
              SELECT plan.has_changes FROM pull_request_workspaces l JOIN runs plan ON plan.id = l.plan_run_id
              WHERE l.pull_request_id = p.id AND l.workspace_id = r.workspace_id), true)
          AND e.run_id <= r.id AND e.run_id > coalesce((
              SELECT s.id FROM runs s
              WHERE s.workspace_id = r.workspace_id AND is_whole_apply(s) AND s.branch = r.branch
                -- An apply run plans alone, but the transaction that starts it can begin before the previous run has ended.
                AND s.id <> r.id AND s.completed_at <= CASE r.command WHEN 'plan' THEN r.started_at ELSE r.planned_at END
                AND s.is_commit_pinned IS NOT TRUE AND s.trigger_source <> 'drift_repair'
              ORDER BY s.completed_at DESC LIMIT 1), '00000000-0000-0000-0000-000000000000')
          AND NOT EXISTS (
              SELECT 1 FROM pull_request_workspaces l
              WHERE l.pull_request_id = p.id AND l.compared_run_id = r.id AND l.omission ->> 'of' = 'all')
          AND NOT EXISTS (
              SELECT 1 FROM runs early
              WHERE early.pull_request_id = p.id AND early.workspace_id = r.workspace_id AND early.status = 'applied'
                AND early.commit_sha = p.head_sha)
        GROUP BY p.number ORDER BY p.number),
    'between', ARRAY(
        SELECT DISTINCT p.number FROM runs approved
        JOIN runs x ON x.workspace_id = r.workspace_id AND x.apply_begun_at IS NOT NULL
            AND x.completed_at BETWEEN approved.started_at AND r.planned_at
        JOIN pull_request_runs e ON e.workspace_id = r.workspace_id AND e.run_id = x.id AND e.role IN ('apply', 'merge', 'later')
        JOIN pull_requests p ON p.id = e.pull_request_id AND p.id <> own.id AND p.repository_id = own.repository_id
        WHERE approved.id = (r.carry_over ->> 'from_run_id')::uuid ORDER BY p.number),
    'undoes', (
        SELECT p.number FROM deployment_deviation(r.workspace_id, r.planned_at) d JOIN runs x ON x.id = d.run_id
        JOIN pull_requests p ON p.id = x.pull_request_id AND p.repository_id = own.repository_id))
FROM runs r, pull_requests own
WHERE r.id = ANY ($2) AND own.id = $1
