-- The secret values that a workspace's runs received, so that later runs can redact those that are still deployed.
CREATE TABLE deployed_secrets (
    id           uuid PRIMARY KEY,
    workspace_id uuid NOT NULL REFERENCES workspaces (id) ON DELETE CASCADE,
    value_sealed text NOT NULL,
    -- Null while the value may be deployed. Otherwise the row expires like the variables of an ended run.
    unseen_since timestamptz
);
CREATE INDEX deployed_secrets_of_workspace ON deployed_secrets (workspace_id);
CREATE INDEX deployed_secrets_unseen ON deployed_secrets (unseen_since) WHERE unseen_since IS NOT NULL;

-- The versions of other workspaces' states whose sensitive outputs the attempt redacts. Null until it asks for them.
ALTER TABLE executors ADD COLUMN shared_version_ids uuid[];
