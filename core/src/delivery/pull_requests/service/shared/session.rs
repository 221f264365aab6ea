//! The transaction of a sync, and the steps that its stages share.

use serde_json::json;

use crate::Deps;
use crate::delivery::pull_requests::model::Seen;
use crate::delivery::pull_requests::rules::run_ids;
use crate::delivery::pull_requests::store::{self, reverts};
use crate::delivery::repositories::push_runs::{self, Wanted};
use crate::delivery::repositories::tracked::{self, Tracked};
use crate::delivery::repositories::{Repository, dependencies};
use crate::delivery::runs::batches::{Batch, GitRun, PullRequestMerge};
use crate::delivery::runs::origin::Source;
use crate::formats::forges::{PullRequestStatus, account_key};
use crate::formats::ids::{PullRequestId, RunId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::platform::access::Actor;
use crate::platform::audit::{Action, Entry};
use crate::platform::db::{DbError, Tx};

/// One sync's transaction, with the pull request, its workspaces and its runs locked.
pub(crate) struct Session<'a, 't> {
    pub(crate) tx: &'a Tx<'t>,
    pub(crate) deps: &'a Deps,
    pub(crate) batch: &'a mut Batch,
    pub(crate) repository: &'a Repository,
    pub(crate) id: PullRequestId,
    pub(crate) seen: &'a Seen,
    pub(crate) workspaces: Vec<Tracked>,
    /// The runs that have `allow_destroy`.
    pub(crate) destroying: Vec<RunId>,
    pub(crate) takes_votes: bool,
}

impl Session<'_, '_> {
    /// Supersedes the unfinished runs of the pull request's own head.
    pub(crate) async fn supersede(&mut self, why: &str) -> Result<(), DbError> {
        let rows = store::workspaces_of(self.tx, self.id).await?;
        self.batch.supersede(self.tx, run_ids(&rows), why).await
    }

    /// Ends the pull request's holds and queues runs of the base branch, which offer to revert it. Returns how many.
    pub(crate) async fn release(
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

    pub(crate) fn is_open(&self) -> bool {
        self.seen.pull.status == PullRequestStatus::Open
    }

    pub(crate) fn new_run(
        &self,
        workspace_id: WorkspaceId,
        command: RunCommand,
        allow_destroy: bool,
    ) -> GitRun {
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
