-- The scopes of unit $1, or of all active units. An attempt that failed or was killed leaves its error on the task.
SELECT s.id, s.business_unit_id, s.source, s.account_id, s.region, s.is_keyless, s.interval_seconds, s.attempted_at,
       s.scanned_at, s.published_count,
       s.requested_at IS NOT NULL OR (s.is_open AND t.id IS NOT NULL) AS is_scanning,
       s.is_open AND t.id IS NULL AS is_abandoned,
       coalesce(CASE WHEN s.is_open THEN t.last_error END, s.error) AS error,
       extract(epoch FROM (SELECT plumbline_now()) - coalesce(s.scanned_at, s.created_at))::bigint AS age_seconds
FROM inventory_scopes s
JOIN business_units u ON u.id = s.business_unit_id
LEFT JOIN LATERAL (SELECT id, last_error FROM tasks WHERE subject_id = s.id ORDER BY id DESC LIMIT 1) t ON true
WHERE s.business_unit_id = $1 OR ($1::uuid IS NULL AND u.archived_at IS NULL)
ORDER BY s.account_id, s.region, s.id
