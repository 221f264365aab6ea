-- The latest run that compares all of the tracked code of workspace $1 with its state. It follows the CTE `settings`.
SELECT r.id,
    coalesce((r.planned_tfstate -> 'is_empty')::boolean, base.resource_count = 0, r.base_serial IS NULL) AS is_empty,
    EXISTS (SELECT 1 FROM state_pins p WHERE p.workspace_id = w.id AND p.lineage IS NOT NULL) AS is_pinned,
    -- An admin chooses by storing a state or by accepting a backend.
    CASE WHEN r.base_state_version_id IS NULL AND NOT EXISTS (SELECT 1 FROM state_pins p WHERE p.workspace_id = w.id)
         THEN w.unmatched_state END AS unmatched_state,
    -- A run without a digest is compared by time.
    coalesce(r.settings_md5 <> settings.md5, w.updated_at > r.started_at, false) AS has_other_settings
FROM settings, workspaces w
JOIN runs r ON r.id = (
    SELECT id FROM branch_runs(w.id, w.repo_url, w.repo_ref)
    WHERE w.repo_url <> '' AND command <> 'destroy'
      -- A drift check can start at any time, and must not hide the verdict while it runs.
      AND (planned_at IS NOT NULL OR status = 'failed' OR (status <> 'cancelled' AND command <> 'drift'))
    ORDER BY id DESC LIMIT 1)
LEFT JOIN state_versions base ON base.id = r.base_state_version_id
WHERE w.id = $1
