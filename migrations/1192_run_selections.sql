-- `runs.options` can also have the keys `exclude` and `invoke`. Both make a run partial, as `targets` does.
CREATE FUNCTION is_whole_run(options jsonb) RETURNS boolean
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT NOT options ?| '{targets,exclude,invoke,refresh_only}'
$$;

CREATE OR REPLACE FUNCTION is_whole_apply(r runs) RETURNS boolean
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT r.status = 'applied' AND public.is_whole_run(r.options)
$$;

-- Like a refresh, an invoked action deploys no code.
CREATE OR REPLACE FUNCTION last_successful_apply(workspace uuid) RETURNS TABLE (run_id uuid, command text)
LANGUAGE sql STABLE ROWS 1 AS $$
    SELECT r.id, r.command FROM public.runs r
    WHERE r.workspace_id = workspace AND r.status = 'applied' AND NOT r.options ?| '{refresh_only,invoke}'
    ORDER BY r.completed_at DESC LIMIT 1
$$;
