//! Which resources were changed elsewhere, and which of them a plan changes again.
//!
//! A plan starts from a state that is compared with its workspace's baseline. An apply that is not whole hands on the
//! differences that it has not removed, so the baseline moves only for the resources that it changed.

use std::collections::BTreeSet;
use std::fmt;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{RunId, StateVersionId, UserId};
use crate::formats::text::abridge;

/// Addresses that a message names.
const NAMED_MAX: usize = 5;

/// A state or a Helm release at one moment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Snapshot {
    /// No executor has reported it, or another write replaced it first.
    Unknown,
    Absent,
    State {
        lineage: String,
        serial: i64,
        /// For a kept state, which can be edited without a new serial.
        content: Option<Sha256Digest>,
    },
    /// A reinstalled release counts from 1 again, so the time is part of its identity. Older applies did not store it.
    Release {
        revision: u32,
        updated: Option<DateTime<Utc>>,
    },
}

/// A snapshot, with the state version that has its contents if there is one.
pub(crate) struct Stored {
    pub(crate) snapshot: Snapshot,
    pub(crate) version: Option<StateVersionId>,
}

/// What a plan starts from.
pub(crate) struct Base {
    pub(crate) stored: Stored,
    /// The state is known to have no resources.
    pub(crate) is_empty: bool,
    /// Who wrote the state through Plumbline, and when.
    pub(crate) written: Option<(UserId, DateTime<Utc>)>,
}

/// The workspace's newest apply, even a failed, partial or skipped one, or a later full plan without changes.
pub(crate) struct Baseline {
    pub(crate) run: RunId,
    pub(crate) read: Stored,
    pub(crate) left: Stored,
    /// The change that its own plan started from.
    pub(crate) outside_change: Option<OutsideChange>,
    /// It succeeded without targets.
    pub(crate) is_whole: bool,
    /// It used other code or variables than a push would.
    pub(crate) deviates: bool,
    pub(crate) has_changes: bool,
    pub(crate) has_succeeded: bool,
    pub(crate) is_refresh_only: bool,
    /// Its plan found drift.
    pub(crate) has_drift: bool,
    /// The resources that it began to change before it failed.
    pub(crate) touched: Vec<String>,
    /// It had not ended when the plan started.
    pub(crate) overlaps: bool,
}

/// What differs between two snapshots.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Difference {
    /// A Helm release, an encrypted state, or a change that was recorded without its resources.
    #[default]
    Whole,
    /// Why the resources could not be compared.
    Unreadable(String),
    Resources(BTreeSet<String>),
}

/// How the state or release that a plan starts from differs from the baseline.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct OutsideChange {
    pub(crate) found: Snapshot,
    /// The run before it, and what that left. `None` if nothing is known to differ, but there is no baseline.
    pub(crate) after: Option<(RunId, Snapshot)>,
    pub(crate) written: Option<(UserId, DateTime<Utc>)>,
    /// That run's own refresh wrote it to the state.
    #[serde(default)]
    pub(crate) is_recorded: bool,
    #[serde(default)]
    pub(crate) difference: Difference,
    /// Those of the differing resources that the plan changes.
    #[serde(default)]
    pub(crate) undone: BTreeSet<String>,
    /// Only partial applies have happened on an existing state.
    #[serde(default)]
    pub(crate) is_unmatched: bool,
}

/// The comparisons that [`find`] needs. Each is `None` if it was not needed.
pub(crate) struct Compared {
    /// From what the baseline's run read to what it left.
    pub(crate) own: Option<Difference>,
    /// From what it left to what the plan starts from.
    pub(crate) since: Option<Difference>,
}

/// The change that a plan on `base` may undo, before it is known what the plan changes.
pub(crate) fn find(base: Base, baseline: Option<Baseline>, compared: Compared) -> Option<OutsideChange> {
    let Base { stored: Stored { snapshot: found, .. }, is_empty, written } = base;
    let Some(baseline) = baseline else {
        return (found != Snapshot::Absent && !is_empty).then(|| OutsideChange::new(found, None));
    };
    let earlier = baseline.remaining(compared.own);
    let Some(since) = compared.since.filter(|since| !since.is_empty()) else { return earlier };
    let after = Some((baseline.run, baseline.left.snapshot));
    Some(OutsideChange { written, ..OutsideChange::new(found, after) }.on_top_of(earlier, since))
}

