-- The combinations of status, command and trigger that each workspace's runs have ever had. A run list over many workspaces
-- skips the others. There is no unique or foreign key, so that writers wait for no new lock; an extra row is harmless.
CREATE TABLE workspace_run_kinds (
    status text NOT NULL,
    command text NOT NULL,
    trigger_source text NOT NULL,
    workspace_id uuid NOT NULL
);

-- Runs as the owner, so that no writer needs a grant.
CREATE FUNCTION record_run_kind() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp SET enable_seqscan = off SET jit = off AS $$
BEGIN
    IF TG_TABLE_NAME = 'workspaces' THEN
        DELETE FROM workspace_run_kinds WHERE workspace_id = OLD.id;
    ELSE
        INSERT INTO workspace_run_kinds SELECT NEW.status, NEW.command, NEW.trigger_source, NEW.workspace_id
        WHERE NOT EXISTS (
            SELECT FROM workspace_run_kinds
            WHERE (status, command, trigger_source, workspace_id) = (NEW.status, NEW.command, NEW.trigger_source, NEW.workspace_id));
    END IF;
    RETURN NULL;
END $$;

CREATE TRIGGER workspaces_run_kinds AFTER DELETE ON workspaces FOR EACH ROW EXECUTE FUNCTION record_run_kind();
CREATE TRIGGER runs_kind AFTER INSERT OR UPDATE OF status, command, trigger_source, workspace_id
    ON runs FOR EACH ROW EXECUTE FUNCTION record_run_kind();

INSERT INTO workspace_run_kinds SELECT DISTINCT status, command, trigger_source, workspace_id FROM runs;
CREATE INDEX workspace_run_kinds_by_kind ON workspace_run_kinds (status, command, trigger_source, workspace_id);
