-- The audiences for which a workspace's runs get identity tokens: an object from environment variable name to audience.
ALTER TABLE workspaces ADD COLUMN identity_tokens jsonb NOT NULL DEFAULT '{}';