impl Baseline {
    /// Whether [`Compared::since`] is needed. Only a plan that does not hold its workspace can overlap an apply, whose write
    /// makes it stale.
    pub(crate) fn differs_from(&self, base: &Base) -> bool {
        !self.overlaps && !base.stored.snapshot.is_same(&self.left.snapshot)
    }

    /// Whether [`Compared::own`] is needed.
    pub(crate) fn has_unsettled_write(&self) -> bool {
        let is_partial = !self.has_succeeded && self.outside_change.is_some();
        (self.records_drift() || is_partial)
            && matches!(self.left.snapshot, Snapshot::State { .. })
            && !self.read.snapshot.is_same(&self.left.snapshot)
    }

    /// A refresh writes drift to the state, where later plans no longer report it.
    fn records_drift(&self) -> bool {
        self.is_refresh_only || (self.has_drift && !self.has_succeeded)
    }

    /// What was changed elsewhere, and is still in the state that the run left.
    fn remaining(&self, own: Option<Difference>) -> Option<OutsideChange> {
        // Either a user approved all changes on top of it, or an empty plan showed that the tracked branch has caught up.
        if self.is_whole && (self.has_changes || !self.deviates) {
            return None;
        }
        let mut change = self.outside_change.clone();
        let changed = match (&change, &own) {
            (Some(change), _) if self.has_succeeded && self.has_changes => change.undone.clone(),
            (_, Some(Difference::Resources(own))) => {
                self.touched.iter().filter(|one| own.contains(*one)).cloned().collect()
            }
            _ => BTreeSet::new(),
        };
        if let Some(own) = own.filter(|own| self.records_drift() && !own.is_empty()) {
            let after = Some((self.run, self.left.snapshot.clone()));
            let recorded = OutsideChange::new(self.left.snapshot.clone(), after);
            change = Some(OutsideChange { is_recorded: true, ..recorded }.on_top_of(change, own));
        }
        let mut change = change?;
        if let Difference::Resources(resources) = &mut change.difference {
            resources.retain(|one| !changed.contains(one));
        }
        change.undone.clear();
        (change.lacks_baseline() || !change.difference.is_empty()).then_some(change)
    }
}

impl Difference {
    fn is_empty(&self) -> bool {
        matches!(self, Self::Resources(resources) if resources.is_empty())
    }

    fn union(self, other: Self) -> Self {
        match (self, other) {
            (Self::Resources(one), Self::Resources(other)) => Self::Resources(&one | &other),
            (why @ Self::Unreadable(_), _) | (_, why @ Self::Unreadable(_)) => why,
            (Self::Whole, _) | (_, Self::Whole) => Self::Whole,
        }
    }
}

impl OutsideChange {
    /// Without any differing resource.
    pub(crate) fn new(found: Snapshot, after: Option<(RunId, Snapshot)>) -> Self {
        let (difference, undone) = (Difference::Resources(BTreeSet::new()), BTreeSet::new());
        Self { found, after, written: None, is_recorded: false, difference, undone, is_unmatched: false }
    }

    /// Whether there is evidence that the plan undoes the change.
    pub(crate) fn is_undone(&self) -> bool {
        self.after.is_some()
            && (!self.undone.is_empty() || !matches!(self.difference, Difference::Resources(_)))
    }

    pub(crate) fn lacks_baseline(&self) -> bool {
        self.after.is_none() || self.is_unmatched
    }

    /// The first of the undone resources, as a list.
    pub(crate) fn name_undone(&self, quote: impl Fn(&str) -> String) -> String {
        abridge(&Vec::from_iter(self.undone.iter().map(|address| quote(address))), NAMED_MAX)
    }

