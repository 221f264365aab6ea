//! Plans a pull request.

pub(crate) mod proposals;
pub(crate) mod replans;

use super::shared::session::Session;
use crate::delivery::pull_requests::freshness;
use crate::delivery::pull_requests::model::{Changes, PlanOptions, PullRequestWorkspace, RemovalChoice};
use crate::delivery::pull_requests::rules::run_ids;
use crate::delivery::pull_requests::store::{self, replies};
use crate::delivery::runs;
use crate::formats::protocol::RunCommand;
use crate::platform::access::Actor;
use crate::platform::db::DbError;

/// Why a plan is started. A repeated plan keeps `--allow-destroy` and `--replace`.
#[derive(Clone, Copy)]
pub(crate) enum Planning<'a> {
    New(&'a PlanOptions),
    /// Keeps only the replacements of these plans of the previous head.
    Pushed(&'a [runs::Run]),
    Retried,
    Outdated,
}

impl Session<'_, '_> {
    /// Plans workspaces again or for the first time. Returns how many.
    pub(crate) async fn plan(
        &mut self,
        actor: &Actor,
        rows: &[PullRequestWorkspace],
        why: Planning<'_>,
    ) -> Result<usize, DbError> {
        let previous = match why {
            Planning::New(_) | Planning::Pushed(_) => Vec::new(),
            Planning::Retried | Planning::Outdated => {
                runs::service::find_all(self.tx, rows.iter().filter_map(|row| row.plan_run_id).collect())
                    .await?
            }
        };
        let (mut runs, mut plans, mut older) = (Vec::new(), Vec::new(), Vec::new());
        for (id, impact) in self.seen.changes.iter().flat_map(Changes::plannable) {
            let is_kept = self.proposal(*id).is_some_and(|one| one.has_choice(RemovalChoice::Keep));
            let Some(row) = rows.iter().find(|row| row.workspace_id == *id && !is_kept) else { continue };
            let options = match why {
                Planning::New(options) => Some(options.clone()),
                Planning::Pushed(plans) => {
                    let plan = plans.iter().find(|plan| plan.workspace_id == *id && !impact.is_removed);
                    plan.map(|plan| PlanOptions {
                        replace: plan.options.replace.clone(),
                        ..PlanOptions::default()
                    })
                }
                _ => previous.iter().find(|plan| plan.workspace_id == *id).map(|plan| self.options_of(plan)),
            };
            let run = self.new_run(*id, RunCommand::Plan, &options.unwrap_or_default());
            plans.push((*id, run.id, *impact));
            runs.push(run);
            older.extend(run_ids(std::slice::from_ref(row)));
        }
        if runs.is_empty() {
            return Ok(0);
        }
        self.batch.supersede(self.tx, older, "the pull request was planned again").await?;
        let is_outdated = matches!(why, Planning::Outdated);
        self.batch.create_with(self.tx, actor, &runs, is_outdated).await?;
        store::set_plans(self.tx, self.id, &plans, is_outdated).await?;
        store::reviews::retire_replies(self.tx, self.id).await?;
        if is_outdated {
            replies::retire(self.tx, self.id, None).await?;
        }
        Ok(runs.len())
    }

    /// Starts the plans that the sweep has requested, if this sync has read Git.
    pub(crate) async fn replan(&mut self) -> Result<(), DbError> {
        if self.seen.changes.is_none() {
            return Ok(());
        }
        let due = freshness::replanned(&store::replans::take(self.tx, self.id).await?);
        if due.is_empty() {
            return Ok(());
        }
        let mut rows = store::workspaces_of(self.tx, self.id).await?;
        rows.retain(|row| due.contains(&row.workspace_id));
        self.plan(&Actor::System, &rows, Planning::Outdated).await.map(drop)
    }
}
