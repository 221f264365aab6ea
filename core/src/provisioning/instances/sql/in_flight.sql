-- The upgrades that each rollout has in progress. An upgrade is over after its health check.
-- Up to 10 plans can await a user without taking a place; more would flood the approvers.
SELECT i.service, count(DISTINCT i.id) - least(count(waiting.id), 10) AS flying,
    bool_or(t.last_error IS NOT NULL AND (waiting.id IS NULL OR i.previous_digest IS NULL)) AS is_in_doubt
FROM tasks t JOIN instances i ON i.id = t.subject_id JOIN business_units u ON u.id = i.business_unit_id
LEFT JOIN ordered_runs o ON o.instance_id = i.id AND o.task_id = t.id AND o.is_announced
LEFT JOIN runs waiting ON waiting.id = o.run_id AND waiting.status = 'awaiting_approval'
-- A tenant's resize or retry must not keep the fleet waiting.
WHERE t.kind IN ('instance_upgrade', 'instance_verify') AND NOT t.payload ?| ARRAY['resize', 'retry', 'revert', 'refresh', 'deliver']
  -- Nor must an upgrade that a tenant's freeze holds.
  AND (u.frozen_at IS NULL OR t.status = 'running' OR t.kind = 'instance_verify')
GROUP BY i.service
