//! The Terraform type and import ID of an AWS resource, from its ARN alone.
//!
//! An ARN is supported only if it determines both. The parts of a resource, such as a table's stream or a function's
//! version, never resolve to their parent.

use crate::aws::{Arn, Partition};

/// What an `import` block needs.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Target<'a> {
    /// The Terraform resource type.
    pub(super) kind: &'static str,
    /// The import ID, unescaped.
    pub(super) id: String,
    /// The most readable part of the ARN.
    pub(super) name: &'a str,
}

/// Finds the target of an ARN. The error is the reason why there is none, for users.
pub(super) fn target_of(text: &str) -> Result<Target<'_>, String> {
    let arn = Arn::parse(text).ok_or("not a valid ARN")?;
    let segments: Vec<&str> = arn.resource.split(['/', ':']).collect();
    if let Some(reason) = refusal(&arn, &segments) {
        return Err(reason.to_owned());
    }
    let target = regular(&arn, &segments).or_else(|| irregular(&arn, &segments)).or_else(|| with_path(&arn));
    target
        .filter(|target| !target.name.is_empty())
        .ok_or_else(|| "this resource type is not supported; write its import block manually".to_owned())
}

/// Service, ARN resource type and Terraform type of the `TYPE/ID` and `TYPE:ID` resources that are imported by that ID.
const BY_ID: &[(&str, &str, &str)] = &[
    ("athena", "workgroup", "aws_athena_workgroup"),
    ("backup", "backup-vault", "aws_backup_vault"),
    ("cloudfront", "distribution", "aws_cloudfront_distribution"),
    ("cloudwatch", "dashboard", "aws_cloudwatch_dashboard"),
    ("codebuild", "project", "aws_codebuild_project"),
    ("cognito-idp", "userpool", "aws_cognito_user_pool"),
    ("dynamodb", "table", "aws_dynamodb_table"),
    ("ec2", "customer-gateway", "aws_customer_gateway"),
    ("ec2", "dhcp-options", "aws_vpc_dhcp_options"),
    ("ec2", "elastic-ip", "aws_eip"),
    ("ec2", "instance", "aws_instance"),
    ("ec2", "internet-gateway", "aws_internet_gateway"),
    ("ec2", "launch-template", "aws_launch_template"),
    ("ec2", "natgateway", "aws_nat_gateway"),
    ("ec2", "network-interface", "aws_network_interface"),
    ("ec2", "route-table", "aws_route_table"),
    ("ec2", "security-group", "aws_security_group"),
    ("ec2", "subnet", "aws_subnet"),
    ("ec2", "transit-gateway", "aws_ec2_transit_gateway"),
    ("ec2", "volume", "aws_ebs_volume"),
    ("ec2", "vpc", "aws_vpc"),
    ("ec2", "vpc-endpoint", "aws_vpc_endpoint"),
    ("ec2", "vpc-flow-log", "aws_flow_log"),
    ("ec2", "vpn-gateway", "aws_vpn_gateway"),
    ("ecs", "cluster", "aws_ecs_cluster"),
    ("eks", "cluster", "aws_eks_cluster"),
    ("elasticache", "replicationgroup", "aws_elasticache_replication_group"),
    ("elasticache", "subnetgroup", "aws_elasticache_subnet_group"),
    ("elasticfilesystem", "access-point", "aws_efs_access_point"),
    ("elasticfilesystem", "file-system", "aws_efs_file_system"),
    ("elasticloadbalancing", "loadbalancer", "aws_elb"),
    ("events", "event-bus", "aws_cloudwatch_event_bus"),
    ("kinesis", "stream", "aws_kinesis_stream"),
    ("kms", "key", "aws_kms_key"),
    ("lambda", "function", "aws_lambda_function"),
    ("rds", "og", "aws_db_option_group"),
    // DocumentDB and Neptune share this ARN too, but a subnet group has no engine: it is the same object for all three.
    ("rds", "subgrp", "aws_db_subnet_group"),
    ("route53", "healthcheck", "aws_route53_health_check"),
    ("route53", "hostedzone", "aws_route53_zone"),
];

/// The same for resources that are imported by their ARN.
const BY_ARN: &[(&str, &str, &str)] = &[
    ("acm", "certificate", "aws_acm_certificate"),
    ("cloudtrail", "trail", "aws_cloudtrail"),
    ("firehose", "deliverystream", "aws_kinesis_firehose_delivery_stream"),
    ("states", "stateMachine", "aws_sfn_state_machine"),
];

