-- Continues `with_listed!`. One row per version and workspace: $6 versions at most, which share $7 rows equally.
, used AS (
    SELECT d.kind, d.source, d.version, l.id, l.name, l.environment, l.run_id, l.planned_at,
           dense_rank() OVER (ORDER BY d.kind, d.source, d.version) AS item,
           count(*) OVER (PARTITION BY d.kind, d.source, d.version) AS workspace_count,
           row_number() OVER (PARTITION BY d.kind, d.source, d.version ORDER BY l.name, l.id) AS place
    FROM listed l CROSS JOIN LATERAL jsonb_to_recordset(l.module_usage) AS d (kind text, source text, version text)
    WHERE ($3::text IS NULL OR strpos(lower(d.source), lower($3)) > 0)
      AND ($4::text IS NULL OR ltrim(d.version, 'v') = ltrim($4, 'v'))
      AND ($5::text IS NULL OR d.kind = $5)
)
SELECT used.*, total.items
FROM used CROSS JOIN (SELECT max(item) AS items FROM used) total
WHERE item <= $6::bigint AND place <= $7::bigint / least(total.items, $6::bigint)
ORDER BY item, place
