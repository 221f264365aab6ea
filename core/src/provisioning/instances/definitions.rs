//! Chooses the definition that an attempt installs.

use super::InstanceError;
use super::definitions_store::{self, Definition};
use super::store::{self, StoredInstance};
use super::wishes::Cause;
use crate::formats::ids::InstanceId;
use crate::formats::protocol::Operation;
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Tx};
use crate::provisioning::catalog::RolloutState;

/// The catalog's definition is never installed with inputs that do not match it.
pub(super) fn choose(
    found: &StoredInstance,
    operation: Operation,
    cause: &Cause,
) -> Result<Definition, InstanceError> {
    let current =
        found.resolve().map(|inputs| Definition { defaults: inputs.defaults, ..found.current.clone() });
    let is_reinstall = operation == Operation::Provision || *cause == Cause::Retry {};
    let is_revert = *cause == Cause::Revert {};
    // The repair of an instance must not depend on an upgrade that it has refused.
    let is_broken = found.instance.health_reason.is_some() || operation == Operation::Provision;
    let is_held = found.operator_hold.is_some() || (found.has_refused && is_broken);
    let is_stopped = is_reinstall && (found.rollout != RolloutState::Rolling || is_held);
    match (current, found.earlier(), &found.proven) {
        // An older module may not read the state that a newer one has written.
        (Ok(_), Some(_), _)
            if is_stopped
                && found.cluster_id.is_none()
                && found.instance.is_behind
                && found.has_partial_upgrade =>
        {
            Err(InstanceError::RolloutStopped)
        }
        (Ok(_), Some(earlier), _) if is_stopped || is_revert => Ok(earlier.clone()),
        (Ok(_), _, None) if is_stopped && found.instance.is_behind => Err(InstanceError::RolloutStopped),
        (Ok(current), ..) => Ok(current),
        (Err(_), _, Some(proven)) if is_reinstall || is_revert => Ok(proven.clone()),
        // A held instance is no failure of the version.
        (Err(_), ..) if !is_reinstall && *cause == Cause::Sweep {} => Err(InstanceError::RolloutStopped),
        (Err(why), ..) => Err(why.into()),
    }
}

/// Records whether a locked instance is held, and returns that. The plan of a catalog does not see concurrent changes.
pub(super) async fn update_hold(tx: &Tx<'_>, id: InstanceId) -> Result<bool, DbError> {
    let Some(found) = store::find(tx, Scope::All, id).await? else { return Ok(false) };
    let reason = found.resolve().err().map(|why| why.to_string());
    if reason != found.held_reason {
        definitions_store::set_held(tx, id, reason.as_deref()).await?;
    }
    Ok(reason.is_some())
}
