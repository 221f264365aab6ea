//! Derives the status of every planned change from what the executor reported.

use std::collections::BTreeMap;

use super::{ChangeProgress, ChangeStatus, PlannedChange};
use crate::formats::plans::{ChangeKind, PlanAction};
use crate::formats::progress::{Operations, ResourceReport};
use crate::formats::runs::RunStatus;

const ONLY_DESTROYED: &str = "The old object was destroyed, but its replacement is not complete.";
const ONLY_CREATED: &str = "The replacement was created, but the old object may still exist.";

/// What is known about the apply as a whole.
#[derive(Clone, Copy, Debug)]
pub(super) struct Apply {
    pub(super) status: RunStatus,
    pub(super) has_started: bool,
    pub(super) evidence: Evidence,
    /// Whether it has stored a state. Every state that it writes has the plan's imports and moves.
    pub(super) has_written_state: bool,
}

/// What the absence of a report means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The tool has exited, and every operation was reported.
    Complete,
    /// More may follow, or may have been lost.
    Partial,
    /// Helm does not report on single objects.
    Never,
}

/// The resource changes and provider actions of a plan with their statuses, in the given order.
///
/// Unless the evidence is complete, addresses are independent: `planned` can be just the changes at some of them.
pub(super) fn derive(
    planned: &[PlannedChange],
    reports: &[ResourceReport],
    mut apply: Apply,
) -> Vec<ChangeProgress> {
    let planned = || planned.iter().filter(|change| is_tracked(change));
    // Several changes share an address if it has deposed objects, or if a secret in its key is redacted.
    let mut expected = BTreeMap::<&str, [usize; 2]>::new();
    for change in planned() {
        let [writes, deletes] = expected.entry(&change.address).or_default();
        let [write, delete] = operations(change);
        *writes += usize::from(write);
        *deletes += usize::from(delete);
    }
    // An operation that matches no change could belong to any of them.
    let is_stray = |report: &ResourceReport| {
        let is_data = report.address.starts_with("data.") || report.address.contains(".data.");
        !is_data
            && !expected.contains_key(report.address.as_str())
            && report.write.started.max(report.delete.started) > 0
    };
    if apply.evidence == Evidence::Complete && reports.iter().any(is_stray) {
        apply.evidence = Evidence::Partial;
    }
    let reports: BTreeMap<&str, &ResourceReport> =
        reports.iter().map(|report| (&*report.address, report)).collect();
    let nothing = ResourceReport::default();
    planned()
        .map(|change| {
            let address = change.address.as_str();
            progress(change, reports.get(address).copied().unwrap_or(&nothing), expected[address], apply)
        })
        .collect()
}

pub(super) fn is_tracked(change: &PlannedChange) -> bool {
    matches!(change.kind, ChangeKind::Resource | ChangeKind::Invocation)
}

/// Whether the change creates, updates, reads or invokes, and whether it deletes.
fn operations(change: &PlannedChange) -> [bool; 2] {
    match change.action {
        _ if change.kind == ChangeKind::Invocation => [true, false],
        PlanAction::Create | PlanAction::Update | PlanAction::Read | PlanAction::CreateAndForget => {
            [true, false]
        }
        PlanAction::Delete => [false, true],
        PlanAction::Replace => [true, true],
        PlanAction::NoOp | PlanAction::Forget | PlanAction::Unknown => [false, false],
    }
}

fn progress(
    change: &PlannedChange,
    report: &ResourceReport,
    [writes, deletes]: [usize; 2],
    apply: Apply,
) -> ChangeProgress {
    use ChangeStatus::{Done, Failed, NotStarted, Pending, Running, Unknown};
    let [has_write, has_delete] = operations(change);
    let write = has_write.then(|| apply.status_of(&report.write, writes));
    let delete = has_delete.then(|| apply.status_of(&report.delete, deletes));
    let mut status = match (write, delete) {
        (Some(Done), Some(Pending)) | (Some(Pending), Some(Done)) => Running,
        (Some(Done), Some(NotStarted)) | (Some(NotStarted), Some(Done)) => Failed,
        (Some(write), Some(delete)) => write.min(delete),
        (Some(only), None) | (None, Some(only)) => only,
        (None, None) => apply.status_in_state(change.action),
    };
    // An error can also come before or after the operation, such as a provider's inconsistent plan.
    let has_failed_operation = report.write.failed > 0 || report.delete.failed > 0;
    if report.error.is_some() && !has_failed_operation && change.deposed.is_none() && writes <= 1 {
        status = Failed;
    }
    // A stored run may have no reports of actions, so a missing report proves nothing.
    if change.kind == ChangeKind::Invocation && status == NotStarted && apply.has_started {
        status = Unknown;
    }
    let note = match (write, delete) {
        (Some(Failed | NotStarted | Unknown), Some(Done)) => Some(ONLY_DESTROYED),
        (Some(Done), Some(Failed | NotStarted | Unknown)) => Some(ONLY_CREATED),
        _ => None,
    };
    let reported_id = match (has_write, has_delete) {
        (true, _) if writes == 1 => report.write.id.clone(),
        (false, true) if deletes == 1 => report.delete.id.clone(),
        _ => None,
    };
    let if_unsuccessful = |text: &Option<String>| text.clone().filter(|_| matches!(status, Failed | Unknown));
    ChangeProgress {
        address: change.address.clone(),
        deposed: change.deposed.clone(),
        action: change.action,
        previous_address: change.previous_address.clone(),
        is_import: change.import_id.is_some(),
        status,
        resource_id: reported_id.or_else(|| change.import_id.clone().filter(|_| !has_delete)),
        note: note.map(str::to_owned),
        error: if_unsuccessful(&report.error),
        error_detail: if_unsuccessful(&report.error_detail),
    }
}

impl Apply {
    fn has_ended(self) -> bool {
        self.status.is_terminal() || self.status == RunStatus::Planned
    }

    /// The status of one of `expected` operations that are reported together.
    fn status_of(self, operations: &Operations, expected: usize) -> ChangeStatus {
        let has_all = |count: u16| usize::from(count) >= expected;
        if !self.has_started {
            return if self.has_ended() { ChangeStatus::NotStarted } else { ChangeStatus::Pending };
        }
        if self.status == RunStatus::Applied || has_all(operations.completed) {
            return ChangeStatus::Done;
        }
        if has_all(operations.failed) {
            return ChangeStatus::Failed;
        }
        let is_untouched = operations.started == 0 && operations.failed == 0;
        match (self.evidence, is_untouched, self.has_ended()) {
            (Evidence::Complete, true, _) => ChangeStatus::NotStarted,
            (Evidence::Complete, false, _) | (_, _, true) => ChangeStatus::Unknown,
            (Evidence::Partial, true, false) => ChangeStatus::Pending,
            (Evidence::Partial | Evidence::Never, _, false) => ChangeStatus::Running,
        }
    }

    /// The status of a change for which the tool prints nothing: an import, a move, or a removal from the state.
    fn status_in_state(self, action: PlanAction) -> ChangeStatus {
        if action == PlanAction::NoOp && self.has_written_state {
            return ChangeStatus::Done;
        }
        let evidence = if self.evidence == Evidence::Complete { Evidence::Partial } else { self.evidence };
        Self { evidence, ..self }.status_of(&Operations::default(), 1)
    }
}
