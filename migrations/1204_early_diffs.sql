-- Whether the workspace's runs first plan without a refresh.
ALTER TABLE workspaces ADD COLUMN early_diff boolean NOT NULL DEFAULT false;

-- The redacted changes of that plan as JSON, until the full plan is stored. Text, because jsonb refuses some strings.
ALTER TABLE runs ADD COLUMN early_diff text;
