-- For each kind in $1, at most $3 objects of runs that ended at least $2 days ago. `log` selects the logs. A self-test has no
-- run. An upload that was never committed may still be in transit, so it is given a day.
-- The clock is read apart, because a volatile function would keep `ended` from being inlined.
cutoff AS (
    SELECT plumbline_now() - make_interval(days => $2) AS ended_at, plumbline_now() - interval '1 day' AS uploaded_at
), ended AS NOT MATERIALIZED (
    SELECT b.id, b.key, coalesce(b.stored_bytes, b.size_bytes) AS size_bytes, b.created_at FROM blobs b
    WHERE b.created_at <= (SELECT ended_at FROM cutoff)
      AND (b.committed_at IS NOT NULL OR b.created_at <= (SELECT uploaded_at FROM cutoff))
      -- Compression discards its own copies, and may still be writing this one.
      AND b.discard_at IS NULL
      AND CASE WHEN b.key LIKE 'runs/%' THEN (
              SELECT coalesce(r.completed_at <= (SELECT ended_at FROM cutoff), false)
              FROM runs r WHERE r.id = split_part(b.key, '/', 3)::uuid) END IS NOT FALSE
), expired AS (
    -- The order and the hidden limit keep Postgres on the indexes.
    SELECT found.* FROM unnest($1::text[]) AS wanted (kind) CROSS JOIN LATERAL (
        SELECT * FROM ended WHERE key LIKE 'runs/%' AND key NOT LIKE 'runs/%/logs/%' AND split_part(key, '/', 5) = wanted.kind
        ORDER BY created_at LIMIT (SELECT $3::bigint)) found
    UNION ALL
    (SELECT * FROM ended WHERE key LIKE 'runs/%/logs/%' AND 'log' = ANY ($1) ORDER BY created_at LIMIT (SELECT $3::bigint))
)
