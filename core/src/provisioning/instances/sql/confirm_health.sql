WITH observed AS (
    SELECT i.id, unready.reason, (i.health = 'down') <> (unready.reason IS NOT NULL) AS is_changed
    FROM instances i
    LEFT JOIN unnest($3::text[], $4::text[]) AS unready (name, reason) ON unready.name = i.namespace || '/' || i.release_name
    -- The scan says nothing about an instance that changed after it began. Pods restart while a task works on them.
    WHERE i.cluster_id = $1 AND i.status = 'ready' AND greatest(i.status_changed_at, i.health_checked_at) < $2
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)
    FOR NO KEY UPDATE OF i SKIP LOCKED
), confirmed AS (
    UPDATE instances i
    SET health = CASE WHEN observed.reason IS NULL THEN 'healthy' ELSE 'down' END, health_reason = observed.reason,
        health_checked_at = $2
    FROM observed WHERE i.id = observed.id AND NOT observed.is_changed
)
SELECT id, reason FROM observed WHERE is_changed ORDER BY id LIMIT $5
