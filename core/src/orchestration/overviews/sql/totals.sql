WITH units AS (SELECT ARRAY(SELECT id FROM business_units WHERE $1::uuid IS NULL OR id = $1) AS ids),
     -- Empty for a workspace-scoped key, which must not learn about the unit as a whole.
     whole_units AS (SELECT unnest(ids) AS business_unit_id FROM units WHERE $2::uuid[] IS NULL)
SELECT w.*,
       (SELECT count(*) FROM (
            SELECT FROM runs WHERE business_unit_id = ANY (units.ids) AND ($2 IS NULL OR workspace_id = ANY ($2))
              AND trigger_source <> 'rehearsal'
            ORDER BY business_unit_id LIMIT $3) AS counted) AS runs,
       (SELECT true FROM runs
        WHERE business_unit_id = ANY (units.ids) AND status = 'applied' AND ($2 IS NULL OR workspace_id = ANY ($2))
        -- Without the order, here and above, the planner expects an early match and scans the runs of all units.
        ORDER BY business_unit_id LIMIT 1) IS NOT NULL AS applied,
       -- At version 1, a repository was only recorded for a workspace.
       (SELECT count(*) FROM repositories JOIN whole_units USING (business_unit_id) WHERE version > 1) AS repositories,
       (SELECT count(*) FROM aws_accounts JOIN whole_units USING (business_unit_id))
         + (SELECT count(*) FROM azure_subscriptions JOIN whole_units USING (business_unit_id))
         + (SELECT count(*) FROM gcp_projects JOIN whole_units USING (business_unit_id)) AS cloud_accounts,
       (SELECT count(DISTINCT user_id) FROM memberships JOIN whole_units USING (business_unit_id)) AS members
FROM units, LATERAL (
    SELECT count(*) AS workspaces, count(blocked_at) AS blocked,
           count(*) FILTER (WHERE drift_status = 'drifted') AS drifted
    FROM workspaces
    WHERE business_unit_id = ANY (units.ids) AND instance_id IS NULL AND proposed_by IS NULL AND ($2 IS NULL OR id = ANY ($2))) AS w
