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
    WHERE command <> '' AND ($4::text IS NULL OR command = $4) AND coalesce(trigger_source = $9::text, trigger_source <> 'rehearsal')),
-- Whether to read each workspace's own index ranges from the start.
ranges AS (SELECT ($15::uuid[] IS NOT NULL OR cardinality($6::uuid[]) * count(*) <= 200) IS TRUE AS are_few FROM kinds),
wanted AS NOT MATERIALIZED (
    SELECT * FROM runs
    -- The subquery and `IS TRUE` keep Postgres from reading a whole period through another index.
    -- Runs below the ID $8 pass here and are dropped later, because only the limit ends a scan.
    WHERE ($5::uuid IS NULL OR id < (SELECT $5)) AND ($10::uuid IS NULL OR triggered_by = $10)
      AND (($12::timestamptz IS NULL OR created_at >= $12 OR id < $8::uuid) AND ($13::timestamptz IS NULL OR created_at < $13)) IS TRUE),
-- `IS TRUE` makes this one scan for each kind, instead of one lookup for each workspace.
having_kind AS NOT MATERIALIZED (SELECT * FROM workspace_run_kinds WHERE (workspace_id = ANY ($6)) IS TRUE),
scanned AS MATERIALIZED (
    SELECT * FROM kinds k WHERE NOT (SELECT are_few FROM ranges) AND ($6 IS NULL OR EXISTS (
        SELECT FROM having_kind WHERE (status, command, trigger_source) = (k.status, k.command, k.trigger_source) OFFSET 0))),
-- BETWEEN keeps the trigger in the sort order, so that Postgres cannot filter the primary key instead. It also lowers the
-- row estimate, so the limit is a subquery: otherwise Postgres would read and sort the whole range.
of_unit AS (
    SELECT k.*, r.* FROM scanned k CROSS JOIN LATERAL (
        SELECT * FROM (
            SELECT id, $6::uuid[] IS NULL OR workspace_id = ANY ($6) AS is_match, row_number() OVER () = 10 * $7 + 100 AS is_last
            FROM (SELECT r.id, r.workspace_id FROM wanted r
                  WHERE r.business_unit_id = k.unit AND r.status = k.status AND r.command = k.command
                    AND r.trigger_source BETWEEN k.trigger_source AND k.trigger_source
                  ORDER BY r.trigger_source DESC, r.id DESC LIMIT (SELECT 10 * $7 + 100)) r) r
        WHERE is_match OR is_last LIMIT $7) r
    WHERE $8 IS NULL OR r.id >= $8),
-- The kinds whose scan stopped while older runs could still enter the page.
unfinished AS MATERIALIZED (
    SELECT * FROM of_unit k WHERE is_last AND (SELECT count(*) FROM of_unit WHERE is_match AND id >= k.id) < $7),
remaining AS MATERIALIZED (
    SELECT w.id AS workspace_id, k.status, k.command, k.trigger_source FROM kinds k JOIN workspaces w ON w.business_unit_id = k.unit
    WHERE (SELECT are_few FROM ranges) AND w.id = ANY (coalesce($15, $6)) AND ($6 IS NULL OR w.id = ANY ($6))
    UNION ALL
    SELECT w.workspace_id, k.status, k.command, k.trigger_source FROM unfinished k CROSS JOIN LATERAL (
        SELECT DISTINCT workspace_id FROM having_kind
        WHERE (status, command, trigger_source) = (k.status, k.command, k.trigger_source)) w
    JOIN workspaces owner ON owner.id = w.workspace_id AND owner.business_unit_id = k.unit)
SELECT id FROM of_unit WHERE is_match
UNION
SELECT r.id FROM remaining k CROSS JOIN LATERAL (
    SELECT r.id FROM wanted r
    WHERE r.workspace_id = k.workspace_id
      AND r.status = k.status AND r.command = k.command AND r.trigger_source BETWEEN k.trigger_source AND k.trigger_source
    ORDER BY r.trigger_source DESC, r.id DESC LIMIT (SELECT $7)) r
WHERE $8 IS NULL OR r.id >= $8
ORDER BY id DESC LIMIT $7
