-- The `freshness::Facts` of each finished plan of an open pull request that no apply has used.
SELECT l.pull_request_id, l.workspace_id, l.plan_run_id, plan.status = 'failed' AS has_failed, p.is_fork,
    (l.replans_until > plumbline_now()) IS TRUE AS is_active, l.is_replan_requested, l.replanned_for,
    encode(w.fingerprint, 'hex') AS fingerprint, encode(coalesce(l.base_fingerprint, ''), 'hex') AS base_fingerprint,
    CASE WHEN l.planned_inputs <> coalesce(l.added_inputs, '') THEN coalesce(l.added_inputs, '') END AS changed_inputs,
    w.state_mode = 'managed' AS is_state_managed, s.head_version_id AS state_version_id, plan.base_state_version_id,
    (s.head_lineage, s.head_serial) IS DISTINCT FROM (plan.base_lineage, plan.base_serial) AS has_other_serial,
    l.released_at IS NOT NULL AND EXISTS (SELECT 1 FROM runs r WHERE r.id = w.active_run_id AND r.status = 'applying') AS is_reverting,
    (SELECT r.id FROM runs r
     WHERE r.workspace_id = ANY (w.depends_on || ARRAY(SELECT workspace_id FROM shared_reads WHERE run_id = plan.id))
       AND r.status = 'applied' AND r.completed_at > plan.started_at
       AND r.has_changes AND (r.plan_summary -> 'outputs' <> '0' OR plan.status = 'failed')
     ORDER BY r.completed_at DESC LIMIT 1) AS upstream_run_id,
    -- Unlike `pins::changed`, these two need no statement per plan, and tell one edit from the next.
    (SELECT extract(epoch FROM max(v.updated_at))::text FROM variables v
     WHERE v.updated_at > plan.started_at AND v.owner_id = ANY (owners.ids)) AS variables_edited_at,
    -- A variant's variables have no rows.
    (SELECT md5(string_agg(pin::text, '' ORDER BY pin::text))
     FROM jsonb_to_recordset(plan.pinned_variables) AS pin (key text, category text, source jsonb)
     WHERE pin.source ->> 'scope' <> 'run' AND w.variant -> 'variables' -> pin.key IS NULL AND NOT EXISTS (
         SELECT 1 FROM variables v
         WHERE v.key = pin.key AND v.category = coalesce(pin.category, 'terraform') AND v.owner_id = ANY (owners.ids)
           AND v.owner_id = CASE pin.source ->> 'scope'
               WHEN 'global' THEN w.business_unit_id WHEN 'workspace' THEN w.id ELSE (pin.source ->> 'id')::uuid END)
    ) AS removed_variables
FROM pull_request_workspaces l
JOIN pull_requests p ON p.id = l.pull_request_id
JOIN workspaces w ON w.id = l.workspace_id
JOIN runs plan ON plan.id = l.plan_run_id
LEFT JOIN runs apply ON apply.id = l.apply_run_id
LEFT JOIN tfstates s ON s.workspace_id = w.id
CROSS JOIN LATERAL (
    SELECT ARRAY[w.id, w.business_unit_id] || ARRAY(
        SELECT id FROM variable_sets WHERE business_unit_id = w.business_unit_id AND all_workspaces
        UNION SELECT variable_set_id FROM variable_set_workspaces WHERE workspace_id = w.id) AS ids
) owners
WHERE p.status = 'open' AND plan.status IN ('planned', 'failed')
  AND (apply.id IS NULL OR apply.status_reason IN ('superseded', 'stale_plan'))
