-- Access that was added outside Terraform, and the evidence that explains or accepts it.

-- What a plan reported, as the JSON of a PlanAdditions. It is read when its run ends.
CREATE TABLE run_additions (
    run_id           uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL,
    workspace_id     uuid NOT NULL,
    report           jsonb NOT NULL,
    FOREIGN KEY (business_unit_id, run_id) REFERENCES runs (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX run_additions_workspace ON run_additions (workspace_id);

-- Digests of the rules, routes and policies that a state manages on parents in other states.
CREATE TABLE managed_members (
    workspace_id     uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    digest           bytea NOT NULL,
    -- When it left the state. A plan that started earlier can still have seen it.
    removed_at       timestamptz,
    PRIMARY KEY (workspace_id, digest),
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX managed_members_digest ON managed_members (business_unit_id, digest);

CREATE TABLE drift_additions (
    id               uuid PRIMARY KEY,
    workspace_id     uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    -- No response has these digests: a short sensitive value could be guessed from them.
    fingerprint      bytea NOT NULL,
    keys             bytea[] NOT NULL,
    address          text NOT NULL,
    type             text NOT NULL,
    attribute        text NOT NULL,
    -- Redacted by the executor.
    value            text NOT NULL,
    detected_at      timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT drift_additions_member UNIQUE (workspace_id, fingerprint),
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX drift_additions_unit ON drift_additions (business_unit_id);

CREATE TABLE drift_acceptances (
    id               uuid PRIMARY KEY,
    workspace_id     uuid NOT NULL,
    business_unit_id uuid NOT NULL,
    -- Set if it accepts exactly one addition. Otherwise the next three columns are patterns.
    fingerprint      bytea,
    address          text NOT NULL,
    attribute        text NOT NULL,
    value            text NOT NULL,
    reason           text NOT NULL,
    created_by       uuid,
    created_at       timestamptz NOT NULL DEFAULT plumbline_now(),
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX drift_acceptances_workspace ON drift_acceptances (workspace_id);

ALTER TABLE drift_reports
    -- The number of additions that are not accepted.
    ADD COLUMN additions int NOT NULL DEFAULT 0,
    -- Attributes in which not every addition is recognized. NULL until a full plan has been examined for additions.
    ADD COLUMN partly_checked text[];