/// Why a common kind of ARN gets no block.
fn refusal(arn: &Arn<'_>, segments: &[&str]) -> Option<&'static str> {
    Some(match (arn.service, segments) {
        ("cloudwatch", ["alarm", ..]) => {
            "ambiguous type: aws_cloudwatch_metric_alarm or aws_cloudwatch_composite_alarm"
        }
        ("ec2", ["network-acl", _]) => "ambiguous type: aws_network_acl or aws_default_network_acl",
        ("ec2", ["security-group-rule", _]) => {
            "ambiguous type: aws_vpc_security_group_ingress_rule or aws_vpc_security_group_egress_rule"
        }
        ("elasticache", ["cluster", _]) => {
            "ambiguous type: aws_elasticache_cluster or a node of an aws_elasticache_replication_group"
        }
        ("kms", ["key", id]) if id.starts_with("mrk-") => {
            "ambiguous type: aws_kms_key or aws_kms_replica_key"
        }
        ("rds", ["db", _]) => {
            "ambiguous type: aws_db_instance, aws_rds_cluster_instance, aws_docdb_cluster_instance or \
             aws_neptune_cluster_instance"
        }
        ("rds", ["cluster", _]) => {
            "ambiguous type: aws_rds_cluster, aws_docdb_cluster or aws_neptune_cluster"
        }
        ("rds", ["pg", _]) => "ambiguous type: aws_db_parameter_group or aws_neptune_parameter_group",
        ("ssm", ["parameter", _]) => {
            "ambiguous import ID: the name of this aws_ssm_parameter may or may not start with a slash"
        }
        ("events", ["event-bus", "default"]) | ("iam", ["role", "aws-reserved", _, ..]) => "managed by AWS",
        _ if arn.account == "aws" => "managed by AWS",
        _ => return None,
    })
}

fn regular<'a>(arn: &Arn<'a>, segments: &[&'a str]) -> Option<Target<'a>> {
    let [resource_type, name] = *segments else { return None };
    let find = |table: &[(&str, &str, &'static str)], id: &str| {
        let row = table.iter().find(|row| row.0 == arn.service && row.1 == resource_type)?;
        Some(Target { kind: row.2, id: id.to_owned(), name })
    };
    find(BY_ID, name).or_else(|| find(BY_ARN, arn.text))
}

/// Resources whose ARN or import ID has a form of its own.
fn irregular<'a>(arn: &Arn<'a>, segments: &[&'a str]) -> Option<Target<'a>> {
    let by_arn = |kind, name| Target { kind, id: arn.text.to_owned(), name };
    let by_name = |kind, name: &'a str| Target { kind, id: name.to_owned(), name };
    Some(match (arn.service, segments) {
        ("apigateway", &["", "apis", id]) => by_name("aws_apigatewayv2_api", id),
        ("apigateway", &["", "restapis", id]) => by_name("aws_api_gateway_rest_api", id),
        ("autoscaling", &["autoScalingGroup", _, "autoScalingGroupName", name]) => {
            by_name("aws_autoscaling_group", name)
        }
        ("ecs", &["service", cluster, name]) => {
            Target { kind: "aws_ecs_service", id: format!("{cluster}/{name}"), name }
        }
        ("ecs", &["task-definition", family, _]) => by_arn("aws_ecs_task_definition", family),
        ("eks", &["nodegroup", cluster, name, _]) => {
            Target { kind: "aws_eks_node_group", id: format!("{cluster}:{name}"), name }
        }
        ("elasticloadbalancing", &["listener", _, name, _, _]) => by_arn("aws_lb_listener", name),
        ("elasticloadbalancing", &["listener-rule", _, name, _, _, _]) => {
            by_arn("aws_lb_listener_rule", name)
        }
        ("elasticloadbalancing", &["loadbalancer", "app" | "gwy" | "net", name, _]) => by_arn("aws_lb", name),
        ("elasticloadbalancing", &["targetgroup", name, _]) => by_arn("aws_lb_target_group", name),
        ("events", &["rule", name]) => {
            Target { kind: "aws_cloudwatch_event_rule", id: format!("default/{name}"), name }
        }
        ("events", &["rule", bus, name]) => {
            Target { kind: "aws_cloudwatch_event_rule", id: format!("{bus}/{name}"), name }
        }
        ("iam", &["group", .., name]) => by_name("aws_iam_group", name),
        ("iam", &["instance-profile", .., name]) => by_name("aws_iam_instance_profile", name),
        ("iam", &["oidc-provider", host, ..]) => by_arn("aws_iam_openid_connect_provider", host),
        ("iam", &["policy", .., name]) => by_arn("aws_iam_policy", name),
        ("iam", &["role", "aws-service-role", .., name]) => by_arn("aws_iam_service_linked_role", name),
        ("iam", &["role", .., name]) => by_name("aws_iam_role", name),
        ("iam", &["user", .., name]) => by_name("aws_iam_user", name),
        ("s3", &[name]) => by_name("aws_s3_bucket", name),
        ("sns", &[name]) => by_arn("aws_sns_topic", name),
        ("sqs", &[name]) => Target { kind: "aws_sqs_queue", id: queue_url(arn)?, name },
        _ => return None,
    })
}

/// Resources whose names can contain slashes.
fn with_path<'a>(arn: &Arn<'a>) -> Option<Target<'a>> {
    let (resource_type, rest) = arn.resource.split_once(['/', ':'])?;
    let name = if arn.service == "logs" { rest.strip_suffix(":*").unwrap_or(rest) } else { rest };
    let (kind, id) = match (arn.service, resource_type) {
        ("ecr", "repository") => ("aws_ecr_repository", name.to_owned()),
        ("logs", "log-group") => ("aws_cloudwatch_log_group", name.to_owned()),
        ("secretsmanager", "secret") => ("aws_secretsmanager_secret", arn.text.to_owned()),
        ("ssm", "parameter") => ("aws_ssm_parameter", format!("/{name}")),
        _ => return None,
    };
    // A further colon starts a part of the resource, such as a log stream.
    (!name.contains(':')).then_some(Target { kind, id, name })
}

/// `None` in a partition whose domain is unknown.
fn queue_url(arn: &Arn<'_>) -> Option<String> {
    let domain = Partition::named(arn.partition)?.domain;
    Some(format!("https://sqs.{}.{domain}/{}/{}", arn.region, arn.account, arn.resource))
}
