//! Notices that put a plan in doubt: inputs that changed since the plan.

use super::variables;
use crate::Deps;
use crate::delivery::runs::decision::again::CHANGED_INPUTS;
use crate::delivery::runs::store::shared_reads::Outdated;
use crate::delivery::runs::{Run, store};
use crate::formats::notices::{Notice, PLACEMENT_CHANGED, SHARED_OUTPUTS_CHANGED, VARIABLES_CHANGED};
use crate::formats::text::abridge;
use crate::formats::variables::{helm, ignored_files};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query};
use crate::targets::variables::pins::{self, PinnedVariables};
use crate::targets::workspaces::{self, WorkspaceKind};

/// Variables or workspaces that a notice names.
const NAMES_MAX: usize = 10;
const REMEDY: &str = "This run keeps the earlier values. Start a new run to use the current ones";

/// The notices about changed inputs that hold now.
pub(crate) async fn changed_inputs(
    query: &impl Query,
    deps: &Deps,
    run: &Run,
) -> Result<Vec<Notice>, DbError> {
    let pinned = variables::pinned_variables(query, run.id).await?;
    let outdated = store::shared_reads::load_outdated(query, run.id).await?;
    compare_inputs(query, deps, run, pinned.as_ref(), &outdated).await
}

/// [`changed_inputs`], given the run's variables and what else has changed.
pub(crate) async fn compare_inputs(
    query: &impl Query,
    deps: &Deps,
    run: &Run,
    pinned: Option<&PinnedVariables>,
    outdated: &Outdated,
) -> Result<Vec<Notice>, DbError> {
    let Outdated { upstreams, pool, profile } = outdated;
    let mut changed = Vec::from_iter(changed_variables(query, deps, run, pinned).await?);
    if !upstreams.is_empty() {
        let summary =
            format!("The shared outputs of {} changed since the plan", abridge(upstreams, NAMES_MAX));
        changed.push(Notice::warning(SHARED_OUTPUTS_CHANGED, summary).remedy(REMEDY));
    }
    for (setting, kept) in [("agent pool", pool), ("executor profile", profile)] {
        let Some(kept) = kept else { continue };
        let summary = format!("The workspace's {setting} changed, but this run still uses `{kept}`");
        changed.push(
            Notice::warning(PLACEMENT_CHANGED, summary).remedy("Start a new run to use the current one"),
        );
    }
    Ok(changed)
}

/// Stores [`changed_inputs`] in place of the earlier ones. The caller has locked the run.
pub(crate) async fn record_changed_inputs(query: &impl Query, deps: &Deps, run: &Run) -> Result<(), DbError> {
    store::notices::replace(query, run.id, &CHANGED_INPUTS, &changed_inputs(query, deps, run).await?).await
}

/// The `variables_changed` notice that holds now. It names variables, never values.
async fn changed_variables(
    query: &impl Query,
    deps: &Deps,
    run: &Run,
    pinned: Option<&PinnedVariables>,
) -> Result<Option<Notice>, DbError> {
    let Some((started_at, pinned)) = run.started_at.zip(pinned) else { return Ok(None) };
    let ids = (run.business_unit_id, run.workspace_id, run.id);
    let mut names = pins::changed(query, deps, ids, pinned, started_at).await?;
    if names.is_empty() {
        return Ok(None);
    }
    let workspace = workspaces::service::find(query, Scope::All, run.workspace_id).await?;
    let is_helm = workspace.is_some_and(|workspace| workspace.kind == WorkspaceKind::Helm);
    // Helm reads only Helm values, and Terraform all other variables.
    names.retain(|name| helm::is_value(name) == is_helm);
    if names.is_empty() {
        return Ok(None);
    }
    let names = Vec::from_iter(names.iter().map(|name| name.replacen(ignored_files::PREFIX, "the file ", 1)));
    let summary = format!("Variables changed since the plan: {}", abridge(&names, NAMES_MAX));
    Ok(Some(Notice::warning(VARIABLES_CHANGED, summary).remedy(REMEDY)))
}
