-- The workspaces of unit $1 that follow a change of outputs. $2 are the apply runs of pull request $4, and $3 its workspaces that
-- have yet to apply such a change. One statement, so that it sees either a dependency check or the runs that the check queues.
WITH checking AS (
    SELECT t.subject_id FROM tasks t
    WHERE t.business_unit_id = $1 AND t.kind = 'dependency_check' AND t.payload ->> 'changes_outputs' = 'true'
      AND ((t.payload ->> 'run_id')::uuid = ANY ($2::uuid[]) OR ARRAY(SELECT causes_of((t.payload ->> 'run_id')::uuid)) && $2)
)
SELECT w.id, w.name, due.is_queued, caused.run_id
FROM workspaces w
CROSS JOIN LATERAL (
    SELECT w.depends_on && ARRAY(SELECT subject_id FROM checking) AS is_queued, w.depends_on && $3::uuid[] AS is_expected
) due
LEFT JOIN last_listed_runs() caused ON caused.pull_request_id = $4 AND caused.workspace_id = w.id AND caused.role = 'dependent'
WHERE w.business_unit_id = $1 AND w.depends_on <> '{}' AND w.webhook_enabled AND length(w.fingerprint) > 0
  AND (due.is_queued OR due.is_expected OR caused.run_id IS NOT NULL)
ORDER BY w.name, w.id
