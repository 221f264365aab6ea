-- Makes each workspace named stack-N that of a ready Terraform instance, which was applied two days ago.
UPDATE workspaces SET instance_id = gen_random_uuid(), repo_ref = 'refs/tags/v1', created_at = created_at - interval '2 days'
WHERE name LIKE 'stack-%';

INSERT INTO instances (id, business_unit_id, service, size, inputs, status, release_name, installed_digest, installed_version)
SELECT w.instance_id, w.business_unit_id, z.service, z.name, '{}', 'ready', w.name, z.digest, 'v1'
FROM workspaces w, service_sizes z WHERE w.instance_id IS NOT NULL;
