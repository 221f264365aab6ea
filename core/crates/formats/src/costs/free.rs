//! Resource types that no cloud bills for. The list applies when the price source does not know a type.

use super::catalogue::matches;

const FREE: &[&str] = &[
    // Providers that configure a cluster, a database or a hosted service.
    "argocd_*",
    "cloudinit_*",
    "github_*",
    "gitlab_*",
    "helm_*",
    "kubectl_*",
    "kubernetes_*",
    "mysql_*",
    "postgresql_*",
    "vault_*",
    // Identities and permissions.
    "aws_eks_access_entry",
    "aws_eks_access_policy_association",
    "aws_eks_pod_identity_association",
    "aws_iam_*",
    "aws_identitystore_*",
    "aws_organizations_*",
    "aws_ssoadmin_*",
    "aws_vpc_security_group_*",
    "azuread_*",
    "azurerm_federated_identity_credential",
    "azurerm_role_assignment",
    "azurerm_role_definition",
    "google_iam_workload_identity_pool*",
    "google_project_iam_*",
    "google_service_account*",
];

/// Settings, attachments and containers of AWS services, without `aws_`.
const FREE_IN_AWS: &str = "
    accessanalyzer_archive_rule account_alternate_contact acm_certificate acm_certificate_validation alb_listener*
    alb_target_group* api_gateway_account api_gateway_api_key api_gateway_authorizer api_gateway_base_path_mapping
    api_gateway_deployment api_gateway_domain_name api_gateway_gateway_response api_gateway_integration* api_gateway_method*
    api_gateway_model api_gateway_request_validator api_gateway_resource api_gateway_rest_api_policy api_gateway_usage_plan*
    apigatewayv2_api_mapping apigatewayv2_authorizer apigatewayv2_deployment apigatewayv2_domain_name apigatewayv2_integration*
    apigatewayv2_route* apigatewayv2_stage apigatewayv2_vpc_link appautoscaling_* appsync_api_key appsync_datasource
    appsync_function appsync_resolver athena_database athena_named_query autoscaling_attachment autoscaling_group_tag
    autoscaling_lifecycle_hook autoscaling_notification autoscaling_policy autoscaling_schedule
    autoscaling_traffic_source_attachment backup_selection backup_vault_* batch_job_* budgets_budget ce_anomaly_*
    ce_cost_allocation_tag cloudfront_cache_policy cloudfront_key_group cloudfront_origin_* cloudfront_public_key
    cloudfront_response_headers_policy cloudwatch_event_api_destination cloudwatch_event_bus_policy cloudwatch_event_connection
    cloudwatch_event_permission cloudwatch_event_rule cloudwatch_event_target cloudwatch_log_resource_policy
    cloudwatch_log_stream cloudwatch_log_subscription_filter cloudwatch_query_definition codebuild_source_credential
    codebuild_webhook codeconnections_connection codedeploy_* codepipeline_webhook codestarconnections_connection
    cognito_identity_* cognito_resource_server cognito_user cognito_user_group cognito_user_in_group cognito_user_pool_*
    config_configuration_recorder_status config_delivery_channel customer_gateway db_event_subscription
    db_instance_role_association db_option_group db_parameter_group db_subnet_group default_* docdb_cluster_parameter_group
    docdb_subnet_group dynamodb_resource_policy dynamodb_table_item dynamodb_tag ebs_default_kms_key ebs_encryption_by_default
    ec2_instance_connect_endpoint ec2_instance_metadata_defaults ec2_instance_state ec2_managed_prefix_list* ec2_tag
    ec2_transit_gateway ec2_transit_gateway_route* ecr_lifecycle_policy ecr_pull_through_cache_rule ecr_registry_policy
    ecr_repository_policy ecs_account_setting_default ecs_capacity_provider ecs_cluster ecs_cluster_capacity_providers
    ecs_task_definition efs_access_point efs_file_system_policy efs_mount_target egress_only_internet_gateway eip_association
    eks_addon eks_identity_provider_config elasticache_parameter_group elasticache_subnet_group elasticache_user*
    elasticsearch_domain_policy elb_attachment glue_connection glue_security_configuration glue_trigger glue_workflow
    internet_gateway* key_pair kms_alias kms_ciphertext kms_grant kms_key_policy lambda_alias lambda_code_signing_config
    lambda_event_source_mapping lambda_function_event_invoke_config lambda_function_url lambda_invocation lambda_layer_version*
    lambda_permission launch_configuration launch_template lb_listener* lb_target_group* main_route_table_association
    neptune_subnet_group network_acl* network_interface* opensearch_domain_policy opensearch_domain_saml_options placement_group
    ram_* rds_cluster_endpoint rds_cluster_parameter_group rds_cluster_role_association redshift_parameter_group
    redshift_subnet_group resourcegroups_group route route53_delegation_set route53_hosted_zone_dnssec route53_key_signing_key
    route53_resolver_rule* route53_vpc_association_authorization route53_zone_association route_table* s3_access_point
    s3_account_public_access_block s3_bucket_acl s3_bucket_cors_configuration s3_bucket_intelligent_tiering_configuration
    s3_bucket_lifecycle_configuration s3_bucket_logging s3_bucket_notification s3_bucket_object* s3_bucket_ownership_controls
    s3_bucket_policy s3_bucket_public_access_block s3_bucket_request_payment_configuration
    s3_bucket_server_side_encryption_configuration s3_bucket_versioning s3_bucket_website_configuration s3_object
    scheduler_schedule_group secretsmanager_secret_* security_group* servicecatalogappregistry_* ses_active_receipt_rule_set
    ses_configuration_set ses_domain_dkim ses_domain_identity_verification ses_domain_mail_from ses_event_destination
    ses_identity_* ses_receipt_* ses_template sesv2_configuration_set* sesv2_email_identity_* sns_topic_policy sqs_queue_*
    ssm_association ssm_document ssm_maintenance_window* ssm_patch_* subnet volume_attachment vpc vpc_dhcp_options*
    vpc_endpoint_policy vpc_endpoint_route_table_association vpc_endpoint_security_group_association vpc_endpoint_service*
    vpc_ipv4_cidr_block_association vpc_ipv6_cidr_block_association vpc_peering_connection_* vpn_connection_route vpn_gateway*
    wafv2_ip_set wafv2_regex_pattern_set wafv2_web_acl_association wafv2_web_acl_logging_configuration xray_*";

pub(super) fn is_free(kind: &str) -> bool {
    FREE.iter().any(|pattern| matches(pattern, kind))
        || kind
            .strip_prefix("aws_")
            .is_some_and(|kind| FREE_IN_AWS.split_ascii_whitespace().any(|one| matches(one, kind)))
}
