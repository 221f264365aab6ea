//! The use case: find or make the counterpart in the next environment, and plan there what was proven here.

use serde_json::json;

use super::rules::{self, Ambiguous, Candidates};
use super::{Chain, NewPromotion, Promotion, PromotionError, store};
use crate::Deps;
use crate::delivery::runs::{self, NewRun, Run, RunOptions};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::formats::workspaces::Next;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::config::{self, registry};
use crate::platform::db::{Query, Tx};
use crate::targets::variables::copies::{self, Copied};
use crate::targets::workspaces::{self, InvalidField, Workspace, WorkspaceError, check_branch};

/// Plans in the next environment what was applied in this workspace, all in the caller's transaction. Wake the worker
/// after the commit.
#[plumbline_macros::boxed]
pub async fn promote(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    new: NewPromotion,
) -> Result<Promotion, PromotionError> {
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
    let found = find_target(tx, &source, &environment, &new).await?;
    let (target, copied) = match &found {
        Some(target) => {
            rules::check_found(target, &new)?;
            rules::check_cluster(&source, target.cluster_id)?;
            (target.clone(), Copied::default())
        }
        None => make_target(tx, deps, ctx, &source, &environment, &new).await?,
    };
    store::remember(tx, unit, id, target.id).await?;
    let run = plan(tx, deps, ctx, &source, &target, &new, proven.as_ref()).await?;
    let promotion = Promotion {
        promoted_from: source.environment.clone(),
        promoted_to: environment,
        workspace_id: target.id,
        created: found.is_none(),
        run_id: run.id,
        commit_sha: run.commit_sha,
        shared_with_source: rules::shared(&source, &target),
        variables_not_copied: copied.left,
        variable_sets_not_attached: copied.sets,
    };
    // The audit log's head is locked last by everybody, so nothing was recorded before the run was there.
    if promotion.created {
        workspaces::service::record_creation(tx, ctx, &target).await?;
        workspaces::profiles::record_copy(tx, ctx, &target).await?;
        workspaces::backends::record_copy(tx, ctx, &target).await?;
    }
    record(tx, ctx, &source, &promotion, &copied.keys).await?;
    Ok(promotion)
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
        RunCommand::Plan | RunCommand::Apply | RunCommand::Drift => Ok(run),
    }
}

async fn find_target(
    tx: &Tx<'_>,
    source: &Workspace,
    environment: &str,
    new: &NewPromotion,
) -> Result<Option<Workspace>, PromotionError> {
    let there = workspaces::service::counterparts(tx, source, environment).await?;
    let known = store::find(tx, source.business_unit_id, source.id, there.iter().map(|one| one.id)).await?;
    let of_source = |(from, _): &&(WorkspaceId, WorkspaceId)| *from == source.id;
    let remembered = known.iter().find(of_source).map(|(_, to)| *to);
    let taken: Vec<WorkspaceId> = known.iter().filter(|pair| !of_source(pair)).map(|(_, to)| *to).collect();
    let candidates = Candidates { there: &there, remembered, taken: &taken };
    rules::choose(source, new, &candidates)
        .map(Option::<&Workspace>::cloned)
        .map_err(|Ambiguous| PromotionError::Ambiguous { environment: environment.to_owned() })
}

async fn make_target(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    source: &Workspace,
    environment: &str,
    new: &NewPromotion,
) -> Result<(Workspace, Copied), PromotionError> {
    rules::require_inputs(source, new)?;
    let copy = rules::copy_of(source, environment, new);
    rules::check_cluster(source, copy.cluster_id)?;
    let unit: BusinessUnitId = source.business_unit_id;
    let target = workspaces::service::insert(tx, deps, ctx, unit, copy).await?;
    workspaces::profiles::copy(tx, source.id, target.id).await?;
    workspaces::backends::copy(tx, source.id, target.id).await?;
    let copied = copies::copy(tx, deps, unit, source.id, target.id).await?;
    Ok((target, copied))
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
    let message = || format!("Promoted from {}", source.environment);
    let run = NewRun {
        workspace_id: target.id,
        command: RunCommand::Apply,
        branch: new.branch.clone().or_else(|| proven.map(|run| run.branch.clone())),
        message: Some(new.message.clone().unwrap_or_else(message)),
        variables: Vec::new(),
        auto_approve_if_no_changes: false,
        auto_approve_skip_apply: false,
        allow_destroy: false,
        break_glass: None,
        options: RunOptions::default(),
    };
    Ok(runs::service::trigger_proven(tx, deps, ctx, &run, proven).await?)
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    source: &Workspace,
    promotion: &Promotion,
    copied: &[String],
) -> Result<(), PromotionError> {
    let mut details = json!(promotion);
    details["variables_copied"] = json!(copied);
    let unit = Some(source.business_unit_id);
    let actor = ctx.actor.clone();
    let entry = Entry::new(unit, actor, Action::WorkspacePromote, "workspace", source.id, details)
        .in_workspace(source.id)
        .in_run(promotion.run_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}
