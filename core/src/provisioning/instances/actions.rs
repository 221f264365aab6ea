//! Decides what can be done to an instance. Pure. Responses offer exactly the actions that the use cases accept.

use super::activity_store::Activity;
use super::store::StoredInstance;
use super::wishes::Cause;
use super::{InstanceAction, InstanceError, InstanceStatus, definitions};
use crate::formats::protocol::Operation;
use crate::platform::access::{Ctx, Permission};

pub(super) fn offered(ctx: &Ctx, found: &StoredInstance, activity: &Activity) -> Vec<InstanceAction> {
    use InstanceAction::*;
    let all = [
        Edit,
        Update,
        Retry,
        Refresh,
        Delete,
        CancelDeletion,
        SkipHooks,
        CurrentVersion,
        Forget,
        Withdraw,
        Hold,
        RemoveHold,
    ];
    let is_offered = |action: &InstanceAction| {
        let has_effect = *action != Delete || deletion_has_effect(found);
        has_effect && ctx.require(permission(*action)).is_ok() && check(*action, found, activity).is_ok()
    };
    all.into_iter().filter(is_offered).collect()
}

pub(super) fn permission(action: InstanceAction) -> Permission {
    use InstanceAction::*;
    match action {
        Edit | Update | Retry | Refresh | Delete | CancelDeletion | Withdraw => Permission::OrderInstances,
        SkipHooks | CurrentVersion | Forget | Hold | RemoveHold => Permission::AdministerPlatform,
    }
}

/// A repeated deletion is accepted, but it acts only after a failure.
pub(super) fn deletion_has_effect(found: &StoredInstance) -> bool {
    match found.instance.status {
        InstanceStatus::Deleting => found.instance.error.is_some(),
        status => status != InstanceStatus::Deleted,
    }
}

pub(super) fn check(
    action: InstanceAction,
    found: &StoredInstance,
    activity: &Activity,
) -> Result<(), InstanceError> {
    use InstanceAction::*;
    let status = found.instance.status;
    Err(InstanceError::Refused(match action {
        Edit | Hold => return check_edit(found),
        Update => return check_update(found, activity),
        Retry => return check_retry(found, activity),
        Refresh if status != InstanceStatus::Ready => "only a ready instance can be refreshed",
        Delete if found.is_protected => {
            "the instance is protected from deletion; run `plumb instance update NAME --unprotect` first"
        }
        CancelDeletion | SkipHooks | CurrentVersion | Forget if status != InstanceStatus::Deleting => {
            "the instance is not being deleted"
        }
        CancelDeletion if activity.may_have_destroyed => {
            "the deletion cannot be cancelled: it is running or may have destroyed something"
        }
        SkipHooks if found.cluster_id.is_none() => "only a Helm instance has hooks",
        CurrentVersion if found.cluster_id.is_some() => {
            "only a Terraform instance can be deleted with another version"
        }
        Withdraw if status == InstanceStatus::Deleting => {
            "the instance is being deleted; cancel the deletion instead"
        }
        Withdraw if !activity.has(&["awaiting_approval"]) => "no plan of the instance awaits approval",
        RemoveHold if found.operator_hold.is_none() && !activity.has(&["upgrade_refused"]) => {
            "neither an operator nor a refused upgrade holds the instance"
        }
        Withdraw | RemoveHold | Refresh | Delete | CancelDeletion | SkipHooks | CurrentVersion | Forget => {
            return Ok(());
        }
    }))
}

pub(super) fn check_edit(found: &StoredInstance) -> Result<(), InstanceError> {
    match found.instance.status {
        from @ (InstanceStatus::Deleting | InstanceStatus::Deleted) => {
            Err(InstanceError::Status { from, to: InstanceStatus::Ready })
        }
        _ => Ok(()),
    }
}

pub(super) fn check_update(found: &StoredInstance, activity: &Activity) -> Result<(), InstanceError> {
    let from = found.instance.status;
    if !matches!(from, InstanceStatus::Ready | InstanceStatus::Failed) {
        return Err(InstanceError::Status { from, to: InstanceStatus::Ready });
    }
    if !found.lost_claims.is_empty() {
        return Err(InstanceError::NotResizable(
            "it has lost a volume claim; restore the data, then retry the instance",
        ));
    }
    // That upgrade would continue with the new size, and a bad size would halt the rollout for everyone.
    if activity.is_upgrading {
        return Err(InstanceError::NotResizable("an upgrade is in progress; retry when it finishes"));
    }
    Ok(())
}

pub(super) fn check_retry(found: &StoredInstance, activity: &Activity) -> Result<(), InstanceError> {
    let instance = &found.instance;
    let is_broken = instance.error.is_some()
        || activity.has(&["data_lost", "down", "drifted", "changed_elsewhere", "upgrade_failed"]);
    Err(InstanceError::NotRetryable(match instance.status {
        InstanceStatus::Ready if activity.is_upgrading => "an upgrade is in progress; wait until it finishes",
        InstanceStatus::Ready if !is_broken => "it is not down and its last upgrade did not fail",
        InstanceStatus::Ready | InstanceStatus::Failed => {
            match definitions::choose(found, Operation::Upgrade, &Cause::Retry {}) {
                Ok(_) => return Ok(()),
                Err(InstanceError::Invalid(_)) => {
                    "its size or inputs no longer match the catalog; update them"
                }
                Err(_) => {
                    "it would install a version whose rollout is halted, paused or held; contact a catalog operator"
                }
            }
        }
        from => return Err(InstanceError::Status { from, to: InstanceStatus::Provisioning }),
    }))
}
