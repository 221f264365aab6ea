-- A CTE after outdated_reads.sql: what the drift verdict of each workspace needs from its history. x is the run of its
-- report. $3: the resource types that can have additions.
live_drift AS NOT MATERIALIZED (
SELECT w.id, x.id AS run_id, x.commit_sha, encode(x.upload_sha256, 'hex') AS upload_sha256, x.base_serial,
       x.created_at, x.completed_at, coalesce(x.command <> 'drift', false) AS is_apply, reads.upstreams,
       -- What drift/sql/facts.sql looks up without stored evidence.
       CASE WHEN w.kind = 'helm' OR w.repo_url = ''
            THEN (SELECT command FROM last_successful_apply(w.id)) END AS last_applied,
       CASE WHEN d.partly_checked IS NULL
            THEN (SELECT true FROM resources s
                  WHERE s.workspace_id = w.id AND s.mode = 'managed' AND s.type = ANY ($3) LIMIT 1)
            END IS TRUE AS predates_additions,
       (SELECT min(extract(epoch FROM coalesce(s.next_due_at - s.last_due_at, interval '1 day')))::bigint
        FROM schedules s WHERE s.workspace_id = w.id AND s.command = 'drift' AND s.next_due_at IS NOT NULL) AS period_seconds,
       (SELECT v.created_at FROM tfstates t JOIN state_versions v ON v.id = t.head_version_id
        WHERE t.workspace_id = w.id) > x.completed_at AS has_new_state,
       -- A removed variable leaves no timestamp, but the run pinned each variable that it got or overrode. Helm reads
       -- only Helm values, and Terraform all other variables. The run variables of an upload are not stored variables.
       (SELECT max(changed_at) > x.started_at
               OR count(*) <> (SELECT coalesce(sum((x.upload_id IS NULL OR pin #>> '{source,scope}' <> 'run')::int
                                                   + jsonb_array_length(pin -> 'overrides')), 0)
                               FROM jsonb_array_elements(x.pinned_variables) pin
                               WHERE starts_with(pin ->> 'key', 'helm:') = (w.kind = 'helm'))
        FROM (SELECT v.key, v.updated_at AS changed_at FROM variables v
              WHERE v.owner_id = ANY (ARRAY[w.business_unit_id, w.id])
              UNION ALL
              SELECT v.key, greatest(v.updated_at, s.updated_at, a.created_at)
              FROM variable_sets s JOIN variables v ON v.owner_id = s.id
              LEFT JOIN variable_set_workspaces a ON a.variable_set_id = s.id AND a.workspace_id = w.id
              WHERE s.business_unit_id = w.business_unit_id AND (s.all_workspaces OR a.workspace_id IS NOT NULL)
             ) AS reaching
        WHERE starts_with(reaching.key, 'helm:') = (w.kind = 'helm')
        HAVING x.pinned_variables IS NOT NULL) AS has_new_variables,
       -- NULL while the result depends on the clock, which leaves it to the reader.
       CASE WHEN reads.awaits_digest THEN NULL
            ELSE (SELECT true FROM outdated_reads o WHERE o.run_id = x.id LIMIT 1) IS TRUE END AS has_new_outputs,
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
CROSS JOIN LATERAL (
    SELECT array_agg(s.workspace_id) AS upstreams,
           bool_or((SELECT v.outputs_sha256 IS NULL FROM tfstates t JOIN state_versions v ON v.id = t.head_version_id
                    WHERE t.workspace_id = s.workspace_id AND v.id <> s.version_id)) AS awaits_digest
    FROM shared_reads s WHERE s.run_id = x.id) reads
)
