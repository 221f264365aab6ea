//! What a reviewer must know about a plan besides its changes.

use serde::Serialize;
use utoipa::ToSchema;

use crate::Deps;
use crate::delivery::runs::decision::again::ANY_USER;
use crate::delivery::runs::decision::{Approver, Ballot, Facts, Objection, Undoing, findings, stops};
use crate::delivery::runs::remote::is_confirmable;
use crate::delivery::runs::service::decision::facts::{self, Moment};
use crate::delivery::runs::service::records::{reading, remedies};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{RunError, RunStatus};
use crate::formats::actions::{Action, Subject};
use crate::formats::effects::{ApplyCommand, Caution};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Ctx, Permission, Scope};
use crate::platform::db::Query;
use crate::platform::grants::{self, Operation};
use crate::targets::workspaces;

/// The effects of a plan beyond its changes, and what speaks against applying it.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct RunReview {
    /// Whether the plan was examined for commands and cautions. `false` without a plan, or if its effects were not recorded.
    pub is_examined: bool,
    /// Commands that the apply runs.
    pub commands: Vec<ApplyCommand>,
    /// Changes that are harmful although they delete nothing.
    pub cautions: Vec<Caution>,
    /// How many further commands, cautions and resource types were left out.
    pub omitted: u32,
    /// The deployed workspaces that depend on this one, if the plan is a destroy or removes an output, and is not applied yet.
    pub dependents: Vec<RunDependent>,
    /// Earlier decisions of users that the plan may reverse.
    pub undoes: Vec<RunUndoing>,
    /// What speaks against the apply. Empty unless the plan can be approved.
    pub objections: Vec<RunObjection>,
}

/// A workspace that depends on the run's workspace.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RunDependent {
    /// Workspace ID.
    pub id: WorkspaceId,
    /// Workspace name.
    pub name: String,
    /// Environment of the workspace.
    pub environment: String,
}

/// An apply that the plan may undo, a rejected plan that it may repeat, or an unusual upstream apply that it builds on.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RunUndoing {
    /// `undoes_deployment`, `outside_change`, `rejected_change` or `upstream`.
    pub code: &'static str,
    /// ID of the earlier run. For `outside_change`, the last run before the change, or the run that recorded it.
    pub run_id: RunId,
    /// A clause for display.
    pub message: String,
}

/// Something that speaks against applying a plan.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RunObjection {
    /// The kind of objection, such as `stale` or `command`. Later releases can add codes.
    pub code: &'static str,
    /// A clause for display.
    pub message: String,
    /// Who can approve the plan despite it.
    pub overruled_by: Overruler,
    /// What resolves it.
    pub remedy: Option<String>,
    /// `remedy` without its command, to show beside a button for `action`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<String>,
    /// What resolves it, as data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<Action>,
}

/// Who can approve a plan despite an objection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Overruler {
    /// Any user who can approve. It only stops automatic approval.
    User,
    /// An admin, with an emergency override.
    Admin,
    /// Nobody.
    Nobody,
}

/// The review of a run. Only callers who can read its logs get the text of commands.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<RunReview, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let run = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let mut review = of(&conn, deps, &run).await?;
    if !grants::service::allows(&conn, ctx, run.run.workspace_id, Operation::ReadLogs).await? {
        review.commands.iter_mut().for_each(|command| command.text = None);
    }
    drop(conn);
    review.dependents = dependents(deps, &run).await?;
    review.dependents.retain(|dependent| ctx.reaches(dependent.id));
    Ok(review)
}

/// The deployed workspaces that would lose outputs which they may read.
async fn dependents(deps: &Deps, stored: &StoredRun) -> Result<Vec<RunDependent>, RunError> {
    let run = &stored.run;
    let is_destroy = stored.planned_command() == RunCommand::Destroy;
    let changes_outputs = run.plan_summary.as_ref().is_some_and(|summary| summary.outputs > 0);
    let is_unapplied = matches!(run.status, RunStatus::Planned | RunStatus::AwaitingApproval);
    if !is_unapplied || run.command == RunCommand::Drift || !(is_destroy || changes_outputs) {
        return Ok(Vec::new());
    }
    let mut found = store::deployments::deployed_dependents(&deps.db.conn().await?, run.workspace_id).await?;
    if !is_destroy && !found.is_empty() && super::plans::deleted_outputs(deps, run.id).await?.is_empty() {
        found.clear();
    }
    Ok(found.into_iter().map(|(id, name, environment)| RunDependent { id, name, environment }).collect())
}

/// The review of a run that the caller may read, with the text of its commands and without dependents.
async fn of(query: &impl Query, deps: &Deps, stored: &StoredRun) -> Result<RunReview, RunError> {
    let run = &stored.run;
    if run.approval_digest.is_none() || run.command == RunCommand::Drift {
        return Ok(RunReview::default());
    }
    let workspace = workspaces::service::find(query, Scope::All, run.workspace_id).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    let moment = if is_confirmable(run) {
        Moment::Now
    } else if reading::is_pull_request_plan(query, run).await? {
        Moment::InAdvance
    } else {
        Moment::Past { was_locked: false }
    };
    let facts = facts::load(query, deps, stored, &workspace, moment).await?;
    let found = findings(&facts);
    let author = match facts.history.outside_change.as_ref().and_then(|change| change.written) {
        Some((user, _)) => store::views::user_names(query, vec![user]).await?.remove(&user),
        None => None,
    };
    let undoes = found.iter().filter_map(|objection| match objection {
        Objection::Undoes(Undoing::Deployment { run, .. } | Undoing::Rejection { run })
        | Objection::Upstream { run, .. } => {
            Some(RunUndoing { code: objection.code(), run_id: *run, message: objection.to_string() })
        }
        Objection::Undoes(Undoing::OutsideChange(change)) => Some(RunUndoing {
            code: objection.code(),
            run_id: change.after.as_ref().map_or(run.id, |(apply, _)| *apply),
            message: author
                .as_ref()
                .map_or_else(|| objection.to_string(), |name| format!("{objection} by {name}")),
        }),
        _ => None,
    });
    let is_pending = !matches!(moment, Moment::Past { .. });
    let has_action = is_pending && found.iter().any(|objection| objection.action().is_some());
    let subject = if has_action { remedies::subject(query, run.id).await? } else { Subject::default() };
    let objections = found.iter().filter(|_| is_pending).map(|objection| RunObjection {
        code: objection.code(),
        message: objection.to_string(),
        overruled_by: overruler(objection, &facts),
        remedy: objection.remedy(&subject),
        advice: objection.action().and_then(|_| objection.advice()),
        action: objection.action(),
    });
    let effects = facts.plan.effects.as_ref();
    Ok(RunReview {
        is_examined: effects.is_some(),
        commands: facts.plan.commands.clone(),
        cautions: effects.map(|effects| effects.cautions.clone()).unwrap_or_default(),
        omitted: effects.map_or(0, |effects| effects.omitted),
        dependents: Vec::new(),
        undoes: undoes.collect(),
        objections: objections.collect(),
    })
}

fn overruler(objection: &Objection, facts: &Facts) -> Overruler {
    let stops_user = |break_glass| {
        stops(objection, facts, Approver::User(Ballot { break_glass, counted: None, ..ANY_USER }))
    };
    match (stops_user(None), stops_user(Some(""))) {
        (false, _) if matches!(objection, Objection::Window(_)) => Overruler::Admin,
        (false, _) => Overruler::User,
        (true, false) => Overruler::Admin,
        (true, true) => Overruler::Nobody,
    }
}
