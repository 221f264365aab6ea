//! The workspaces and directories that a command names.

use serde_json::json;

use super::{Session, Stop, refuse};
use crate::delivery::pull_requests::model::{Command, Verb};
use crate::delivery::pull_requests::{PullRequestWorkspace, directories, selection, store};
use crate::formats::ids::WorkspaceId;
use crate::platform::access::Ctx;
use crate::platform::audit::{Action, Entry};

impl Session<'_, '_> {
    /// All workspaces of the pull request, and those that the command is about. `plan` adds the unaffected ones that it names.
    pub(super) async fn select(
        &self,
        command: &Command,
    ) -> Result<(Vec<PullRequestWorkspace>, Vec<PullRequestWorkspace>), Stop> {
        if !command.is_narrowed() {
            let all = store::workspaces_of(self.tx, self.id).await?;
            if all.is_empty() && command.verb != Verb::Unlock {
                return refuse(
                    "This pull request affects no opted-in workspace. To plan one anyway, use `plumb plan -w NAME`.",
                );
            }
            return Ok((all.clone(), all));
        }
        let mut named = selection::of_repository(self.tx, self.repository.id).await?;
        named.retain(|one| command.selects(one));
        let is_named = |id: WorkspaceId| named.iter().any(|one| one.id == id);
        let is_plan = matches!(command.verb, Verb::Plan { .. });
        if let Some(changes) = self.seen.changes.as_ref().filter(|_| is_plan) {
            let mut added = changes.requested.clone();
            added.retain(|(id, _)| is_named(*id) && self.workspaces.iter().any(|one| one.id == *id));
            store::put_workspaces(self.tx, self.repository.business_unit_id, self.id, &added).await?;
        }
        let all = store::workspaces_of(self.tx, self.id).await?;
        let rows = Vec::from_iter(all.iter().filter(|row| is_named(row.workspace_id)).cloned());
        if !rows.is_empty() {
            Ok((all, rows))
        } else if named.is_empty() {
            refuse("No workspace of this repository matches that name or directory.")
        } else if !named.iter().any(|one| one.is_opted_in) {
            refuse("That workspace is not opted in. Run `plumb workspace git NAME --enable` first.")
        } else if is_plan {
            refuse(
                "That workspace tracks another branch, or its directory does not exist on the target branch.",
            )
        } else {
            refuse("That workspace has no plan in this pull request.")
        }
    }

    /// Changes whether a directory without an opted-in workspace needs a plan. Returns the reply.
    pub(super) async fn ignore(&mut self, ctx: &Ctx, command: &Command) -> Result<String, Stop> {
        if ctx.role < crate::platform::access::Role::Admin {
            return refuse("Only an admin can do that.");
        }
        let (repository, is_ignored) = (self.repository, command.verb == Verb::Ignore);
        let directory = command.directory.as_deref().unwrap_or(".");
        if directories::set_ignored(self.tx, repository, directory, is_ignored).await? {
            let details =
                json!({ "repository": repository.key, "directory": directory, "is_ignored": is_ignored });
            let (unit, actor) = (Some(repository.business_unit_id), ctx.actor.clone());
            self.batch.record(Entry::new(
                unit,
                actor,
                Action::RepositoryUpdate,
                "repository",
                repository.id,
                details,
            ));
            self.batch.report(directories::concerned(self.tx, repository.id).await?);
        } else if !is_ignored {
            return refuse("That directory is not ignored. Name it exactly as in `plumb ignore`.");
        }
        let effect = if is_ignored { "no longer blocks" } else { "again blocks" };
        Ok(format!(
            "Code without an opted-in workspace in that directory {effect} the pull requests of this repository."
        ))
    }
}
