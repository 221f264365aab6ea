-- Those of the ended runs $1 whose details something still needs. It follows the definition of `live_health`.
SELECT r.id
FROM unnest((SELECT $1::uuid[])) AS wanted (id)
CROSS JOIN LATERAL (SELECT * FROM runs WHERE id = wanted.id OFFSET 0) r
JOIN workspaces w ON w.id = r.workspace_id
WHERE r.id IN (w.active_run_id, w.blocked_run_id, w.unaccepted_run_id, w.push_run_id)
   OR r.id = (SELECT d.run_id FROM drift_reports d WHERE d.workspace_id = w.id)
   OR (SELECT r.id IN (h.latest_id, h.failed_gate_id, h.checked_id, h.failed_apply_id) FROM live_health h WHERE h.id = w.id)
   OR (SELECT true FROM executors x WHERE x.subject_id = r.id AND x.status <> 'stopped' LIMIT 1)
   -- What is deployed: the last whole apply, the last one that did any work, and one that deviates from the tracked branch.
   OR (r.apply_begun_at IS NOT NULL OR r.status = 'applied') AND r.id IN (
       (SELECT d.id FROM deployment_of(w.id) d),
       (SELECT x.id FROM runs x WHERE x.workspace_id = w.id AND x.apply_begun_at IS NOT NULL ORDER BY x.completed_at DESC LIMIT 1),
       (SELECT d.run_id FROM deployment_deviation(w.id, 'infinity') d))
   -- The newest scan of the tracked branch, from which a baseline is taken.
   OR r.gate_results @? $2::text::jsonpath AND r.id = (
       SELECT x.id FROM runs x
       WHERE x.workspace_id = w.id AND x.id >= r.id AND x.command <> 'drift' AND x.branch = w.repo_ref
         AND x.pull_request_id IS NULL AND x.gate_results @? $2::text::jsonpath
       ORDER BY x.id DESC LIMIT 1)
   -- The runs that a pull request shows, while it is open, holds the workspace, or has an apply ahead.
   OR r.command <> 'drift' AND (
       SELECT true FROM pull_request_workspaces l JOIN pull_requests p ON p.id = l.pull_request_id
       WHERE l.workspace_id = w.id AND r.id IN (l.plan_run_id, l.apply_run_id)
         AND (p.status = 'open' OR p.id = w.held_by_pull_request_id OR p.status = 'merged' AND NOT p.is_landed
              OR (SELECT true FROM pull_request_workspaces other JOIN runs x ON x.id = other.apply_run_id
                  WHERE other.pull_request_id = p.id AND x.completed_at IS NULL LIMIT 1))
       LIMIT 1)
