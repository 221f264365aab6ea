-- These columns only kept work from executors that could not set Helm values or generate Terragrunt stacks.
-- squawk-ignore ban-drop-column
ALTER TABLE runs DROP COLUMN helm_executor_id;
-- squawk-ignore ban-drop-column
ALTER TABLE workspaces DROP COLUMN was_generated;
