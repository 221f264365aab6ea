//! Describes an instance's problems, each with a next step that the instance accepts. Pure.

use super::activity_store::Activity;
use super::store::StoredInstance;
use super::{InstanceAction, InstanceAttention, InstanceOverview, InstanceStatus, actions};
use crate::formats::actions::{Action, Subject};
use crate::platform::access::Ctx;
use crate::provisioning::catalog::RolloutState;
use crate::provisioning::catalog::find_unknown;

const INPUT: [&str; 2] = ["--input", "NAME=VALUE"];

pub(super) fn overview(ctx: &Ctx, found: &StoredInstance, activity: Activity) -> InstanceOverview {
    InstanceOverview {
        name: found.name.clone(),
        deletion_protection: found.is_protected,
        volumes: found.cluster_id.map(|_| found.service.volumes.unwrap_or_default()),
        upgrades_to: found
            .upgrades_to()
            .filter(|_| !activity.is_upgrading && !found.must_keep_version())
            .cloned(),
        availability: if activity.has(&["degraded"]) { "degraded" } else { found.instance.health.as_str() },
        waiting_for: None,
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
    use InstanceAction::{CancelDeletion, Delete, Edit, Refresh, RemoveHold, Retry, Update, Withdraw};
    let by = |advice: &str, operations: &[InstanceAction], arguments: &[&str]| {
        let action = Action::ChangeInstance {
            instance: found.name.clone(),
            // Another unit can have an instance of the same name.
            business_unit: ctx.scope.unit().is_none().then(|| activity.business_unit.clone()),
            operations: operations.to_vec(),
            arguments: arguments.iter().map(|&argument| argument.into()).collect(),
        };
        (advice.to_owned(), Some(action))
    };
    let unless_refused = |operation, step| match actions::check(operation, found, activity) {
        Ok(()) => step,
        Err(why) => (format!("Blocked, because {why}."), None),
    };
    let retry = |advice| unless_refused(Retry, by(advice, &[Retry], &[]));
    let correct = unless_refused(
        Retry,
        by("Update its size or inputs, or correct the cause and retry.", &[Retry, Update], &[]),
    );
    let refresh = match actions::check(Refresh, found, activity) {
        Ok(()) => by("Correct the cause, then refresh it.", &[Refresh], &[]),
        Err(_) => ("Correct the cause. It is retried automatically.".to_owned(), None),
    };
    let (summary, (advice, action)) = match code {
        "data_lost" => (
            format!("Volume claims in use were deleted, are being deleted, or were replaced: {detail}"),
            retry("Restore the data. To continue with the present or empty volumes, retry."),
        ),
        "deletion_failed" => {
            let (advice, operations) = deletion(found, activity);
            (format!("The deletion failed: {detail}"), by(advice, &operations, &[]))
        }
        "failed" => (format!("The installation failed: {detail}"), correct),
        "blocked" => (
            "An apply was interrupted, so its state may be incomplete".to_owned(),
            (
                "An admin of the catalog can review its workspace, and then unblock it.".into(),
                Some(Action::Unblock),
            ),
        ),
        "drifted" => (
            format!("Its resources were changed outside of Terraform, as run {detail} shows"),
            retry("To undo that, retry."),
        ),
        "changed_elsewhere" => {
            (format!("It was changed outside of Plumbline: {detail}"), retry("To undo that, retry."))
        }
        // New pods could start a faulty version.
        "pods_outdated" if found.rollout == RolloutState::Halted || found.needs_upgrade => (
            "Its pods do not run its installed version".to_owned(),
            ("Do not replace them before the rollout has upgraded the instance.".to_owned(), None),
        ),
        "pods_outdated" => (
            format!("It does not run its installed version: {detail}"),
            ("A user of the cluster must replace the pods.".to_owned(), None),
        ),
        "degraded" => (
            format!("It is degraded: {detail}"),
            ("If that lasts, ask a user of the cluster to describe its pods.".to_owned(), None),
        ),
        "down" => (format!("It is down: {detail}"), retry("To install it again, retry.")),
        "upgrade_failed" => (format!("The upgrade failed: {detail}"), retry("To install it again, retry.")),
        "held" => {
            let schema = found.service.inputs.as_ref().unwrap_or_default();
            let unknown = find_unknown(schema, &found.inputs.given);
            let arguments = match &unknown {
                _ if !found.service.sizes.contains_key(&found.instance.size) => ["--size", "SIZE"],
                Some(name) => ["--unset", name],
                None => INPUT,
            };
            (
                format!("It does not match the catalog and gets no upgrades: {detail}"),
                unless_refused(Update, by("Update it to match the catalog.", &[Update], &arguments)),
            )
        }
        "awaiting_approval" => {
            let undo =
                if found.instance.status == InstanceStatus::Deleting { CancelDeletion } else { Withdraw };
            (detail.to_owned(), by("Wait for the decision, or withdraw the request.", &[undo], &[]))
        }
        "upgrade_refused" => {
            (format!("It keeps its version, because the upgrade was refused: {detail}"), correct)
        }
        "operator_hold" => (
            format!("A catalog operator holds it at its version: {detail}"),
            by("A superadmin can remove the hold.", &[RemoveHold], &[]),
        ),
        "health_check_failed" => (format!("Its health could not be checked in run {detail}"), refresh),
        "outputs_outdated" => (format!("Its outputs may be outdated: {detail}"), refresh),
        "delivery_failed" => (format!("A delivered Secret is not current: {detail}"), refresh),
        "storage_differs" => (
            format!("Its storage differs from the request: {detail}"),
            by("Delete unused claims and refresh, or request what exists.", &[Update, Refresh], &INPUT),
        ),
        "expired" => (
            "Its TTL has expired, and deletion protection keeps it".to_owned(),
            by("Turn off its deletion protection, or extend it.", &[Edit], &["TTL"]),
        ),
        _ => (
            format!("The service {detail} is retired and gets no upgrades"),
            by("Move to another service, then delete this instance.", &[Delete], &[]),
        ),
    };
    // Only a block concerns a workspace, which its detail names.
    let remedy = action.as_ref().map(|action| action.remedy(&advice, &Subject::workspace(detail)));
    let (remedy, advice) = match remedy {
        Some(remedy) => (remedy, Some(advice)),
        None => (advice, None),
    };
    InstanceAttention { code: code.to_owned(), summary, remedy, advice, action }
}

fn deletion(found: &StoredInstance, activity: &Activity) -> (&'static str, Vec<InstanceAction>) {
    let (advice, force) = match found.cluster_id {
        Some(_) => ("Correct the cause, and delete it again.", InstanceAction::SkipHooks),
        None => (
            "If a destroy has run, other resources, such as access controls, may be gone. Correct the cause, and delete \
             it again.",
            InstanceAction::CurrentVersion,
        ),
    };
    let cancel = (!activity.may_have_destroyed).then_some(InstanceAction::CancelDeletion);
    (
        advice,
        [InstanceAction::Delete].into_iter().chain(cancel).chain([force, InstanceAction::Forget]).collect(),
    )
}
