-- The lowest and the highest ID of the runs that were created from $2 and before $3, in unit $1 or in all units.
-- IDs follow the functions' clocks and `created_at` the database's, so their orders can differ, by less than an hour.
SELECT min(edge.id::text COLLATE "C")::uuid, max(edge.id::text COLLATE "C")::uuid
FROM business_units u
CROSS JOIN LATERAL (
    SELECT min(created_at) AS first_at, max(created_at) AS last_at FROM runs
    WHERE business_unit_id = u.id AND created_at >= coalesce($2, '-infinity') AND created_at < coalesce($3, 'infinity')) period
CROSS JOIN LATERAL (
    SELECT id FROM runs
    WHERE $2 IS NOT NULL AND business_unit_id = u.id AND created_at BETWEEN first_at AND first_at + interval '1 hour'
    UNION ALL
    SELECT id FROM runs
    WHERE $3 IS NOT NULL AND business_unit_id = u.id AND created_at BETWEEN last_at - interval '1 hour' AND last_at
    OFFSET 0) edge
WHERE $1::uuid IS NULL OR u.id = $1
