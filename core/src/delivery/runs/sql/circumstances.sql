-- What the readiness of the plan of run $1 depends on.
SELECT r.gate_modes -> 'blocking_policies' AS blocking_policies, w.held_by_pull_request_id IS NOT NULL AS is_held,
    t.head_version_id, t.head_lineage, t.head_serial
FROM runs r JOIN workspaces w ON w.id = r.workspace_id LEFT JOIN tfstates t ON t.workspace_id = w.id WHERE r.id = $1
