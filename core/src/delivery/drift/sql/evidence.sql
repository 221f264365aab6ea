-- The evidence for the drift verdicts of the CTE `wanted`: rows of facts.sql, each with its `stored` evidence or NULL.
SELECT f.id, f.drift_status, f.drift_checked_at, f.modified, f.deleted, f.mismatch, f.additions, f.obstacle, f.stored_reason,
       f.partly_checked, (SELECT plumbline_now()) AS now,
       f.drift_status = 'clean' AND x.predates_additions AS predates_additions,
       x.run_id, x.commit_sha, x.upload_sha256, x.base_serial, x.is_apply,
       coalesce(f.requested_at > f.drift_checked_at AND f.obstacle IS NOT NULL, false) AS is_skipped,
       coalesce(f.attempted_at > x.completed_at AND NOT f.is_under_way, false) AS is_unfinished,
       least(x.period_seconds, CASE WHEN NOT f.has_schedule THEN nullif(f.interval_seconds, 0) END) AS period_seconds,
       -- A word of `ChangedInput`.
       CASE WHEN f.drift_status <> 'clean' OR x.run_id IS NULL THEN NULL
            WHEN x.has_new_state THEN 'state'
            -- Only a workspace that follows pushes has a `fingerprint`, with which path_checked_at moves. Any other is
            -- affected by every commit that is not known to have the same inputs.
            WHEN r.branches -> w.repo_ref ->> 'commit' <> x.commit_sha
                 AND CASE WHEN w.fingerprint IS NULL THEN r.synced_at ELSE w.path_checked_at END > x.created_at
                 AND (w.seen_commit = r.branches -> w.repo_ref ->> 'commit'
                      AND w.same_inputs_commit = x.commit_sha) IS NOT TRUE THEN 'code'
            WHEN x.has_new_variables THEN 'variables'
            WHEN coalesce(x.has_new_outputs, (SELECT true FROM outdated_reads o WHERE o.run_id = x.run_id LIMIT 1))
                THEN 'shared_outputs'
            WHEN x.has_new_plan THEN 'plan' END AS changed_input
FROM wanted f
JOIN workspaces w ON w.id = f.id
LEFT JOIN repositories r ON r.id = w.repository_id AND w.linked_url = w.repo_url
CROSS JOIN jsonb_to_record(coalesce(f.stored, (SELECT to_jsonb(l) FROM live_drift l WHERE l.id = f.id))) AS x (
    run_id uuid, commit_sha text, upload_sha256 text, base_serial bigint, created_at timestamptz, completed_at timestamptz,
    is_apply boolean, predates_additions boolean, period_seconds bigint, has_new_state boolean, has_new_variables boolean,
    has_new_outputs boolean, has_new_plan boolean)
