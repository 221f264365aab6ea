//! The transaction of a sync, and the steps that its stages share.

use serde_json::{Value, json};

use crate::Deps;
use crate::delivery::pull_requests::model::{PlanOptions, Proposal, ProposalKind, Seen};
use crate::delivery::pull_requests::rules::run_ids;
use crate::delivery::pull_requests::store::{self, reverts};
use crate::delivery::repositories::push_runs::{self, Wanted};
use crate::delivery::repositories::tracked::{self, Tracked};
use crate::delivery::repositories::{Repository, dependencies};
use crate::delivery::runs::Run;
use crate::delivery::runs::batches::{Batch, GitRun, PullRequestMerge};
use crate::delivery::runs::origin::Source;
use crate::formats::forges::{PullRequestStatus, account_key};
use crate::formats::ids::{PullRequestId, RunId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::formats::runs::RunOptions;
use crate::platform::access::Actor;
use crate::platform::audit::{Action, Entry};
use crate::platform::db::{DbError, Tx};
use crate::targets::changes::Relocation;
use crate::targets::forges::ForgePullRequest;

/// One sync's transaction, with the pull request, its workspaces and its runs locked.
pub(crate) struct Session<'a, 't> {
    pub(crate) tx: &'a Tx<'t>,
    pub(crate) deps: &'a Deps,
    pub(crate) batch: &'a mut Batch,
    pub(crate) repository: &'a Repository,
    pub(crate) id: PullRequestId,
    pub(crate) seen: &'a Seen,
    pub(crate) workspaces: Vec<Tracked>,
    pub(crate) proposals: Vec<Proposal>,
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

    /// Supersedes the runs of these workspaces, and removes them from the affected ones.
    pub(crate) async fn drop_rows(&mut self, ids: Vec<WorkspaceId>, why: &str) -> Result<(), DbError> {
        if ids.is_empty() {
            return Ok(());
        }
        let mut rows = store::workspaces_of(self.tx, self.id).await?;
        rows.retain(|row| ids.contains(&row.workspace_id));
        self.batch.supersede(self.tx, run_ids(&rows), why).await?;
        store::clear_workspaces(self.tx, self.id, Some(ids)).await
    }

    /// Reads the proposals and the locked workspaces again after a write.
    pub(crate) async fn reload(&mut self) -> Result<(), DbError> {
        self.proposals = store::proposals::of(self.tx, self.id).await?;
        self.workspaces =
            tracked::find_all(self.tx, self.workspaces.iter().map(|one| one.id).collect()).await?;
        Ok(())
    }

    pub(crate) fn proposal(&self, id: WorkspaceId) -> Option<&Proposal> {
        self.proposals.iter().find(|one| one.id() == id)
    }

    pub(crate) fn audit(&mut self, actor: &Actor, action: Action, proposal: &Proposal, mut details: Value) {
        details["name"] = json!(proposal.shown.workspace_name);
        details["tf_working_dir"] = json!(proposal.shown.directory);
        self.batch.record(audit_entry(
            (self.repository, &self.seen.pull),
            actor,
            action,
            proposal.id(),
            details,
        ));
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

    /// The options with which a plan is repeated or applied.
    pub(crate) fn options_of(&self, plan: &Run) -> PlanOptions {
        PlanOptions {
            allow_destroy: self.destroying.contains(&plan.id),
            is_destroy: false,
            replace: plan.options.replace.clone(),
        }
    }

    /// A plan or an apply of the head. For a removed stack, it destroys with the code from before the removal.
    pub(crate) fn new_run(
        &self,
        workspace_id: WorkspaceId,
        command: RunCommand,
        options: &PlanOptions,
    ) -> GitRun {
        let (pull, proposal) = (&self.seen.pull, self.proposal(workspace_id));
        let removal = proposal.filter(|one| one.is(ProposalKind::Removed));
        let is_destroy = removal.is_some() || options.is_destroy;
        let plans_destroy = is_destroy && !command.mutates();
        let hold = match removal {
            Some(_) => Some("waiting for dependent workspaces"),
            None => {
                self.workspaces.iter().find(|one| one.id == workspace_id).and_then(dependencies::initial_hold)
            }
        };
        // A push can rename a new stack, so its runs record the directory that their commit has.
        let new_stack = proposal.filter(|one| one.stack.is_some());
        let pinned = new_stack
            .map(|one| Relocation { tf_working_dir: Some(one.code_dir.clone()), ..Relocation::default() });
        GitRun {
            id: self.deps.ids.mint(),
            workspace_id,
            command: if removal.is_some() && command.mutates() { RunCommand::Destroy } else { command },
            source: Source::PullRequest,
            branch: pull.base_branch.clone(),
            commit_sha: removal.and_then(|one| one.commit_sha.as_ref()).unwrap_or(&pull.head_sha).clone(),
            message: format!(
                "{}pull request {}",
                if plans_destroy { "Destroy plan for " } else { "" },
                pull.number
            ),
            allow_destroy: options.allow_destroy || is_destroy,
            plans_destroy,
            options: RunOptions { replace: options.replace.clone(), ..RunOptions::default() },
            relocation: pinned.or_else(|| proposal?.relocation.clone()),
            authors: vec![format!("account/{}", account_key(&self.repository.key, pull.author.id))],
            hold_reason: hold.filter(|_| command.mutates()),
            replaces: None,
            merge: Some(PullRequestMerge {
                pull_request_id: self.id,
                base_sha: self
                    .seen
                    .changes
                    .as_ref()
                    .map(|changes| changes.base_sha.clone())
                    .unwrap_or_default(),
                head_ref: removal.is_none().then(|| self.repository.forge.head_ref(pull.number)),
            }),
        }
    }
}

/// The audit entry for what a pull request does to a workspace.
pub(crate) fn audit_entry(
    (repository, pull): (&Repository, &ForgePullRequest),
    actor: &Actor,
    action: Action,
    id: WorkspaceId,
    mut details: Value,
) -> Entry {
    details["repository"] = json!(repository.key);
    details["pull_request"] = json!(pull.number);
    Entry::new(Some(repository.business_unit_id), actor.clone(), action, "workspace", id, details)
        .in_workspace(id)
}
