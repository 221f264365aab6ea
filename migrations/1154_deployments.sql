-- What "applied" means, and whom a run inherits as authors.
--
-- The functions without a `search_path` are inlined into their callers' plans, which a SET clause would prevent. They run with
-- the caller's rights, and a `runs` argument needs SELECT on the whole table.

-- When the run's commit was the head of its branch. NULL if the run clones the head itself, or has no commit.
ALTER TABLE runs ADD COLUMN commit_seen_at timestamptz;
UPDATE runs r SET commit_seen_at = coalesce(original.started_at, original.created_at)
FROM runs original WHERE r.is_commit_pinned AND original.id = r.promoted_from;

-- Applies are ordered by their end, not by ID: a run that an upstream workspace holds back is overtaken by later ones.
CREATE INDEX runs_applied ON runs (workspace_id, completed_at DESC) WHERE apply_begun_at IS NOT NULL OR status = 'applied';

-- The run may have written the state: its apply has begun, whatever the result, or was skipped because the plan was empty.
-- An empty plan that nobody approved ends as `planned`, and does not count.
CREATE FUNCTION has_applied(r public.runs) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT r.apply_begun_at IS NOT NULL OR r.status = 'applied'
$$;

-- The run applied or destroyed the whole workspace successfully, or found nothing to do.
CREATE FUNCTION is_whole_apply(r public.runs) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT r.status = 'applied' AND NOT r.options ?| '{targets,refresh_only}'
$$;

-- The run deployed all that the run `change` was created to deploy. It may be that run itself.
CREATE FUNCTION includes_change(r public.runs, change public.runs) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT r.workspace_id = change.workspace_id AND r.id >= change.id AND public.is_whole_apply(r) AND r.command = 'apply'
        AND r.branch = change.branch AND r.upload_id IS NULL AND r.trigger_source <> 'drift_repair'
        AND CASE WHEN change.pull_request_id IS NOT NULL
                 THEN r.pull_request_id = change.pull_request_id AND r.commit_sha = change.commit_sha
                 ELSE r.is_commit_pinned IS NOT TRUE OR r.commit_sha = change.commit_sha OR r.commit_seen_at >= change.created_at
            END IS TRUE
$$;

-- The last run that brought the whole workspace to a commit or an upload, or destroyed it. The commit of a pull request is not
-- what it applied, because it was merged first. A drift repair only repeats this run's code.
CREATE FUNCTION deployment_of(workspace uuid) RETURNS SETOF public.runs LANGUAGE sql STABLE ROWS 1 AS $$
    SELECT * FROM public.runs r
    WHERE r.workspace_id = workspace AND public.is_whole_apply(r) AND r.pull_request_id IS NULL AND r.trigger_source <> 'drift_repair'
    ORDER BY r.completed_at DESC LIMIT 1
$$;

-- The runs for which `has_applied` holds, each with how it differs from the tracked branch with the stored variables.
CREATE FUNCTION applies_of(workspace uuid)
RETURNS TABLE (run_id uuid, begun_at timestamptz, completed_at timestamptz, is_whole boolean, deviation text)
LANGUAGE sql STABLE AS $$
    SELECT r.id, r.apply_begun_at, r.completed_at, public.is_whole_apply(r), CASE
        WHEN r.command = 'destroy' THEN 'destroyed'
        -- The catalog chooses the code and the variables of its instances.
        WHEN r.trigger_source = 'instance' THEN NULL
        -- Without a repository, an upload with its run variables takes the place of the branch.
        WHEN r.upload_id IS NOT NULL THEN CASE WHEN w.repo_url <> '' THEN 'upload' END
        WHEN r.pull_request_id IS NOT NULL AND (
            SELECT p.status = 'merged' AND p.base_branch = r.branch FROM public.pull_requests p WHERE p.id = r.pull_request_id
        ) IS NOT TRUE THEN 'pull_request'
        WHEN r.branch <> w.repo_ref THEN 'other_branch'
        -- Retention removes the values, but not this list.
        WHEN r.pinned_variables @> '[{"source": {"scope": "run"}}]' THEN 'variables'
        WHEN r.is_commit_pinned AND (
            SELECT true FROM public.runs newer
            WHERE newer.workspace_id = r.workspace_id AND public.has_applied(newer)
              AND newer.completed_at BETWEEN r.commit_seen_at AND coalesce(r.completed_at, 'infinity')
              AND newer.branch = r.branch AND newer.commit_sha <> r.commit_sha
              AND coalesce(newer.commit_seen_at, newer.started_at) > r.commit_seen_at
            LIMIT 1) THEN 'earlier_commit' END
    FROM public.runs r JOIN public.workspaces w ON w.id = r.workspace_id
    WHERE r.workspace_id = workspace AND public.has_applied(r)
$$;

-- The last deviating apply that began before that time, even a partial, failed or unfinished one. No row if a whole apply
-- without a deviation has ended since. A skipped apply can end a deviation, but has written nothing that could cause one.
CREATE FUNCTION deployment_deviation(workspace uuid, before timestamptz) RETURNS TABLE (run_id uuid, deviation text)
LANGUAGE sql STABLE ROWS 1 AS $$
    SELECT * FROM (
        SELECT a.run_id, a.deviation FROM public.applies_of(workspace) a
        WHERE CASE WHEN a.deviation IS NULL THEN a.is_whole AND a.completed_at <= before ELSE a.begun_at <= before END
        ORDER BY a.completed_at DESC LIMIT 1) decisive
    WHERE decisive.deviation IS NOT NULL
$$;

-- Whether a run has brought its workspace up to date with the outputs that it read. A plan-only workspace needs only a plan.
CREATE OR REPLACE FUNCTION is_caught_up(run uuid) RETURNS boolean LANGUAGE sql STABLE SET search_path TO 'public', 'pg_temp' AS $$
    SELECT r.upload_id IS NULL AND CASE
        WHEN r.trigger_source IN ('push', 'dependency') THEN r.status IN ('planned', 'applied')
        ELSE is_whole_apply(r) AND r.command = 'apply' AND r.branch = w.repo_ref AND r.pull_request_id IS NULL
            AND r.trigger_source <> 'drift_repair' END
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = run
$$;

-- The entries of `runs.authors` that another run inherits from this one. A copy inherits the user who started it only if
-- that user chose its code, variables or options. A dependent run always does, because the apply caused it.
CREATE FUNCTION inherited_authors(run uuid, is_cause boolean) RETURNS text[]
LANGUAGE sql STABLE STRICT SET search_path TO 'public', 'pg_temp' AS $$
    SELECT ARRAY(
        -- The other run's workspace may have another repository, so a commit becomes `commit/<SHA>/<repository ID>`.
        SELECT CASE WHEN name ~ '^commit/[^/]+$' THEN concat_ws('/', name, w.repository_id) ELSE name END
        FROM unnest(r.authors) AS name
        UNION
        SELECT 'account/' || p.author_account
        FROM pull_request_workspaces l JOIN pull_requests p ON p.id = l.pull_request_id
        WHERE l.workspace_id = w.id AND l.apply_run_id = r.id
        UNION
        SELECT 'user/' || r.triggered_by
        WHERE r.triggered_by IS NOT NULL AND (
            is_cause OR r.branch <> w.repo_ref OR r.is_commit_pinned OR r.options <> '{}'
            OR r.variables_sealed IS NOT NULL OR r.pinned_variables @> '[{"source": {"scope": "run"}}]'))
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = run
$$;
