-- No foreign key guards the accounts and sets: a rule outlives them, and reports which one is gone.
SELECT r.id, r.pattern, r.settings, r.updated_at, sets.names AS set_names,
       CASE WHEN r.settings ->> 'aws_account_id' <> ALL (
                SELECT a.account_id FROM aws_accounts a WHERE a.business_unit_id = r.business_unit_id)
                AND r.settings ->> 'aws_account_id' IS NOT NULL THEN 'aws_account_id'
            WHEN r.settings ->> 'azure_subscription_id' <> ALL (
                SELECT z.subscription_id FROM azure_subscriptions z WHERE z.business_unit_id = r.business_unit_id)
                AND r.settings ->> 'azure_subscription_id' IS NOT NULL THEN 'azure_subscription_id'
            WHEN r.settings ->> 'gcp_project_id' <> ALL (
                SELECT g.project_id FROM gcp_projects g WHERE g.business_unit_id = r.business_unit_id)
                AND r.settings ->> 'gcp_project_id' IS NOT NULL THEN 'gcp_project_id'
            WHEN cardinality(sets.names) < jsonb_array_length(r.settings -> 'variable_set_ids') THEN 'variable_set_ids'
       END AS broken_field
FROM directory_rules r
CROSS JOIN LATERAL (
    SELECT ARRAY(SELECT s.name FROM variable_sets s
                 WHERE s.business_unit_id = r.business_unit_id AND (r.settings -> 'variable_set_ids') @> to_jsonb(s.id)
                 ORDER BY s.name) AS names
) sets
WHERE r.repository_id = $1
