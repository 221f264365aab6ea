//! The use case: find or make the counterpart in the next environment, and plan there what was proven here.

use serde::Serialize;
use serde_json::json;

use super::rules::{self, Ambiguous, Candidates};
use super::{Chain, NewPromotion, Promotion, PromotionError, counterparts, store};
use crate::Deps;
use crate::delivery::runs::{self, NewRun, Run};
use crate::formats::ids::WorkspaceId;
use crate::formats::protocol::RunCommand;
use crate::formats::workspaces::Next;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::config::{self, registry};
use crate::platform::db::{Query, Tx};
use crate::targets::variables::copies::{self, Copied};
use crate::targets::workspaces::selections::Shift;
use crate::targets::workspaces::writes::{self, Consent, Written};
use crate::targets::workspaces::{self, InvalidField, Workspace, WorkspaceError, check_branch};

/// Result of a promotion.
#[derive(Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Promotion)]
pub struct Promoted {
    #[serde(flatten)]
    pub promotion: Promotion,
    /// The grants and rules that cover the target, if this promotion created it and there are any.
    #[serde(skip_serializing_if = "Shift::is_empty")]
    pub selectors: Shift,
}

/// Plans in the next environment what was applied in this workspace, all in the caller's transaction. Wake the worker
/// after the commit.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    new: &NewPromotion,
) -> Result<Promoted, PromotionError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    ctx.require(Permission::ApplyRuns)?;
    if let Some(branch) = &new.branch {
        check_branch(branch).map_err(|reason| InvalidField::new("branch", reason))?;
    }
    let source = workspaces::service::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    let unit = source.business_unit_id;
    // Of two promotions at once the second finds what the first has made.
    if !business_units::service::lock(tx, unit).await? {
        return Err(AccessError::UnitArchived.into());
    }
    let environment = next_environment(tx, &source).await?;
    let proven = match new.branch {
        Some(_) => None,
        None => Some(last_applied(tx, id).await?),
    };
    let (target, written, copied) = match find_target(tx, &source, &environment, new).await? {
        Some(target) => {
            rules::check_found(&target, new)?;
            // Another directory can name another release. If it does not, the release's owner stops the apply.
            if target.tf_working_dir == source.tf_working_dir {
                rules::check_cluster(&source, target.cluster_id)?;
            }
            (target, None, Copied::default())
        }
        None => {
            let written = create_target(tx, deps, ctx, &source, &environment, new).await?;
            let copied = copies::copy(tx, deps, unit, id, written.workspace.id).await?;
            (written.workspace.clone(), Some(written), copied)
        }
    };
    store::remember(tx, unit, id, target.id).await?;
    let run = plan(tx, deps, ctx, &source, &target, new, proven.as_ref()).await?;
    let mut shared_with_source = rules::shared(&source, &target);
    if source.options.pool_id.is_some() && source.options.pool_id == target.options.pool_id {
        shared_with_source.push("pool");
    }
    let promotion = Promotion {
        promoted_from: source.environment.clone(),
        promoted_to: environment,
        workspace_id: target.id,
        created: written.is_some(),
        run_id: run.id,
        commit_sha: run.commit_sha,
        shared_with_source,
        variables_not_copied: copied.left,
        variable_sets_not_attached: copied.sets,
    };
    // The audit log's head is locked last by everybody, so nothing was recorded before the run was there.
    if let Some(written) = &written {
        written.record(tx, ctx).await?;
    }
    let promoted = Promoted { promotion, selectors: written.map(|it| it.selectors).unwrap_or_default() };
    record(tx, ctx, &source, &promoted, &copied.keys).await?;
    Ok(promoted)
}

async fn next_environment(query: &impl Query, source: &Workspace) -> Result<String, PromotionError> {
    let setting = &registry::PROMOTION_ENVIRONMENTS;
    let values = config::service::shown_of_unit(query, source.business_unit_id, &[setting]).await?;
    let chain = values.text(setting).as_deref().and_then(Chain::parse);
    let chain = chain.expect("the setting was checked when it was stored, and so was its default");
    let environment = source.environment.clone();
    match chain.after(&environment) {
        Next::Environment(next) => Ok(next),
        Next::End => Err(PromotionError::LastEnvironment { environment }),
        Next::Unknown => Err(PromotionError::OutsideChain { environment, chain }),
    }
}

