-- The evidence of the CTE `wanted`: rows of drift/sql/facts.sql, each with what is stored for it or NULL. $6: whether the
-- health is needed too.
SELECT f.id, f.drift_status, f.drift_checked_at, f.modified, f.deleted, f.mismatch, f.additions, f.obstacle, f.stored_reason,
       f.partly_checked, (SELECT plumbline_now()) AS now,
       f.drift_status = 'clean' AND x.predates_additions IS TRUE AS predates_additions,
       x.run_id, x.commit_sha, x.upload_sha256, x.base_serial, x.is_apply IS TRUE AS is_apply,
       coalesce(f.requested_at > f.drift_checked_at AND f.obstacle IS NOT NULL, false) AS is_skipped,
       coalesce(f.attempted_at > x.completed_at AND NOT f.is_under_way, false) AS is_unfinished,
       least(x.period_seconds, CASE WHEN NOT f.has_schedule THEN nullif(f.interval_seconds, 0) END) AS period_seconds,
       x.created_at AS examined_commit_seen_at, x.is_commit_unsynced, x.has_new_state, x.has_new_variables, x.has_new_plan,
       CASE WHEN x.run_id IS NOT NULL THEN coalesce(
           x.has_new_outputs, (SELECT true FROM outdated_reads o WHERE o.run_id = x.run_id LIMIT 1)) END AS has_new_outputs,
       -- Only a workspace that follows pushes has a `fingerprint`, with which path_checked_at moves.
       r.tip, r.synced_at, r.unreadable_at,
       CASE WHEN f.fingerprint IS NOT NULL THEN f.path_checked_at
            ELSE coalesce(CASE WHEN f.seen_commit = r.tip THEN f.seen_changed_at END, r.synced_at) END AS tip_changed_at,
       CASE WHEN f.seen_commit = r.tip THEN f.same_inputs_commit END AS same_inputs_commit,
       f.unaccepted_run_id, f.blocked_reason, f.blocked_run_id, f.path_status = 'orphaned' AS is_directory_missing,
       f.locked_at IS NOT NULL AS is_locked, f.repo_url <> '' AS has_repository, f.drift_doubt,
       f.kind <> 'helm' AND f.state_mode = 'managed' AND f.obstacle IS NOT DISTINCT FROM 'not_applied' AS is_state_empty,
       f.frozen_at IS NOT NULL AS is_frozen, (SELECT paused_at IS NOT NULL FROM launch_budget) AS is_paused,
       need.drift OR need.health AS needs_history,
       CASE WHEN need.health THEN (SELECT jsonb_strip_nulls(to_jsonb(l)) FROM live_health l WHERE l.id = f.id)
            WHEN $6 THEN f.stored_health END AS health
FROM wanted f
-- What is not stored, and must be computed. A new workspace has no history to read.
CROSS JOIN LATERAL (
    SELECT f.stored IS NULL AND (f.run_id IS NOT NULL OR f.drift_status = 'clean' OR f.has_any_schedule) AS drift,
           CASE WHEN NOT $6 OR f.stored_health IS NOT NULL THEN false
                ELSE f.declares_state OR f.has_tfstate OR (SELECT true FROM runs WHERE workspace_id = f.id LIMIT 1) IS TRUE
                END AS health) need
LEFT JOIN LATERAL (SELECT branches -> f.repo_ref ->> 'commit' AS tip, synced_at,
                          CASE WHEN synced_at IS DISTINCT FROM attempted_at OR f.repo_ref = ANY (failed_branches)
                               THEN attempted_at END AS unreadable_at
                   FROM repositories WHERE id = f.repository_id AND f.linked_url = f.repo_url OFFSET 0) r ON true
CROSS JOIN jsonb_to_record(CASE WHEN need.drift THEN (SELECT to_jsonb(l) FROM live_drift l WHERE l.id = f.id) ELSE f.stored END) AS x (
    run_id uuid, commit_sha text, upload_sha256 text, base_serial bigint, created_at timestamptz, completed_at timestamptz,
    is_apply boolean, predates_additions boolean, period_seconds bigint, has_new_state boolean, has_new_variables boolean,
    has_new_outputs boolean, has_new_plan boolean, is_commit_unsynced boolean)
