//! AWS: matching by ARN, or by type and generated ID within an account.

use super::{
    AssetIdentity, AssetKey, Claim, GLOBAL, ManagedResource, WorkspaceAccounts, ec2, letters_reversed,
    non_empty,
};
use crate::assets::{ALL_REGIONS, AssetProvider, ListedAsset, ListingTarget};
use crate::aws::Arn;

/// Types whose `arn`, or an attribute named after the type, is the ARN of another resource. To extend the list, search
/// `terraform providers schema -json` for such attributes that are arguments.
const ATTACHMENTS: &[&str] = &[
    "aws_alb_listener_certificate",
    "aws_cloudtrail_organization_delegated_admin_account",
    "aws_cloudwatch_event_target",
    "aws_db_proxy_target",
    "aws_ebs_default_kms_key",
    "aws_guardduty_publishing_destination",
    "aws_lakeformation_resource",
    "aws_lambda_alias",
    "aws_lb_listener_certificate",
    "aws_notifications_channel_association",
    "aws_oam_sink_policy",
    "aws_opsworks_rds_db_instance",
    "aws_organizations_delegated_administrator",
    "aws_quicksight_group_membership",
    "aws_resourcegroups_resource",
    "aws_rum_metrics_destination",
    "aws_secretsmanager_secret_version",
    "aws_securityhub_standards_control",
    "aws_ses_active_receipt_rule_set",
    "aws_ses_domain_identity_verification",
    "aws_ses_identity_notification_topic",
    "aws_sns_topic_data_protection_policy",
    "aws_sns_topic_policy",
    "aws_vpc_endpoint_connection_notification",
    "aws_vpc_endpoint_service_allowed_principal",
    "aws_vpc_ipam_organization_admin_account",
    "awscc_lambda_alias",
    "awscc_lambda_version",
];

/// Attributes with a resource's own ARN that are not named after its type.
const ARN_ATTRIBUTES: &[(&str, &str)] = &[
    ("aws_bedrock_provisioned_model_throughput", "provisioned_model_arn"),
    ("aws_chatbot_slack_channel_configuration", "chat_configuration_arn"),
    ("aws_chatbot_teams_channel_configuration", "chat_configuration_arn"),
    ("aws_cloudwatch_contributor_insight_rule", "resource_arn"),
    ("aws_db_snapshot_copy", "db_snapshot_arn"),
    ("aws_neptune_cluster_snapshot", "db_cluster_snapshot_arn"),
    ("aws_rds_cluster_snapshot_copy", "db_cluster_snapshot_arn"),
    ("aws_vpc_block_public_access_exclusion", "resource_arn"),
];

/// Service and ARN resource type of the types outside EC2 that have a generated ID but no ARN.
const WITHOUT_ARN: &[(&str, &str, &str)] = &[
    ("aws_cloudhsm_v2_cluster", "cloudhsm", "cluster"),
    ("aws_datapipeline_pipeline", "datapipeline", "pipeline"),
    ("aws_directory_service_directory", "ds", "directory"),
    ("aws_fis_experiment_template", "fis", "experiment-template"),
    ("aws_ssm_maintenance_window", "ssm", "maintenancewindow"),
    ("aws_workspaces_connection_alias", "workspaces", "connectionalias"),
    ("aws_workspaces_directory", "workspaces", "directory"),
    ("aws_workspaces_ip_group", "workspaces", "workspaceipgroup"),
    ("aws_workspaces_workspace", "workspaces", "workspace"),
];

pub(super) fn listed(asset: &ListedAsset, target: &ListingTarget) -> Option<AssetIdentity> {
    let arn = Arn::parse(&asset.id)?;
    // The Tagging API lists a bucket in the bucket's region.
    let bucket_region = Some(target.region.as_str()).filter(|region| *region != ALL_REGIONS);
    Some(AssetIdentity { loose_key: Some(arn.loose_key()), ..arn.identity(&asset.id, bucket_region) })
}