async fn last_applied(query: &impl Query, source: WorkspaceId) -> Result<Run, PromotionError> {
    let run = runs::service::find_last_applied(query, source).await?;
    let run = run.ok_or(PromotionError::NothingApplied("the workspace has no applied run"))?;
    match run.command {
        RunCommand::Destroy => {
            Err(PromotionError::NothingApplied("the workspace's last applied run was a destroy"))
        }
        _ if run.branch == crate::formats::uploads::BRANCH => {
            Err(PromotionError::NothingApplied("the workspace's last applied run used uploaded code"))
        }
        _ if runs::service::has_failed_after_apply(query, source).await? => Err(
            PromotionError::NothingApplied("a hook or another step failed after the workspace's last apply"),
        ),
        RunCommand::Plan | RunCommand::Apply | RunCommand::Drift => Ok(run),
    }
}

async fn find_target(
    tx: &Tx<'_>,
    source: &Workspace,
    environment: &str,
    new: &NewPromotion,
) -> Result<Option<Workspace>, PromotionError> {
    let there = workspaces::service::siblings(tx, source, environment).await?;
    if let Some(id) = new.target_workspace_id {
        let reason = format!("must be a workspace in {environment} with the source's repository and kind");
        let named = there.into_iter().find(|one| one.id == id);
        return Ok(Some(named.ok_or_else(|| InvalidField::new("target_workspace_id", reason))?));
    }
    let known = store::find(tx, source.business_unit_id, source.id, there.iter().map(|one| one.id)).await?;
    let of_source = |(from, _): &&(WorkspaceId, WorkspaceId)| *from == source.id;
    let remembered = known.iter().find(of_source).map(|(_, to)| *to);
    let taken: Vec<WorkspaceId> = known.iter().filter(|pair| !of_source(pair)).map(|(_, to)| *to).collect();
    let candidates = Candidates { there: &there, remembered, taken: &taken };
    counterparts::select(source, environment, new, &candidates)
        .map_err(|Ambiguous| PromotionError::Ambiguous { environment: environment.to_owned() })
}

async fn create_target(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    source: &Workspace,
    environment: &str,
    new: &NewPromotion,
) -> Result<Written, PromotionError> {
    let copy = rules::copy_of(source, environment, new);
    counterparts::check_copy(source, &copy)?;
    counterparts::check_variant(source, environment)?;
    counterparts::check_workflow(source, environment)?;
    rules::require_inputs(source, new)?;
    rules::check_cluster(source, copy.cluster_id)?;
    Ok(writes::copy(tx, deps, ctx, source, copy, Consent::of(new.confirm_access)).await?)
}

/// Asks for a run that waits for an approval.
async fn plan(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    source: &Workspace,
    target: &Workspace,
    new: &NewPromotion,
    proven: Option<&Run>,
) -> Result<Run, PromotionError> {
    if let Some(proven) = proven
        && let Some(later) = runs::service::find_later_commit(tx, target.id, proven.id).await?
    {
        let reason = format!(
            "{} has already applied the later commit {later:.7} of {}, which this promotion would undo; apply the source \
             workspace first",
            target.environment, proven.branch
        );
        return Err(InvalidField::new("commit", reason).into());
    }
    let message = || format!("Promoted from {}", source.environment);
    let run = NewRun {
        branch: new.branch.clone().or_else(|| proven.map(|run| run.branch.clone())),
        message: Some(new.message.clone().unwrap_or_else(message)),
        ..NewRun::new(target.id, RunCommand::Apply)
    };
    Ok(runs::service::trigger_proven(tx, deps, ctx, &run, proven).await?)
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    source: &Workspace,
    promoted: &Promoted,
    copied: &[String],
) -> Result<(), PromotionError> {
    let mut details = json!(promoted);
    details["variables_copied"] = json!(copied);
    let unit = Some(source.business_unit_id);
    let actor = ctx.actor.clone();
    let entry = Entry::new(unit, actor, Action::WorkspacePromote, "workspace", source.id, details)
        .in_workspace(source.id)
        .in_run(promoted.promotion.run_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}
