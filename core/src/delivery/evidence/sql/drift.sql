-- A CTE after run_inputs.sql: what the drift verdict of each workspace needs from its history. x is the run of its
-- report. $3: the resource types that can have additions.
live_drift AS NOT MATERIALIZED (
SELECT w.id, x.id AS run_id, x.commit_sha, encode(x.upload_sha256, 'hex') AS upload_sha256, x.base_serial,
       x.created_at, x.completed_at, x.is_commit_unsynced, coalesce(x.command <> 'drift', false) AS is_apply, i.upstreams,
       -- What drift/sql/facts.sql looks up without stored evidence.
       CASE WHEN w.kind = 'helm' OR w.repo_url = ''
            THEN (SELECT command FROM last_successful_apply(w.id)) END AS last_applied,
       CASE WHEN d.partly_checked IS NULL
            THEN (SELECT true FROM resources s
                  WHERE s.workspace_id = w.id AND s.mode = 'managed' AND s.type = ANY ($3) LIMIT 1)
            END IS TRUE AS predates_additions,
       (SELECT min(extract(epoch FROM coalesce(s.next_due_at - s.last_due_at, interval '1 day')))::bigint
        FROM schedules s WHERE s.workspace_id = w.id AND s.command = 'drift' AND s.next_due_at IS NOT NULL) AS period_seconds,
       i.has_new_state, i.has_new_variables, i.has_new_outputs,
       (SELECT p.has_changes FROM runs p
        WHERE p.workspace_id = w.id AND p.id > x.id AND p.started_at > x.completed_at AND p.has_changes
          AND p.command IN ('plan', 'apply') AND p.branch = x.branch AND p.pull_request_id IS NULL
          AND p.upload_sha256 IS NOT DISTINCT FROM x.upload_sha256 AND NOT p.options ?| '{replace,refresh_only,invoke}'
          AND NOT coalesce(p.remote @> '{"plans_destroy": true}', false)
          AND NOT coalesce(p.pinned_variables @> '[{"source": {"scope": "run"}}]', false)
        ORDER BY p.id DESC LIMIT 1) AS has_new_plan
FROM workspaces w
LEFT JOIN drift_reports d ON d.workspace_id = w.id
LEFT JOIN runs x ON x.id = d.run_id
LEFT JOIN LATERAL (SELECT * FROM run_inputs WHERE run_id = x.id OFFSET 0) i ON true
)
