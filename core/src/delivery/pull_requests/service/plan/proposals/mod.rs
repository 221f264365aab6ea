//! Keeps a pull request's proposals equal to the stacks that it adds, moves and removes.
//!
//! Invariants: until the merge, only the pull request's own runs see a proposal. A stack never gets a second workspace. A new
//! workspace is deleted only if it has applied nothing; otherwise it becomes a removal.

mod additions;
mod records;

use serde_json::json;

use crate::delivery::directory_rules::{self, DirectoryRule};
use crate::delivery::pull_requests::additions::find_rule;
use crate::delivery::pull_requests::model::{
    Proposal, ProposalKind, RemovalChoice, Seen, UnplannedDirectory,
};
use crate::delivery::pull_requests::store::proposals::Wanted;
use crate::delivery::pull_requests::{directories, store};
use crate::delivery::repositories::Repository;
use crate::delivery::runs::batches::Batch;
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::{PullRequestId, WorkspaceId};
use crate::platform::db::{DbError, Tx};
use crate::targets::changes::{Impact, Move, StackChanges};
use crate::targets::forges::ForgePullRequest;
use crate::targets::workspaces::proposals_store as workspaces;

const NOT_DESTROYED: &str =
    "its workspace has since been removed or opted out, so this pull request does not destroy it";
const LEFT_BEHIND: &str = "the target branch added code here before the merge, and no workspace applies it; move or delete that code";

/// What a sync stores once it has locked [`Self::ids`].
#[derive(Default)]
pub(crate) struct Outcome {
    before: Vec<Proposal>,
    wanted: Vec<Wanted>,
    /// New workspaces whose stack the pull request no longer adds, and that have applied nothing.
    obsolete: Vec<Proposal>,
    /// Workspaces that another pull request has created for the stacks of this merge.
    twins: Vec<WorkspaceId>,
    /// Workspaces that are opted out, and whose stack this merge adds again.
    restored: Vec<WorkspaceId>,
    entries: Vec<UnplannedDirectory>,
}

impl Outcome {
    pub(crate) fn ids(&self) -> impl Iterator<Item = WorkspaceId> {
        let dependents = self.wanted.iter().flat_map(|one| &one.stack).flat_map(|stack| &stack.dependents);
        let own = self.wanted.iter().map(|one| one.workspace_id).chain(self.before.iter().map(Proposal::id));
        own.chain(dependents.chain(&self.twins).chain(&self.restored).copied())
    }

    /// The proposed workspaces as affected ones that no comparison has reported.
    fn impacts(&self) -> impl Iterator<Item = (WorkspaceId, Impact)> {
        let all = self.wanted.iter().map(|one| (one.workspace_id, one.kind == ProposalKind::Removed));
        let all = all.chain(self.twins.iter().map(|id| (*id, false)));
        all.map(|(id, is_removed)| (id, Impact { base_fingerprint: None, is_removed }))
    }
}

/// A locked pull request whose workspaces are not locked yet.
pub(crate) struct Proposer<'a, 't> {
    pub(crate) tx: &'a Tx<'t>,
    pub(crate) batch: &'a mut Batch,
    pub(crate) repository: &'a Repository,
    pub(crate) id: PullRequestId,
}

