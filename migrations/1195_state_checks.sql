-- One executor's part of a state check. It outlives its run, which is deleted with its hidden workspace.
CREATE TABLE state_checks (
    run_id uuid PRIMARY KEY,
    check_id uuid NOT NULL,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    repo_url text NOT NULL,
    commit_sha text NOT NULL,
    request jsonb NOT NULL,
    report jsonb,
    error text,
    created_at timestamptz NOT NULL DEFAULT plumbline_now()
);
CREATE INDEX state_checks_of_unit ON state_checks (business_unit_id, check_id);

-- The hidden workspace of a check is its own `instance_id`.
CREATE FUNCTION delete_check_workspace(workspace uuid) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = public, pg_temp AS $$
    DELETE FROM workspaces WHERE id = workspace AND instance_id = id
$$;
