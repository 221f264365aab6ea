-- Whether an inventory scan has listed the cloud account and region of workspace f. AWS lists global resources in a region.
EXISTS (SELECT 1 FROM inventory_scopes s
        WHERE s.business_unit_id = f.business_unit_id AND s.scanned_at IS NOT NULL AND CASE s.source
            WHEN 'tagging_api' THEN s.account_id = f.aws_account_id AND f.region IN (s.region, 'global')
            WHEN 'resource_explorer' THEN s.account_id = f.aws_account_id
            WHEN 'resource_graph' THEN lower(s.account_id) = lower(f.azure_subscription_id)
            WHEN 'cloud_asset' THEN s.account_id = f.gcp_project_id END)
