INSERT INTO runs (id, business_unit_id, workspace_id, command, waiting, branch, message, variables_sealed,
                  auto_approve_if_no_changes, auto_approve_skip_apply, allow_destroy, triggered_by,
                  trigger_source, promoted_from, traceparent, break_glass_reason, break_glass_by,
                  break_glass_at, options, commit_sha, authors, is_commit_pinned, backend, executor_profile,
                  triggered_by_key, upload_id, upload_sha256, plan_priority, commit_seen_at)
VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16,
        CASE WHEN $16::text IS NOT NULL THEN $12 END, CASE WHEN $16::text IS NOT NULL THEN plumbline_now() END,
        $17, $18, $19::text[] || inherited_authors($14, false),
        $18::text IS NOT NULL, backend_of($3), (SELECT executor_profile FROM workspaces WHERE id = $3), $20,
        $21, (SELECT sha256 FROM source_uploads WHERE id = $21), $22,
        -- A pinned commit comes from the copied run, or else from the deployment. The subqueries hide the nulls, so that
        -- one cached plan serves every run.
        (SELECT coalesce(commit_seen_at, started_at, created_at) FROM runs
         WHERE (SELECT $18) IS NOT NULL AND id = coalesce((SELECT $14), (SELECT id FROM deployment_of($3)))))
