-- A CTE after outdated_reads.sql: which inputs of each run x have changed since, except for its code and settings.
run_inputs AS NOT MATERIALIZED (
SELECT x.id AS run_id, reads.upstreams,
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
            ELSE (SELECT true FROM outdated_reads o WHERE o.run_id = x.id LIMIT 1) IS TRUE END AS has_new_outputs
FROM runs x JOIN workspaces w ON w.id = x.workspace_id
CROSS JOIN LATERAL (
    SELECT array_agg(s.workspace_id) AS upstreams,
           bool_or((SELECT v.outputs_sha256 IS NULL FROM tfstates t JOIN state_versions v ON v.id = t.head_version_id
                    WHERE t.workspace_id = s.workspace_id AND v.id <> s.version_id)) AS awaits_digest
    FROM shared_reads s WHERE s.run_id = x.id) reads
)
