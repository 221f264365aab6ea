-- Continues facts.sql: the evidence for the drift verdicts of workspaces $3. The subquery hides the array's length, so that
-- one cached plan of index lookups serves one workspace and ten thousand. $4: the resource types that can have additions.
SELECT f.id, f.drift_status, f.drift_checked_at, f.modified, f.deleted, f.mismatch, f.additions, f.obstacle, f.stored_reason,
       f.partly_checked, (SELECT plumbline_now()) AS now,
       CASE WHEN f.drift_status = 'clean' AND f.partly_checked IS NULL
            THEN (SELECT true FROM resources s
                  WHERE s.workspace_id = f.id AND s.mode = 'managed' AND s.type = ANY ($4) LIMIT 1)
            END IS TRUE AS predates_additions,
       x.id AS run_id, x.commit_sha, encode(x.upload_sha256, 'hex') AS upload_sha256, x.base_serial,
       coalesce(x.command <> 'drift', false) AS is_apply,
       coalesce(f.requested_at > f.drift_checked_at AND f.obstacle IS NOT NULL, false) AS is_skipped,
       coalesce(f.attempted_at > x.completed_at AND NOT f.is_under_way, false) AS is_unfinished,
       least((SELECT min(extract(epoch FROM coalesce(s.next_due_at - s.last_due_at, interval '1 day')))::bigint
              FROM schedules s WHERE s.workspace_id = f.id AND s.command = 'drift' AND s.next_due_at IS NOT NULL),
             CASE WHEN NOT f.has_schedule THEN nullif(f.interval_seconds, 0) END) AS period_seconds,
       -- A word of `ChangedInput`.
       CASE WHEN f.drift_status <> 'clean' OR x.id IS NULL THEN NULL
            WHEN (SELECT v.created_at FROM tfstates t JOIN state_versions v ON v.id = t.head_version_id
                  WHERE t.workspace_id = f.id) > x.completed_at THEN 'state'
            -- Only a workspace that follows pushes has a `fingerprint`, with which path_checked_at moves. Any other is
            -- affected by every commit that is not known to have the same inputs.
            WHEN (SELECT r.branches -> w.repo_ref ->> 'commit' <> x.commit_sha
                         AND CASE WHEN w.fingerprint IS NULL THEN r.synced_at ELSE w.path_checked_at END > x.created_at
                         AND (w.seen_commit = r.branches -> w.repo_ref ->> 'commit'
                              AND w.same_inputs_commit = x.commit_sha) IS NOT TRUE
                  FROM workspaces w JOIN repositories r ON r.id = w.repository_id AND w.linked_url = w.repo_url
                  WHERE w.id = f.id) THEN 'code'
            -- A removed variable leaves no timestamp, but the run pinned each variable that it got or overrode. Helm reads
            -- only Helm values, and Terraform all other variables. The run variables of an upload are not stored variables.
            WHEN (SELECT max(changed_at) > x.started_at
                         OR count(*) <> (SELECT coalesce(sum((x.upload_id IS NULL OR pin #>> '{source,scope}' <> 'run')::int
                                                             + jsonb_array_length(pin -> 'overrides')), 0)
                                         FROM jsonb_array_elements(x.pinned_variables) pin
                                         WHERE starts_with(pin ->> 'key', 'helm:') = (f.kind = 'helm'))
                  FROM (SELECT v.key, v.updated_at AS changed_at FROM variables v
                        WHERE v.owner_id = ANY (ARRAY[f.business_unit_id, f.id])
                        UNION ALL
                        SELECT v.key, greatest(v.updated_at, s.updated_at, a.created_at)
                        FROM variable_sets s JOIN variables v ON v.owner_id = s.id
                        LEFT JOIN variable_set_workspaces a ON a.variable_set_id = s.id AND a.workspace_id = f.id
                        WHERE s.business_unit_id = f.business_unit_id AND (s.all_workspaces OR a.workspace_id IS NOT NULL)
                       ) AS reaching
                  WHERE starts_with(reaching.key, 'helm:') = (f.kind = 'helm')
                  HAVING x.pinned_variables IS NOT NULL) THEN 'variables'
            WHEN (SELECT true FROM outdated_reads o WHERE o.run_id = x.id LIMIT 1) THEN 'shared_outputs'
            WHEN (SELECT p.has_changes FROM runs p
                  WHERE p.workspace_id = f.id AND p.id > x.id AND p.started_at > x.completed_at AND p.has_changes
                    AND p.command IN ('plan', 'apply') AND p.branch = x.branch AND p.pull_request_id IS NULL
                    AND p.upload_sha256 IS NOT DISTINCT FROM x.upload_sha256 AND NOT p.options ?| '{replace,refresh_only}'
                    AND NOT coalesce(p.remote @> '{"plans_destroy": true}', false)
                    AND NOT coalesce(p.pinned_variables @> '[{"source": {"scope": "run"}}]', false)
                  ORDER BY p.id DESC LIMIT 1) THEN 'plan' END AS changed_input
FROM unnest((SELECT $3::uuid[])) AS wanted (id)
-- OFFSET keeps the join order.
CROSS JOIN LATERAL (SELECT * FROM facts WHERE id = wanted.id OFFSET 0) f
LEFT JOIN runs x ON x.id = f.run_id
