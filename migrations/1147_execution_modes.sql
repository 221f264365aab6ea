-- Where Terraform runs for a configuration with a cloud block: in an executor, or on the user's machine.
ALTER TABLE workspaces ADD COLUMN execution_mode text NOT NULL DEFAULT 'remote';
