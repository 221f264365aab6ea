-- The modules and providers that a run's plan installed. NULL means unknown, and an empty list means none.
ALTER TABLE runs ADD COLUMN module_usage jsonb;

-- The apply or drift check whose report is the workspace's current usage.
ALTER TABLE workspaces ADD COLUMN module_usage_run_id uuid;
