-- $1 seconds since the policy's last task ended, $2 rows
SELECT p.business_unit_id, p.id, v.version
FROM policies p
-- An older version than the one in use can never come into use.
JOIN policy_versions v ON v.policy_id = p.id AND v.version > coalesce(p.version_in_use, 0)
WHERE p.deleted_at IS NULL AND p.version_in_use IS DISTINCT FROM p.version AND v.check_status = 'waiting'
  AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = p.id)
  AND NOT EXISTS (
      SELECT 1 FROM finished_tasks f
      WHERE f.subject_id = p.id AND f.finished_at > (SELECT plumbline_now()) - make_interval(secs => $1))
ORDER BY p.id, v.version
LIMIT $2
