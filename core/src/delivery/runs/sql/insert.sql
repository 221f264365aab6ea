WITH run AS (
    INSERT INTO runs (id, business_unit_id, workspace_id, command, waiting, branch, message, variables_sealed,
                      auto_approve_if_no_changes, auto_approve_skip_apply, allow_destroy, triggered_by,
                      trigger_source, promoted_from, traceparent, break_glass_reason, break_glass_by,
                      break_glass_at, options, commit_sha, authors, is_commit_pinned, backend, executor_profile,
                      triggered_by_key, upload_id, upload_sha256, plan_priority, commit_seen_at)
    VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $19,
            CASE WHEN $19::text IS NOT NULL THEN $12 END, CASE WHEN $19::text IS NOT NULL THEN plumbline_now() END,
            $20, $21, $22::text[] || inherited_authors($14, false),
            $21::text IS NOT NULL, backend_of($3), (SELECT executor_profile FROM workspaces WHERE id = $3), $23,
            $24, (SELECT sha256 FROM source_uploads WHERE id = $24), $25,
            -- A pinned commit comes from the copied run, or else from the deployment. The subqueries hide the nulls, so that
            -- one cached plan serves every run.
            (SELECT coalesce(commit_seen_at, started_at, created_at) FROM runs
             WHERE (SELECT $21) IS NOT NULL AND id = coalesce((SELECT $14), (SELECT id FROM deployment_of($3)))))
    RETURNING id, business_unit_id
)
INSERT INTO run_steps (business_unit_id, run_id, position, phase, name)
SELECT run.business_unit_id, run.id, step.position, step.phase, step.name
FROM run, unnest($16::smallint[], $17::text[], $18::text[]) AS step (position, phase, name)
