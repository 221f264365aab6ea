-- Whether an inventory scan has listed the cloud account and region of workspace f.
-- An AWS workspace without a region has 'global'. Its provider can use any region, and untracked.sql counts none of them.
EXISTS (SELECT 1 FROM inventory_scopes s
        WHERE s.business_unit_id = f.business_unit_id AND s.scanned_at IS NOT NULL AND CASE s.source
            WHEN 'tagging_api' THEN s.account_id = f.aws_account_id AND f.region = s.region
            WHEN 'resource_explorer' THEN s.account_id = f.aws_account_id AND f.region <> 'global'
            WHEN 'resource_graph' THEN lower(s.account_id) = lower(f.azure_subscription_id)
            WHEN 'cloud_asset' THEN s.account_id = f.gcp_project_id END)
