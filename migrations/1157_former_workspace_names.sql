-- The names that a workspace had before, so that `terraform init` with one of them creates no empty duplicate.

ALTER TABLE workspaces ADD COLUMN former_names text[] NOT NULL DEFAULT '{}';

-- Of earlier renames, the audit log has only the name at creation.
UPDATE workspaces w SET former_names = ARRAY[created.details ->> 'name']
FROM audit_entries created
WHERE created.workspace_id = w.id AND created.action IN ('workspace.create', 'workspace.import')
  AND created.details ->> 'name' <> w.name AND created.details ->> 'is_proposed' IS NULL;
