//! The baseline of a workspace: scan findings that an admin has accepted, so that only new findings block.
//!
//! Entries do not expire, and changes take effect from the next plan. `runs::baselines` selects the findings to accept.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use serde::Serialize;
use serde_json::{Value, json};
use uuid::Uuid;

pub(crate) use super::store::baseline_of as of_workspace;
use super::{BaselineFinding, GateError, store};
use crate::Deps;
use crate::formats::ids::{RunId, UserId, WorkspaceId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::platform::page::{Page, PageRequest};
use crate::targets::workspaces::{self, Workspace};

/// The baseline is part of each plan's bundle, which must fit in one Lambda response.
const BASELINE_BYTES_MAX: usize = 2 << 20;

/// Accepted scan finding.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct BaselineEntry {
    /// Entry ID.
    pub id: Uuid,
    /// Rule name.
    pub rule: String,
    /// Resource address, or the file if the finding has no resource.
    pub resource: String,
    /// Justification for accepting the finding.
    pub reason: String,
    /// Run that reported the finding.
    pub run_id: RunId,
    /// User who accepted the finding.
    pub created_by: Option<UserId>,
    /// Time of acceptance.
    pub created_at: DateTime<Utc>,
}

/// The entries of a workspace's baseline, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    page: PageRequest,
) -> Result<Page<BaselineEntry>, GateError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let workspace = workspaces::service::find(&conn, ctx.scope, id).await?;
    let unit = workspace.ok_or(GateError::NotFound("workspace"))?.business_unit_id;
    Ok(Page::from_rows(store::list_baseline(&conn, unit, id, page).await?, page.limit, |entry| entry.id))
}

/// Removes every entry of a workspace's baseline.
#[plumbline_macros::boxed]
pub async fn clear(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<(), GateError> {
    ctx.require(Permission::AdministerGates)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace = lock(&tx, ctx, id).await?;
    let removed = store::clear_baseline(&tx, &workspace).await?;
    record(&tx, ctx, &workspace, Action::GateBaselineClear, None, json!({ "findings": removed })).await?;
    Ok(tx.commit().await?)
}

/// Findings of one run to add to a baseline.
pub(crate) struct Addition<'a> {
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) run_id: RunId,
    pub(crate) reason: &'a str,
    pub(crate) findings: BTreeSet<BaselineFinding>,
    pub(crate) is_dry_run: bool,
}

/// Adds the findings that the baseline does not contain yet, and returns them. The caller has authorized the change.
pub(crate) async fn add(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    addition: Addition<'_>,
) -> Result<Vec<BaselineFinding>, GateError> {
    let Addition { workspace_id, run_id, reason, mut findings, is_dry_run } = addition;
    let workspace = lock(tx, ctx, workspace_id).await?;
    let baseline = of_workspace(tx, &workspace).await?;
    let stored_bytes = json!(baseline).to_string().len();
    for (rule, resource) in baseline.into_iter().flat_map(|group| group.findings) {
        findings.remove(&BaselineFinding { rule, resource });
    }
    let (rules, resources): (Vec<String>, Vec<String>) =
        findings.iter().map(|finding| (finding.rule.clone(), finding.resource.clone())).unzip();
    if stored_bytes + json!([rules, resources]).to_string().len() > BASELINE_BYTES_MAX {
        let reason = format!(
            "the baseline would exceed {} MiB; fix findings, or waive the most frequent rules",
            BASELINE_BYTES_MAX >> 20
        );
        return Err(GateError::Invalid { field: "run_id", reason });
    }
    if !is_dry_run && !findings.is_empty() {
        let ids: Vec<Uuid> = rules.iter().map(|_| deps.ids.mint()).collect();
        let acceptance = (reason, run_id, ctx.actor.user_id());
        store::insert_baseline(tx, &workspace, (ids, &rules, &resources), acceptance).await?;
        let mut per_rule = BTreeMap::<&str, u32>::new();
        for rule in &rules {
            *per_rule.entry(rule.as_str()).or_default() += 1;
        }
        let details = json!({ "reason": reason, "findings": rules.len(), "rules": per_rule });
        record(tx, ctx, &workspace, Action::GateBaselineAccept, Some(run_id), details).await?;
    }
    Ok(findings.into_iter().collect())
}

/// The lock serializes changes, which keeps entries unique.
async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: WorkspaceId) -> Result<Workspace, GateError> {
    let workspace = workspaces::service::lock(tx, ctx.scope, id).await?;
    let workspace = workspace.ok_or(GateError::NotFound("workspace"))?;
    business_units::service::require_in_use::<GateError>(tx, ctx, workspace.business_unit_id).await?;
    Ok(workspace)
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    workspace: &Workspace,
    action: Action,
    run_id: Option<RunId>,
    details: Value,
) -> Result<(), GateError> {
    let unit = Some(workspace.business_unit_id);
    let entry = Entry::new(unit, ctx.actor.clone(), action, "workspace", workspace.id, details)
        .in_workspace(workspace.id)
        .in_run(run_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}
