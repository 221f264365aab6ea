-- An expression: the digest of the settings of the workspace `w` that can change a plan.
md5(jsonb_build_array(
    w.repo_url, w.tf_working_dir, w.var_files, w.terraform_workspace, w.variant, w.state_mode, w.backend_config, w.wrapper,
    w.tool, w.tool_version, w.terragrunt_version, w.build_command, w.aws_account_id, w.state_aws_account_id, w.aws_profiles,
    w.region, w.azure_subscription_id, w.gcp_project_id, w.cluster_id)::text)
