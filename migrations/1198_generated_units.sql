-- Set once a sync has seen a Terragrunt stack generate the working directory. An executor that cannot generate stacks would
-- plan a committed copy of that directory instead.
ALTER TABLE workspaces ADD COLUMN was_generated boolean NOT NULL DEFAULT false;
