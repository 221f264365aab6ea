-- The resources of a Terraform service that an update can delete or replace without a user.
ALTER TABLE services ADD COLUMN replaceable text[] NOT NULL DEFAULT '{}';

-- The names of a Terraform instance's outputs, and the state version that has their values.
ALTER TABLE instances ADD COLUMN module_outputs jsonb;

-- Whether the instance was down at the last check of its proven definition.
ALTER TABLE instances ADD COLUMN is_proven_down boolean NOT NULL DEFAULT false;

ALTER TABLE instances
    -- Why a catalog operator keeps the instance at its version.
    ADD COLUMN operator_hold text,
    -- The definition whose rollout failed here without changing anything, and why.
    ADD COLUMN refused_digest bytea,
    ADD COLUMN refusal text,
    -- The newest drift check or manual apply in its workspace for which a refresh was requested.
    ADD COLUMN seen_run_id uuid,
    -- The drift check that should have set its health, but had no result.
    ADD COLUMN failed_check_id uuid;

UPDATE instances SET proven_definition = attempted_definition
WHERE namespace IS NULL AND attempted_definition ->> 'digest' = encode(installed_digest, 'hex');

-- The catalog's names describe only the instances that have its version.
UPDATE instances i SET module_outputs = jsonb_build_object('names', coalesce(
    CASE WHEN i.installed_digest = z.digest THEN z.target ELSE (
        SELECT o.module FROM ordered_runs o JOIN runs r ON r.id = o.run_id
        WHERE o.instance_id = i.id AND r.command = 'apply' AND r.status = 'applied' ORDER BY o.position DESC LIMIT 1
    ) END -> 'outputs', '[]'),
    'version_id', (SELECT t.head_version_id FROM workspaces w JOIN tfstates t ON t.workspace_id = w.id WHERE w.instance_id = i.id))
FROM service_sizes z
WHERE z.service = i.service AND z.name = i.size AND i.namespace IS NULL AND i.status IN ('ready', 'deleting');
