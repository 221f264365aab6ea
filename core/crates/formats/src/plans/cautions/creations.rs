//! The resource types that act on something that exists when they are created.

use super::Harm::{self, *};
use crate::text::matches_wildcard;

/// Entries are `TYPE[:ATTRIBUTE]`, with `*` for any characters, and the first match decides. The attribute names the object
/// that the resource acts on: if the plan creates that too, the resource is an ordinary new one. Alternatives are
/// separated by `|`, and `+TYPE` is met if the plan creates any object of that type.
///
/// With a harm, the creation itself is a caution. Without one, the rules for attributes of existing objects apply.
#[rustfmt::skip]
const TYPES: &[(Option<Harm>, &str)] = &[
    // They would match a broader entry below.
    (None, "*target_group_attachment aws_autoscaling_attachment aws_iam_*_policy_attachment aws_volume_attachment \
        *data_disk_attachment *backend_address_pool_association aws_vpc_ipv*_cidr_block_association \
        google_compute_disk_resource_policy_attachment *_diagnostic_setting"),
    (Some(RunsCode), "*_invocation aws_ssm_association aws_cloudformation_stack* aws_cloudcontrolapi_resource \
        aws_redshiftdata_statement *_template_deployment *_deployment_script* *_run_command \
        azurerm_virtual_machine_extension:virtual_machine_id google_bigquery_job google_storage_transfer_job \
        google_deployment_manager_deployment google_os_config_patch_deployment kubernetes_job \
        vault_generic_endpoint postgresql_function postgresql_event_trigger *_restore_job *_outage_simulation \
        aws_ssm_maintenance_window_task aws_datasync_task aws_dms_replication_task aws_dms_replication_config \
        *_export_task *_provisioned_product google_os_config_*polic* google_data*_job google_storage_*_job \
        azurerm_automation_job_schedule azurerm_*_run_now azurerm_kusto_script azurerm_*_scale_set_extension:*_id \
        kubernetes_restore kubernetes_*_chaos"),
    (Some(Locks), "*_vault_lock* *object_lock_configuration *_immutability_policy azurerm_management_lock \
        aws_*_reserved_* *_commitment *_savings_plan aws_ec2_capacity_block_reservation aws_shield_subscription \
        aws_route53domains_domain *_backup_compliance_policy postgresql_*replication_slot *_capacity_reservation \
        *_provisioned_model_throughput *_legal_hold"),
    (Some(Exposes), "grafana_dashboard_public datadog_shared_dashboard cloudflare_r2_*_domain:bucket_name \
        cloudflare_spectrum_application aws_ec2_traffic_mirror_session google_compute_packet_mirroring"),
    (Some(TurnsOff), "*_instance_state *_shutdown_schedule:virtual_machine_id aws_redshift_scheduled_action"),
    (Some(Restarts), "aws_ami_from_instance azurerm_maintenance_assignment_* google_*_per_instance_config"),
    (Some(ReducesMonitoring), "google_logging_*_exclusion *_suppression *_downtime* pagerduty_maintenance_window \
        *_mute_* *_snooze aws_guardduty_filter aws_guardduty_ipset \
        *_muting_rule statuscake_maintenance_window sentry_*_filter opsgenie_maintenance \
        datadog_*_filter datadog_metric_tag_configuration pagerduty_*_rule aws_*_findings_filter aws_inspector2_filter \
        aws_*_archive_rule *_automation_rule"),
    (Some(ExpiresData), "google_bigtable_gc_policy:table google_firestore_field \
        opensearch_ism_policy* mongodbatlas_online_archive cloudflare_r2_bucket_lifecycle:bucket_name \
        kubernetes_*cleanup_policy"),
    (Some(ChangesCredentials), "aws_secretsmanager_secret_rotation:secret_id \
        aws_secretsmanager_secret_version:secret_id google_secret_manager_secret_version:secret \
        *_customer_managed_key:*_account_id|*_namespace_id|*_workspace_id \
        azurerm_*_transparent_data_encryption:server_id *_rotate_root vault_*_static_role"),
    (Some(BlocksAccess), "aws_organizations_policy_attachment aws_controltower_control \
        aws_vpc_block_public_access_options aws_vpc_endpoint_policy:vpc_endpoint_id \
        aws_route53_resolver_firewall_rule_group_association:vpc_id aws_network_acl_association:subnet_id \
        *web_acl_association:resource_arn azurerm_*_policy_assignment azurerm_*_policy_remediation \
        azurerm_*_network_rules:storage_account_id azuread_conditional_access_policy \
        azurerm_subnet_network_security_group_association:subnet_id google_iam_deny_policy google_org_policy_* \
        azurerm_network_interface_security_group_association:network_interface_id google_*_organization_policy \
        google_organization_policy google_access_context_manager_service_perimeter* \
        google_binary_authorization_policy google_compute_*firewall_policy_association google_*_quota_override \
        kubernetes_*network_policy:namespace kubernetes_resource_quota:namespace kubernetes_limit_range:namespace \
        kubernetes_*_webhook_configuration kubernetes_*admission_policy* kubernetes_node_taint \
        kubernetes_authorization_policy:namespace kubernetes_peer_authentication:namespace \
        kubernetes_cluster_policy cloudflare_zone_lockdown cloudflare_rate_limit cloudflare_*access_application \
        github_organization_ruleset github_organization_block vault_quota_* digitalocean_firewall:droplet_ids \
        digitalocean_database_firewall:cluster_id cloudflare_bot_management cloudflare_waiting_room \
        cloudflare_*_gateway_policy cloudflare_authenticated_origin_pulls *_ip_allowlist datadog_restriction_policy \
        gitlab_*_freeze_period gitlab_*_push_rules aws_budgets_budget_action aws_fms_policy aws_*_usage_limit \
        aws_*_data_protection_policy aws_autoscaling_lifecycle_hook:autoscaling_group_name google_iam_*_policy_binding \
        google_*_quota_preference azurerm_network_manager_deployment azurerm_*_network_rule_set \
        azurerm_cdn_frontdoor_security_policy:*_profile_id kubernetes_k8s_* kubernetes_policy:namespace \
        kubernetes_flow_schema kubernetes_request_authentication:namespace"),
    (Some(ChangesRoute), "aws_route:route_table_id aws_route_table_association:subnet_id \
        aws_main_route_table_association:vpc_id aws_ec2_transit_gateway_route:transit_gateway_route_table_id \
        aws_vpc_dhcp_options_association:vpc_id aws_eip_association:allocation_id \
        aws_route53_resolver_rule_association:vpc_id aws_route53_zone_association:vpc_id \
        aws_route53_hosted_zone_dnssec aws_route53domains_* aws_ses_active_receipt_rule_set \
        aws_s3_bucket_replication_configuration:bucket azurerm_route:route_table_name \
        azurerm_subnet_route_table_association:subnet_id azurerm_subnet_nat_gateway_association:subnet_id \
        azurerm_virtual_network_dns_servers:virtual_network_id azurerm_*_active_slot \
        azurerm_private_dns_zone_virtual_network_link:virtual_network_id|+azurerm_private_endpoint|+*_flexible_server \
        google_compute_route:network google_compute_policy_based_route google_dns_policy \
        google_dns_response_policy_rule google_app_engine_service_split_traffic \
        google_app_engine_application_url_dispatch_rules cloudflare_worker*_route cloudflare_load_balancer \
        cloudflare_email_routing_catch_all *_ip_assignment hcloud_network_route:network_id gitlab_*_mirror \
        postgresql_subscription aws_*_propagation:*_table_id aws_*vpn*_route:*_id aws_*_prefix_list_reference \
        aws_route53_traffic_policy_instance aws_lambda_event_source_mapping:event_source_arn|+aws_lambda_function \
        aws_pipes_pipe:source google_compute_router_peer:router google_compute_router_route_policy \
        azurerm_virtual_hub_rout*:*_id azurerm_private_dns_resolver_*_rule:*_id \
        azurerm_private_dns_resolver_*_link:virtual_network_id azurerm_traffic_manager_*_endpoint:profile_id \
        azurerm_cdn_frontdoor_origin:*_group_id azurerm_lb_outbound_rule:loadbalancer_id \
        azurerm_*_swift_connection:app_service_id azurerm_storage_object_replication \
        azurerm_servicebus_subscription_rule:subscription_id kubernetes_endpoint*:+kubernetes_service \
        kubernetes_api_service kubernetes_envoy_filter kubernetes_sidecar \
        kubernetes_virtual_service:+kubernetes_service kubernetes_destination_rule:+kubernetes_service \
        cloudflare_worker*_domain cloudflare_*_route cloudflare_*_split_tunnel cloudflare_*_fallback_domain \
        cloudflare_snippet_rules cloudflare_email_routing_dns"),
    (Some(TakesOver), "aws_default_security_group:vpc_id aws_default_*:default_*_id aws_*_exclusive \
        aws_iam_policy_attachment aws_iam_group_membership aws_s3_bucket_notification:bucket aws_iam_account_* \
        aws_account_* aws_*_account_setting* aws_*_account_policy aws_s3_account_public_access_block \
        aws_api_gateway_account aws_ebs_default_kms_key aws_ec2_*_defaults aws_ec2_allowed_images_settings \
        aws_backup_*_settings aws_lakeformation_data_lake_settings aws_ssm_service_setting \
        aws_ssm_default_patch_baseline aws_glue_data_catalog_encryption_settings aws_ecr_re*_configuration \
        aws_ecr_registry_policy aws_kms_key_policy:key_id aws_ecs_cluster_capacity_providers:cluster_name \
        aws_config_remediation_configuration google_*_iam_policy google_*_iam_binding google_*_iam_audit_config \
        google_compute_project_* google_project_default_* google_billing_project_info \
        google_logging_*_bucket_config azurerm_management_group_subscription_association \
        azurerm_*_active_directory_administrator:server_* kubernetes_labels kubernetes_annotations kubernetes_env \
        kubernetes_*_v1_data kubernetes_default_service_account:namespace github_branch_default:repository \
        github_organization_settings github_actions_*_permissions:repository cloudflare_zone_settings_override \
        cloudflare_zone_dnssec datadog_organization_settings datadog_logs_*_order grafana_notification_policy \
        opensearch_cluster_settings github_*_oidc_* gitlab_application_settings gitlab_project_level_mr_approvals \
        cloudflare_*tunnel*_config:tunnel_id pagerduty_event_orchestration_*:event_orchestration|service \
        grafana_sso_settings mongodbatlas_*_schedule:cluster_name mongodbatlas_auditing \
        mongodbatlas_encryption_at_rest digitalocean_database_*_config:cluster_id digitalocean_*_policy:bucket \
        fastly_*_entries:*_id fastly_*_items:*_id aws_*_delegated_admin* aws_*_admin_account \
        aws_*_organization_configuration aws_organizations_organization aws_config_retention_configuration \
        aws_*_encryption_config aws_ec2_serial_console_access aws_ssm_patch_group aws_sesv2_account_* \
        aws_cognito_risk_configuration:user_pool_id google_*_project_config google_identity_platform_config \
        google_firebaserules_release google_compute_shared_vpc_* google_tags_*_binding \
        azurerm_api_management_policy:api_management_id azurerm_api_management_api_policy:api_name \
        azurerm_role_management_policy azurerm_redis_linked_server azurerm_*_disaster_recovery_config \
        azurerm_log_analytics_workspace_table:workspace_id azurerm_*_source_control:app_id \
        github_issue_labels:repository cloudflare_managed_* cloudflare_custom_ssl"),
    (Some(GrantsAccess), "*_member *_members *_membership *_memberships *_collaborator:repository \
        *_collaborators:repository github_team_repository:repository *_permission *_permissions *_grant \
        *_grant_role *_default_privileges *_role_assignment *_deploy_key *_deploy_token *_access_token \
        *_account_token *_api_token *_application_key \
        github_*_role_* github_*_security_manager github_app_installation_* github_*_webhook github_user_ssh_key \
        gitlab_*_share_group gitlab_*_hook cloudflare_*access_policy datadog_user datadog_user_role \
        datadog_api_key pagerduty_user grafana_user vault_token vault_*_auth_backend_role \
        vault_*_auth_backend_user vault_identity_*_policies mongodbatlas_database_user aws_cognito_user_in_group \
        azuread_directory_role_* azurerm_*_sas fastly_user fastly_service_authorization newrelic_user \
        newrelic_api_access_key newrelic_group* ns1_user ns1_apikey ns1_team opensearch_role* opensearch_user \
        opsgenie_user honeycombio_api_key vercel_access_group* vercel_*_bypass* github_*_role \
        gitlab_user gitlab_*_sshkey gitlab_group_*_link gitlab_*_job_token_scope* cloudflare_*access_group \
        datadog_role datadog_authn_mapping grafana_role* *_permission_item *_invitation azuread_*_pre_authorized \
        mongodbatlas_*_role mongodbatlas_*api_key postgresql_user_mapping *_accepter github_*_group_mapping \
        github_*_secret_repositories github_*_access_level cloudflare_*_service_token \
        cloudflare_*_identity_provider"),
    // Vault has no separate request to create: a write replaces what is at its path.
    (Some(TakesOver), "vault_*:+vault_mount|+vault_*_backend|+vault_namespace"),
    (None, "aws_s3_bucket_*:bucket aws_ecr_*_policy:repository aws_iam_role_policy:role aws_iam_user_policy:user \
        aws_iam_group_policy:group aws_sqs_queue_*:queue_url aws_sns_topic_policy:arn \
        aws_efs_*_policy:file_system_id aws_network_acl_rule:network_acl_id aws_*lb_listener_rule:listener_arn \
        aws_autoscaling_schedule:autoscaling_group_name aws_appautoscaling_*:resource_id \
        aws_api_gateway_method_settings:rest_api_id aws_vpc_security_group_ingress_rule:security_group_id \
        aws_eks_addon:cluster_name aws_guardduty_*_feature aws_securityhub_standards_control* \
        azurerm_storage_management_policy:storage_account_id \
        azurerm_network_security_rule:network_security_group_name azurerm_*_server_configuration:server_id \
        azurerm_firewall_*_collection* azurerm_security_center_* google_compute_firewall:network \
        google_compute_*_policy_rule cloudflare_ruleset cloudflare_*_rule cloudflare_zone_setting \
        aws_*_resource_policy aws_*_secret_policy:secret_arn aws_*_vault_policy aws_*_domain_policy aws_*_bus_policy \
        aws_*_api_policy:rest_api_id aws_route53_resolver_firewall_rule:*_group_id aws_*_prefix_list_entry \
        google_app_engine_firewall_rule azurerm_network_manager_admin_rule"),
    (Some(TakesOver), "*_association:*_id *_attachment:*_id *_settings:*_id *_setting:*_id *_preferences *_override"),
];

/// The entry of a type: its harm, and the pattern of the attribute that names the object which it acts on.
pub(super) type Entry = (Option<Harm>, &'static str);

pub(super) fn find(kind: &str) -> Option<Entry> {
    let mut entries =
        TYPES.iter().flat_map(|(harm, all)| all.split_ascii_whitespace().map(move |one| (*harm, one)));
    entries.find_map(|(harm, entry)| {
        let (pattern, parent) = entry.split_once(':').unwrap_or((entry, ""));
        matches_wildcard(pattern, kind).then_some((harm, parent))
    })
}
