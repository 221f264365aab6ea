//! Use cases of waivers. One is never edited: it is ended, and another is made.

use serde::Deserialize;
use serde_json::json;

use super::{GateError, GateKind, Waiver, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, GateWaiverId, WorkspaceId};
use crate::formats::protocol;
use crate::formats::text::is_line;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::targets::workspaces;

/// Longest rule and address, in characters.
const PATTERN_CHARS_MAX: usize = 300;
/// Longest reason, in characters.
pub(crate) const REASON_CHARS_MAX: usize = 1_000;
/// Longest life, in days: a waiver is looked at again.
const DAYS_MAX: i32 = 365;
/// Waivers that may be in force in one business unit.
const WAIVERS_MAX: i64 = 1_000;

/// Request to create a waiver.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewWaiver {
    /// Workspace that the waiver applies to. If omitted, it applies to every workspace in the business unit.
    #[serde(default)]
    pub workspace_id: Option<WorkspaceId>,
    /// `scan` or `policy`.
    pub gate: GateKind,
    /// Rule name as shown in findings. `*` is a wildcard.
    pub rule: String,
    /// Limits the waiver to resources whose address matches this pattern. `*` is a wildcard.
    #[serde(default)]
    pub resource: Option<String>,
    /// Justification for the waiver.
    pub reason: String,
    /// Number of days until the waiver expires, from 1 to 365.
    pub days: i32,
}

impl NewWaiver {
    fn check(&self) -> Result<(), GateError> {
        let invalid = |field, reason: &str| Err(GateError::Invalid { field, reason: reason.into() });
        if self.gate == GateKind::Budget {
            return invalid("gate", "must be scan or policy; the budget gate cannot be waived");
        }
        if !is_line(&self.rule, PATTERN_CHARS_MAX) {
            return invalid("rule", "must be one line of 1 to 300 characters");
        }
        if self.rule.chars().all(|character| character == '*') && self.resource.is_none() {
            return invalid("rule", "would waive every finding; set the gate mode to warn instead");
        }
        if self.resource.as_deref().is_some_and(|address| !is_line(address, PATTERN_CHARS_MAX)) {
            return invalid("resource", "must be one line of 1 to 300 characters");
        }
        if !is_line(&self.reason, REASON_CHARS_MAX) {
            return invalid("reason", "must be one line of 1 to 1,000 characters");
        }
        if !(1..=DAYS_MAX).contains(&self.days) {
            return invalid("days", "must be between 1 and 365");
        }
        Ok(())
    }
}

/// Makes a waiver in the caller's transaction. It counts from the next plan on. An identical waiver is returned instead,
/// and one that differs only in its expiry is replaced.
#[plumbline_macros::boxed]
pub async fn create(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, new: &NewWaiver) -> Result<Waiver, GateError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = ctx.unit()?;
    new.check()?;
    // Makers go one after the other: the limit is exact.
    if !business_units::service::lock(tx, unit).await? {
        return Err(GateError::NotFound("business unit"));
    }
    if let Some(workspace_id) = new.workspace_id {
        let found = workspaces::service::find(tx, ctx.scope, workspace_id).await?;
        found.ok_or(GateError::NotFound("workspace"))?;
    }
    let replaced = match store::find_identical(tx, unit, new).await? {
        Some((repeated, true)) => return Ok(repeated),
        Some((existing, false)) => store::end_waiver(tx, Some(unit), existing.id).await?,
        None => Vec::new(),
    };
    if store::count_waivers(tx, unit).await? >= WAIVERS_MAX {
        let reason = format!("the limit of {WAIVERS_MAX} active waivers is reached; end one first");
        return Err(GateError::Invalid { field: "rule", reason });
    }
    let made = store::insert_waiver(tx, deps.ids.mint(), unit, new, ctx.actor.user_id()).await?;
    record_ends(tx, ctx, replaced).await?;
    record(tx, ctx, unit, &made, Action::GateWaive).await?;
    Ok(made)
}

/// Those in force, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<Waiver>, GateError> {
    ctx.require(Permission::Read)?;
    let found = store::list_waivers(&deps.db.conn().await?, ctx, page).await?;
    Ok(Page::from_rows(found, page.limit, |waiver| waiver.id.0))
}

/// Ends a waiver. It counts from the next plan on.
#[plumbline_macros::boxed]
pub async fn end(deps: &Deps, ctx: &Ctx, id: GateWaiverId) -> Result<(), GateError> {
    ctx.require(Permission::AdministerGates)?;
    deps.db
        .transaction(async |tx| {
            let ended = store::end_waiver(tx, ctx.scope.unit(), id).await?;
            let unit = ended.first().ok_or(GateError::NotFound("waiver"))?.0;
            business_units::service::require_in_use::<GateError>(tx, ctx, unit).await?;
            record_ends(tx, ctx, ended).await
        })
        .await
}

/// The waivers of a workspace. Without one, those of the whole business unit.
pub(super) async fn in_force(
    query: &impl Query,
    unit: BusinessUnitId,
    workspace: Option<WorkspaceId>,
) -> Result<Vec<protocol::Waiver>, DbError> {
    let active = store::list_in_force(query, unit, workspace, WAIVERS_MAX).await?;
    let told = |found: Waiver| protocol::Waiver {
        id: found.id,
        gate: found.gate,
        rule: found.rule,
        resource: found.resource,
        reason: found.reason,
    };
    Ok(active.into_iter().map(told).collect())
}

async fn record_ends(tx: &Tx<'_>, ctx: &Ctx, ended: Vec<(BusinessUnitId, Waiver)>) -> Result<(), GateError> {
    for (unit, waiver) in ended {
        record(tx, ctx, unit, &waiver, Action::GateWaiverEnd).await?;
    }
    Ok(())
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    unit: BusinessUnitId,
    waiver: &Waiver,
    action: Action,
) -> Result<(), GateError> {
    let details = json!({
        "gate": waiver.gate, "rule": waiver.rule, "resource": waiver.resource, "reason": waiver.reason,
        "expires_at": waiver.expires_at,
    });
    let entry = Entry::new(Some(unit), ctx.actor.clone(), action, "gate_waiver", waiver.id, details)
        .in_workspace(waiver.workspace_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}
