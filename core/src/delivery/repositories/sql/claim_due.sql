-- Every minute for a repository with a workspace that runs from Git, or every ten minutes while its webhook works. Any other
-- every ten minutes, for the status of its workspaces. The periods are a little short so that jitter does not skip a sweep.
UPDATE repositories SET polled_at = plumbline_now()
WHERE id IN (
    SELECT r.id
    FROM repositories r
    JOIN business_units u ON u.id = r.business_unit_id AND u.archived_at IS NULL
    CROSS JOIN LATERAL (SELECT bool_or(w.webhook_enabled) AS is_opted_in FROM workspaces w WHERE w.repository_id = r.id) used
    WHERE CASE
        WHEN used.is_opted_in IS NULL THEN false
        WHEN NOT used.is_opted_in THEN coalesce(r.polled_at, r.created_at) < plumbline_now() - interval '590 seconds'
        WHEN r.polled_at IS NULL THEN true
        WHEN has_working_webhook(r.id) THEN r.polled_at < plumbline_now() - interval '590 seconds'
        ELSE r.polled_at < plumbline_now() - interval '50 seconds' END
    ORDER BY r.polled_at NULLS FIRST
    LIMIT $1
    FOR NO KEY UPDATE OF r SKIP LOCKED)
RETURNING business_unit_id, id
