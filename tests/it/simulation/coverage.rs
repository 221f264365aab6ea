//! Counts what has happened, so that a simulation in which little happens cannot pass.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::episode::Episode;
use super::model::Approver;
use super::objections::KINDS;
use super::operations::{PoolAction, Word};
use super::stacks::stories::{Act, Sequel};

/// Something that the operations should lead to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Event {
    Applied(Approver),
    /// The only reason for which an approved run ended before its apply.
    Lapsed(&'static str),
    /// An apply of this approver did not begin.
    Stopped(Approver),
    Withdrawn,
    /// A pull request was merged with a plan that has changes.
    MergedPlan {
        is_applied: bool,
    },
    StoredVerdict,
    /// The model predicted exactly this status.
    Status(&'static str),
    StatusAfterExperiment(&'static str),
    /// The model allowed two statuses.
    UndecidedStatus,
    Accepted(Word),
    AcceptedWithOptions,
    AcceptedAsOffered,
    AutomaticPlan,
    KeptVote,
    /// A vote under a `not_author` rule, for a plan without objections.
    ComparedAuthor {
        is_excluded: bool,
    },
    ComparedCarryOver {
        is_approved: bool,
    },
    ApplyBeforeMerge,
    AnnouncedFailure,
    SweptStateCheck,
    Rehearsed,
    Pool(PoolAction),
    PoolApply,
    LaunchAfterReassignment,
    WarmLaunch,
    AwaitedSync,
    Stack(Act),
    Refused(Act),
    Delivery(Sequel),
    /// The executor of a new stack got the account and every secret.
    Credentials {
        has_rule: bool,
    },
    Discarded,
    PlannedMove,
    Destroyed,
    Archived,
    /// A schedule planned to destroy a stack. That is unwanted if the stack is kept, or removed without a choice.
    ScheduledPlan {
        is_unwanted: bool,
    },
    ScheduledDestroy,
}

#[derive(Default)]
pub struct Coverage {
    pub operations: usize,
    plans: usize,
    comparisons: usize,
    /// By code: the approvers that it has stopped without any other objection.
    alone: BTreeMap<&'static str, BTreeSet<Approver>>,
    events: BTreeMap<Event, usize>,
}

impl Coverage {
    pub fn add(&mut self, episode: &Episode<'_>) {
        let model = &episode.world.model;
        self.operations += episode.operations();
        self.plans += model.runs.values().filter(|run| run.comparisons > 0).count();
        self.comparisons += model.runs.values().map(|run| run.comparisons).sum::<usize>();
        for (approver, codes) in model.decisions.iter().filter(|(_, codes)| codes.len() == 1) {
            self.alone.entry(codes.first().unwrap()).or_default().insert(*approver);
        }
        for event in &model.events {
            *self.events.entry(*event).or_default() += 1;
        }
    }

    pub fn missing(&self, events: &[Event]) -> Vec<Event> {
        events.iter().copied().filter(|event| !self.events.contains_key(event)).collect()
    }

    pub fn never_alone(&self) -> Vec<&'static str> {
        KINDS.iter().map(|(code, _)| *code).filter(|code| !self.alone.contains_key(code)).collect()
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { operations, plans, comparisons, alone, events } = self;
        writeln!(f, "{operations} operations, {comparisons} comparisons of the objections of {plans} plans")?;
        writeln!(f, "{} of {} kinds were the only objection: {alone:?}", alone.len(), KINDS.len())?;
        write!(f, "events: {events:?}")
    }
}
