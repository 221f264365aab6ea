-- The shared outputs that a run read first from each other workspace.
CREATE TABLE shared_reads (
    run_id         uuid NOT NULL REFERENCES runs (id) ON DELETE CASCADE,
    workspace_id   uuid NOT NULL,
    version_id     uuid NOT NULL,
    outputs_sha256 bytea NOT NULL,
    PRIMARY KEY (run_id, workspace_id)
);

-- Set when the version is indexed, if its workspace shares its outputs.
ALTER TABLE state_versions ADD COLUMN outputs_sha256 bytea;
