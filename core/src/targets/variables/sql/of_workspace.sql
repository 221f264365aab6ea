-- Everything that reaches a workspace but its runs' own: what wins is decided elsewhere. Each part is found by its own
-- index. An unconfirmed workspace gets only the secrets that were given to it by name.
SELECT v.id, v.key, v.category, v.value_bytes, v.is_secret, v.is_hcl, v.workspace_id, v.updated_at,
       NULL::uuid AS set_id, NULL::text AS set_name, NULL::integer AS set_priority, NULL::text AS plain
FROM variables v
WHERE v.owner_id = ANY (ARRAY[$1::uuid, $2::uuid])
  AND NOT (v.is_secret AND v.owner_id = $1 AND EXISTS (SELECT 1 FROM workspaces WHERE id = $2 AND is_unconfirmed))
UNION ALL
SELECT v.id, v.key, v.category, v.value_bytes, v.is_secret, v.is_hcl, v.workspace_id, v.updated_at, s.id, s.name, s.priority,
       NULL
FROM variable_sets s JOIN variables v ON v.owner_id = s.id
WHERE s.business_unit_id = $1
  AND (s.all_workspaces AND NOT (v.is_secret AND EXISTS (SELECT 1 FROM workspaces WHERE id = $2 AND is_unconfirmed))
       OR EXISTS (SELECT 1 FROM variable_set_workspaces a WHERE a.variable_set_id = s.id AND a.workspace_id = $2))
UNION ALL
-- The variables of the workspace's variant, unless it has its own of that name.
SELECT w.id, e.key, 'env', octet_length(e.value), false, false, w.id, w.created_at, NULL, NULL, NULL, e.value
FROM workspaces w, jsonb_each_text(w.variant -> 'variables') AS e
WHERE w.business_unit_id = $1 AND w.id = $2
  AND NOT EXISTS (SELECT 1 FROM variables v WHERE v.owner_id = $2 AND v.category = 'env' AND v.key = e.key)
