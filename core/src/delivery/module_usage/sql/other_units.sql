-- Counts other business units' workspaces per published version of the shared modules of $1. Every returned text, and every
-- text that a filter is compared with, is the owner's: a filter on reported sources would reveal other units' code.
WITH shared AS (
    SELECT m.id, lower(u.slug || '/' || m.name || '/' || m.provider) AS address,
           $2::text || '/' || u.slug || '/' || m.name || '/' || m.provider AS source
    FROM modules m JOIN business_units u ON u.id = m.business_unit_id
    WHERE m.business_unit_id = $1 AND m.shared AND ($5::text IS NULL OR $5 = 'module')
), used AS (
    SELECT w.id, w.business_unit_id, d.version, split_part(lower(d.source), '/', 1) AS host,
           substring(split_part(lower(d.source), '//', 1) FROM '/(.*)') AS address
    FROM workspaces w
    JOIN runs r ON r.id = w.module_usage_run_id
    CROSS JOIN LATERAL jsonb_to_recordset(r.module_usage) AS d (kind text, source text, version text)
    WHERE EXISTS (SELECT 1 FROM shared) AND w.business_unit_id <> $1 AND d.kind = 'module'
)
SELECT s.source, v.version, count(DISTINCT used.id) AS workspace_count
FROM shared s
JOIN used ON used.address = s.address
JOIN module_versions v ON v.module_id = s.id AND v.version = used.version
WHERE (used.host IN ($2, 'localterraform.com')
       OR EXISTS (SELECT 1 FROM host_aliases a WHERE a.business_unit_id = used.business_unit_id AND a.host = used.host))
  -- The organization of an alias means the consumer's own business unit.
  AND NOT EXISTS (SELECT 1 FROM host_aliases a
                  WHERE a.business_unit_id = used.business_unit_id AND a.organization = split_part(s.address, '/', 1))
  AND (cardinality($3::text[]) = 0 OR lower(s.source) LIKE ANY ($3))
  AND ($4::text IS NULL OR starts_with(v.version || '.', rtrim(ltrim($4, 'v'), '.') || '.'))
GROUP BY s.source, v.version
ORDER BY s.source, v.version
