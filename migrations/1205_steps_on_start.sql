-- A run now gets its steps when its first attempt begins. A 0.4.0 server, during an upgrade or after a rollback, expects
-- every run to have them by then, so this trigger gives it the steps that it would have written.
CREATE FUNCTION add_missing_steps() RETURNS trigger
LANGUAGE plpgsql SET search_path = public, pg_temp SET enable_seqscan = off SET jit = off AS $$
DECLARE
    names text[];
    approval integer;
BEGIN
    IF EXISTS (SELECT FROM run_steps WHERE run_id = NEW.id) THEN
        RETURN NULL;
    END IF;
    SELECT '{Git Clone, Load Configuration, Set Version, Before Plan}'::text[] || CASE kind
        WHEN 'helm' THEN '{Helm Dependency Build, Helm Lint, Helm Diff, After Plan, Checkov Scan, Policy Check,
                           Awaiting Approval, Prepare Apply, Before Apply, Helm Upgrade, After Apply, Helm Status}'::text[]
        ELSE '{Checkov Scan, Terraform Init, Terraform Plan, Derive Plan, After Plan, Policy Check, Cost Estimation,
               Awaiting Approval, Prepare Apply, Before Apply, Terraform Apply, After Apply, Terraform Output}'::text[] END
    INTO names FROM workspaces WHERE id = NEW.workspace_id;
    approval := array_position(names, 'Awaiting Approval');
    INSERT INTO run_steps (business_unit_id, run_id, position, phase, name)
    SELECT NEW.business_unit_id, NEW.id, step.n,
           CASE WHEN step.n < approval THEN 'plan' WHEN step.n = approval THEN 'approval' ELSE 'apply' END, step.name
    FROM unnest(names) WITH ORDINALITY AS step (name, n)
    WHERE step.n < approval OR NEW.command IN ('apply', 'destroy');
    RETURN NULL;
END $$;

CREATE TRIGGER runs_missing_steps AFTER UPDATE OF status ON runs
    FOR EACH ROW WHEN (OLD.status = 'pending' AND NEW.status = 'running') EXECUTE FUNCTION add_missing_steps();
