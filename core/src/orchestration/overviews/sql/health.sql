-- The evidence for the health of the CTE `wanted`: workspaces, each with its stored `health` or NULL.
SELECT w.id, w.unaccepted_run_id, w.blocked_reason, w.blocked_run_id, w.path_status = 'orphaned' AS is_directory_missing, x.*
FROM wanted w
CROSS JOIN jsonb_to_record(coalesce(w.health, (SELECT to_jsonb(l) FROM live_health l WHERE l.id = w.id))) AS x (
    failed_apply_id uuid, failed_apply_error text, failed_after_apply uuid, latest_id uuid, latest_error text,
    has_latest_failed boolean, failed_gate_id uuid, failed_gate_error text, has_accepted_findings boolean, gate_results jsonb,
    has_failed_unadopted boolean, checked_id uuid, failed_check jsonb, lacks_declared_state boolean, is_unadopted boolean)
