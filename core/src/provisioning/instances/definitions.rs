//! Chooses the definition that an attempt installs.

use super::InstanceError;
use super::definitions_store::{self, Definition};
use super::store::{self, StoredInstance};
use super::wishes::Cause;
use crate::delivery::runs::ordered;
use crate::formats::ids::InstanceId;
use crate::formats::protocol::Operation;
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Tx};
use crate::provisioning::catalog::{self, Extras, RolloutState, Service};

/// The catalog's definition is never installed with inputs that do not match it.
pub(super) fn choose(
    found: &StoredInstance,
    operation: Operation,
    cause: &Cause,
) -> Result<Definition, InstanceError> {
    let is_change = operation == Operation::Provision || matches!(cause, Cause::Resize { .. });
    if let Some(kept) = found.kept.as_ref().filter(|_| is_change) {
        return Ok(kept.clone());
    }
    let current =
        found.resolve().map(|inputs| Definition { defaults: inputs.defaults, ..found.current.clone() });
    let is_reinstall = operation == Operation::Provision || *cause == Cause::Retry {};
    let is_revert = *cause == Cause::Revert {};
    // The repair of an instance must not depend on an upgrade that it has refused.
    let is_broken = found.is_broken() || operation == Operation::Provision;
    let is_held = found.operator_hold.is_some() || (found.has_refused && is_broken);
    let is_stopped = is_reinstall && (found.rollout != RolloutState::Rolling || is_held);
    match (current, found.earlier(), &found.proven) {
        // An older module may not read the state that a newer one has written.
        (Ok(_), Some(_), _)
            if is_stopped
                && found.cluster_id.is_none()
                && found.needs_upgrade
                && found.has_partial_upgrade =>
        {
            Err(InstanceError::RolloutStopped)
        }
        (Ok(_), Some(earlier), _) if is_stopped || is_revert => Ok(earlier.clone()),
        (Ok(_), _, None) if is_stopped && found.needs_upgrade => Err(InstanceError::RolloutStopped),
        (Ok(current), ..) => Ok(current),
        (Err(_), _, Some(proven)) if is_reinstall || is_revert => Ok(proven.clone()),
        // A held instance is no failure of the version.
        (Err(_), ..) if !is_reinstall && *cause == Cause::Sweep {} => Err(InstanceError::RolloutStopped),
        (Err(why), ..) => Err(why.into()),
    }
}

/// The service as it was when the instance got its version, if a change must not bring the catalog's version.
pub(super) async fn to_keep(
    tx: &Tx<'_>,
    found: &StoredInstance,
    is_requested: bool,
) -> Result<Option<(Service, Extras)>, InstanceError> {
    if found.upgrades_to().is_none() || !(is_requested || found.must_keep_version()) {
        return Ok(None);
    }
    // A failed Terraform upgrade keeps its version, whose state an older module may not read.
    let applied = ordered::last_applied(tx, found.instance.id).await?.map(|(module, _)| module.version);
    let proven =
        found.proven.as_ref().filter(|it| applied.as_ref().is_none_or(|one| one == it.target.version()));
    let version = applied.as_ref().or(found.instance.chart_version.as_ref());
    let is_installed = |service: &Service| {
        catalog::targets(service).values().any(|(target, digest)| match proven {
            Some(proven) => digest.to_string() == proven.digest,
            None => version.is_some_and(|version| version == target.version()),
        })
    };
    let service = catalog::service::find_in_history(tx, &found.instance.service_type, is_installed).await?;
    let missing = "its version is no longer in the catalog's history; contact a catalog operator";
    service.ok_or(InstanceError::NotResizable(missing)).map(Some)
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
