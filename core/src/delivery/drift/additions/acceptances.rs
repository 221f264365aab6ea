//! Use cases that accept unmanaged additions, and revoke that.

use serde_json::json;
use uuid::Uuid;

use super::store::{self, Selection};
use super::{DriftAcceptance, NewDriftAcceptance, UnmanagedAddition, service};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::ids::WorkspaceId;
use crate::formats::text::is_line;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::targets::workspaces::{self, Workspace};

/// Acceptances of one workspace. Every addition is compared with each.
const ACCEPTANCES_MAX: usize = 200;
/// Longest pattern or reason.
const TEXT_CHARS_MAX: usize = 500;

/// Creates an acceptance in the caller's transaction.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    new: &NewDriftAcceptance,
) -> Result<DriftAcceptance, RunError> {
    let workspace = lock(tx, ctx, id).await?;
    let additions = store::additions(tx, id).await?;
    let selection = select(new, &additions)?;
    if store::acceptances(tx, id).await?.len() >= ACCEPTANCES_MAX {
        let reason =
            format!("the limit of {ACCEPTANCES_MAX} acceptances is reached; replace some with a pattern");
        return Err(invalid("value", &reason));
    }
    let reason = line("reason", &new.reason)?;
    let acceptance =
        store::insert_acceptance(tx, deps.ids.mint(), &workspace, &selection, reason, ctx.actor.user_id())
            .await?;
    changed(tx, ctx, &workspace, &acceptance, Action::DriftAccept).await?;
    Ok(acceptance)
}

/// Deletes an acceptance. Its additions make the workspace drifted again.
#[plumbline_macros::boxed]
pub async fn revoke(deps: &Deps, ctx: &Ctx, id: WorkspaceId, acceptance: Uuid) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace = lock(&tx, ctx, id).await?;
    let acceptance =
        store::delete_acceptance(&tx, id, acceptance).await?.ok_or(RunError::NotFound("acceptance"))?;
    changed(&tx, ctx, &workspace, &acceptance, Action::DriftRevoke).await?;
    Ok(tx.commit().await?)
}

async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: WorkspaceId) -> Result<Workspace, RunError> {
    ctx.require(Permission::AdministerGates)?;
    let found = workspaces::service::lock(tx, ctx.scope, id).await?.filter(|_| ctx.reaches(id));
    let workspace = found.ok_or(RunError::NotFound("workspace"))?;
    business_units::service::require_in_use::<RunError>(tx, ctx, workspace.business_unit_id).await?;
    Ok(workspace)
}

fn select<'a>(
    new: &'a NewDriftAcceptance,
    additions: &'a [UnmanagedAddition],
) -> Result<Selection<'a>, RunError> {
    match (new.addition_id, &new.value) {
        (Some(id), None) if new.address.is_none() && new.attribute.is_none() => {
            let found = additions.iter().find(|addition| addition.id == id);
            let UnmanagedAddition { fingerprint, address, attribute, value, .. } =
                found.ok_or(RunError::NotFound("addition"))?;
            Ok(Selection { fingerprint: Some(fingerprint), address, attribute, value })
        }
        (Some(_), _) => Err(invalid("addition_id", "cannot be combined with patterns")),
        (None, Some(value)) => Ok(Selection {
            fingerprint: None,
            address: line("address", new.address.as_deref().unwrap_or("*"))?,
            attribute: line("attribute", new.attribute.as_deref().unwrap_or("*"))?,
            value: line("value", value)?,
        }),
        (None, None) => Err(invalid("value", "is required without addition_id")),
    }
}

fn line<'a>(field: &str, text: &'a str) -> Result<&'a str, RunError> {
    let reason = || invalid(field, &format!("must be one line of 1 to {TEXT_CHARS_MAX} characters"));
    is_line(text, TEXT_CHARS_MAX).then_some(text).ok_or_else(reason)
}

fn invalid(field: &str, reason: &str) -> RunError {
    RunError::Invalid { field: field.to_owned(), reason: reason.to_owned() }
}

async fn changed(
    tx: &Tx<'_>,
    ctx: &Ctx,
    workspace: &Workspace,
    acceptance: &DriftAcceptance,
    action: Action,
) -> Result<(), RunError> {
    // A status that was stored before reports existed cannot be derived again.
    if !store::additions(tx, workspace.id).await?.is_empty() {
        service::update_status(tx, workspace).await?;
    }
    let DriftAcceptance { id, is_pattern, address, attribute, value, reason, .. } = acceptance;
    let details = json!({ "is_pattern": is_pattern, "address": address, "attribute": attribute, "value": value, "reason": reason });
    let entry = Entry::new(
        Some(workspace.business_unit_id),
        ctx.actor.clone(),
        action,
        "drift_acceptance",
        id,
        details,
    );
    Ok(audit::service::record(tx, &entry.in_workspace(workspace.id)).await?)
}
