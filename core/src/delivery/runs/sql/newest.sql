-- The IDs of the newest $7 runs that meet the conditions of store/search.rs, except the pull request and the text.
-- A kind is a combination of status, command and trigger. Each is one index range, however rare it is.
WITH RECURSIVE present AS (
    SELECT u.id AS unit, s.status, '' AS command, '' AS trigger_source
    FROM business_units u, unnest($3::text[]) s (status) WHERE $1::uuid IS NULL OR u.id = $1
    UNION ALL
    SELECT k.unit, k.status, next.* FROM present k CROSS JOIN LATERAL (
        SELECT r.command, r.trigger_source FROM runs r
        WHERE r.business_unit_id = k.unit AND r.status = k.status AND (r.command, r.trigger_source) > (k.command, k.trigger_source)
        ORDER BY r.command, r.trigger_source LIMIT 1) next),
kinds AS (
    SELECT * FROM present
    WHERE command <> '' AND ($4::text IS NULL OR command = $4) AND ($9::text IS NULL OR trigger_source = $9)),
wanted AS NOT MATERIALIZED (
    SELECT * FROM runs
    -- The subquery and `IS TRUE` keep Postgres from reading a whole period through another index.
    -- Runs below the ID $8 pass here and are dropped later, because only the limit ends a scan.
    WHERE ($5::uuid IS NULL OR id < (SELECT $5)) AND ($10::uuid IS NULL OR triggered_by = $10)
      AND (($12::timestamptz IS NULL OR created_at >= $12 OR id < $8::uuid) AND ($13::timestamptz IS NULL OR created_at < $13)) IS TRUE)
-- BETWEEN keeps the trigger in the sort order, so that Postgres cannot filter the primary key instead. It also lowers the
-- row estimate, so the limit is a subquery: otherwise Postgres would read and sort the whole range.
SELECT r.id FROM kinds k CROSS JOIN LATERAL (
    SELECT r.id FROM wanted r
    WHERE r.business_unit_id = k.unit AND ($6::uuid[] IS NULL OR (r.workspace_id = ANY ($6)) IS TRUE)
      AND r.status = k.status AND r.command = k.command AND r.trigger_source BETWEEN k.trigger_source AND k.trigger_source
    ORDER BY r.trigger_source DESC, r.id DESC LIMIT (SELECT $7)) r
WHERE $15::uuid[] IS NULL AND ($8 IS NULL OR r.id >= $8)
UNION ALL
SELECT r.id FROM kinds k JOIN workspaces w ON w.business_unit_id = k.unit AND w.id = ANY ($15) CROSS JOIN LATERAL (
    SELECT r.id FROM wanted r
    WHERE r.workspace_id = w.id
      AND r.status = k.status AND r.command = k.command AND r.trigger_source BETWEEN k.trigger_source AND k.trigger_source
    ORDER BY r.trigger_source DESC, r.id DESC LIMIT (SELECT $7)) r
WHERE $15 IS NOT NULL AND ($8 IS NULL OR r.id >= $8) AND ($6 IS NULL OR w.id = ANY ($6))
ORDER BY id DESC LIMIT $7
