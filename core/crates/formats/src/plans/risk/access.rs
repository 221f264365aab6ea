//! Whether a change lets somebody do more than before.

use serde_json::Value;

use super::{Facts, documents, exposure, firewalls, is_hidden};
use crate::plans::PlanAction;

/// Resources that exist to give somebody a right or a credential. A name may go on after the part given here.
const GRANTS: [&str; 55] = [
    "aws_api_gateway_usage_plan_key",
    "aws_eks_access_entry",
    "aws_eks_access_policy_association",
    "aws_eks_pod_identity_association",
    "aws_iam_access_key",
    "aws_iam_group_policy_attachment",
    "aws_iam_policy_attachment",
    "aws_iam_role_policy_attachment",
    "aws_iam_service_specific_credential",
    "aws_iam_user_login_profile",
    "aws_iam_user_policy_attachment",
    "aws_iam_user_ssh_key",
    "aws_iot_policy_attachment",
    "aws_lightsail_instance_public_ports",
    "aws_ram_principal_association",
    "aws_ram_resource_association",
    "aws_ram_sharing_with_organization",
    "aws_redshift_data_share_consumer_association",
    "aws_servicecatalog_portfolio_share",
    "aws_servicecatalog_principal_portfolio_association",
    "aws_ssoadmin_account_assignment",
    "aws_ssoadmin_customer_managed_policy_attachment",
    "aws_ssoadmin_managed_policy_attachment",
    "aws_transfer_ssh_key",
    "aws_transfer_user",
    "aws_vpc_block_public_access_exclusion",
    "aws_vpc_peering_connection",
    "azuread_application_certificate",
    "azuread_application_federated_identity_credential",
    "azuread_application_owner",
    "azuread_application_password",
    "azuread_service_principal_certificate",
    "azuread_service_principal_password",
    "azurerm_federated_identity_credential",
    "azurerm_lighthouse_assignment",
    "azurerm_postgresql_flexible_server_active_directory_administrator",
    "azurerm_role_definition",
    "azurerm_storage_account_local_user",
    "azurerm_storage_account_network_rules",
    "azurerm_virtual_network_peering",
    "google_compute_network_peering",
    "google_iam_workload_identity_pool_provider",
    "google_org_policy_policy",
    "google_organization_iam_custom_role",
    "google_os_login_ssh_public_key",
    "google_project_iam_custom_role",
    "google_service_account_key",
    "google_sql_user",
    "google_storage_hmac_key",
    "kubernetes_certificate_signing_request",
    "kubernetes_cluster_role",
    "kubernetes_role",
    "kubernetes_token_request",
    "postgresql_grant",
    "vault_policy",
];

/// Prefixes of the types to which naming patterns and well-known attributes apply.
const PROVIDERS: [&str; 6] = ["aws_", "awscc_", "azuread_", "azurerm_", "google_", "kubernetes_"];

/// Suffixes of types that grant access.
const GRANT_SUFFIXES: [&str; 22] = [
    "_access_control",
    "_access_policy",
    "_acl",
    "_allowed_principal",
    "_authorization",
    "_authorization_rule",
    "_dataset_access",
    "_grant",
    "_iam_binding",
    "_iam_policy",
    "_member",
    "_members",
    "_membership",
    "_memberships",
    "_organization_policy",
    "_permission",
    "_permissions",
    "_policy_exemption",
    "_role_assignment",
    "_virtual_network_rule",
    "kubernetes_ingress",
    "kubernetes_ingress_v1",
];

/// Exceptions to those suffixes: types that are classified by their content, or that only filter requests.
const NOT_GRANTS: [&str; 4] = ["aws_iam_policy", "_network_acl", "_s3_bucket_acl", "_web_acl"];

/// Suffixes of firewall rule types that grant access unless they deny traffic.
const FIREWALL_SUFFIXES: [&str; 2] = ["_firewall_policy_rule", "_firewall_rule"];

/// Resources that hold others back: without them, more is allowed.
const GUARDS: [&str; 12] = [
    "aws_organizations_policy",
    "aws_s3_account_public_access_block",
    "aws_s3_bucket_public_access_block",
    "aws_ssoadmin_permissions_boundary_attachment",
    "aws_wafv2_web_acl_association",
    "azurerm_management_group_policy_assignment",
    "azurerm_resource_group_policy_assignment",
    "azurerm_storage_account_network_rules",
    "azurerm_subscription_policy_assignment",
    "google_iam_deny_policy",
    "google_org_policy_policy",
    "google_project_organization_policy",
];

