-- The exceptions of kind $3 or NULL, in unit $1 or NULL, that can concern the workspaces $2 or NULL. Conditions can follow.
SELECT e.*, w.name AS workspace_name, coalesce(u.display_name, u.email) AS created_by_name,
       coalesce(e.expires_at < plumbline_now() + interval '7 days', false) AS ends_soon
FROM (
    SELECT 'waiver' AS kind, id, business_unit_id, workspace_id,
           concat(gate, ' rule ', rule, ' on ' || resource) AS subject, reason, created_by, created_at, expires_at
    FROM gate_waivers WHERE expires_at > plumbline_now()
    UNION ALL
    SELECT 'baseline', (array_agg(id ORDER BY id DESC))[1], business_unit_id, workspace_id,
           CASE WHEN count(*) = 1 THEN concat('scan rule ', min(rule), ' on ', min(resource)) ELSE count(*) || ' scan findings' END,
           string_agg(DISTINCT reason, '; '), (array_agg(created_by ORDER BY id DESC))[1], max(created_at), NULL
    FROM gate_baseline_entries GROUP BY business_unit_id, workspace_id
    UNION ALL
    SELECT 'accepted_notice', id, business_unit_id, workspace_id, concat(code, ': ', summary), NULL, accepted_by, accepted_at, NULL
    FROM accepted_notices
    UNION ALL
    -- Viewers cannot read the value.
    SELECT 'accepted_addition', id, business_unit_id, workspace_id, concat(attribute, ' of ', address), reason, created_by,
           created_at, NULL
    FROM drift_acceptances
    UNION ALL
    SELECT 'ignore_rule', id, business_unit_id, NULL, concat(replace(match_type, '_', ' '), ' ', pattern), note, created_by,
           created_at, NULL
    FROM inventory_ignore_rules WHERE $2::uuid[] IS NULL
) e
LEFT JOIN workspaces w ON w.id = e.workspace_id
LEFT JOIN users u ON u.id = e.created_by
WHERE ($1::uuid IS NULL OR e.business_unit_id = $1) AND ($3::text IS NULL OR e.kind = $3)
  AND ($2 IS NULL OR e.workspace_id IS NULL OR e.workspace_id = ANY ($2))
