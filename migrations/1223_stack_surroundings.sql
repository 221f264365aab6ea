ALTER TABLE workspaces
    -- The further programs of its runs, as exact versions by name.
    ADD COLUMN programs jsonb NOT NULL DEFAULT '{}',
    ADD COLUMN build_credentials boolean NOT NULL DEFAULT false,
    -- A state that matched no stack at the import, and may be this stack's. It matters only until the workspace has a state.
    ADD COLUMN unmatched_state text,
    -- Whether its checkout has the repository's name. A state can contain the path, so existing workspaces keep theirs.
    ADD COLUMN has_named_checkout boolean NOT NULL DEFAULT false;
ALTER TABLE workspaces ALTER COLUMN has_named_checkout SET DEFAULT true;
