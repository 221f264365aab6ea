-- Outputs in which a run has found a secret, although the configuration does not mark them as sensitive. They are served as
-- sensitive from every state version, except those in which a run has found none.
CREATE TABLE redacted_outputs (
    workspace_id uuid NOT NULL REFERENCES workspaces (id) ON DELETE CASCADE,
    name         text NOT NULL,
    -- The SHA-256 digests of the latest such state files, newest first.
    plain_in     bytea[] NOT NULL DEFAULT '{}',
    PRIMARY KEY (workspace_id, name)
);
