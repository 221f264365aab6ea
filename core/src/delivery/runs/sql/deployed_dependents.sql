-- The deployed workspaces that depend on workspace $1. What is deployed comes from the last whole apply and the runs after it.
SELECT w.id, w.name, w.environment
FROM workspaces own
JOIN workspaces w ON w.business_unit_id = own.business_unit_id AND w.id <> own.id
LEFT JOIN LATERAL deployment_of(w.id) d ON true
WHERE own.id = $1 AND (
    (SELECT true FROM runs r
     WHERE r.workspace_id = w.id AND has_applied(r) AND r.completed_at >= coalesce(d.completed_at, '-infinity')
       AND r.command = 'apply' AND NOT r.options ?| '{refresh_only,invoke}'
       AND (own.id = ANY (w.depends_on) OR (SELECT true FROM shared_reads s WHERE s.run_id = r.id AND s.workspace_id = own.id))
     LIMIT 1)
    -- A state can be migrated or pushed without a run. The resources of an encrypted one cannot be counted.
    OR (d.id IS NULL AND own.id = ANY (w.depends_on) AND (
        SELECT t.head_version_id IS NOT NULL AND t.head_resource_count IS DISTINCT FROM 0 FROM tfstates t WHERE t.workspace_id = w.id)))
ORDER BY w.name, w.environment, w.id
