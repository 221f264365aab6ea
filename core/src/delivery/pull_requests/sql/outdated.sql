-- The open pull requests of the repository $1, or only $2, that were examined under other rules or workspaces. Each comes with
-- whether that concerns its own directories.
SELECT p.id, own.is_outdated FROM pull_requests p, LATERAL (
    SELECT p.unplanned_directories <> '[]' AND (
        p.directory_rule_ids <> ARRAY(SELECT r.id FROM directory_rules r WHERE r.repository_id = $1 ORDER BY r.id)
        -- A proposed stack now has a workspace.
        OR EXISTS (
            SELECT 1 FROM workspaces w JOIN workspaces other USING (tf_working_dir, var_files)
            WHERE w.proposed_by = p.id AND other.repository_id = $1
              AND (w.terraform_workspace, w.variant) IS NOT DISTINCT FROM (other.terraform_workspace, other.variant))
        -- The earlier workspace of a returning stack has been archived.
        OR EXISTS (
            SELECT 1 FROM jsonb_array_elements(p.unplanned_directories) entry
            JOIN workspaces w ON w.id = (entry ->> 'workspace_id')::uuid AND w.proposed_by <> p.id))
) AS own (is_outdated)
WHERE p.repository_id = $1 AND ($2::uuid IS NULL OR p.id = $2) AND p.status = 'open'
  AND (own.is_outdated OR p.compared_additions <> (SELECT count(*) FROM merged_additions($1, p.base_branch))
       -- Only a comparison shows whether a push has changed the inputs that the pull request adds.
       OR EXISTS (
           SELECT 1 FROM pull_request_workspaces l JOIN repositories r ON r.id = $1
           WHERE l.pull_request_id = p.id AND l.added_inputs IS NOT NULL
             AND l.compared_tip IS DISTINCT FROM r.branches -> p.base_branch ->> 'commit'))
ORDER BY p.id
