SELECT w.id::text, jsonb_build_object(
    'git', jsonb_build_object('apply_mode', w.apply_mode, 'trigger_paths', w.trigger_paths,
        -- The array can name a deleted workspace.
        'depends_on', ARRAY(SELECT u.id FROM unnest(w.depends_on) AS d (id) JOIN workspaces u ON u.id = d.id)),
    'state_consumers', jsonb_build_object('all_workspaces', w.shares_outputs_with_unit, 'workspace_ids', consumers.ids),
    'variable_set_ids', attached.ids,
    'selector_name', w.selector_name,
    'has_variables', EXISTS (SELECT 1 FROM variables v WHERE v.owner_id = w.id),
    'has_state', w.state_mode = 'external' OR w.helm_release IS NOT NULL OR t.head_version_id IS NOT NULL
        OR (w.kind = 'helm' AND EXISTS (SELECT 1 FROM runs r WHERE r.workspace_id = w.id AND r.status = 'applied')))
FROM workspaces w
LEFT JOIN tfstates t ON t.workspace_id = w.id
LEFT JOIN (
    SELECT workspace_id, array_agg(consumer_id) AS ids FROM state_consumers WHERE business_unit_id = $1 GROUP BY 1
) consumers ON consumers.workspace_id = w.id
LEFT JOIN (
    SELECT workspace_id, array_agg(variable_set_id) AS ids FROM variable_set_workspaces WHERE business_unit_id = $1 GROUP BY 1
) attached ON attached.workspace_id = w.id
WHERE w.business_unit_id = $1
