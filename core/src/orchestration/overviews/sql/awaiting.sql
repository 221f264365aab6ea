-- The runs that await approval in the active units of user $1, or in all active units if $2; only in the unit with the slug
-- $3, if given. Materialized, so that the planner does not walk the primary key of all runs to serve the order.
WITH found AS MATERIALIZED (
    SELECT r.id, r.business_unit_id, u.slug, u.name, r.workspace_id, r.triggered_by, r.risk,
           r.break_glass_at IS NOT NULL AS is_overridden,
           (SELECT true FROM run_approvals a WHERE a.run_id = r.id LIMIT 1) IS NOT NULL AS has_votes
    FROM business_units u
    JOIN runs r ON r.business_unit_id = u.id AND r.status = 'awaiting_approval'
    WHERE u.archived_at IS NULL AND ($3::text IS NULL OR u.slug = $3)
      AND ($2 OR u.id IN (SELECT business_unit_id FROM memberships WHERE user_id = $1)))
SELECT * FROM found ORDER BY id DESC
