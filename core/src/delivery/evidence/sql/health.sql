-- A CTE after run_inputs.sql and `settings`: what the health and the status of each workspace need from its history.
live_health AS NOT MATERIALIZED (
SELECT w.id, inputs.upstreams, failed.id AS failed_apply_id, failed.error AS failed_apply_error,
       (SELECT run_id FROM failed_after_apply(w.id, 'infinity')) AS failed_after_apply,
       latest.id AS latest_id, CASE WHEN result.has_failed THEN latest.error END AS latest_error,
       nullif(result.has_failed, false) AS has_latest_failed,
       gated.id AS failed_gate_id, gated.error AS failed_gate_error,
       (SELECT true FROM gate_baseline_entries b
        WHERE gated.id IS NOT NULL AND b.workspace_id = w.id AND b.run_id = gated.id LIMIT 1) AS has_accepted_findings,
       -- With break-glass, a failed result may have been overridden.
       CASE WHEN gated.break_glass_at IS NULL THEN gated.gate_results END AS gate_results,
       -- A plan only warns of an unadopted state, so it failed for another reason.
       nullif(result.has_failed AND latest.command <> 'plan' AND steps.codes ? 'unadopted_state', false) AS has_failed_unadopted,
       checked.id AS checked_id,
       -- With LIMIT, Postgres would expect an early match, and read the steps of all runs.
       (SELECT (array_remove(array_agg(jsonb_path_query_first(s.notices, '$.notices[*] ? (@.code == "check_failed")')), NULL))[1]
        FROM run_steps s WHERE s.run_id = checked.id AND s.phase = checked.phase AND s.notices IS NOT NULL) AS failed_check,
       -- A run that planned has read the code itself, and reports an unadopted state below.
       nullif(w.declares_state AND w.state_mode = 'managed' AND result.has_failed IS NOT FALSE AND head.id IS NULL, false)
           AS lacks_declared_state,
       nullif(w.kind <> 'helm' AND w.state_mode <> 'external' AND head.id IS NULL
              AND steps.codes ? 'unadopted_state', false) AS is_unadopted,
       (SELECT true FROM quarantined_states q WHERE q.workspace_id = w.id AND q.resolved_at IS NULL LIMIT 1) AS has_quarantine,
       nullif(applied.id IS NOT NULL, false) AS has_applied,
       -- Since the last apply, and since the last run of the branch that compared the state with the code.
       nullif(head.run_id IS NULL AND head.created_at > applied.completed_at
              AND head.created_at > coalesce(checked.planned_at, '-infinity'), false) AS has_outside_write,
       nullif(latest.apply_begun_at IS NULL AND jsonb_array_length(latest.outside_change -> 'undone') > 0
              AND coalesce(applied.completed_at < latest.started_at, true), false) AS undoes_outside_change,
       -- The fields of `Comparison`, and of `OpenRun` below.
       CASE WHEN compared.id IS NOT NULL THEN jsonb_build_object(
           'run_id', compared.id, 'command', compared.command, 'is_applied', compared.status = 'applied',
           'has_changes', compared.has_changes, 'commit', compared.commit_sha, 'at', compared.planned_at,
           'commit_seen_at', least(compared.created_at, compared.commit_seen_at),
           'is_commit_unsynced', compared.is_commit_unsynced, 'is_promoted', compared.trigger_source = 'promotion',
           'is_incomplete', NOT compared.plan_summary @> '{"complete": true}' OR (compared.plan_summary -> 'deferred')::int > 0,
           'codes', CASE WHEN compared.status <> 'applied' THEN steps.codes END,
           'changed_input', CASE
               WHEN applied.id <> compared.id AND applied.completed_at > compared.started_at THEN 'deployment'
               WHEN inputs.has_new_state THEN 'state'
               WHEN inputs.has_new_variables THEN 'variables'
               WHEN compared.settings_md5 <> (SELECT md5 FROM settings WHERE id = w.id) THEN 'settings'
               WHEN inputs.has_new_outputs IS NOT FALSE THEN 'shared_outputs' END) END AS comparison,
       (SELECT jsonb_build_object(
                   'id', r.id, 'command', r.command, 'status', r.status, 'is_queued', r.waiting,
                   'is_due', r.status = 'applying' AND r.apply_begun_at IS NULL,
                   'hold', CASE WHEN r.waiting THEN r.hold_reason WHEN r.apply_begun_at IS NULL THEN r.window_reason END,
                   'changes', CASE WHEN r.status = 'awaiting_approval' THEN r.plan_summary END)
        FROM (SELECT id FROM runs
              WHERE workspace_id = w.id AND command IN ('apply', 'destroy')
                AND status IN ('pending', 'running', 'planning', 'awaiting_approval', 'applying')
              UNION ALL
              (SELECT id FROM branch_runs(w.id, w.repo_url, w.repo_ref)
               WHERE command IN ('plan', 'drift') AND status IN ('pending', 'running', 'planning')
               ORDER BY status, command, id LIMIT 1)) unfinished,
             LATERAL (SELECT id, command, status, waiting, hold_reason, window_reason, apply_begun_at, plan_summary
                      FROM runs WHERE id = unfinished.id OFFSET 0) r
        ORDER BY r.status <> 'awaiting_approval', r.waiting, r.command NOT IN ('apply', 'destroy'), r.id LIMIT 1) AS open_run
FROM workspaces w
LEFT JOIN LATERAL (SELECT v.id, v.run_id, v.created_at FROM tfstates t JOIN state_versions v ON v.id = t.head_version_id
                   WHERE t.workspace_id = w.id OFFSET 0) head ON true
-- The last apply of any code. A refresh-only apply deploys nothing.
LEFT JOIN LATERAL (
    SELECT id, commit_sha, completed_at FROM runs
    WHERE workspace_id = w.id AND apply_begun_at IS NOT NULL AND completed_at IS NOT NULL AND NOT options ? 'refresh_only'
    ORDER BY completed_at DESC LIMIT 1) applied ON true
-- The latest run of the branch that has a result.
LEFT JOIN LATERAL (
    SELECT id, has_failed
    -- A run that is cancelled, rejected or superseded after its approval also has the status `failed`.
    FROM branch_runs(w.id, w.repo_url, w.repo_ref),
         LATERAL (SELECT status = 'failed' AND coalesce(status_reason, '') NOT IN ('cancelled', 'rejected', 'superseded')
                 ) AS outcome (has_failed)
    WHERE planned_at IS NOT NULL OR has_failed
    ORDER BY id DESC LIMIT 1) result ON true
-- OFFSET keeps each of these lookups from becoming a join with all runs.
LEFT JOIN LATERAL (SELECT id, command, error, commit_sha, outside_change, started_at, apply_begun_at FROM runs
                   WHERE id = result.id OFFSET 0) latest ON true
LEFT JOIN LATERAL (
    SELECT jsonb_path_query_array(jsonb_agg(s.notices), '$[*].notices[*].code') AS codes
    FROM run_steps s WHERE s.run_id = latest.id) steps ON true
-- That run, unless it has failed. An earlier run knows more if it was applied later, and has the same commit or follows its apply.
LEFT JOIN LATERAL (
    SELECT id, command, status, trigger_source, has_changes, plan_summary, settings_md5, commit_sha, commit_seen_at,
           is_commit_unsynced, created_at, started_at, planned_at
    FROM runs WHERE id = (SELECT CASE
        WHEN result.has_failed THEN NULL
        WHEN applied.completed_at > latest.started_at
             AND (latest.apply_begun_at IS NOT NULL OR applied.commit_sha IS NOT DISTINCT FROM latest.commit_sha)
        THEN coalesce((SELECT id FROM branch_runs(w.id, w.repo_url, w.repo_ref) WHERE id = applied.id), latest.id)
        ELSE latest.id END)
    OFFSET 0) compared ON true
LEFT JOIN LATERAL (SELECT * FROM run_inputs WHERE run_id = compared.id OFFSET 0) inputs ON true
-- The latest run of the branch that reached its gates, if one failed. Drift checks run no gates.
LEFT JOIN LATERAL (
    SELECT id, error, gate_results, break_glass_at FROM runs WHERE id = (
        SELECT CASE WHEN status_reason = 'gate_closed' THEN id END FROM branch_runs(w.id, w.repo_url, w.repo_ref)
        WHERE command <> 'drift' AND (planned_at IS NOT NULL OR status_reason = 'gate_closed')
        ORDER BY id DESC LIMIT 1)
    OFFSET 0) gated ON true
-- The latest run of the branch that evaluated every `check` block. An apply evaluates them again.
LEFT JOIN LATERAL (
    SELECT id, planned_at, CASE WHEN status = 'applied' AND apply_begun_at IS NOT NULL THEN 'apply' ELSE 'plan' END AS phase
    FROM branch_runs(w.id, w.repo_url, w.repo_ref) WHERE planned_at IS NOT NULL
    ORDER BY id DESC LIMIT 1) checked ON true
-- The latest failed apply, unless a later run that covers every resource has resolved it.
LEFT JOIN LATERAL (
    SELECT f.id, f.error
    FROM (SELECT id, error, branch, pull_request_id, completed_at FROM runs
          WHERE workspace_id = w.id AND status = 'failed' AND apply_begun_at IS NOT NULL
          ORDER BY id DESC LIMIT 1) f
    WHERE (SELECT x.id FROM runs x
           WHERE x.workspace_id = w.id AND x.id > f.id AND x.started_at >= f.completed_at
             AND is_whole_run(x.options)
             AND CASE WHEN x.status = 'applied' AND x.apply_begun_at IS NOT NULL
                 -- An apply of another branch or a pull request resolves only its own failure.
                 THEN (x.branch = w.repo_ref AND x.pull_request_id IS NULL)
                      OR (x.branch, x.pull_request_id) IS NOT DISTINCT FROM (f.branch, f.pull_request_id)
                 ELSE NOT x.has_changes AND (SELECT true FROM branch_runs(w.id, w.repo_url, w.repo_ref) b WHERE b.id = x.id) END
           ORDER BY x.id DESC LIMIT 1) IS NULL) failed ON true
)
