ALTER TABLE workspaces
    -- The project of `atlantis.yaml` whose workflow can give its runs values.
    ADD COLUMN atlantis_project jsonb,
    ADD COLUMN pull_request_plans text NOT NULL DEFAULT 'automatic',
    -- The directories that its Terragrunt unit depended on in the last run of the tracked branch. Its other upstream
    -- workspaces are the users' own.
    ADD COLUMN declared_upstream text[] NOT NULL DEFAULT '{}';
