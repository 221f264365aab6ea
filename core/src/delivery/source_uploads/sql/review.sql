-- Expires upload $1 unless it is still needed, and schedules the next review in $3 seconds. $2 is the retention in seconds.
-- A destroy, a drift check or a drift repair can use any upload that was applied since the last complete apply.
UPDATE source_uploads u
SET is_staged = false, check_at = plumbline_now() + make_interval(secs => $3),
    status = CASE
        WHEN u.status = 'refused' THEN u.status
        WHEN u.status <> 'uploaded' OR NOT EXISTS (SELECT 1 FROM workspaces w WHERE w.id = u.workspace_id) THEN 'expired'
        WHEN u.created_at > plumbline_now() - make_interval(secs => $2) OR EXISTS (
            SELECT 1 FROM runs r
            WHERE r.upload_id = u.id AND (
                r.completed_at IS NULL OR r.completed_at > plumbline_now() - make_interval(secs => $2)
                OR (has_applied(r) AND NOT EXISTS (
                    SELECT 1 FROM deployment_of(r.workspace_id) d WHERE d.completed_at > r.completed_at)))
        ) THEN u.status
        ELSE 'expired' END
WHERE u.id = $1
RETURNING u.status = 'uploaded'
