//! AWS resource types that are charged only for their use, without `aws_`.

const METERED: &str = "
    amplify_app amplify_branch api_gateway_rest_api apigatewayv2_api appsync_graphql_api athena_workgroup
    backup_plan backup_vault batch_compute_environment bedrock_guardrail bedrockagent_agent bedrockagent_knowledge_base
    cloudfront_distribution cloudfront_function cloudfront_key_value_store cloudtrail
    cloudwatch_event_archive cloudwatch_event_bus cloudwatch_log_group cloudwatch_log_metric_filter codeartifact_domain
    codeartifact_repository codebuild_project codecommit_repository codepipeline cognito_user_pool config_config_rule
    config_configuration_recorder config_conformance_pack dlm_lifecycle_policy ebs_snapshot ecr_repository
    ecrpublic_repository eks_fargate_profile flow_log glue_catalog_database glue_catalog_table glue_crawler glue_job
    guardduty_detector guardduty_detector_feature inspector2_enabler iot_topic_rule kinesis_firehose_delivery_stream
    lambda_function macie2_account pipes_pipe prometheus_workspace route53_health_check route53_query_log route53_record
    s3_bucket s3_bucket_analytics_configuration s3_bucket_inventory s3_bucket_metric s3_bucket_replication_configuration
    s3_directory_bucket scheduler_schedule securityhub_account securityhub_standards_subscription
    service_discovery_http_namespace service_discovery_private_dns_namespace service_discovery_service ses_domain_identity
    ses_email_identity sesv2_email_identity sfn_state_machine sns_topic sns_topic_subscription sqs_queue ssm_parameter
    synthetics_canary timestreamwrite_database timestreamwrite_table vpc_peering_connection docdb_cluster neptune_cluster";

pub(super) fn is_metered(kind: &str) -> bool {
    METERED.split_ascii_whitespace().any(|one| one == kind)
}
