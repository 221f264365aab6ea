//! Whether a change lets somebody do more than before.

use serde_json::Value;

use super::{Facts, documents, firewalls};
use crate::plans::PlanAction;
use crate::plans::redaction::{MASK, MASK_CHANGED};

/// Resources that exist to give somebody a right or a credential. A name may go on after the part given here.
const GRANTS: [&str; 38] = [
    "aws_eks_access_entry",
    "aws_eks_access_policy_association",
    "aws_iam_access_key",
    "aws_iam_group_membership",
    "aws_iam_group_policy_attachment",
    "aws_iam_policy_attachment",
    "aws_iam_role_policy_attachment",
    "aws_iam_user_group_membership",
    "aws_iam_user_login_profile",
    "aws_iam_user_policy_attachment",
    "aws_kms_grant",
    "aws_lakeformation_permissions",
    "aws_lambda_permission",
    "aws_ram_principal_association",
    "aws_ssoadmin_account_assignment",
    "aws_ssoadmin_customer_managed_policy_attachment",
    "aws_ssoadmin_managed_policy_attachment",
    "azuread_app_role_assignment",
    "azuread_application_password",
    "azuread_directory_role_assignment",
    "azuread_directory_role_member",
    "azuread_group_member",
    "azuread_service_principal_password",
    "azurerm_cosmosdb_sql_role_assignment",
    "azurerm_key_vault_access_policy",
    "azurerm_pim_active_role_assignment",
    "azurerm_pim_eligible_role_assignment",
    "azurerm_role_assignment",
    "azurerm_role_definition",
    "google_organization_iam_custom_role",
    "google_project_iam_custom_role",
    "google_service_account_key",
    "google_storage_bucket_acl",
    "google_storage_default_object_acl",
    "kubernetes_cluster_role",
    "kubernetes_role",
    "postgresql_grant",
    "vault_policy",
];

/// Resources that hold others back: without them, more is allowed.
const GUARDS: [&str; 10] = [
    "aws_organizations_policy",
    "aws_s3_account_public_access_block",
    "aws_s3_bucket_public_access_block",
    "aws_ssoadmin_permissions_boundary_attachment",
    "azurerm_management_group_policy_assignment",
    "azurerm_resource_group_policy_assignment",
    "azurerm_subscription_policy_assignment",
    "google_iam_deny_policy",
    "google_org_policy_policy",
    "google_project_organization_policy",
];

/// Whether somebody may do more once the change is applied; also when that cannot be told.
pub(super) fn widens(facts: &Facts<'_>) -> bool {
    let is_gone = facts.action == PlanAction::Delete;
    let starts_one = |names: &[&str]| names.iter().any(|name| facts.resource_type.starts_with(name));
    let is_google_grant = facts.resource_type.starts_with("google_")
        && ["_iam_member", "_iam_binding", "_iam_policy"]
            .iter()
            .any(|end| facts.resource_type.ends_with(end));
    let gives = !is_gone && (is_google_grant || starts_one(&GRANTS));
    let frees = facts.action != PlanAction::Create && starts_one(&GUARDS);
    if facts.action == PlanAction::NoOp || facts.action == PlanAction::Forget {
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
    if !name.contains("policy") && !holds_policy(before) && !holds_policy(after) {
        return false;
    }
    let is_hidden = |value: Option<&Value>| {
        value.and_then(Value::as_str).is_some_and(|text| text == MASK || text == MASK_CHANGED)
    };
    if is_hidden(after) || is_hidden(before) {
        return true;
    }
    let is_unknown = side("after_unknown").is_some_and(|unknown| *unknown != Value::Bool(false));
    if is_unknown && after.is_none() {
        // Many new things get a policy that nobody wrote; only in these is it what they are for.
        let is_written =
            facts.resource_type.starts_with("aws_iam_") || facts.resource_type.ends_with("_policy");
        return before.is_some() || is_written && name.ends_with("policy");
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
