-- What a deployment does not include: code that never ran, settings that were changed later, and steps that failed.

-- The last edit that gave the workspace other code, var files or credentials.
ALTER TABLE workspaces ADD COLUMN retargeted_at timestamptz;

-- Leaves out a skipped apply of code other than the tracked branch. Nobody reviewed that code, and a later destroy or promotion
-- would run it.
CREATE OR REPLACE FUNCTION applies_of(workspace uuid)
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
      AND (r.apply_begun_at IS NOT NULL OR r.branch = w.repo_ref OR w.repo_url = '' OR r.command = 'destroy'
           OR r.trigger_source = 'instance')
$$;

CREATE OR REPLACE FUNCTION deployment_of(workspace uuid) RETURNS SETOF public.runs LANGUAGE sql STABLE ROWS 1 AS $$
    SELECT r.* FROM public.applies_of(workspace) a JOIN public.runs r ON r.id = a.run_id
    WHERE a.is_whole AND r.pull_request_id IS NULL AND r.trigger_source <> 'drift_repair'
    ORDER BY a.completed_at DESC LIMIT 1
$$;

-- An apply also deviates once the workspace is retargeted.
CREATE OR REPLACE FUNCTION deployment_deviation(workspace uuid, before timestamptz) RETURNS TABLE (run_id uuid, deviation text)
LANGUAGE sql STABLE ROWS 1 AS $$
    SELECT decisive.run_id, coalesce(decisive.deviation, 'other_settings') FROM (
        SELECT a.run_id, a.deviation, a.completed_at FROM public.applies_of(workspace) a
        WHERE CASE WHEN a.deviation IS NULL THEN a.is_whole AND a.completed_at <= before ELSE a.begun_at <= before END
        ORDER BY a.completed_at DESC LIMIT 1) decisive
    WHERE decisive.deviation IS NOT NULL
       OR (SELECT w.retargeted_at BETWEEN decisive.completed_at AND before FROM public.workspaces w WHERE w.id = workspace)
$$;

-- The last apply that ended before that time, if a later step of its run, such as a hook, failed. A skipped apply runs no
-- hooks, and so does not make up for it.
CREATE FUNCTION failed_after_apply(workspace uuid, before timestamptz) RETURNS TABLE (run_id uuid)
LANGUAGE sql STABLE ROWS 1 AS $$
    SELECT last.id FROM (
        SELECT r.id FROM public.runs r
        WHERE r.workspace_id = workspace AND r.apply_begun_at IS NOT NULL AND r.completed_at <= before
        ORDER BY r.completed_at DESC LIMIT 1) last
    WHERE (SELECT true FROM public.run_steps s
           WHERE s.run_id = last.id AND s.notices @> '{"notices": [{"code": "post_apply_failed"}]}' LIMIT 1)
$$;
