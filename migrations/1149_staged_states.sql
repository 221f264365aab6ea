-- A state that a client of the HCP Terraform API has announced. Such a client sends only an MD5, so its bytes go to a
-- staging object first. Once they are verified, the state continues as the row of state_uploads with the same ID.

CREATE TABLE staged_states (
    id uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL,
    workspace_id uuid NOT NULL,
    -- 0 if the writer did not hold the lock.
    generation bigint NOT NULL,
    lock_id text NOT NULL,
    created_by uuid NOT NULL,
    -- Where the verified copy is stored.
    key text NOT NULL,
    serial bigint NOT NULL,
    lineage text NOT NULL,
    md5 bytea NOT NULL,
    terraform_version text,
    url_expires_at timestamptz NOT NULL,
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES tfstates (business_unit_id, workspace_id) ON DELETE CASCADE
);

CREATE INDEX staged_states_workspace ON staged_states (workspace_id);

CREATE TRIGGER staged_states_not_proposed BEFORE INSERT ON staged_states
    FOR EACH ROW EXECUTE FUNCTION refuse_if_proposed();
