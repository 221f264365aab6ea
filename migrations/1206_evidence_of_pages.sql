-- The rows of `current_evidence`, for a reader that looks up a few of them. That view reads all evidence once anything has changed.
CREATE VIEW evidence_lookup AS
    SELECT workspace_id, version, drift, health FROM workspace_evidence e
    WHERE (SELECT true FROM evidence_changes WHERE subject_id = ANY (e.subjects) LIMIT 1) IS NULL;

-- An edit writes every setting, but only a new value outdates the evidence.
CREATE OR REPLACE TRIGGER workspaces_evidence AFTER INSERT OR DELETE ON workspaces
    FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER workspaces_evidence_updated
    AFTER UPDATE OF id, business_unit_id, kind, repo_url, repo_ref, state_mode, declares_state ON workspaces FOR EACH ROW
    WHEN ((OLD.id, OLD.business_unit_id, OLD.kind, OLD.repo_url, OLD.repo_ref, OLD.state_mode, OLD.declares_state)
        IS DISTINCT FROM (NEW.id, NEW.business_unit_id, NEW.kind, NEW.repo_url, NEW.repo_ref, NEW.state_mode, NEW.declares_state))
    EXECUTE FUNCTION record_evidence_change();

-- A push inserts hundreds of runs in one statement, and a workspace's deletion removes all of its runs.
CREATE OR REPLACE TRIGGER runs_evidence
    AFTER UPDATE OF id, workspace_id, command, status, status_reason, error, branch, commit_sha, base_serial, has_changes, options,
        remote, pull_request_id, upload_id, upload_sha256, pinned_variables, gate_results, break_glass_at, created_at, started_at,
        planned_at, approved_at, apply_begun_at, completed_at
    ON runs FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER runs_evidence_inserted AFTER INSERT ON runs REFERENCING NEW TABLE AS changed
    FOR EACH STATEMENT EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER runs_evidence_deleted AFTER DELETE ON runs REFERENCING OLD TABLE AS changed
    FOR EACH STATEMENT EXECUTE FUNCTION record_evidence_change();

-- PL/pgSQL keeps its plan for the session. A SQL function that cannot be inlined is planned again in every statement.
CREATE OR REPLACE FUNCTION backend_of(workspace uuid) RETURNS jsonb
LANGUAGE plpgsql STABLE SET search_path = public, pg_temp SET enable_seqscan = off SET jit = off AS $$
BEGIN
    RETURN (
        SELECT jsonb_build_object('state_mode', state_mode, 'backend_config', backend_config, 'wrapper', wrapper)
            || jsonb_strip_nulls(jsonb_build_object('build_command', build_command, 'terragrunt_version', terragrunt_version))
        FROM workspaces WHERE id = workspace AND (state_mode <> 'managed' OR wrapper IS NOT NULL OR build_command IS NOT NULL));
END $$;
