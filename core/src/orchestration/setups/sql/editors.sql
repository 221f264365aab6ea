-- $1 business unit, $2 object ID, $3 its record, $4 limit. The calls of audit_key select the indexes.
SELECT coalesce('API key ' || k.name, u.email,
           CASE WHEN e.details ? 'api_key_id' THEN 'an API key' WHEN e.user_id IS NULL THEN 'Plumbline' ELSE 'a deleted user' END),
       max(e.created_at)
FROM (
    SELECT * FROM audit_entries
    WHERE audit_key(chain_id, resource_id) = audit_key($1, $2) AND resource_id = $2
      AND action ~ '[._](create|update|delete|write|restore|share|connect|import|add|remove)$'
      -- A state has the ID of its workspace.
      AND (action NOT LIKE 'state.%' OR action = 'state.share')
    UNION ALL
    -- The resource of these entries is the set, but the file has the link in the workspace.
    SELECT * FROM audit_entries
    WHERE audit_key(chain_id, 'kind') = audit_key($1, 'kind') AND details ->> 'workspace_id' = $2
      AND audit_key(chain_id, action || ' ' || resource_type)
          IN (audit_key($1, 'variable_set.attach variable_set'), audit_key($1, 'variable_set.detach variable_set'))
) e
LEFT JOIN users u ON u.id = e.user_id
LEFT JOIN api_keys k ON k.id = (e.details ->> 'api_key_id')::uuid
WHERE e.business_unit_id = $1 AND e.created_at > coalesce((SELECT applied_at FROM setup_objects WHERE id = $3), '-infinity')
GROUP BY 1 ORDER BY 2 DESC LIMIT $4