pub(super) fn managed(resource: &ManagedResource<'_>, accounts: &WorkspaceAccounts) -> Claim {
    let ManagedResource { kind, id, identifiers, .. } = *resource;
    let known = [resource.arn, identifiers.link.as_deref(), id];
    let arn = known.into_iter().flatten().find_map(|text| Some((text, Arn::parse(text)?)));
    let region = identifiers.region.as_deref().or(accounts.region.as_deref());
    let account = identifiers.account.as_deref().or(accounts.aws_account_id.as_deref());
    let location = Arn {
        region: arn.and_then(|(_, arn)| non_empty(arn.region)).or(region).unwrap_or_default(),
        account: arn.and_then(|(_, arn)| arn.account_id()).or(account).unwrap_or_default(),
        ..Arn::default()
    };
    let mut parts: Vec<AssetKey> =
        identifiers.parts.iter().filter_map(|part| location.part(kind, part)).collect();
    // An `id` that is an ARN is the resource's own only if the types agree. That of a policy names its target.
    let is_declared = resource.arn.is_some() || identifiers.link.is_some();
    let own = arn.filter(|(_, arn)| !ATTACHMENTS.contains(&kind) && (is_declared || arn.is_of_type(kind)));
    // The provider builds a key pair's ARN from its name, but AWS lists it under its ID.
    let key_pair = identifiers.parts.first().filter(|_| kind.ends_with("_key_pair"));
    parts.extend(key_pair.and(own).map(|(_, arn)| arn.key()));
    let generated = key_pair.map(|id| (id.as_str(), ("ec2", "key-pair")));
    let generated = generated.or_else(|| id.and_then(|id| Some((id, generated_id_type(kind, id)?))));
    // A spot request has the attributes of its instance, including `arn`.
    let own = own.filter(|_| kind != "aws_spot_instance_request" && key_pair.is_none());
    let mut identity = if let Some((text, arn)) = own {
        arn.identity(text, region)
    } else if let Some((id, (service, name))) = generated {
        let path = [name, "/", id].concat();
        let arn = Arn { service, resource: &path, ..location };
        let identity = AssetIdentity { loose_key: Some(arn.loose_key()), ..arn.identity(id, None) };
        if kind.ends_with("_accepter") {
            // The requester's resource takes precedence if both sides are in one account.
            parts.push(identity.key);
            AssetIdentity { loose_key: identity.loose_key, ..resource.unlisted(AssetProvider::Aws) }
        } else {
            AssetIdentity { region: None, ..identity }
        }
    } else {
        resource.unlisted(AssetProvider::Aws)
    };
    identity.account_id = identity.account_id.or_else(|| non_empty(location.account).map(str::to_owned));
    identity.region = identity.region.or_else(|| non_empty(location.region).map(str::to_owned));
    Claim { identity, parts }
}

/// Whether the attribute has the resource's own ARN, as `dashboard_arn` does in `aws_cloudwatch_dashboard`.
pub(super) fn is_own_arn_attribute(kind: &str, attribute: &str) -> bool {
    attribute.strip_suffix("_arn").is_some_and(|name| ends_with_name(kind, name))
        || ARN_ATTRIBUTES.iter().any(|known| known.0 == kind && known.1 == attribute)
}

/// Whether a listing can contain the resource, while its identifiers omit the account or region.
pub(super) fn lacks_location(kind: &str, id: Option<&str>, arn: Option<&str>) -> bool {
    match arn.and_then(Arn::parse) {
        Some(arn) => kind == "aws_s3_bucket" || (arn.service == "ec2" && arn.account.is_empty()),
        None => id.is_some_and(|id| generated_id_type(kind, id).is_some()),
    }
}

/// Service and ARN resource type, if the ID is unique without further context.
fn generated_id_type(kind: &str, id: &str) -> Option<(&'static str, &'static str)> {
    let other = || WITHOUT_ARN.iter().find(|known| known.0 == kind).map(|known| (known.1, known.2));
    ec2::own_type(kind.trim_end_matches("_accepter"), id).map(|name| ("ec2", name)).or_else(other)
}

