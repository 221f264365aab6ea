//! The commands for proposals: `confirm` for a new stack, and `destroy` and `keep` for a removed one.

use serde_json::json;

use super::permits::Permits;
use super::{Stop, refuse};
use crate::delivery::pull_requests::model::{ProposalKind, PullRequestWorkspace, RemovalChoice};
use crate::delivery::pull_requests::service::plan::Planning;
use crate::delivery::pull_requests::service::shared::session::Session;
use crate::delivery::pull_requests::service::shared::snapshot::Snapshot;
use crate::delivery::pull_requests::{commands, rules, store};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::service::reports::has_begun_apply;
use crate::delivery::runs::{self, RunStatus};
use crate::platform::access::{Role, Scope};
use crate::platform::audit::Action;
use crate::platform::grants::Operation;
use crate::targets::workspaces::selections::Selections;
use crate::targets::workspaces::{self, LocalRepos, Settings, Workspace, WorkspaceChange, proposals_store};

impl Session<'_, '_> {
    /// Records what happens to the resources of removed stacks. It approves nothing.
    pub(super) async fn choose(
        &mut self,
        permits: &mut Permits,
        snapshot: &Snapshot,
        mut rows: Vec<PullRequestWorkspace>,
        choice: RemovalChoice,
    ) -> Result<usize, Stop> {
        rows.retain(|row| {
            self.proposal(row.workspace_id).is_some_and(|one| one.takes_choice(self.is_open()))
        });
        if rows.is_empty() {
            return refuse(
                "That is not a removed stack that awaits this choice. To destroy a stack, delete its code.",
            );
        }
        rows.retain(|row| permits.admit(row.workspace_id, Operation::Apply));
        for row in &rows {
            let has_begun = match snapshot.run(row.apply_run_id) {
                Some(run) if run.status == RunStatus::Applying => has_begun_apply(self.tx, run.id).await?,
                run => run.is_some_and(|run| run.status == RunStatus::Applied),
            };
            match choice {
                RemovalChoice::Keep if has_begun => {
                    return refuse(format!("The destroy of {} has already begun.", row.name));
                }
                RemovalChoice::Destroy if row.apply_mode == ApplyMode::PlanOnly => {
                    return refuse(format!("{} is plan-only, so no pull request destroys it.", row.name));
                }
                RemovalChoice::Keep | RemovalChoice::Destroy => {}
            }
        }
        if choice == RemovalChoice::Keep {
            self.batch
                .supersede_unless_begun(self.tx, rules::run_ids(&rows), "a user chose to keep the resources")
                .await?;
        }
        for one in snapshot.proposals.iter().filter(|one| rows.iter().any(|row| row.workspace_id == one.id()))
        {
            store::proposals::choose(self.tx, self.id, one.id(), choice).await?;
            self.audit(&permits.ctx.actor, Action::WorkspaceUpdate, one, json!({ "removal": choice }));
        }
        self.reload().await?;
        let count = rows.len();
        rows.retain(|row| row.plan_run_id.is_none() && !self.seen.pull.is_fork);
        self.plan(&permits.ctx.actor, &rows, Planning::Retried).await?;
        Ok(count)
    }

    /// Confirms the names and environments of new stacks, gives them the credentials of `like`, and plans them again.
    pub(super) async fn confirm(
        &mut self,
        permits: &Permits,
        snapshot: &Snapshot,
        mut rows: Vec<PullRequestWorkspace>,
        like: Option<&str>,
        environment: Option<&str>,
    ) -> Result<usize, Stop> {
        let (tx, ctx) = (self.tx, &permits.ctx);
        if ctx.role != Role::Admin {
            return refuse("Only an admin can confirm a new stack.");
        }
        let mut added = snapshot.proposals.clone();
        added.retain(|one| {
            one.is(ProposalKind::Added)
                && (self.is_open() || one.shown.is_unconfirmed)
                && rows.iter().any(|row| row.workspace_id == one.id())
        });
        rows.retain(|row| added.iter().any(|one| one.id() == row.workspace_id));
        if rows.is_empty() {
            return refuse("That is not a new stack that awaits confirmation.");
        }
        let like = match like {
            Some(name) => Some(self.find_model(name).await?),
            None => None,
        };
        let mut environments = Vec::new();
        for one in &added {
            let found = workspaces::service::find(tx, Scope::All, one.id()).await?;
            let workspace = found.ok_or(runs::RunError::NotFound("workspace"))?;
            // Only these runs are planned again, and any other would apply its plan with the new credentials.
            let is_replaced = |id| {
                rules::run_ids(&rows).contains(&id)
                    && snapshot.run(id).is_some_and(|run| run.approved_at.is_none())
            };
            if workspace.active_run_id.is_some_and(|id| !is_replaced(id)) {
                return refuse(format!("Wait until the run in {} has ended.", workspace.name));
            }
            environments
                .push(choose_environment(workspace, like.as_ref(), environment).map_err(Stop::Refused)?);
        }
        let (selections, like) =
            (Selections::of_unit(tx, self.repository.business_unit_id).await?, like.map(|like| like.id));
        for (one, environment) in added.iter().zip(environments) {
            let before = selections.locate(tx, one.id()).await?;
            proposals_store::confirm(tx, one.id(), &environment, like).await?;
            let mut details =
                json!({ "is_confirmed": true, "environment": environment, "credentials_of": like });
            selections.since(tx, one.id(), before.as_ref()).await?.add_to(&mut details);
            self.audit(&ctx.actor, Action::WorkspaceUpdate, one, details);
        }
        self.reload().await?;
        self.plan(&ctx.actor, &rows, Planning::Retried).await?;
        let merged = snapshot
            .listed
            .iter()
            .filter(|one| one.is_tip && rows.iter().any(|row| row.workspace_id == one.workspace_id));
        self.repeat(&ctx.actor, snapshot, merged.collect()).await?;
        Ok(rows.len())
    }

    /// The workspace of `--like`. Every pull request can already run code with the credentials of an opted-in workspace.
    async fn find_model(&self, name: &str) -> Result<Workspace, Stop> {
        let mut named = store::named_workspaces(self.tx, self.repository.id, None).await?;
        named.retain(|one| one.is_opted_in && (one.name == name || one.id.to_string() == name));
        match &named[..] {
            [only] if let Some(found) = workspaces::service::find(self.tx, Scope::All, only.id).await? => {
                Ok(found)
            }
            _ => refuse(format!(
                "{} is not the name or ID of exactly one workspace that runs from this repository.",
                commands::echo(name)
            )),
        }
    }
}

/// The environment selects the approval rules, so another environment's credentials take an explicit choice. The error is the reply.
fn choose_environment(
    workspace: Workspace,
    like: Option<&Workspace>,
    named: Option<&str>,
) -> Result<String, String> {
    if let Some(like) = like.filter(|like| named.is_none() && like.environment != workspace.environment) {
        return Err(format!(
            "{} would be in the environment {}, but {} is in {}. Add `--environment ENVIRONMENT`, which selects its approval rules.",
            workspace.name, workspace.environment, like.name, like.environment
        ));
    }
    let change = WorkspaceChange { environment: named.map(str::to_owned), ..WorkspaceChange::default() };
    let settings = Settings::validate(change.over(workspace), LocalRepos::Allowed)
        .map_err(|invalid| invalid.to_string())?;
    Ok(settings.environment().to_owned())
}
