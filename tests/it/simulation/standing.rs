//! Predicts whether an approval still holds, between the approval and the start of its apply (property 18).

use std::collections::BTreeSet;

use uuid::Uuid;

use super::coverage::Event;
use super::model::{Approver, Model, Run, Tick};
use super::objections::{Codes, holding};
use super::operations::Switch;

/// The reasons that end an approval although a user could approve the plan now.
pub const LAPSES: [&str; 6] = [VOTES, RULE, SCHEDULE, UNSEEN, INPUTS, COMMIT];
pub const VOTES: &str = "the votes no longer meet the rules";
const RULE: &str = "the rule would not approve it now";
const SCHEDULE: &str = "the schedule would not approve it now";
const UNSEEN: &str = "an objection that no approver saw";
const INPUTS: &str = "changed inputs";
const COMMIT: &str = "a newer commit";
/// A user can still resolve these before a held apply is due.
const TEMPORARY: [&str; 3] = ["window", "locked", "blocked"];

/// The circumstances that can change after an approval.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    inputs: [bool; 3],
    newer_commit: Option<String>,
    rejection: Option<Tick>,
    upstream: Option<Tick>,
    has_starter_lost_access: bool,
}

/// A held apply, what a sweep must end it for, and whether it may also end it.
pub type Forecast = (Uuid, Codes, bool);

impl Model {
    pub fn circumstances(&self, id: Uuid) -> Seen {
        let (run, found) = (&self.runs[&id], self.findings(id));
        Seen {
            inputs: self.changed_inputs(run),
            newer_commit: self.newer_commit(run),
            rejection: self.repeated_rejection(id),
            upstream: self.read_deviation(run).filter(|_| found.contains("upstream")),
            has_starter_lost_access: found.contains("starter_lost_access"),
        }
    }

    /// Why the approved run may not begin its apply now.
    pub fn obstacles(&self, id: Uuid) -> Codes {
        let (run, now) = (&self.runs[&id], self.circumstances(id));
        let (approver, seen) = (run.approver.expect("the run is approved"), &run.seen);
        let mut own = match approver {
            Approver::Rule => run.rule.as_ref().map_or([RULE].into(), |rule| self.rule_objections(id, rule)),
            _ => self.objections(id, approver),
        };
        let mut found = self.objections(id, Approver::User);
        own.retain(|code| !found.contains(code) && !["doubt", "code"].contains(code));
        found.remove("dependent_first");
        found.extend(&run.incidents);
        let is_new = |now: Option<Tick>, then| now.is_some() && now != then;
        let is_unseen = is_new(now.rejection, seen.rejection)
            || is_new(now.upstream, seen.upstream)
            || (now.has_starter_lost_access && !seen.has_starter_lost_access);
        // A variable that changes once more is no news, but another variable is.
        let has_new_inputs = (now.inputs[..2].contains(&true) && now.inputs[..2] != seen.inputs[..2])
            || (now.inputs[2] && !seen.inputs[2]);
        let is_paused = self.histories[&run.workspace].schedules_paused_at > Some(run.created_at);
        found.extend(holding([
            ("window", self.next_opening(run) != Some(self.hours)),
            (VOTES, approver.is_reviewed() && !self.are_enough(id, run.stored_voters.clone())),
            (UNSEEN, approver.is_reviewed() && is_unseen),
            (SCHEDULE, approver == Approver::Schedule && (is_paused || !own.is_empty())),
            (RULE, !approver.is_reviewed() && approver != Approver::Schedule && !own.is_empty()),
            (INPUTS, has_new_inputs),
            (COMMIT, run.was_held && now.newer_commit.is_some() && now.newer_commit != seen.newer_commit),
        ]));
        found
    }

    /// The reconciler is about to run every sweep.
    pub fn forecast_held(&mut self) -> Vec<Forecast> {
        let is_held =
            |run: &Run| run.is_due() && (run.has_window || self.is_on(Switch::Freeze, run.workspace));
        let held = Vec::from_iter(self.runs.iter().filter(|(_, run)| is_held(run)).map(|(id, _)| *id));
        let forecast = |id: Uuid| {
            (self.run(id).was_held, self.run(id).has_window) = (true, false);
            let (run, lasting) = (&self.runs[&id], &self.obstacles(id) - &BTreeSet::from(TEMPORARY));
            let mut others = self.runs_of(run.workspace).map(|(_, one)| one);
            let is_overtaken = others.any(|one| one.origin.breaks_glass && one.progress.is_waiting);
            // The reconciler cannot decrypt a secret, so any write of it counts.
            (id, lasting, is_overtaken || self.histories[&run.workspace].secret_written_at > run.started_at)
        };
        held.into_iter().map(forecast).collect()
    }

    pub fn check_held(&mut self, forecasts: Vec<Forecast>) {
        for (id, lasting, may_end) in forecasts {
            let progress = &self.runs[&id].progress;
            let is_excused = may_end || progress.reason.as_deref() == Some("expired");
            let holds =
                if progress.is_finished { is_excused || !lasting.is_empty() } else { lasting.is_empty() };
            let check = "18: a sweep ends exactly the held applies that could not begin";
            self.compare(id, holds, check, &format!("predicted {lasting:?}"));
            self.count_lapse(&lasting);
        }
    }

    pub fn count_lapse(&mut self, obstacles: &Codes) {
        let only = obstacles.first().filter(|code| obstacles.len() == 1 && LAPSES.contains(code));
        self.events.extend(only.copied().map(Event::Lapsed));
    }

    /// Whether its variable `size`, its secret and its pool differ from the workspace's.
    pub fn changed_inputs(&self, run: &Run) -> [bool; 3] {
        let history = &self.histories[&run.workspace];
        [
            run.size != history.size && !run.origin.has_variables,
            history.secret_set_at > run.started_at,
            run.pool != history.pool,
        ]
    }

    /// The product has made `new` plan again in place of the approved run `old`.
    pub fn replaced(&mut self, old: Uuid, new: Uuid) {
        let origin = self.runs[&old].origin.clone();
        let run = self.run(new);
        run.replaces = Some(old);
        run.origin.authors.extend(origin.authors);
        run.origin.merges.extend(origin.merges);
    }

    fn newer_commit(&self, run: &Run) -> Option<String> {
        if let Some(number) = run.progress.pull {
            let pull = &self.pulls[&number];
            return (pull.synced_head != run.progress.commit).then(|| format!("{:?}", pull.synced_head));
        }
        let inputs = &run.plan().inputs;
        if inputs.is_destroy || !inputs.is_tracked_branch || run.origin.is_pinned || !self.is_overtaken(run) {
            return None;
        }
        let newest = self.runs_of(run.workspace).map(|(_, one)| one).rfind(|one| one.follows_branch());
        let pushed = newest.filter(|one| one.created_at > run.created_at).map(|one| &one.progress.commit);
        pushed.unwrap_or(&self.synced_commit).clone()
    }
}
