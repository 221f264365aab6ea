-- A CTE: the newest run of each workspace.
live_last_run AS NOT MATERIALIZED (
SELECT w.id, r.id AS run_id, r.command, r.status, r.status_reason, r.has_changes
FROM workspaces w
LEFT JOIN LATERAL (SELECT id, command, status, status_reason, has_changes FROM runs
                   WHERE workspace_id = w.id AND trigger_source <> 'rehearsal' ORDER BY id DESC LIMIT 1) r ON true
)
