-- Adds `regions` to workspace f: its own region, or else those where its state has resources. An import leaves the region
-- unset, because the provider block chooses it. If neither is known, it is {global}.
LEFT JOIN (SELECT manager_id, account_id, array_agg(DISTINCT region) AS of_state
           FROM inventory_counts, unnest(workspace_ids) AS manager_id
           WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND provider = 'aws' AND region <> 'global'
           GROUP BY 1, 2) used ON used.manager_id = f.id AND used.account_id = f.aws_account_id AND f.region = 'global'
CROSS JOIN LATERAL (SELECT coalesce(used.of_state, ARRAY[f.region]) AS regions) place
