-- What verdicts need from the history of each workspace. Every row can be computed again. There is no foreign key, so that
-- a refresh and a writer never wait for each other; the next refresh removes the row of a deleted workspace.
CREATE TABLE workspace_evidence (
    workspace_id uuid PRIMARY KEY,
    -- Identifies the SQL that computed the row.
    version text NOT NULL,
    -- The workspace, its business unit, and the workspaces whose outputs it read.
    subjects uuid[] NOT NULL,
    drift jsonb NOT NULL,
    health jsonb NOT NULL,
    last_run jsonb NOT NULL
);

-- The subjects that changed since the last refresh. Each transaction inserts its own rows, so writers never conflict, and
-- a refresh cannot delete the record of a change that it does not see yet.
CREATE TABLE evidence_changes (
    subject_id uuid NOT NULL,
    transaction_id xid8 NOT NULL DEFAULT pg_current_xact_id(),
    PRIMARY KEY (subject_id, transaction_id)
);

CREATE VIEW outdated_evidence AS
    SELECT DISTINCT workspace_id
    FROM (SELECT workspace_id, unnest(subjects) AS subject_id FROM workspace_evidence) e
    -- IS TRUE makes this a hash lookup instead of a join, whose plan would depend on the statistics of a queue.
    WHERE EXISTS (SELECT FROM evidence_changes) AND (subject_id IN (SELECT DISTINCT subject_id FROM evidence_changes)) IS TRUE;

CREATE VIEW current_evidence AS
    SELECT workspace_id, version, drift, health, last_run FROM workspace_evidence
    WHERE workspace_id NOT IN (SELECT workspace_id FROM outdated_evidence);

-- Runs as the owner, so that no writer needs a grant.
CREATE FUNCTION record_evidence_change() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    subjects uuid[];
BEGIN
    IF TG_LEVEL = 'STATEMENT' THEN
        subjects := ARRAY(SELECT DISTINCT workspace_id FROM changed);
    ELSIF TG_TABLE_NAME = 'workspaces' THEN
        subjects := ARRAY[OLD.id, NEW.id];
    ELSIF TG_TABLE_NAME = 'variable_sets' THEN
        subjects := ARRAY[OLD.business_unit_id, NEW.business_unit_id];
    ELSIF TG_TABLE_NAME = 'variables' THEN
        subjects := ARRAY[coalesce(OLD.workspace_id, OLD.business_unit_id), coalesce(NEW.workspace_id, NEW.business_unit_id)];
    ELSIF TG_TABLE_NAME IN ('run_steps', 'shared_reads') THEN
        -- A deleted run has recorded the change itself.
        subjects := ARRAY(SELECT workspace_id FROM runs WHERE id IN (OLD.run_id, NEW.run_id));
    ELSE
        subjects := ARRAY[OLD.workspace_id, NEW.workspace_id];
    END IF;
    INSERT INTO evidence_changes (subject_id)
    SELECT DISTINCT subject FROM unnest(subjects) AS subject WHERE subject IS NOT NULL ON CONFLICT DO NOTHING;
    RETURN NULL;
END $$;

-- The columns are those that core/src/delivery/evidence/sql reads. Heartbeats, polls and state locks write none of them.
CREATE TRIGGER workspaces_evidence
    AFTER INSERT OR DELETE OR UPDATE OF id, business_unit_id, kind, repo_url, repo_ref, state_mode, declares_state
    ON workspaces FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER runs_evidence
    AFTER INSERT OR DELETE OR UPDATE OF id, workspace_id, command, status, status_reason, error, branch, commit_sha,
        base_serial, has_changes, options, remote, pull_request_id, upload_id, upload_sha256, pinned_variables,
        gate_results, break_glass_at, created_at, started_at, planned_at, approved_at, apply_begun_at, completed_at
    ON runs FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER drift_reports_evidence
    AFTER INSERT OR DELETE OR UPDATE OF workspace_id, run_id, partly_checked
    ON drift_reports FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER tfstates_evidence
    AFTER INSERT OR DELETE OR UPDATE OF workspace_id, head_version_id
    ON tfstates FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER state_versions_evidence
    AFTER INSERT OR DELETE OR UPDATE OF id, created_at, outputs_sha256
    ON state_versions FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER shared_reads_evidence
    AFTER INSERT OR DELETE OR UPDATE OF run_id, workspace_id, version_id, outputs_sha256
    ON shared_reads FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER variables_evidence
    AFTER INSERT OR DELETE OR UPDATE OF owner_id, key, updated_at
    ON variables FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER variable_sets_evidence
    AFTER INSERT OR DELETE OR UPDATE OF id, business_unit_id, all_workspaces, updated_at
    ON variable_sets FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER variable_set_workspaces_evidence
    AFTER INSERT OR DELETE OR UPDATE OF variable_set_id, workspace_id, created_at
    ON variable_set_workspaces FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER schedules_evidence
    AFTER INSERT OR DELETE OR UPDATE OF workspace_id, command, next_due_at, last_due_at
    ON schedules FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER gate_baseline_entries_evidence
    AFTER INSERT OR DELETE OR UPDATE OF workspace_id, run_id
    ON gate_baseline_entries FOR EACH ROW EXECUTE FUNCTION record_evidence_change();

-- A step counts only once it has reported something, so the steps of a new run cost nothing.
CREATE TRIGGER run_steps_evidence
    AFTER UPDATE OF run_id, phase, summary, notices
    ON run_steps FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER run_steps_evidence_inserted AFTER INSERT ON run_steps
    FOR EACH ROW WHEN (NEW.summary IS NOT NULL OR NEW.notices IS NOT NULL) EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER run_steps_evidence_deleted AFTER DELETE ON run_steps
    FOR EACH ROW WHEN (OLD.summary IS NOT NULL OR OLD.notices IS NOT NULL) EXECUTE FUNCTION record_evidence_change();

-- A state has thousands of resources.
CREATE TRIGGER resources_evidence
    AFTER UPDATE OF workspace_id, mode, type
    ON resources FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER resources_evidence_inserted AFTER INSERT ON resources REFERENCING NEW TABLE AS changed
    FOR EACH STATEMENT EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER resources_evidence_deleted AFTER DELETE ON resources REFERENCING OLD TABLE AS changed
    FOR EACH STATEMENT EXECUTE FUNCTION record_evidence_change();

CREATE INDEX runs_checks_under_way ON runs (workspace_id)
    WHERE command = 'drift' AND status IN ('pending', 'running', 'planning');

INSERT INTO evidence_changes (subject_id) SELECT id FROM workspaces;
