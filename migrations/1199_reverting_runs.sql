-- The applies that have replaced what an unmerged pull request left in a workspace. Without one, it is not yet reverted.
CREATE FUNCTION reverting_runs(workspace uuid, hold_ended_at timestamptz) RETURNS TABLE (run_id uuid, pull_request_id uuid)
LANGUAGE sql STABLE AS $$
    SELECT r.id, r.pull_request_id FROM public.workspaces w JOIN public.runs r ON r.workspace_id = w.id AND r.branch = w.repo_ref
    WHERE w.id = workspace AND r.created_at >= hold_ended_at AND public.is_whole_apply(r)
$$;