impl Proposer<'_, '_> {
    /// Creates the workspaces of new stacks, and adds them to the affected ones. `None` if the proposals stay as they are.
    pub(crate) async fn prepare(
        &mut self,
        seen: &mut Seen,
        before: &[Proposal],
        has_new_status: bool,
    ) -> Result<Option<Outcome>, DbError> {
        let (tx, id, pull) = (self.tx, self.id, &seen.pull);
        let mut outcome = Outcome { before: before.to_vec(), ..Outcome::default() };
        let stored_entries = || async move {
            Ok::<_, DbError>(Vec::from_iter(
                store::directories::of_all(tx, vec![id]).await?.into_iter().map(|(_, one)| one),
            ))
        };
        let (stacks, base) = match &mut seen.changes {
            Some(changes)
                if changes.keeps_proposals
                    && !before.is_empty()
                    && changes.stacks == StackChanges::default() =>
            {
                for impacts in [&mut changes.impacts, &mut changes.requested] {
                    impacts.retain(|(id, _)| before.iter().all(|one| one.id() != *id));
                }
                outcome.entries = stored_entries().await?;
                stored(before)
            }
            Some(changes) => {
                outcome.entries = std::mem::take(&mut changes.unplanned);
                (std::mem::take(&mut changes.stacks), changes.base_sha.clone())
            }
            None if !has_new_status || (before.is_empty() && seen.merged_stacks.is_none()) => {
                return Ok(None);
            }
            None => {
                outcome.entries = stored_entries().await?;
                let is_merged = pull.status == PullRequestStatus::Merged;
                seen.merged_stacks.take().unwrap_or_else(|| stored(if is_merged { before } else { &[] }))
            }
        };
        let has_proposals = !before.is_empty() || stacks != StackChanges::default();
        let mut rules = Vec::new();
        if has_proposals || !outcome.entries.is_empty() {
            rules = directory_rules::store::list(tx, self.repository.id).await?;
        }
        for entry in &mut outcome.entries {
            entry.ignored_by = ignoring(&rules, &entry.directory);
        }
        if has_proposals {
            store::proposals::lock(tx, self.repository.id).await?;
            self.propose(pull, (stacks, &base), &rules, &mut outcome).await?;
        }
        // The entries of deleted proposals keep the head of a closed pull request from counting as planned.
        if pull.status != PullRequestStatus::Closed {
            self.add_overtaken(seen, &mut outcome).await?;
            let mut warnings = seen.changes.as_mut().and_then(|changes| changes.import_warnings.take());
            if let Some(all) = &mut warnings {
                all.retain(|one| !one.workspaces.is_empty() || ignoring(&rules, &one.path).is_none());
            }
            store::directories::set(tx, id, &outcome.entries, &rules, warnings).await?;
        }
        if let Some(changes) = &mut seen.changes {
            let is_missing =
                |(id, _): &(WorkspaceId, Impact)| changes.impacts.iter().all(|(known, _)| known != id);
            let missing = Vec::from_iter(outcome.impacts().filter(is_missing));
            changes.impacts.extend(missing);
            changes.unplanned.clone_from(&outcome.entries);
        }
        Ok(has_proposals.then_some(outcome))
    }

    /// Adds the moves and removals that another change to the target branch has left incomplete.
    async fn add_overtaken(&self, seen: &Seen, outcome: &mut Outcome) -> Result<(), DbError> {
        let is_overtaken = |one: &&Proposal| {
            one.has_choice(RemovalChoice::Destroy) && one.stack.is_none() && !one.is_opted_in
        };
        let new = outcome.before.iter().filter(is_overtaken).map(|one| one.working_dir.as_str());
        let destroys =
            store::directories::add_overtaken(self.tx, self.id, &seen.pull.head_sha, new.collect()).await?;
        for (paths, why) in [(&destroys, NOT_DESTROYED), (&seen.left_behind, LEFT_BEHIND)] {
            outcome.entries.retain(|one| one.workspace_id.is_some() || !paths.contains(&one.directory));
            outcome.entries.extend(paths.iter().map(|path| directories::refused(path, why.into())));
        }
        Ok(())
    }

