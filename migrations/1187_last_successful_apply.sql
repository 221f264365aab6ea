-- The last apply or destroy that succeeded, even a targeted one, but not a refresh. It names its columns, because the drift
-- function cannot read whole rows.
CREATE FUNCTION last_successful_apply(workspace uuid) RETURNS TABLE (run_id uuid, command text)
LANGUAGE sql STABLE ROWS 1 AS $$
    SELECT r.id, r.command FROM public.runs r
    WHERE r.workspace_id = workspace AND r.status = 'applied' AND NOT r.options ? 'refresh_only'
    ORDER BY r.completed_at DESC LIMIT 1
$$;
