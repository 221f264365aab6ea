-- The proposals of the pull requests $1, as `model::Proposal`.
SELECT p.pull_request_id, to_jsonb(p) || jsonb_build_object(
    'workspace_name', w.name, 'working_dir', w.tf_working_dir, 'branch', w.repo_ref,
    'directory', coalesce(p.relocation ->> 'tf_working_dir', p.stack ->> 'directory', p.moved_from, w.tf_working_dir),
    'code_dir', coalesce((
        SELECT r.relocation ->> 'tf_working_dir' FROM runs r
        WHERE p.stack IS NOT NULL AND r.workspace_id = w.id AND r.commit_sha = p.commit_sha ORDER BY r.id LIMIT 1), w.tf_working_dir),
    'sibling', (
        SELECT o.name FROM pull_requests pull JOIN workspaces o USING (repository_id)
        WHERE w.is_unconfirmed AND pull.id = p.pull_request_id AND o.environment = w.environment AND o.webhook_enabled AND NOT o.is_unconfirmed
          -- `--like` refuses an ambiguous name.
          AND NOT EXISTS (SELECT 1 FROM workspaces n WHERE n.repository_id = o.repository_id AND n.name = o.name AND n.id <> o.id)
        ORDER BY o.tf_working_dir <> w.tf_working_dir, NOT starts_with(o.tf_working_dir, regexp_replace(w.tf_working_dir, '[^/]+$', '')), o.name
        LIMIT 1),
    'is_unconfirmed', w.is_unconfirmed, 'source', w.proposed_with, 'is_listed', w.proposed_by IS NULL,
    'is_linked', w.repository_id IS NOT NULL, 'is_opted_in', w.webhook_enabled,
    'is_unused', w.repository_id IS NULL AND w.locked_at IS NULL AND NOT p.is_settled
        AND NOT EXISTS (SELECT 1 FROM tfstates t WHERE t.workspace_id = w.id AND w.state_mode = 'managed'
                          AND (t.head_version_id IS NOT NULL OR t.lock_id IS NOT NULL))
        AND NOT EXISTS (SELECT 1 FROM runs r WHERE r.workspace_id = w.id AND (
            r.apply_begun_at IS NOT NULL OR r.status = 'applying' OR (r.completed_at IS NULL AND r.pull_request_id IS NULL))))
FROM pull_request_proposals p JOIN workspaces w ON w.id = p.workspace_id
WHERE p.pull_request_id = ANY ($1)
ORDER BY w.name, w.id
