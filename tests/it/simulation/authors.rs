//! Predicts the authors of a run, whom a `not_author` rule excludes.
//!
//! Each change of a workspace arrives with a run that follows its branch, so those runs stand for the changes.

use std::collections::BTreeSet;
use std::mem;

use super::model::{Model, Origin, Run};
use super::operations::{User, Workspace};
use super::repository::Commit;

/// The pushes to the tracked branch that the worker has not read. It handles them as one push.
#[derive(Default)]
pub struct Pushes {
    /// A merge belongs to the user who opened the pull request.
    pub authors: BTreeSet<User>,
    pub merges: BTreeSet<i64>,
}

impl Origin {
    /// The authors that a dependent run inherits.
    pub fn own_authors(&self) -> impl Iterator<Item = User> {
        self.authors.iter().copied().chain(self.starter)
    }

    /// The authors that a repetition or promotion inherits. They include the starter only if that user chose an input.
    pub fn authors_of_copy(&self) -> BTreeSet<User> {
        let chooser = self.starter.filter(|_| self.is_customized || self.is_pinned);
        self.authors.iter().copied().chain(chooser).collect()
    }
}

impl Model {
    /// The run's own authors, and those of the unapplied changes that its plan contains.
    pub fn authors(&self, run: &Run) -> BTreeSet<User> {
        let changes = || self.runs_of(run.workspace).map(|(_, one)| one).filter(|one| one.follows_branch());
        let newest = changes().next_back().map(|change| change.created_at);
        let concerns = |change: &Run| {
            let is_earlier = match change.progress.source.as_str() {
                "push" => run
                    .plan()
                    .inputs
                    .position
                    .is_some_and(|(commit, _)| change.origin.commit_number <= commit),
                _ => change.created_at < run.created_at && !run.origin.is_pinned,
            };
            // The run of a merge would replace the newest run, and inherit its authors.
            is_earlier || (run.progress.pull.is_some() && Some(change.created_at) == newest)
        };
        let unapplied = changes().filter(|one| concerns(one) && contains(run, one) && self.is_unapplied(one));
        unapplied.flat_map(|change| &change.origin.authors).copied().chain(run.origin.own_authors()).collect()
    }

    /// Of a new run that follows the branch. It takes over the unapplied change of the run that it replaces.
    pub fn branch_origin(&self, workspace: Workspace, commit: &Commit) -> Origin {
        let revision = commit.tree[workspace.stack].revision;
        let previous = self.runs_of(workspace).map(|(_, run)| run).rfind(|run| run.follows_branch());
        let mut origin = Origin { commit_number: commit.number, revision, ..Origin::default() };
        // Reverts, retries and dependent runs have no new code.
        if revision > previous.map_or(0, |run| run.origin.revision) {
            origin.authors.extend(&self.pushes.authors);
            origin.merges.extend(&self.pushes.merges);
        }
        if let Some(previous) = previous.filter(|run| self.is_unapplied(run)) {
            origin.authors.extend(&previous.origin.authors);
        }
        if let Some(previous) = previous.filter(|run| run.progress.is_replaceable()) {
            origin.merges.extend(&previous.origin.merges);
        }
        origin
    }

    /// With no short task left, each changed output has a dependent run that will read it.
    pub fn pass_on_output_authors(&mut self) {
        for (upstream, history) in &mut self.histories {
            let (authors, dependent) = (mem::take(&mut history.output_authors), upstream.dependent());
            let mut runs = self.runs.values_mut();
            if let Some(run) = runs.rfind(|run| Some(run.workspace) == dependent && run.follows_branch()) {
                run.origin.authors.extend(authors);
            }
        }
    }

    /// An approved change counts as applied unless its apply fails.
    fn is_unapplied(&self, change: &Run) -> bool {
        let applies = |(_, run): (_, &Run)| {
            run.created_at >= change.created_at
                && run.is_whole()
                && run.progress.source != "drift_repair"
                && contains(run, change)
        };
        change.progress.status != "applying" && !self.runs_of(change.workspace).any(applies)
    }
}

fn contains(run: &Run, change: &Run) -> bool {
    let inputs = &run.plan().inputs;
    inputs.position.is_some()
        && !inputs.is_destroy
        && inputs.revisions[run.workspace.stack] >= change.origin.revision
}
