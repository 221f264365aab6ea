-- The names that a workspace had before, so that `terraform init` with one of them creates no empty duplicate.

ALTER TABLE workspaces ADD COLUMN former_names text[] NOT NULL DEFAULT '{}';
