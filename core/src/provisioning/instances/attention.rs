//! Describes an instance's problems, each with a next step that the instance accepts. Pure.

use super::activity_store::Activity;
use super::store::StoredInstance;
use super::{InstanceAction, InstanceAttention, InstanceOverview, InstanceStatus, actions};
use crate::platform::access::Ctx;
use crate::provisioning::catalog::find_unknown;

pub(super) fn overview(ctx: &Ctx, found: &StoredInstance, activity: Activity) -> InstanceOverview {
    InstanceOverview {
        name: found.name.clone(),
        deletion_protection: found.is_protected,
        volumes: found.cluster_id.map(|_| found.service.volumes.unwrap_or_default()),
        upgrades_to: found.upgrades_to().filter(|_| !activity.is_upgrading).cloned(),
        attention: activity
            .problems
            .iter()
            .map(|(code, detail)| describe(ctx, found, &activity, code, detail))
            .collect(),
        actions: actions::offered(ctx, found, &activity),
        business_unit: activity.business_unit,
        is_upgrading: activity.is_upgrading,
        is_refreshing: activity.is_refreshing,
        deliveries: activity.deliveries,
    }
}

fn describe(
    ctx: &Ctx,
    found: &StoredInstance,
    activity: &Activity,
    code: &str,
    detail: &str,
) -> InstanceAttention {
    let run = |verb: &str, options: &str| command(ctx, found, activity, verb, options);
    let unless_refused = |action, remedy: String| match actions::check(action, found, activity) {
        Ok(()) => remedy,
        Err(why) => format!("Blocked, because {why}."),
    };
    let retry = |first: &str| unless_refused(InstanceAction::Retry, format!("{first} {}.", run("retry", "")));
    let refresh = match actions::check(InstanceAction::Refresh, found, activity) {
        Ok(()) => format!("Correct the cause, then run {}.", run("refresh", "")),
        Err(_) => "Correct the cause. It is retried automatically.".to_owned(),
    };
    let (summary, remedy) = match code {
        "data_lost" => (
            format!("Volume claims in use were deleted, are being deleted, or were replaced: {detail}"),
            retry("Restore the data. To continue with the present or empty volumes, run"),
        ),
        "deletion_failed" => {
            (format!("The deletion failed: {detail}"), deletion_remedy(found, activity, &run("delete", "")))
        }
        "failed" => {
            (format!("The installation failed: {detail}"), retry("Update its size or inputs, or run"))
        }
        "blocked" => (
            "An apply was interrupted, so its state may be incomplete".to_owned(),
            format!(
                "An admin of the catalog can review `plumb workspace show {detail}`, and then run `plumb workspace unblock {detail}`."
            ),
        ),
        "drifted" => (
            format!("Its resources were changed outside of Terraform, as run {detail} shows"),
            retry("To undo that, run"),
        ),
        "down" => (format!("It is down: {detail}"), retry("To install it again, run")),
        "upgrade_failed" => (format!("The upgrade failed: {detail}"), retry("To install it again, run")),
        "held" => {
            let remedy = format!("Run {}.", run("update", &options_to_match(found)));
            (
                format!("It does not match the catalog and gets no upgrades: {detail}"),
                unless_refused(InstanceAction::Update, remedy),
            )
        }
        "awaiting_approval" => {
            let undo = if found.instance.status == InstanceStatus::Deleting {
                run("delete", " --cancel")
            } else {
                run("withdraw", "")
            };
            (detail.to_owned(), format!("Wait for the decision, or run {undo}."))
        }
        "upgrade_refused" => (
            format!("It keeps its version, because the upgrade was refused: {detail}"),
            retry("Update its size or inputs, or correct the cause and run"),
        ),
        "operator_hold" => (
            format!("A catalog operator holds it at its version: {detail}"),
            format!("A superadmin can run {}.", run("hold", " --remove")),
        ),
        "health_check_failed" => (format!("Its health could not be checked in run {detail}"), refresh),
        "outputs_outdated" => (format!("Its outputs may be outdated: {detail}"), refresh),
        "delivery_failed" => (format!("A delivered Secret is not current: {detail}"), refresh),
        "storage_differs" => (
            format!("Its storage differs from the request: {detail}"),
            format!(
                "Request what exists with {}, or delete unused claims and refresh.",
                run("update", " --input NAME=VALUE")
            ),
        ),
        "expired" => (
            "Its TTL has expired, and deletion protection keeps it".to_owned(),
            format!("Run {} or {}.", run("extend", " TTL"), run("update", " --unprotect")),
        ),
        _ => (
            format!("The service {detail} is retired and gets no upgrades"),
            format!("Move to another service, then run {}.", run("delete", "")),
        ),
    };
    InstanceAttention { code: code.to_owned(), summary, remedy }
}

fn command(ctx: &Ctx, found: &StoredInstance, activity: &Activity, verb: &str, options: &str) -> String {
    // Another unit can have an instance of the same name.
    let unit = ctx
        .scope
        .unit()
        .map_or_else(|| format!(" --business-unit {}", activity.business_unit), |_| String::new());
    format!("`plumb instance {verb} {}{unit}{options}`", found.name)
}

fn deletion_remedy(found: &StoredInstance, activity: &Activity, delete: &str) -> String {
    let force = if found.cluster_id.is_some() { "--skip-hooks" } else { "--current-version" };
    let cancel = if activity.may_have_destroyed { "" } else { ", or add --cancel to keep the instance" };
    let first = if found.cluster_id.is_none() {
        "If a destroy has run, other resources, such as access controls, may be gone. "
    } else {
        ""
    };
    format!("{first}Retry with {delete}{cancel}. A superadmin can add {force} or --forget.")
}

fn options_to_match(found: &StoredInstance) -> String {
    let schema = found.service.inputs.as_ref().unwrap_or_default();
    match find_unknown(schema, &found.inputs.given) {
        _ if !found.service.sizes.contains_key(&found.instance.size) => " --size SIZE".to_owned(),
        Some(name) => format!(" --unset {name} [--input NAME=VALUE]"),
        None => " --input NAME=VALUE".to_owned(),
    }
}
