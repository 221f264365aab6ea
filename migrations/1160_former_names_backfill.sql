-- Of earlier renames, the audit log has only the name at creation. Scanning it must not hold the lock of the ALTER TABLE.
UPDATE workspaces w SET former_names = ARRAY[created.details ->> 'name']
FROM audit_entries created
WHERE created.workspace_id = w.id AND created.action IN ('workspace.create', 'workspace.import')
  AND created.details ->> 'name' <> w.name AND created.details ->> 'is_proposed' IS NULL;
