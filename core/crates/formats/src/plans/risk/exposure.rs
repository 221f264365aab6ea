//! Whether a cloud resource's settings make something public, share it, or turn off a protection.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Facts, TAGS, is_hidden, is_unknown, items};
use crate::plans::PlanAction;

/// Resources that configure the protection of another one: a type prefix, an attribute, and its only safe value as JSON.
const PROTECTIONS: [(&str, &str, &str); 8] = [
    ("aws_ebs_encryption_by_default", "/enabled", "true"),
    ("aws_ebs_snapshot_block_public_access", "/state", r#""block-all-sharing""#),
    ("aws_ec2_image_block_public_access", "/state", r#""block-new-sharing""#),
    ("aws_emr_block_public_access_configuration", "/block_public_security_group_rules", "true"),
    ("aws_lambda_function_url", "/authorization_type", r#""AWS_IAM""#),
    ("aws_s3_bucket_acl", "/acl", r#""private""#),
    ("aws_vpc_block_public_access_options", "/internet_gateway_block_mode", r#""block-bidirectional""#),
    ("kubernetes_network_policy", "/spec/0/ingress", "[]"),
];

const S3_BLOCKS: [&str; 4] =
    ["block_public_acls", "block_public_policy", "ignore_public_acls", "restrict_public_buckets"];

/// What a provider does with an attribute that the configuration omits.
#[derive(Clone, Copy, PartialEq)]
enum Omitted {
    /// It plans a safe value.
    Closed,
    /// It plans an unknown value, so that is normal for a new resource.
    Computed,
    /// It plans the open value, so only a change of an existing resource counts.
    Open,
}

/// An attribute at any depth, and the values that widen access. Without values, every new item does.
const SETTINGS: [(&str, &[&str], Omitted); 23] = [
    ("acl", &["public-read", "public-read-write", "authenticated-read"], Omitted::Computed),
    ("allow_blob_public_access", &["true"], Omitted::Closed),
    ("allow_nested_items_to_be_public", &["true"], Omitted::Open),
    ("anonymous_pull_enabled", &["true"], Omitted::Closed),
    ("authorization", &["NONE"], Omitted::Closed),
    ("authorization_type", &["NONE"], Omitted::Computed),
    ("authorized_networks", &[], Omitted::Computed),
    ("container_access_type", &["blob", "container"], Omitted::Closed),
    ("default_action", &["Allow"], Omitted::Open),
    ("endpoint_public_access", &["true"], Omitted::Open),
    ("iam_member", &["allUsers", "allAuthenticatedUsers"], Omitted::Computed),
    ("invoker_iam_disabled", &["true"], Omitted::Closed),
    ("ip_rules", &[], Omitted::Open),
    ("managed_policy_arns", &[], Omitted::Computed),
    ("public_access_cidrs", &[], Omitted::Open),
    ("public_access_prevention", &["inherited"], Omitted::Open),
    ("public_network_access", &["Enabled"], Omitted::Open),
    ("public_network_access_enabled", &["true"], Omitted::Open),
    ("publicly_accessible", &["true"], Omitted::Computed),
    ("shared_accounts", &[], Omitted::Closed),
    ("special_group", &["allAuthenticatedUsers"], Omitted::Computed),
    ("uniform_bucket_level_access", &["false"], Omitted::Open),
    ("user_by_email", &[], Omitted::Open),
];

/// Whether the resource is more exposed after the change; also if the deciding value is unknown or sensitive.
pub(super) fn grows(facts: &Facts<'_>) -> bool {
    let sides = ["before", "after", "after_unknown"].map(|side| &facts.change[side]);
    lacks_protection(facts.resource_type, sides[1])
        || opens_cluster(facts.resource_type, sides)
        || settings_open(facts.action, sides)
}

/// Whether removing a resource of this type can remove a protection.
pub(super) fn is_protection(resource_type: &str) -> bool {
    // Destroying either of these opens nothing.
    !["aws_lambda_function_url", "aws_s3_bucket_acl"].contains(&resource_type)
        && PROTECTIONS.iter().any(|(name, ..)| resource_type.starts_with(name))
}

/// Whether an update of a protection does nothing but set attributes to their safe values.
pub(super) fn only_tightens(facts: &Facts<'_>) -> bool {
    let is_safe = |name: &&str| {
        let value = &facts.change["after"][name];
        (is_s3_block(facts.resource_type) && S3_BLOCKS.contains(name) && *value == true)
            || PROTECTIONS.iter().any(|(kind, pointer, safe)| {
                facts.resource_type.starts_with(kind)
                    && pointer.strip_prefix('/') == Some(name)
                    && serde_json::from_str::<Value>(safe).is_ok_and(|safe| safe == *value)
            })
    };
    facts.action == PlanAction::Update && !facts.changed.is_empty() && facts.changed.iter().all(is_safe)
}

fn is_s3_block(resource_type: &str) -> bool {
    resource_type.starts_with("aws_s3_") && resource_type.ends_with("_public_access_block")
}

fn lacks_protection(resource_type: &str, after: &Value) -> bool {
    if is_s3_block(resource_type) {
        return S3_BLOCKS.iter().any(|name| after[name] != true);
    }
    PROTECTIONS.iter().any(|(name, pointer, safe)| {
        resource_type.starts_with(name)
            && after.pointer(pointer).map(Value::to_string).as_deref() != Some(*safe)
    })
}

fn opens_cluster(resource_type: &str, [before, after, unknown]: [&Value; 3]) -> bool {
    match resource_type {
        "kubernetes_manifest" => after["manifest"]["kind"]
            .as_str()
            .is_some_and(|kind| ["Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding"].contains(&kind)),
        "kubernetes_service" | "kubernetes_service_v1" => {
            let [old, new, unknown] = [before, after, unknown].map(|side| &side["spec"][0]["type"]);
            is_unknown(unknown)
                || (old != new && (new == "LoadBalancer" || new == "NodePort" || is_hidden(new)))
        }
        // EKS maps IAM identities to cluster groups in this ConfigMap.
        _ => resource_type.starts_with("kubernetes_config_map") && after["metadata"][0]["name"] == "aws-auth",
    }
}

fn settings_open(action: PlanAction, sides: [&Value; 3]) -> bool {
    let [_, after, unknown] = sides;
    if let Some(list) = after.as_array() {
        return (0..list.len()).any(|at| settings_open(action, sides.map(|side| &side[at])));
    }
    let names = [after, unknown].into_iter().filter_map(Value::as_object).flat_map(|side| side.keys());
    let names: BTreeSet<&str> = names.map(String::as_str).filter(|name| !TAGS.contains(name)).collect();
    names.into_iter().any(|name| {
        let inner = sides.map(|side| &side[name]);
        setting_opens(action, name, inner) || settings_open(action, inner)
    })
}

fn setting_opens(action: PlanAction, name: &str, [before, after, unknown]: [&Value; 3]) -> bool {
    let Some((_, open, omitted)) = SETTINGS.iter().find(|(known, ..)| *known == name) else { return false };
    if *omitted == Omitted::Open && action == PlanAction::Create {
        return false;
    }
    if is_unknown(unknown) && (*omitted == Omitted::Closed || action == PlanAction::Update) {
        return true;
    }
    items(after).iter().filter(|item| !items(before).contains(item)).any(|item| {
        let text = item.as_str().map_or_else(|| item.to_string(), str::to_owned);
        open.is_empty() || is_hidden(item) || open.iter().any(|value| value.eq_ignore_ascii_case(&text))
    })
}
