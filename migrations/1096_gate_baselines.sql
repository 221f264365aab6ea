-- Scan findings that an admin has accepted for a workspace, so that only new findings block.

CREATE TABLE gate_baseline_entries (
    id               uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    workspace_id     uuid NOT NULL,
    -- Rule and resource are compared exactly. Together they can be too long for a unique index, so writers lock the
    -- workspace to prevent duplicates.
    rule             text NOT NULL,
    -- The file, if the finding has no resource.
    resource         text NOT NULL,
    reason           text NOT NULL,
    -- No foreign key: an entry outlives the run that it came from.
    run_id           uuid NOT NULL,
    created_by       uuid,
    created_at       timestamptz NOT NULL DEFAULT plumbline_now(),
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX gate_baseline_entries_of_workspace ON gate_baseline_entries (workspace_id, id);
