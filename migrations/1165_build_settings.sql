-- What prepares a workspace's directory, where an admin cannot or will not commit it. A run pins both in `runs.backend`.
ALTER TABLE workspaces ADD COLUMN build_command text, ADD COLUMN terragrunt_version text;

CREATE OR REPLACE FUNCTION backend_of(workspace uuid) RETURNS jsonb LANGUAGE sql STABLE SET search_path TO 'public', 'pg_temp' AS $$
    SELECT jsonb_build_object('state_mode', state_mode, 'backend_config', backend_config, 'wrapper', wrapper)
        || jsonb_strip_nulls(jsonb_build_object('build_command', build_command, 'terragrunt_version', terragrunt_version))
    FROM workspaces WHERE id = workspace AND (state_mode <> 'managed' OR wrapper IS NOT NULL OR build_command IS NOT NULL)
$$;
