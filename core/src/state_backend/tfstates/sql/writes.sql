-- $1 workspace, $2 the newest version, $3 how many. Of the versions that one apply wrote, only the last is listed. A run
-- also stores the copy of an external state that it planned on, which is not its own change.
SELECT w.id, w.serial, w.created_at, w.is_rollback, w.run_id, w.has_run_failed, w.base_serial,
    (SELECT coalesce(nullif(display_name, ''), email) FROM users WHERE id = w.author_id) AS author_name,
    (SELECT coalesce(nullif(display_name, ''), email) FROM users WHERE id = w.approved_by) AS approver_name
FROM (
    SELECT v.id, v.serial, v.created_at, v.rolled_back_from IS NOT NULL AS is_rollback, r.id AS run_id, r.base_serial,
        coalesce(r.status IN ('failed', 'cancelled'), false) AS has_run_failed,
        coalesce(r.triggered_by, v.created_by) AS author_id, r.approved_by,
        lag(r.id) OVER (ORDER BY v.id DESC) AS newer_run_id
    FROM state_versions v LEFT JOIN runs r ON r.id = v.run_id AND r.apply_begun_at <= v.created_at
    WHERE v.workspace_id = $1 AND v.id <= $2 AND v.expired_at IS NULL
    -- No limit, but Postgres then plans for the first rows instead of joining and sorting every version.
    ORDER BY v.id DESC LIMIT (SELECT NULL::bigint)
) w
WHERE w.run_id IS NULL OR w.run_id IS DISTINCT FROM w.newer_run_id
ORDER BY w.id DESC LIMIT $3