/// Whether somebody may do more once the change is applied; also when that cannot be told.
pub(super) fn widens(facts: &Facts<'_>) -> bool {
    let is_gone = facts.action == PlanAction::Delete;
    let starts_one = |names: &[&str]| names.iter().any(|name| facts.resource_type.starts_with(name));
    let ends_one = |names: &[&str]| names.iter().any(|name| facts.resource_type.ends_with(name));
    let is_named_grant = (ends_one(&GRANT_SUFFIXES) && !ends_one(&NOT_GRANTS))
        || (ends_one(&FIREWALL_SUFFIXES) && firewalls::allows_inbound(&facts.change["after"]));
    let gives = !is_gone
        && (starts_one(&GRANTS) || (starts_one(&PROVIDERS) && (is_named_grant || exposure::grows(facts))));
    let frees = facts.action != PlanAction::Create
        && (starts_one(&GUARDS) || exposure::is_protection(facts.resource_type));
    if matches!(facts.action, PlanAction::NoOp | PlanAction::Forget) || exposure::only_tightens(facts) {
        return false;
    }
    gives
        || frees
        || firewalls::opens(facts)
        || facts.changed.iter().any(|name| attribute_widens(facts, name))
}

fn attribute_widens(facts: &Facts<'_>, name: &str) -> bool {
    let side = |side: &str| facts.change.get(side)?.get(name).filter(|value| !value.is_null());
    let (before, after) = (side("before"), side("after"));
    if name == "permissions_boundary" {
        return before.is_some() && facts.action != PlanAction::Delete;
    }
    if !name.contains("policy") && name != "access_policies" && !holds_policy(before) && !holds_policy(after)
    {
        return false;
    }
    if [before, after].into_iter().flatten().any(is_hidden) {
        return true;
    }
    let is_unknown = side("after_unknown").is_some_and(|unknown| *unknown != Value::Bool(false));
    if is_unknown && after.is_none() {
        // Many new things get a policy that nobody wrote; only in these is it what they are for.
        let is_written =
            facts.resource_type.starts_with("aws_iam_") || facts.resource_type.ends_with("_policy");
        let is_document =
            ["policy", "policy_document", "access_policies"].iter().any(|end| name.ends_with(end));
        return before.is_some() || is_written && is_document;
    }
    texts_widen(before, after)
}

fn holds_policy(value: Option<&Value>) -> bool {
    match value {
        Some(Value::String(text)) => documents::is_policy(text),
        Some(Value::Array(items)) => items.iter().any(|item| holds_policy(Some(item))),
        Some(Value::Object(object)) => object.values().any(|inner| holds_policy(Some(inner))),
        Some(Value::Null | Value::Bool(_) | Value::Number(_)) | None => false,
    }
}

/// Compares the policies in two versions of an attribute, each with the one in the same place.
fn texts_widen(before: Option<&Value>, after: Option<&Value>) -> bool {
    match (before, after) {
        (Some(Value::Object(_)), _) | (_, Some(Value::Object(_))) => {
            let sides = [before, after].map(|side| side.and_then(Value::as_object));
            let mut names = sides.into_iter().flatten().flat_map(|side| side.keys());
            names.any(|name| {
                let [before, after] = sides.map(|side| side.and_then(|side| side.get(name)));
                texts_widen(before, after)
            })
        }
        (Some(Value::Array(_)), _) | (_, Some(Value::Array(_))) => {
            let sides = [before, after].map(|side| side.and_then(Value::as_array));
            let length = sides.into_iter().flatten().map(Vec::len).max().unwrap_or_default();
            (0..length).any(|at| {
                let [before, after] = sides.map(|side| side.and_then(|side| side.get(at)));
                texts_widen(before, after)
            })
        }
        _ => {
            let [before, after] =
                [before, after].map(|side| side.and_then(Value::as_str).filter(|text| !text.is_empty()));
            let has_policy = [before, after].into_iter().flatten().any(documents::is_policy);
            has_policy && documents::widens(before, after)
        }
    }
}
