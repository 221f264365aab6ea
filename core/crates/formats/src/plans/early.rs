//! The early diff: the changes of a plan without a refresh. It is shown until the full plan exists, and decides nothing.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{ChangeKind, PlanAction, PlanBook, PlanChange};

/// The `reason` of a change that the full plan has, and the plan without a refresh lacked.
pub const REASON_REFRESH: &str = "found_only_by_refresh";

const CHANGES_MAX: usize = 50;
/// Of the changes as JSON.
const BYTES_MAX: usize = 256 << 10;

/// Preliminary changes of a run, planned without a refresh. The full plan can have more, fewer or other changes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EarlyDiff {
    /// At most 50 changes, highest risk first. Never empty.
    pub changes: Vec<PlanChange>,
    /// How many further changes were left out.
    pub omitted: u32,
}

/// The address and action of every change of a plan without a refresh.
#[derive(Clone, Debug, Default)]
pub struct EarlyActions(BTreeSet<(String, &'static str)>);

impl EarlyDiff {
    /// Reads the views of a plan without a refresh. An empty plan has no diff: it does not show that nothing will change.
    pub fn read(book: &PlanBook) -> Result<(Option<Self>, EarlyActions), serde_json::Error> {
        let (mut diff, mut actions) = (Self { changes: Vec::new(), omitted: 0 }, EarlyActions::default());
        let all = book.index.page(None, None, usize::MAX);
        let start = usize::try_from(all.range.start).unwrap_or_default();
        let mut bytes = 0;
        for line in all.lines(&book.bytes[start..]) {
            let change: PlanChange = serde_json::from_slice(line)?;
            actions.0.insert((change.address.clone(), change.action.as_str()));
            if change.action == PlanAction::Read || change.kind == ChangeKind::Drift {
                continue;
            }
            bytes += line.len();
            if diff.changes.len() < CHANGES_MAX && bytes <= BYTES_MAX {
                diff.changes.push(change);
            } else {
                diff.omitted += 1;
            }
        }
        Ok((Some(diff).filter(|diff| !diff.changes.is_empty()), actions))
    }

    /// Whether it has changes, and stays within the limits of [`Self::read`].
    pub fn is_valid(&self) -> bool {
        let bytes = |change: &PlanChange| serde_json::to_vec(change).map_or(BYTES_MAX, |json| json.len());
        (1..=CHANGES_MAX).contains(&self.changes.len())
            && self.changes.iter().map(bytes).sum::<usize>() <= BYTES_MAX
    }
}

impl EarlyActions {
    /// Whether only the refresh has caused this change of the full plan.
    pub(super) fn lack(&self, change: &PlanChange) -> bool {
        matches!(change.kind, ChangeKind::Resource | ChangeKind::Output | ChangeKind::Invocation)
            && !matches!(change.action, PlanAction::NoOp | PlanAction::Read)
            && !self.0.contains(&(change.address.clone(), change.action.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::plans::{Known, Sources, examine_plan};

    fn book(changes: &[(String, &str)], early: Option<EarlyActions>) -> PlanBook {
        let changes = changes
            .iter()
            .map(|(address, action)| json!({ "address": address, "change": { "actions": [action] } }));
        let plan =
            json!({ "format_version": "1.2", "resource_changes": Value::from_iter(changes) }).to_string();
        let sources = Sources { early, ..Sources::default() };
        examine_plan(plan.as_bytes(), Known::NOTHING, sources, |_| {}).unwrap().0.book
    }

    #[test]
    fn a_plan_that_changes_nothing_has_no_diff() {
        for changes in [&[][..], &[("a.same".into(), "no-op"), ("data.a.b".into(), "read")]] {
            assert_eq!(EarlyDiff::read(&book(changes, None)).unwrap().0, None);
        }
    }

    #[test]
    fn the_full_plan_marks_new_addresses_and_actions_even_beyond_the_shown_changes() {
        let mut changes = Vec::from_iter((0..60).map(|at| (format!("a.n{at}"), "update")));
        let (diff, actions) = EarlyDiff::read(&book(&changes, None)).unwrap();
        let diff = diff.unwrap();
        assert_eq!((diff.changes.len(), diff.omitted, diff.is_valid()), (50, 10, true));

        changes[0].1 = "create";
        changes.push(("a.drifted".into(), "update"));
        let full = book(&changes, Some(actions));

        let lines = full.bytes.split(|byte| *byte == b'\n');
        let all = lines.filter_map(|line| serde_json::from_slice::<PlanChange>(line).ok());
        let marked = all.filter(|change| change.reason.as_deref() == Some(REASON_REFRESH));
        assert_eq!(Vec::from_iter(marked.map(|change| change.address)), ["a.drifted", "a.n0"]);
    }
}
