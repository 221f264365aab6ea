//! What a sync does to the runs of a pull request, by itself or for a comment command.

mod targets;

use serde_json::json;

use super::model::{Command, Verb};
use super::observation::{Changes, Posted, Seen};
use super::permits::Permits;
use super::{PullRequestWorkspace, commands, dropped_approvals, identities, replies, reverts, rules, store};
use crate::Deps;
use crate::delivery::repositories::push_runs::{self, Wanted};
use crate::delivery::repositories::tracked::{self, Tracked};
use crate::delivery::repositories::{ApplyMode, Repository, dependencies};
use crate::delivery::runs::approvals::{self, Approval};
use crate::delivery::runs::batches::{Batch, GitRun, PullRequestMerge};
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::{self, Run, RunError, RunStatus};
use crate::formats::forges::{PullRequestStatus, account_key};
use crate::formats::ids::{PullRequestId, RunId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::platform::access::Actor;
use crate::platform::audit::{Action, Entry};
use crate::platform::db::{DbError, Tx};
use crate::platform::grants::Operation;

/// Refusals that one reply lists.
const REFUSALS_MAX: usize = 3;

const ONLY_FIRST: &str = "Only the first line was executed. Post each command as a separate comment.";

/// One sync's transaction, with the pull request, its workspaces and its runs locked.
pub(super) struct Session<'a, 't> {
    pub(super) tx: &'a Tx<'t>,
    pub(super) deps: &'a Deps,
    pub(super) batch: &'a mut Batch,
    pub(super) repository: &'a Repository,
    pub(super) id: PullRequestId,
    pub(super) seen: &'a Seen,
    pub(super) workspaces: Vec<Tracked>,
    /// The runs that have `allow_destroy`.
    pub(super) destroying: Vec<RunId>,
    pub(super) takes_votes: bool,
}

/// Why a command stopped.
enum Stop {
    /// The reply.
    Refused(String),
    Db(DbError),
}

impl From<DbError> for Stop {
    fn from(error: DbError) -> Self {
        Self::Db(error)
    }
}

impl From<RunError> for Stop {
    fn from(error: RunError) -> Self {
        match error {
            RunError::Db(error) => Self::Db(error),
            other => Self::Refused(other.to_string()),
        }
    }
}

fn refuse<T>(reply: impl Into<String>) -> Result<T, Stop> {
    Err(Stop::Refused(reply.into()))
}

impl Session<'_, '_> {
    /// Executes a command and records it. Returns the reply, if there is one.
    pub(super) async fn execute(&mut self, posted: &Posted) -> Result<Option<String>, DbError> {
        let (reply, is_refused) = match self.dispatch(posted).await {
            Ok(reply) => (reply.or_else(|| posted.has_more.then(|| ONLY_FIRST.to_owned())), false),
            Err(Stop::Refused(reply)) => (Some(reply), true),
            Err(Stop::Db(error)) => return Err(error),
        };
        // New plans or approvals outdate the replies to other users too.
        let is_progress = !is_refused
            && posted.command.as_ref().is_ok_and(|command| {
                matches!(command.verb, Verb::Plan { .. } | Verb::Approve { .. } | Verb::Apply { .. })
            });
        replies::retire(self.tx, self.id, (!is_progress).then_some(posted.author.login.as_str())).await?;
        replies::add(self.tx, self.id, posted, reply.as_deref(), is_refused).await?;
        Ok(reply)
    }

    /// Supersedes the unfinished runs of the pull request's own head.
    pub(super) async fn supersede(&mut self, why: &str) -> Result<(), DbError> {
        let rows = store::workspaces_of(self.tx, self.id).await?;
        self.batch.supersede(self.tx, run_ids(&rows), why).await
    }

    /// Plans workspaces again or for the first time. Returns how many.
    pub(super) async fn plan(
        &mut self,
        actor: &Actor,
        rows: &[PullRequestWorkspace],
        allow_destroy: bool,
    ) -> Result<usize, DbError> {
        let (mut runs, mut plans, mut older) = (Vec::new(), Vec::new(), Vec::new());
        for (id, impact) in self.seen.changes.iter().flat_map(Changes::plannable) {
            let Some(row) = rows.iter().find(|row| row.workspace_id == *id && !impact.is_removed) else {
                continue;
            };
            let run = self.new_run(*id, RunCommand::Plan, allow_destroy);
            plans.push((*id, run.id, *impact));
            runs.push(run);
            older.extend(run_ids(std::slice::from_ref(row)));
        }
        if !runs.is_empty() {
            let replaced = Vec::from_iter(plans.iter().map(|(id, ..)| *id));
            dropped_approvals::record(self.tx, self.id, Some(replaced), "it was planned again").await?;
            self.batch.supersede(self.tx, older, "the pull request was planned again").await?;
            self.batch.create(self.tx, actor, &runs).await?;
            store::set_plans(self.tx, self.id, &plans).await?;
        }
        Ok(runs.len())
    }

    /// Ends the pull request's holds and queues runs of the base branch, which offer to revert it. Returns how many.
    pub(super) async fn release(
        &mut self,
        actor: &Actor,
        mut selects: impl FnMut(WorkspaceId) -> bool,
    ) -> Result<usize, DbError> {
        let mut held = tracked::find_all(self.tx, self.workspaces.iter().map(|one| one.id).collect()).await?;
        held.retain(|one| one.held_by == Some(self.id) && selects(one.id));
        tracked::release(self.tx, held.iter().map(|one| one.id).collect()).await?;
        let mut wanted = Vec::new();
        for workspace in &held {
            store::forget_apply(self.tx, self.id, workspace.id).await?;
            reverts::mark(self.tx, self.id, workspace.id).await?;
            self.batch.include(workspace.id);
            let details = json!({ "repository": self.repository.key, "number": self.seen.pull.number });
            let unit = Some(self.repository.business_unit_id);
            self.batch.record(
                Entry::new(unit, actor.clone(), Action::PullRequestUnlock, "pull_request", self.id, details)
                    .in_workspace(workspace.id),
            );
            let message = format!("pull request {} was applied but not merged", self.seen.pull.number);
            wanted.push(Wanted {
                workspace,
                source: Source::Push,
                message,
                authors: Vec::new(),
                allow_destroy: false,
            });
        }
        push_runs::queue(self.tx, self.batch, wanted).await?;
        Ok(held.len())
    }

    async fn dispatch(&mut self, posted: &Posted) -> Result<Option<String>, Stop> {
        let command = posted.command.as_ref().map_err(|reply| Stop::Refused(reply.clone()))?;
        let verb = &command.verb;
        let operation = match verb {
            Verb::Help => return Ok(Some(commands::HELP.into())),
            Verb::Link { code } => {
                let linked = identities::confirm(self.tx, self.repository, &posted.author, code).await?;
                self.batch.record(linked.map_err(|reply| Stop::Refused(reply.into()))?);
                return Ok(Some("Your account is linked.".into()));
            }
            Verb::Plan { .. } | Verb::Cancel => Operation::Plan,
            Verb::Approve { .. } => Operation::Approve,
            Verb::Apply { .. } | Verb::Unlock => Operation::Apply,
        };
        let ctx =
            identities::caller(self.tx, self.repository, &posted.author).await?.map_err(Stop::Refused)?;
        let mut permits = Permits::load(self.tx, ctx, &self.workspaces).await?;
        permits.require_any(operation).map_err(RunError::from)?;
        let done = self.act(command, &mut permits).await;
        if let Err(Stop::Db(error)) = done {
            return Err(error.into());
        }
        match (done, permits.reply(self.tx).await?) {
            (Err(Stop::Refused(why)), Some(left_out)) => refuse(format!("{left_out} {why}")),
            (Err(stop), _) => Err(stop),
            (Ok(0), left_out) => {
                refuse(left_out.unwrap_or_else(|| "There is nothing for that command to do.".into()))
            }
            (Ok(_), left_out) => Ok(left_out),
        }
    }

    /// Executes a command in the workspaces where its author may. Returns how many workspaces or runs it acted on.
    async fn act(&mut self, command: &Command, permits: &mut Permits) -> Result<usize, Stop> {
        let verb = &command.verb;
        match verb {
            Verb::Plan { .. } if !self.is_open() => {
                return refuse(
                    "Only an open pull request can be planned. To retry a run, use `plumb run repeat` in the CLI.",
                );
            }
            Verb::Plan { commit_sha, .. } => {
                rules::plan_refusal(self.repository, &self.seen.pull, commit_sha.as_deref())
                    .map_or(Ok(()), refuse)?;
            }
            _ => {}
        }
        let (all, mut rows) = self.select(command, permits).await?;
        let runs = runs::service::find_all(self.tx, run_ids(&all)).await?;
        let actor = permits.ctx.actor.clone();
        Ok(match verb {
            Verb::Plan { allow_destroy, .. } => {
                rows.retain(|row| !row.is_removed && permits.admit(row.workspace_id, Operation::Plan));
                self.plan(&actor, &rows, *allow_destroy).await?
            }
            Verb::Approve { code } | Verb::Apply { code } => {
                match rules::code(&all, &runs, self.takes_votes) {
                    None => return refuse("There is no plan to approve or apply."),
                    Some(current) if current != *code => {
                        return refuse(
                            "That code does not name the current plans. Review them and use the code shown here.",
                        );
                    }
                    Some(_) => {}
                }
                let applies = matches!(verb, Verb::Apply { .. }) && self.is_open();
                self.approve(permits, &rows, &runs, applies).await?
            }
            Verb::Cancel => self.cancel(permits, &rows, &runs).await?,
            Verb::Unlock => {
                let is_named = |id| !command.is_narrowed() || rows.iter().any(|row| row.workspace_id == id);
                self.release(&actor, |id| is_named(id) && permits.admit(id, Operation::Apply)).await?
            }
            Verb::Help | Verb::Link { .. } => 0,
        })
    }

    /// Votes for each plan and, with `applies`, creates the runs that apply them before the merge.
    async fn approve(
        &mut self,
        permits: &mut Permits,
        rows: &[PullRequestWorkspace],
        runs: &[Run],
        applies: bool,
    ) -> Result<usize, Stop> {
        let mut plans = Vec::from_iter(
            rows.iter().filter_map(|row| Some((row, rules::approvable(row, runs, self.takes_votes)?))),
        );
        if applies {
            plans.retain(|(row, _)| row.apply_mode == ApplyMode::BeforeMerge);
        }
        let operation = if applies { Operation::Apply } else { Operation::Approve };
        plans.retain(|(row, _)| permits.admit(row.workspace_id, operation));
        if plans.is_empty() && permits.has_left_out() {
            return Ok(0);
        }
        // An approval of an apply run of an open pull request starts the apply too.
        if applies
            || (self.is_open() && plans.iter().any(|(_, run)| run.status == RunStatus::AwaitingApproval))
        {
            self.check_ready(plans.is_empty())?;
        }
        let (mut refusals, mut created) = (Vec::new(), Vec::new());
        for (row, run) in &plans {
            let approval = Approval { seen: run.approval_digest, ..Approval::default() };
            let is_plan = run.status == RunStatus::Planned;
            if applies && is_plan && self.has_missed_a_push(row.workspace_id) {
                refusals
                    .push(format!("{}: the target branch has just changed; comment `plumb plan`", row.name));
                continue;
            }
            let voted = if permits.allows(row.workspace_id, Operation::Approve) {
                approvals::approve_in(self.tx, self.deps, &permits.ctx, run.id, &approval).await
            } else {
                Err(RunError::NotCounted(
                    "you may not approve there, so another user must approve first".into(),
                ))
            };
            match voted {
                Ok(()) => {}
                // A user whose own vote does not count may apply what others have approved. The new run counts their
                // votes again.
                Err(RunError::NotCounted(_))
                    if applies && is_plan && store::has_votes(self.tx, run.id).await? => {}
                Err(RunError::Db(error)) => return Err(error.into()),
                Err(RunError::StalePlan { .. }) if is_plan => {
                    refusals.push(format!("{}: the state has changed; comment `plumb plan`", row.name));
                    continue;
                }
                Err(error) => {
                    refusals.push(format!("{}: {error}", row.name));
                    continue;
                }
            }
            if applies && is_plan {
                let new =
                    self.new_run(row.workspace_id, RunCommand::Apply, self.destroying.contains(&run.id));
                store::set_apply(self.tx, self.id, row.workspace_id, new.id).await?;
                created.push(new);
            }
        }
        self.batch.create(self.tx, &permits.ctx.actor, &created).await?;
        dependencies::refresh_new(self.tx, self.batch, &created).await?;
        if refusals.is_empty() {
            return Ok(plans.len());
        }
        let count = refusals.len();
        refusals.truncate(REFUSALS_MAX);
        refuse(format!("{count} of {} plans were not approved. {}.", plans.len(), refusals.join(". ")))
    }

    /// Whether a repository sync has found other inputs since this sync read the base. It could not supersede a run that did
    /// not exist yet.
    fn has_missed_a_push(&self, id: WorkspaceId) -> bool {
        let workspace = self.workspaces.iter().find(|one| one.id == id);
        let Some((workspace, changes)) = workspace.zip(self.seen.changes.as_ref()) else { return false };
        let impact = changes.plannable().find(|(affected, _)| *affected == id);
        let at_base = impact.and_then(|(_, impact)| impact.base_fingerprint).map(|digest| digest.0.to_vec());
        workspace.tip != changes.synced_sha
            && workspace.fingerprint.as_ref().is_some_and(|now| *now != at_base.unwrap_or_default())
    }

    fn check_ready(&self, has_nothing: bool) -> Result<(), Stop> {
        let pull = &self.seen.pull;
        if has_nothing {
            return refuse(
                "Nothing here is applied before merging. Approve the plan and merge the pull request.",
            );
        }
        let own = [(pull.is_draft, "it is a draft"), (pull.is_fork, "it is from a fork")];
        let own = own.into_iter().filter(|(holds, _)| *holds).map(|(_, why)| why);
        let obstacles = Vec::from_iter(own.chain(self.seen.obstacles.iter().map(String::as_str)));
        match obstacles.is_empty() {
            true => Ok(()),
            false => refuse(format!("This pull request cannot be applied: {}.", obstacles.join("; "))),
        }
    }

    async fn cancel(
        &self,
        permits: &mut Permits,
        rows: &[PullRequestWorkspace],
        runs: &[Run],
    ) -> Result<usize, Stop> {
        let ids = run_ids(rows);
        let mut unfinished =
            Vec::from_iter(runs.iter().filter(|run| ids.contains(&run.id) && run.completed_at.is_none()));
        unfinished.retain(|run| {
            let operation = if run.command.mutates() { Operation::Apply } else { Operation::Plan };
            permits.admit(run.workspace_id, operation)
        });
        let ctx = &permits.ctx;
        for run in &unfinished {
            runs::service::cancel_by(self.tx, self.deps, ctx, run.id, Some("cancelled in the pull request"))
                .await?;
        }
        Ok(unfinished.len())
    }

    fn is_open(&self) -> bool {
        self.seen.pull.status == PullRequestStatus::Open
    }

    fn new_run(&self, workspace_id: WorkspaceId, command: RunCommand, allow_destroy: bool) -> GitRun {
        let pull = &self.seen.pull;
        let workspace = self.workspaces.iter().find(|one| one.id == workspace_id);
        GitRun {
            id: self.deps.ids.mint(),
            workspace_id,
            command,
            source: Source::PullRequest,
            branch: pull.base_branch.clone(),
            commit_sha: pull.head_sha.clone(),
            message: format!("pull request {}", pull.number),
            allow_destroy,
            authors: vec![format!("account/{}", account_key(&self.repository.key, pull.author.id))],
            hold_reason: workspace.and_then(dependencies::initial_hold).filter(|_| command.mutates()),
            replaces: None,
            merge: Some(PullRequestMerge {
                pull_request_id: self.id,
                base_sha: self
                    .seen
                    .changes
                    .as_ref()
                    .map(|changes| changes.base_sha.clone())
                    .unwrap_or_default(),
                head_ref: self.repository.forge.head_ref(pull.number),
            }),
        }
    }
}

pub(super) fn run_ids(rows: &[PullRequestWorkspace]) -> Vec<RunId> {
    rows.iter().flat_map(|row| [row.plan_run_id, row.apply_run_id]).flatten().collect()
}
