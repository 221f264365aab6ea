-- The latest run that compares all of the tracked code of workspace $1 with its state. It follows the CTE `settings`.
SELECT r.id,
    coalesce((r.planned_tfstate -> 'is_empty')::boolean, base.resource_count = 0, r.base_serial IS NULL) AS is_empty,
    EXISTS (SELECT 1 FROM state_pins p WHERE p.workspace_id = w.id AND p.lineage IS NOT NULL) AS is_pinned,
    -- Runs of releases up to 0.4.0 have no digest.
    coalesce(r.settings_md5 <> settings.md5, w.updated_at > r.started_at, false) AS has_other_settings
FROM settings, workspaces w
CROSS JOIN LATERAL (
    SELECT id, planned_tfstate, base_serial, base_state_version_id, settings_md5, started_at FROM runs
    WHERE workspace_id = w.id AND branch = w.repo_ref AND pull_request_id IS NULL AND upload_id IS NULL
      AND command <> 'destroy' AND trigger_source <> 'promotion' AND is_commit_pinned IS NOT TRUE
      AND options - 'parallelism' - 'lock_timeout_seconds' <@ '{"refresh": true}'
      AND variables_sealed IS NULL AND NOT coalesce(pinned_variables @> '[{"source": {"scope": "run"}}]', false)
      -- A drift check can start at any time, and must not hide the verdict while it runs.
      AND (planned_at IS NOT NULL OR status = 'failed' OR (status <> 'cancelled' AND command <> 'drift'))
    ORDER BY id DESC LIMIT 1) r
LEFT JOIN state_versions base ON base.id = r.base_state_version_id
WHERE w.id = $1
