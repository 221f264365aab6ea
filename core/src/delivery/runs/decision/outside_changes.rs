//! Compares the state or Helm release that a plan starts from with the one that the workspace's last apply left.

use std::fmt;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{RunId, UserId};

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

/// What a plan starts from.
pub(crate) struct Base {
    pub(crate) snapshot: Snapshot,
    /// The state is known to have no resources.
    pub(crate) is_empty: bool,
    /// Who wrote the state through Plumbline, and when.
    pub(crate) written: Option<(UserId, DateTime<Utc>)>,
}

/// The workspace's newest apply, even a failed, partial or skipped one.
pub(crate) struct LastApply {
    pub(crate) run: RunId,
    pub(crate) left: Snapshot,
    /// The change that its own plan started from.
    pub(crate) outside_change: Option<OutsideChange>,
    /// It succeeded without targets.
    pub(crate) is_whole: bool,
    /// It used other code or variables than a push would.
    pub(crate) deviates: bool,
    pub(crate) has_changes: bool,
    /// It had not ended when the plan started.
    pub(crate) overlaps: bool,
}

/// A state or release that no apply of the workspace is known to have left.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct OutsideChange {
    pub(crate) found: Snapshot,
    /// The apply before it, and what that left.
    pub(crate) after: Option<(RunId, Snapshot)>,
    pub(crate) written: Option<(UserId, DateTime<Utc>)>,
}

/// The change that a plan on `base` may undo.
pub(crate) fn find(base: Base, last: Option<LastApply>) -> Option<OutsideChange> {
    let Base { snapshot: found, is_empty, written } = base;
    let Some(LastApply { run, left, outside_change, is_whole, deviates, has_changes, overlaps }) = last
    else {
        return (found != Snapshot::Absent && !is_empty).then_some(OutsideChange {
            found,
            after: None,
            written,
        });
    };
    // Only a plan that does not hold its workspace can overlap, and a write of that apply makes it stale.
    if !overlaps && !found.is_same(&left) {
        return Some(OutsideChange { found, after: Some((run, left)), written });
    }
    // Either a user approved all changes on top of it, or an empty plan showed that the tracked branch has caught up.
    let is_settled = is_whole && (has_changes || !deviates);
    outside_change.filter(|_| !is_settled)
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
        match &self.after {
            Some((run, left @ Snapshot::State { .. })) if left.to_string() == self.found.to_string() => {
                write!(f, "run {run} left {left}, but a later plan found other contents under that serial")
            }
            Some((run, left)) => write!(f, "run {run} left {left}, but a later plan found {}", self.found),
            None => write!(f, "before the workspace's first apply, a plan found {}", self.found),
        }?;
        self.written.map_or(Ok(()), |(_, at)| write!(f, ", written at {}", at.format("%Y-%m-%d %H:%M UTC")))
    }
}

#[cfg(test)]
mod tests {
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

    fn base(snapshot: Snapshot) -> Base {
        Base { snapshot, is_empty: false, written: None }
    }

    fn apply(left: Snapshot) -> LastApply {
        let run = RunId(uuid::Uuid::nil());
        LastApply {
            run,
            left,
            outside_change: None,
            is_whole: true,
            deviates: false,
            has_changes: true,
            overlaps: false,
        }
    }

    #[test]
    fn anything_but_what_the_last_apply_left_is_a_change() {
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
            let change = find(base(found.clone()), Some(apply(left.clone())));
            assert_eq!(change.is_some(), is_change, "{left:?} {found:?}");
        }
    }

    #[test]
    fn an_empty_state_is_a_change_only_after_an_apply() {
        let empty = || Base { is_empty: true, ..base(state("a", 2)) };
        assert_eq!((find(empty(), None), find(base(Snapshot::Absent), None)), (None, None));
        assert!(find(empty(), Some(apply(state("a", 1)))).is_some());
    }

    #[test]
    fn the_write_of_a_concurrent_apply_is_no_change() {
        assert_eq!(
            find(base(state("a", 1)), Some(LastApply { overlaps: true, ..apply(state("a", 2)) })),
            None
        );
    }
}
