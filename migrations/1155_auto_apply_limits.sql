-- What an admin allows automatic approvals to include.

-- Entries of the form TYPE or TYPE:ATTRIBUTE. Empty: any type.
ALTER TABLE auto_apply_rules ADD COLUMN allow text[] NOT NULL DEFAULT '{}';

-- In the workspace, a warning with this code and summary does not stop an automatic approval.
CREATE TABLE accepted_notices (
    id               uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    workspace_id     uuid NOT NULL,
    code             text NOT NULL,
    summary          text NOT NULL,
    -- NULL for an API key without an owner.
    accepted_by      uuid,
    accepted_at      timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT accepted_notices_notice UNIQUE (workspace_id, code, summary),
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
