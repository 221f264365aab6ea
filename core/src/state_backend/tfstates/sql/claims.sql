-- The other workspaces that may have the state of workspace $1, whose backend has the key $2. None if an admin chose $1.
SELECT o.name, claim.location, claim.lineage
FROM workspaces w
JOIN workspaces o ON o.business_unit_id = w.business_unit_id AND o.id <> w.id AND o.state_mode = 'external'
    AND (o.proposed_by IS NULL OR o.proposed_by = w.proposed_by AND o.webhook_enabled)
LEFT JOIN state_pins p ON p.workspace_id = o.id
LEFT JOIN runs r ON r.id = o.unaccepted_run_id AND r.created_at >= coalesce(o.retargeted_at, r.created_at)
CROSS JOIN LATERAL (
    SELECT coalesce(p.location, r.planned_tfstate -> 'location') AS location,
           CASE WHEN p.location IS NULL THEN r.planned_tfstate #>> '{version,0}' ELSE p.lineage END AS lineage
) claim
WHERE w.id = $1 AND NOT EXISTS (SELECT FROM state_pins WHERE workspace_id = $1 AND is_chosen)
  AND CASE WHEN claim.location IS NOT NULL
      -- A key can spell out the Terraform workspace that the other backend adds.
      THEN coalesce(strpos(claim.location #>> '{settings,key}', $2) + strpos($2, claim.location #>> '{settings,key}') > 0, $2 IS NULL)
      -- Until its first plan, only its settings show where its state is. That does not stop a workspace that is in use.
      ELSE (coalesce(o.terraform_workspace, 'default'), o.backend_config) = (coalesce(w.terraform_workspace, 'default'), w.backend_config)
          AND (o.imported_location = w.imported_location
               OR (o.repo_url, o.tf_working_dir, o.variant) IS NOT DISTINCT FROM (w.repo_url, w.tf_working_dir, w.variant))
          AND NOT EXISTS (SELECT FROM runs WHERE workspace_id = $1 AND apply_begun_at IS NOT NULL)
      END
ORDER BY o.name
