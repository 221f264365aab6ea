-- Whether the plan of the row `l` of the pull request `p` and the workspace `w` is outdated, and whether Plumbline replaces it.
SELECT change.cause, change.has_happened AND plan.status = 'planned' AS is_outdated,
    -- One automatic plan for each cause, even if that plan is outdated too.
    change.has_happened AND NOT p.is_fork AND NOT l.is_removed AND l.replans_until > plumbline_now()
        AND (l.is_replan_requested OR l.replanned_for IS DISTINCT FROM change.cause) AS is_replanned
FROM runs plan
LEFT JOIN runs apply ON apply.id = l.apply_run_id
LEFT JOIN tfstates s ON s.workspace_id = w.id
LEFT JOIN LATERAL (
    SELECT r.id FROM runs r
    WHERE r.workspace_id = ANY (w.depends_on || ARRAY(SELECT workspace_id FROM shared_reads WHERE run_id = plan.id))
      AND r.status = 'applied' AND r.completed_at > plan.started_at
      AND r.has_changes AND (r.plan_summary -> 'outputs' <> '0' OR plan.status = 'failed')
    ORDER BY r.completed_at DESC LIMIT 1
) upstream ON true
-- Only the next plan shows whether the edit matters. If not, it keeps the approvals.
CROSS JOIN LATERAL (
    SELECT ARRAY[w.id, w.business_unit_id] || ARRAY(
        SELECT id FROM variable_sets WHERE business_unit_id = w.business_unit_id AND all_workspaces
        UNION SELECT variable_set_id FROM variable_set_workspaces WHERE workspace_id = w.id) AS ids
) owners
CROSS JOIN LATERAL (
    SELECT nullif(concat(
        (SELECT extract(epoch FROM max(v.updated_at)) FROM variables v WHERE v.updated_at > plan.started_at AND v.owner_id = ANY (owners.ids)),
        -- Deleted variables, and those of detached sets. A variant's variables have no rows.
        (SELECT md5(string_agg(pin::text, '' ORDER BY pin::text))
         FROM jsonb_to_recordset(plan.pinned_variables) AS pin (key text, category text, source jsonb)
         WHERE pin.source ->> 'scope' <> 'run' AND w.variant -> 'variables' -> pin.key IS NULL AND NOT EXISTS (
             SELECT 1 FROM variables v
             WHERE v.key = pin.key AND v.category = coalesce(pin.category, 'terraform') AND v.owner_id = ANY (owners.ids)
               AND v.owner_id = CASE pin.source ->> 'scope'
                   WHEN 'global' THEN w.business_unit_id WHEN 'workspace' THEN w.id ELSE (pin.source ->> 'id')::uuid END))
    ), '') AS mark
) edit
CROSS JOIN LATERAL (
    SELECT concat(w.fingerprint, s.head_version_id, upstream.id, edit.mark) AS cause,
        w.fingerprint <> coalesce(l.base_fingerprint, '') OR upstream.id IS NOT NULL OR edit.mark IS NOT NULL OR plan.status = 'planned' AND (
            (s.head_lineage, s.head_serial) IS DISTINCT FROM (plan.base_lineage, plan.base_serial)
                -- A plan can be ahead of the copy of an external state.
                AND (w.state_mode = 'managed' OR s.head_version_id IS DISTINCT FROM plan.base_state_version_id)
            -- A revert changes the infrastructure before it writes the state.
            OR l.released_at IS NOT NULL AND EXISTS (SELECT 1 FROM runs r WHERE r.id = w.active_run_id AND r.status = 'applying')
        ) AS has_happened
) change
WHERE plan.id = l.plan_run_id AND p.status = 'open' AND plan.status IN ('planned', 'failed')
  AND (apply.id IS NULL OR apply.status_reason IN ('superseded', 'stale_plan'))