    async fn propose(
        &mut self,
        pull: &ForgePullRequest,
        (stacks, base): (StackChanges, &str),
        rules: &[DirectoryRule],
        outcome: &mut Outcome,
    ) -> Result<(), DbError> {
        let StackChanges { added, moved, removed, restored, problems, .. } = stacks;
        outcome.restored = restored;
        // An applied stack that discovery cannot read now is not abandoned.
        let keeps_earlier = !problems.is_empty() && pull.status == PullRequestStatus::Open;
        outcome.entries.retain(|one| {
            problems.iter().all(|(path, _)| *path != one.directory || one.workspace_id.is_some())
        });
        // The entries of an earlier sync, which could not propose these stacks.
        outcome.entries.retain(|one| {
            one.moved_from.is_none()
                && !one.is_file
                && !((one.is_new || one.rule_obstacle.is_some() && one.workspace_id.is_some())
                    && added.iter().any(|new| new.directory == one.directory))
        });
        outcome.entries.extend(problems.into_iter().map(|(path, why)| UnplannedDirectory {
            ignored_by: ignoring(rules, &path),
            ..directories::refused(&path, why)
        }));
        for one in moved {
            if let Some(why) = self.find_conflict(&one, &outcome.before).await? {
                outcome
                    .entries
                    .push(directories::refused(one.to.tf_working_dir.as_ref().unwrap_or(&one.from), why));
                continue;
            }
            let new = Wanted::new(one.workspace, ProposalKind::Moved);
            outcome.wanted.push(Wanted { moved_from: Some(one.from), relocation: Some(one.to), ..new });
        }
        let removal = |id| Wanted::new(id, ProposalKind::Removed);
        outcome.wanted.extend(
            removed.into_iter().map(|id| Wanted { commit_sha: Some(base.to_owned()), ..removal(id) }),
        );
        for left in self.add(pull, added, rules, outcome).await? {
            if keeps_earlier && !left.is_unused && left.is(ProposalKind::Added) {
                let new = Wanted::new(left.id(), ProposalKind::Added);
                outcome.wanted.push(Wanted { stack: left.stack, ..new });
            } else if left.is_unused {
                outcome.obsolete.push(left);
            } else {
                let new = removal(left.id());
                outcome.wanted.push(Wanted { stack: left.stack, ..new });
            }
        }
        Ok(())
    }

    async fn find_conflict(
        &self,
        Move { workspace, from, to }: &Move,
        before: &[Proposal],
    ) -> Result<Option<String>, DbError> {
        let is_overtaken = |one: &&Proposal| {
            !one.is_listed
                || (one.working_dir != *from && Some(&one.working_dir) != to.tf_working_dir.as_ref())
        };
        if let Some(one) = before.iter().filter(|one| one.id() == *workspace).find(is_overtaken) {
            return Ok(Some(format!(
                "the workspace {} has been moved or removed since",
                one.shown.workspace_name
            )));
        }
        if to.tf_working_dir.is_none() && to.var_files.is_none() && to.variant.is_none() {
            return Ok(None);
        }
        let twin = workspaces::find_twin(self.tx, self.repository.id, Some(*workspace), &json!(to)).await?;
        Ok(twin.map(|twin| taken_by(&twin.name)))
    }
}

/// The stacks and the base commit of the last comparison.
fn stored(proposals: &[Proposal]) -> (StackChanges, String) {
    let (mut stacks, mut base) = (StackChanges::default(), String::new());
    for one in proposals {
        match one.shown.kind {
            ProposalKind::Added => stacks.added.extend(one.stack.clone()),
            ProposalKind::Moved => {
                let places = one.shown.moved_from.clone().zip(one.relocation.clone());
                stacks.moved.extend(places.map(|(from, to)| Move { workspace: one.id(), from, to }));
            }
            // Another pull request may have removed the stack first, or merged one that this one abandoned.
            ProposalKind::Removed if one.is_linked && one.is_opted_in && one.stack.is_none() => {
                stacks.removed.push(one.id());
                base = one.commit_sha.clone().unwrap_or_default();
            }
            ProposalKind::Removed => {}
        }
    }
    (stacks, base)
}

fn ignoring(rules: &[DirectoryRule], directory: &str) -> Option<String> {
    find_rule(rules, directory).filter(|rule| rule.workspace.is_none()).map(|rule| rule.pattern.clone())
}

fn taken_by(name: &str) -> String {
    format!("the workspace {name} already has this directory and these var files")
}
