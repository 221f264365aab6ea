-- Objects of runs that ended at least $2 seconds ago, or whose workspace was deleted. $1 lists artifact kinds; `log` selects
-- the logs. An upload that was never committed may still be in transit, so it is given a day.
WITH candidates AS (
    SELECT id, key, committed_at, created_at FROM blobs
    WHERE key LIKE 'runs/%' AND key NOT LIKE 'runs/%/logs/%' AND split_part(key, '/', 5) = ANY ($1)
      AND created_at <= (SELECT plumbline_now()) - make_interval(secs => $2)
    UNION ALL
    SELECT id, key, committed_at, created_at FROM blobs
    WHERE key LIKE 'runs/%/logs/%' AND 'log' = ANY ($1)
      AND created_at <= (SELECT plumbline_now()) - make_interval(secs => $2)
)
SELECT b.id, b.key, r.id AS run_id
FROM candidates b LEFT JOIN runs r ON r.id = split_part(b.key, '/', 3)::uuid
WHERE (r.id IS NULL OR r.completed_at <= (SELECT plumbline_now()) - make_interval(secs => $2))
  AND (b.committed_at IS NOT NULL OR b.created_at <= (SELECT plumbline_now()) - interval '1 day')
LIMIT $3
