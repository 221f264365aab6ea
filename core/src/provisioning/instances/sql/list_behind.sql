-- Continues the WITH clause that defines `upgradable` and `flying`.
open AS (
    SELECT * FROM unnest($1::text[], $2::integer[]) AS open (service, in_flight_max)
), behind AS (
    SELECT i.id, i.service,
           -- After a halt, the one that it was for: if the version is still bad, nobody else finds out.
           row_number() OVER (
               PARTITION BY i.service ORDER BY (i.installed_digest IS NULL) DESC, (u.slug = $3) DESC, i.id
           ) AS place
    FROM open
    JOIN upgradable i ON i.service = open.service
    JOIN business_units u ON u.id = i.business_unit_id
    WHERE u.frozen_at IS NULL AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)
)
SELECT behind.id, behind.service
FROM behind
JOIN open ON open.service = behind.service
LEFT JOIN flying ON flying.service = behind.service
-- While one is tried again nobody knows whether the version is any good.
WHERE behind.place <= open.in_flight_max - coalesce(flying.flying, 0) AND NOT coalesce(flying.is_in_doubt, false)
ORDER BY behind.service, behind.place
