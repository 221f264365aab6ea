-- The latest scan result of each branch or pull request of a workspace. It is only a cache: any row can be deleted.

CREATE TABLE scan_results (
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    workspace_id     uuid NOT NULL,
    -- `branch:<name>`, or `pull:<head ref>` for a pull request.
    origin           text NOT NULL,
    -- Of everything that the scanner read.
    input_sha256     bytea NOT NULL,
    -- Before waivers.
    findings         jsonb NOT NULL,
    scanned_at       timestamptz NOT NULL DEFAULT plumbline_now(),
    PRIMARY KEY (workspace_id, origin),
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
