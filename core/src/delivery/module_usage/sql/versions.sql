-- Continues `ranked` and `found`. One row per version and workspace: $6 versions at most, which share $7 rows equally.
-- Grouping comes first, because sorting every dependency of 10,000 workspaces takes seconds.
, used AS (
    SELECT kind, source, version, count(*) AS workspace_count, array_agg(place) AS places,
           row_number() OVER (ORDER BY kind, source, version) AS item, count(*) OVER () AS items
    FROM found GROUP BY kind, source, version
    ORDER BY item LIMIT $6::bigint
)
SELECT u.kind, u.source, u.version, u.workspace_count, u.item, u.items, l.id, l.name, l.environment, l.run_id, l.planned_at
FROM used u
CROSS JOIN LATERAL (SELECT place FROM unnest(u.places) AS place
                    ORDER BY place LIMIT $7::bigint / least(u.items, $6::bigint)) shown
JOIN ranked l ON l.place = shown.place
ORDER BY u.item, l.place
