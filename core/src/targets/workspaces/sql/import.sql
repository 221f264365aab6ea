INSERT INTO workspaces
    (id, business_unit_id, created_by, repo_url, repo_ref, path_status, path_checked_at,
     name, kind, environment, aws_account_id, region, tf_working_dir, var_files, terraform_workspace, tool,
     azure_subscription_id, gcp_project_id, cluster_id, tool_version, environment_guessed, state_mode, wrapper,
     backend_config, variant)
SELECT new.id, $2, $3, $4, $5, 'ok', plumbline_now(),
       new.name, new.kind, new.environment, new.account, new.region, new.dir, new.var_files, new.terraform_workspace, new.tool,
       -- What a path names is linked if the unit has registered it.
       (SELECT s.subscription_id FROM azure_subscriptions s
        WHERE s.business_unit_id = $2 AND s.subscription_id = new.subscription),
       (SELECT p.project_id FROM gcp_projects p WHERE p.business_unit_id = $2 AND p.project_id = new.project),
       -- The cluster may have been deleted since the request was validated.
       (SELECT c.id FROM clusters c WHERE c.business_unit_id = $2 AND c.id = new.cluster_id),
       new.tool_version, new.is_guess, new.backend ->> 'state_mode', new.backend ->> 'wrapper',
       ARRAY(SELECT jsonb_array_elements_text(new.backend -> 'backend_config')), nullif(new.variant, '{}')
FROM unnest($1::uuid[], $6::text[], $7::text[], $8::text[], $9::text[], $10::text[], $11::text[], $12::text[],
            $13::text[], $14::jsonb[], $15::text[], $16::text[], $17::uuid[], $18::text[], $19::jsonb[], $20::boolean[],
            $21::jsonb[])
     AS new (id, name, kind, environment, account, region, dir, subscription, project, var_files, terraform_workspace, tool,
             cluster_id, tool_version, backend, is_guess, variant)
-- Both ways of being there already: another workspace with this identity, or this very one from an earlier attempt.
ON CONFLICT DO NOTHING
RETURNING id
