-- The runs that represent a workspace's tracked branch. Every other run is an experiment. Without a repository, drift checks
-- and approved runs take the place of the branch: a plan of some upload says nothing about what is deployed.
CREATE FUNCTION branch_runs(workspace uuid, url text, ref text)
RETURNS TABLE (id uuid, command text, status text, status_reason text, has_changes boolean, started_at timestamptz,
               planned_at timestamptz, apply_begun_at timestamptz)
LANGUAGE sql STABLE AS $$
    SELECT r.id, r.command, r.status, r.status_reason, r.has_changes, r.started_at, r.planned_at, r.apply_begun_at
    FROM public.runs r
    WHERE r.workspace_id = workspace AND r.pull_request_id IS NULL
      AND public.is_whole_run(r.options) AND NOT r.options @> '{"refresh": false}'
      -- These plans have changes whatever the code says.
      AND (r.apply_begun_at IS NOT NULL OR CASE WHEN r.command = 'destroy' THEN r.status = 'failed' AND r.planned_at IS NULL
          ELSE NOT (r.options ? 'replace' OR r.plans_destroy OR coalesce(r.remote @> '{"plans_destroy": true}', false)) END)
      AND CASE
          WHEN url = '' AND r.command <> 'drift' THEN r.approved_at IS NOT NULL
          WHEN url <> '' AND r.branch <> ref THEN false
          -- Retention removes the values of one-off variables, but not this list.
          WHEN r.variables_sealed IS NULL AND NOT coalesce(r.pinned_variables @> '[{"source": {"scope": "run"}}]', false) THEN true
          -- A check reuses the variables of the applied upload. The catalog chooses those of its instances.
          ELSE r.trigger_source = 'instance'
               OR url = '' AND (SELECT true FROM public.drift_reports d WHERE d.workspace_id = workspace AND d.run_id = r.id) END
      -- A repeated commit counts until a run has found another one on the branch. A destroy ignores the code.
      AND (r.is_commit_pinned IS NOT TRUE OR r.command = 'destroy' OR (
          SELECT tip.commit_sha = r.commit_sha OR tip.created_at < r.commit_seen_at FROM public.runs tip
          WHERE tip.workspace_id = workspace AND tip.id < r.id AND tip.branch = ref AND tip.pull_request_id IS NULL
            AND tip.is_commit_pinned IS NOT TRUE AND tip.commit_sha IS NOT NULL
          ORDER BY tip.id DESC LIMIT 1) IS NOT FALSE)
$$;

-- When a sync last found another `seen_fingerprint`.
ALTER TABLE workspaces ADD COLUMN seen_changed_at timestamptz;

-- The branches that the last sync could not read, although it reached the repository.
ALTER TABLE repositories ADD COLUMN failed_branches text[] NOT NULL DEFAULT '{}';

-- The further columns that the evidence of a workspace's status reads.
CREATE TRIGGER runs_evidence_status
    AFTER UPDATE OF waiting, hold_reason, window_reason, variables_sealed, trigger_source, plans_destroy, is_commit_pinned,
        commit_seen_at, is_commit_unsynced, settings_md5, plan_summary, outside_change
    ON runs FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE OR REPLACE TRIGGER state_versions_evidence
    AFTER INSERT OR DELETE OR UPDATE OF id, created_at, outputs_sha256, run_id
    ON state_versions FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE TRIGGER quarantined_states_evidence
    AFTER INSERT OR DELETE OR UPDATE OF workspace_id, resolved_at
    ON quarantined_states FOR EACH ROW EXECUTE FUNCTION record_evidence_change();
CREATE OR REPLACE TRIGGER workspaces_evidence_updated
    AFTER UPDATE OF id, business_unit_id, kind, repo_ref, declares_state, repo_url, tf_working_dir, var_files,
        terraform_workspace, variant, state_mode, backend_config, wrapper, tool, tool_version,
        terragrunt_version, build_command, aws_account_id, state_aws_account_id, aws_profiles, region,
        azure_subscription_id, gcp_project_id, cluster_id
    ON workspaces FOR EACH ROW
    WHEN ((OLD.id, OLD.business_unit_id, OLD.kind, OLD.repo_ref, OLD.declares_state, OLD.repo_url, OLD.tf_working_dir,
           OLD.var_files, OLD.terraform_workspace, OLD.variant, OLD.state_mode, OLD.backend_config, OLD.wrapper,
           OLD.tool, OLD.tool_version, OLD.terragrunt_version, OLD.build_command, OLD.aws_account_id,
           OLD.state_aws_account_id, OLD.aws_profiles, OLD.region, OLD.azure_subscription_id, OLD.gcp_project_id,
           OLD.cluster_id)
        IS DISTINCT FROM
          (NEW.id, NEW.business_unit_id, NEW.kind, NEW.repo_ref, NEW.declares_state, NEW.repo_url, NEW.tf_working_dir,
           NEW.var_files, NEW.terraform_workspace, NEW.variant, NEW.state_mode, NEW.backend_config, NEW.wrapper,
           NEW.tool, NEW.tool_version, NEW.terragrunt_version, NEW.build_command, NEW.aws_account_id,
           NEW.state_aws_account_id, NEW.aws_profiles, NEW.region, NEW.azure_subscription_id, NEW.gcp_project_id,
           NEW.cluster_id))
    EXECUTE FUNCTION record_evidence_change();
