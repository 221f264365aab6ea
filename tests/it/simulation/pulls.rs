//! What the model remembers about pull requests, and the checks of their votes and commands (properties 1 and 3).

use std::collections::BTreeSet;

use uuid::Uuid;

use super::coverage::Event;
use super::model::{Model, Run, Tick};
use super::operations::{User, Word, Workspace};
use super::policies::Right;

pub struct Pull {
    pub stack: usize,
    pub author: User,
    pub status: PullStatus,
    /// When the worker learned that it was merged or closed.
    pub synced_end: Option<Tick>,
    /// The head that the worker last saw. `None` once it has seen the pull request closed.
    pub synced_head: Option<String>,
    /// Plumbline's summary comment and the list of runs with their roles, as they were last read.
    pub comment: String,
    pub listed: BTreeSet<(Uuid, String)>,
    /// Whether a lock, a setting or the time has changed since the comment was written.
    pub is_overtaken: bool,
    /// The steps that users have taken, each with [`Model::epoch`] at that time.
    pub followed: BTreeSet<(User, String, [usize; 2])>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PullStatus {
    Open,
    Merged,
    Closed,
}

/// The command that the worker is executing.
#[derive(Debug)]
pub struct Posted {
    pub user: User,
    pub word: Word,
    /// The workspaces that its options select.
    pub workspaces: BTreeSet<Workspace>,
    /// The runs that its author saw under its code.
    pub runs: BTreeSet<Uuid>,
}

impl Pull {
    pub fn new(stack: usize, author: User) -> Self {
        let (comment, listed, followed) = Default::default();
        Self {
            stack,
            author,
            status: PullStatus::Open,
            synced_end: None,
            synced_head: None,
            comment,
            listed,
            is_overtaken: false,
            followed,
        }
    }
}

impl Model {
    pub fn pull(&mut self, number: i64) -> &mut Pull {
        self.pulls.get_mut(&number).expect("the pull request was opened")
    }

    /// Changes when a step that had no effect is worth another try.
    pub fn epoch(&self) -> [usize; 2] {
        [self.runs.values().filter(|run| run.progress.is_finished).count(), self.policies.all.len()]
    }

    /// The product has a vote of this user for the run. A copy is older than the run.
    pub fn found_vote(&mut self, id: Uuid, user: User, is_copy: bool) {
        let is_commanded = !is_copy && self.deciding_user(id, &[Word::Approve, Word::Apply]) == Some(user);
        if is_commanded {
            let run = &self.runs[&id];
            let holds = run.stored_voters.contains(&user) || !self.refuses_vote(run, user);
            self.note(id, vec![(holds, "10: a command casts no vote that a rule refuses")]);
            self.voted(id, user);
        }
        if !self.run(id).stored_voters.insert(user) {
            return;
        }
        let holds = self.inherited_votes(id).any(|(voter, _)| voter == user);
        self.note(
            id,
            vec![(holds, "1: a vote moves only to an equivalent later plan of its pull request or run")],
        );
        self.events.extend((!self.runs[&id].mutates()).then_some(Event::KeptVote));
    }

    /// The product has the run as rejected.
    pub fn found_rejection(&mut self, id: Uuid) {
        if self.runs[&id].rejected_at.is_none() {
            let holds = self.deciding_user(id, &[Word::Reject]).is_some();
            self.note(id, vec![(holds, "3: a command rejects only the plans that it names")]);
            self.rejected(id);
        }
    }

    /// The command has started or cancelled the run.
    pub fn commanded(&mut self, id: Uuid) {
        let run = &self.runs[&id];
        let holds = self.permits(run.workspace, if run.mutates() { Right::Apply } else { Right::Plan });
        self.note(id, vec![(holds, "3: a command acts only in selected workspaces, and with the right to")]);
    }

    /// Whether the command selects the workspace, and its author has the right there.
    pub fn permits(&self, workspace: Workspace, right: Right) -> bool {
        self.posted.as_ref().is_some_and(|posted| {
            posted.workspaces.contains(&workspace) && self.policies.may(posted.user, workspace, right)
        })
    }

    /// The product has created a plan of a pull request.
    pub fn found_plan(&mut self, id: Uuid) {
        let earlier = Vec::from_iter(self.earlier_plans(id).iter().map(|id| &self.runs[id].progress));
        let is_repeated = earlier.iter().any(|plan| plan.commit == self.runs[&id].progress.commit);
        let holds = earlier.iter().all(|plan| plan.is_finished);
        self.events.extend((self.posted.is_none() && is_repeated).then_some(Event::AutomaticPlan));
        self.note(id, vec![(holds, "7: a pull request has at most one unfinished plan per workspace")]);
    }

    /// Of the run's pull request and workspace, oldest first.
    pub fn earlier_plans(&self, id: Uuid) -> Vec<Uuid> {
        let (workspace, pull) = (self.runs[&id].workspace, self.runs[&id].progress.pull);
        let is_plan = |run: &Run| pull.is_some() && run.progress.pull == pull && !run.mutates();
        self.runs_of(workspace).filter(|(other, run)| *other < id && is_plan(run)).map(|(id, _)| id).collect()
    }

    /// The author of the command, if it has one of these words and may decide the run.
    fn deciding_user(&self, id: Uuid, words: &[Word]) -> Option<User> {
        let posted =
            self.posted.as_ref().filter(|one| words.contains(&one.word) && one.runs.contains(&id))?;
        self.permits(self.runs[&id].workspace, Right::Approve).then_some(posted.user)
    }
}