    fn on_top_of(self, earlier: Option<Self>, difference: Difference) -> Self {
        let is_unmatched = earlier.as_ref().is_some_and(Self::lacks_baseline);
        match earlier.filter(|earlier| earlier.after.is_some() && !earlier.difference.is_empty()) {
            None => Self { difference, is_unmatched, ..self },
            // The newest write may not be the one that changed a resource.
            Some(earlier) => Self {
                after: earlier.after,
                written: None,
                is_recorded: false,
                difference: difference.union(earlier.difference),
                is_unmatched,
                ..self
            },
        }
    }
}

impl Snapshot {
    fn is_same(&self, left: &Self) -> bool {
        match (self, left) {
            (Self::Unknown, _) => false,
            (Self::Release { revision, .. }, Self::Release { revision: ours, updated: None }) => {
                revision == ours
            }
            (
                Self::State { lineage, serial, content },
                Self::State { lineage: ours, serial: last, content: kept },
            ) => {
                (lineage, serial) == (ours, last) && content.zip(*kept).is_none_or(|(now, kept)| now == kept)
            }
            _ => self == left,
        }
    }
}

impl fmt::Display for Snapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown => f.write_str("a version that its executor could not confirm"),
            Self::Absent => f.write_str("nothing deployed"),
            Self::State { serial, .. } => write!(f, "state serial {serial}"),
            Self::Release { revision, updated: None } => write!(f, "Helm revision {revision}"),
            Self::Release { revision, updated: Some(at) } => {
                write!(f, "Helm revision {revision} of {}", at.format("%Y-%m-%d %H:%M UTC"))
            }
        }
    }
}

impl fmt::Display for OutsideChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a change that was made elsewhere")?;
        if !self.undone.is_empty() {
            write!(f, " to {}", self.name_undone(str::to_owned))?;
        }
        if let Difference::Unreadable(why) = &self.difference {
            write!(f, " (its resources are not known, because {why})")?;
        }
        match &self.after {
            None => Ok(()),
            Some((run, _)) if self.is_recorded => write!(f, ": run {run} recorded it in the state"),
            Some((run, left @ Snapshot::State { .. })) if left.to_string() == self.found.to_string() => {
                write!(f, ": run {run} left {left}, but a later plan found other contents under that serial")
            }
            Some((run, left)) => write!(f, ": run {run} left {left}, but a later plan found {}", self.found),
        }?;
        self.written.map_or(Ok(()), |(_, at)| write!(f, ", written at {}", at.format("%Y-%m-%d %H:%M UTC")))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn state(lineage: &str, serial: i64) -> Snapshot {
        Snapshot::State { lineage: lineage.into(), serial, content: None }
    }

    fn release(revision: u32, seconds: Option<i64>) -> Snapshot {
        Snapshot::Release {
            revision,
            updated: seconds.and_then(|seconds| DateTime::from_timestamp(seconds, 0)),
        }
    }

    #[test]
    fn anything_but_what_the_last_apply_left_is_another_snapshot() {
        for (left, found, is_change) in [
            (state("a", 2), state("a", 2), false),
            (state("a", 2), state("a", 1), true),
            (state("a", 2), state("b", 2), true),
            (release(1, Some(5)), release(1, Some(5)), false),
            (release(1, None), release(1, Some(5)), false),
            (release(1, None), release(2, Some(5)), true),
            (release(1, Some(5)), release(1, Some(6)), true),
            (release(1, Some(5)), Snapshot::Absent, true),
            (Snapshot::Absent, Snapshot::Absent, false),
            (Snapshot::Unknown, Snapshot::Unknown, true),
        ] {
            assert_eq!(!found.is_same(&left), is_change, "{left:?} {found:?}");
        }
    }

    #[test]
    fn a_change_that_release_0_5_0_recorded_is_a_warning_only_after_an_apply() {
        for (after, is_undone) in [(json!([uuid::Uuid::nil(), state("a", 1)]), true), (json!(null), false)] {
            let stored = json!({ "found": state("a", 2), "after": after, "written": null });
            let change: OutsideChange = serde_json::from_value(stored).unwrap();
            assert_eq!((change.is_undone(), change.lacks_baseline()), (is_undone, !is_undone));
        }
    }
}
