-- The workspaces that manage the counted assets. They give the regions of a workspace that has none of its own.
ALTER TABLE inventory_counts ADD COLUMN workspace_ids uuid[] NOT NULL DEFAULT '{}';

UPDATE inventory_counts c SET workspace_ids = a.workspace_ids
FROM (SELECT business_unit_id, provider, account_id, region, asset_type, iac_status, scope_id IS NOT NULL AS is_listed,
             array_agg(DISTINCT workspace_id) AS workspace_ids
      FROM cloud_assets WHERE workspace_id IS NOT NULL GROUP BY 1, 2, 3, 4, 5, 6, 7) a
WHERE (c.business_unit_id, c.provider, c.account_id, c.region, c.asset_type, c.iac_status, c.is_listed)
    = (a.business_unit_id, a.provider, a.account_id, a.region, a.asset_type, a.iac_status, a.is_listed);
