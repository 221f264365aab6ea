-- The trigger paths, nested directories, own files and sibling files of workspace $1 in directory $2. A run of pull request $3
-- sees the repository's workspaces as its merge will leave them, so that its plan equals that of the merge.
WITH peers AS NOT MATERIALIZED (
    SELECT o.* FROM workspaces o
    WHERE (o.id = $1 OR o.repository_id = coalesce(
              (SELECT repository_id FROM workspaces WHERE id = $1), (SELECT repository_id FROM pull_requests WHERE id = $3)))
      AND o.id NOT IN (SELECT workspace_id FROM pull_request_proposals WHERE pull_request_id = $3)
    UNION ALL
    SELECT moved.* FROM pull_request_proposals p JOIN workspaces o ON o.id = p.workspace_id,
        jsonb_populate_record(o, coalesce(p.relocation, '{}')) moved
    WHERE p.pull_request_id = $3
)
SELECT w.trigger_paths, ARRAY(SELECT o.tf_working_dir FROM peers o WHERE $2 = '.' OR starts_with(o.tf_working_dir, $2)),
    settings_files(w.var_files, w.backend_config, w.variant, w.build_command),
    ARRAY(SELECT unnest(settings_files(o.var_files, o.backend_config, o.variant, o.build_command)) FROM peers o WHERE o.tf_working_dir = $2)
FROM peers w WHERE w.id = $1
