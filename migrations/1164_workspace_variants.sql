-- What selects a workspace's state among those of its directory: a backend file or environment variables.
ALTER TABLE workspaces ADD COLUMN variant jsonb;

DROP INDEX workspaces_identity;
CREATE UNIQUE INDEX workspaces_identity
    ON workspaces (business_unit_id, aws_account_id, region, environment, repo_url, tf_working_dir,
                   md5(var_files::text || coalesce(terraform_workspace, '') || coalesce(variant::text, '')))
    WHERE instance_id IS NULL AND proposed_by IS NULL;

-- The files that a workspace's settings name, relative to its working directory.
CREATE FUNCTION settings_files(var_files jsonb, backend_config text[], variant jsonb, build_command text) RETURNS text[]
    LANGUAGE sql IMMUTABLE AS $$
    SELECT ARRAY(SELECT jsonb_array_elements_text(var_files))
        || ARRAY(SELECT entry FROM unnest(backend_config) AS entry WHERE strpos(entry, '=') = 0)
        || array_remove(ARRAY[variant ->> 'backend_file'], NULL)
        || ARRAY(SELECT (regexp_matches(build_command, '(?<![\w./])\.\./[\w./-]+', 'g'))[1])
$$;