fn ends_with_name(kind: &str, name: &str) -> bool {
    let mut kind = letters_reversed(kind);
    !name.is_empty() && letters_reversed(name).all(|letter| kind.next() == Some(letter))
}

impl<'a> Arn<'a> {
    fn identity(self, asset_id: &str, bucket_region: Option<&str>) -> AssetIdentity {
        let fallback = if self.service == "s3" { bucket_region } else { Some(GLOBAL) };
        AssetIdentity {
            key: self.key(),
            loose_key: None,
            asset_id: asset_id.into(),
            asset_type: [self.service, ":", self.resource_type()].concat(),
            provider: AssetProvider::Aws,
            account_id: self.account_id().map(str::to_owned),
            region: non_empty(self.region).or(fallback).map(str::to_owned),
        }
    }

    /// The field can also be empty or `aws`.
    fn account_id(self) -> Option<&'a str> {
        non_empty(self.account).filter(|account| account.bytes().all(|digit| digit.is_ascii_digit()))
    }

    fn key(self) -> AssetKey {
        let account = match (self.service, self.resource_type()) {
            // Some APIs write these with an account and some without.
            ("ec2", "snapshot" | "image") | ("apigateway" | "route53", _) => "",
            // A bucket name is unique only within its partition.
            ("s3", _) if self.account.is_empty() => self.partition,
            _ => self.account,
        };
        let region = if self.service == "ec2" && ec2::is_unique(self.resource) { "" } else { self.region };
        // A cluster's resource ID is in upper case in a state, and in either case in a listing.
        if self.service == "rds" && self.resource.starts_with("cluster:") {
            return AssetKey::of(&["aws", self.service, region, account, &self.resource.to_lowercase()]);
        }
        AssetKey::of(&["aws", self.service, region, account, self.unqualified()])
    }

    fn loose_key(self) -> AssetKey {
        AssetKey::of(&["aws", self.service, self.unqualified()])
    }

    /// The resource without its version, revision or wildcard.
    fn unqualified(self) -> &'a str {
        let before_colon =
            |nth: usize| self.resource.match_indices(':').nth(nth).map(|(at, _)| &self.resource[..at]);
        let shortened = match (self.service, self.resource_type()) {
            ("logs", _) => self.resource.strip_suffix(":*"),
            ("lambda", "function" | "layer") => before_colon(1),
            ("ecs", "task-definition") | ("batch", "job-definition") => before_colon(0),
            _ => None,
        };
        shortened.unwrap_or(self.resource)
    }

    fn resource_type(self) -> &'a str {
        let path = self.resource.trim_start_matches('/');
        match (self.service, path.split_once(['/', ':'])) {
            ("s3", Some(_)) if self.account.is_empty() => "object",
            ("s3", None) => "bucket",
            ("sns", Some(_)) => "subscription",
            ("sns", None) => "topic",
            ("sqs", _) => "queue",
            ("codecommit", _) => "repository",
            ("codepipeline", None) => "pipeline",
            ("apigateway", _) if path.contains("/stages/") => "stages",
            ("logs", _) if path.contains(":log-stream:") => "log-stream",
            // The first segment is the scope.
            ("wafv2", Some((_, rest))) => rest.split('/').next().unwrap_or(rest),
            (_, Some((name, _))) => name,
            (_, None) => "resource",
        }
    }

    fn is_of_type(self, kind: &str) -> bool {
        ends_with_name(kind, self.resource_type())
    }

    /// The key of a part of a resource that is in this account and region.
    fn part(self, kind: &str, id: &str) -> Option<AssetKey> {
        if let Some(arn) = Arn::parse(id) {
            return Some(arn.key());
        }
        let (service, path) = match kind {
            "aws_elasticache_replication_group" => ("elasticache", ["cluster:", id].concat()),
            "aws_docdb_cluster" | "aws_neptune_cluster" | "aws_rds_cluster" => {
                ("rds", ["cluster:", id].concat())
            }
            _ => ("ec2", [ec2::type_of(id)?, "/", id].concat()),
        };
        Some(Arn { service, resource: &path, ..self }.key())
    }
}
