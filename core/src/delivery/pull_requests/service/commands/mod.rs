//! Executes comment commands and counts reviews.

mod decisions;
mod holds;
pub mod identities;
mod permits;
mod retries;
pub(super) mod reviews;
mod stacks;
mod targets;

use self::permits::Permits;
use super::plan::Planning;
use super::shared::session::Session;
use crate::delivery::pull_requests::commands;
use crate::delivery::pull_requests::model::{Command, Posted, PullRequestWorkspace, Verb};
use crate::delivery::pull_requests::rules::{self, run_ids};
use crate::delivery::pull_requests::store::replies;
use crate::delivery::runs::{self, Run, RunError};
use crate::platform::db::DbError;
use crate::platform::grants::Operation;
use crate::targets::workspaces::WorkspaceKind;

/// Why a plan takes no approval.
const OUTDATED: &str = "the state has changed since the plan";
const ONLY_FIRST: &str = "Only the first line was executed. Post each command as a separate comment.";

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
    pub(crate) async fn execute_command(&mut self, posted: &Posted) -> Result<Option<String>, DbError> {
        let (reply, is_refused) = match self.dispatch(posted).await {
            Ok(reply) => (reply.or_else(|| posted.has_more.then(|| ONLY_FIRST.to_owned())), false),
            Err(Stop::Refused(reply)) => (Some(reply), true),
            Err(Stop::Db(error)) => return Err(error),
        };
        // New plans outdate the replies to other users too. An approval must not hide that a rejection was refused.
        let is_progress = !is_refused
            && posted.command.as_ref().is_ok_and(|command| {
                matches!(command.verb, Verb::Plan { .. } | Verb::Retry | Verb::Apply { .. })
            });
        replies::retire(self.tx, self.id, (!is_progress).then_some(posted.author.login.as_str())).await?;
        replies::add(self.tx, self.id, posted, reply.as_deref(), is_refused).await?;
        Ok(reply)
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
            Verb::Plan { .. } | Verb::Retry | Verb::Cancel => Operation::Plan,
            Verb::Approve { .. } | Verb::Reject { .. } => Operation::Approve,
            Verb::Apply { .. } | Verb::Unlock | Verb::Choose(_) | Verb::Confirm { .. } => Operation::Apply,
        };
        let ctx =
            identities::caller(self.tx, self.repository, &posted.author).await?.map_err(Stop::Refused)?;
        let mut permits = Permits::load(self.tx, ctx, self.repository.id, &self.workspaces).await?;
        if let Err(error) = permits.require_any(operation) {
            return refuse(format!("{error}, and you have no `{}` grant", operation.as_str()));
        }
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
                    "Only an open pull request can be planned. To retry a run, comment `plumb retry`.",
                );
            }
            Verb::Plan { commit_sha, .. } => {
                rules::plan_refusal(self.repository, &self.seen.pull, commit_sha.as_deref())
                    .map_or(Ok(()), refuse)?;
            }
            _ => {}
        }
        let (snapshot, selected) = self.select(command, permits).await?;
        let mut rows = snapshot.rows.clone();
        rows.retain(|row| selected.contains(&row.workspace_id));
        let actor = permits.ctx.actor.clone();
        let group =
            |code: Option<&String>| decisions::find_group(&snapshot, code.map(String::as_str), &selected);
        Ok(match verb {
            Verb::Plan { options, .. } => {
                let is_helm = |id| {
                    self.workspaces.iter().any(|one| one.id == id && one.spec.kind == WorkspaceKind::Helm)
                };
                if !options.replace.is_empty()
                    && rows.iter().any(|row| row.is_removed || is_helm(row.workspace_id))
                {
                    return refuse(
                        "`--replace` is not for Helm workspaces or removed stacks. Select others with `-w NAME`.",
                    );
                }
                rows.retain(|row| permits.admit(row.workspace_id, Operation::Plan));
                if self.seen.pull.is_fork {
                    permits.admit_fork(self.tx, &mut rows).await?;
                }
                self.plan(&actor, &rows, Planning::New(options)).await?
            }
            Verb::Approve { code } => self.approve(permits, &snapshot, group(Some(code))?, verb).await?,
            Verb::Apply { code } => self.approve(permits, &snapshot, group(code.as_ref())?, verb).await?,
            Verb::Reject { code } => self.reject(permits, &snapshot, code.as_deref(), &selected).await?,
            Verb::Choose(choice) => self.choose(permits, &snapshot, rows, *choice).await?,
            Verb::Confirm { like, environment } => {
                self.confirm(permits, &snapshot, rows, like.as_deref(), environment.as_deref()).await?
            }
            Verb::Retry => self.retry(permits, &snapshot, &selected).await?,
            Verb::Cancel => self.cancel(permits, &rows, &snapshot.runs).await?,
            Verb::Unlock => {
                self.release(&actor, |id| selected.contains(&id) && permits.admit(id, Operation::Apply))
                    .await?
            }
            Verb::Help | Verb::Link { .. } => 0,
        })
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
}
