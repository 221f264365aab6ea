SELECT 'variables' AS source, id::text AS owner, id, value_sealed AS sealed
FROM variables WHERE business_unit_id = $1 AND is_secret
UNION ALL SELECT 'aws_accounts', id::text, id, keys_sealed FROM aws_accounts WHERE business_unit_id = $1
UNION ALL SELECT 'azure_subscriptions', id::text, id, client_secret_sealed FROM azure_subscriptions WHERE business_unit_id = $1
UNION ALL SELECT 'gcp_projects', id::text, id, service_account_sealed FROM gcp_projects WHERE business_unit_id = $1
UNION ALL SELECT 'clusters', id::text, id, kubeconfig_sealed FROM clusters WHERE business_unit_id = $1
UNION ALL SELECT 'git_credentials', id::text, id, secret_sealed FROM git_credentials WHERE business_unit_id = $1
UNION ALL SELECT 'unit_config', key, id, sealed FROM unit_config WHERE business_unit_id = $1
