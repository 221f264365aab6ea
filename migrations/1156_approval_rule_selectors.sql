-- Approval rules can select workspaces as grants do. A workspace must also match `workspace_id` and `environment`, so a
-- server that does not know this column applies the rule to more workspaces, never to fewer.

ALTER TABLE approval_rules ADD COLUMN selector jsonb;
