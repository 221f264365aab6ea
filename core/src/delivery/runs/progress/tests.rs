use serde_json::{Value, json};

use super::ChangeStatus::{Done, Failed, NotStarted, Pending, Running, Unknown};
use super::rules::{Apply, Evidence, derive};
use super::{ChangeProgress, ChangeStatus};
use crate::formats::progress::{Operations, ResourceReport};
use crate::formats::runs::RunStatus;

const LIVE: Apply = Apply {
    status: RunStatus::Applying,
    has_started: true,
    evidence: Evidence::Partial,
    has_written_state: false,
};
const FAILED: Apply = Apply { status: RunStatus::Failed, evidence: Evidence::Complete, ..LIVE };
const LOST: Apply = Apply { status: RunStatus::Failed, ..LIVE };

/// Operations that have started, completed and failed.
type Counts = [u16; 3];
const NONE: Counts = [0, 0, 0];
const STARTED: Counts = [1, 0, 0];
const COMPLETED: Counts = [1, 1, 0];
const ERRORED: Counts = [1, 0, 1];

fn report(write: Counts, delete: Counts) -> ResourceReport {
    let operations = |[started, completed, failed]: Counts, id: &str| Operations {
        started,
        completed,
        failed,
        id: (completed > 0).then(|| id.into()),
    };
    let (write, delete) = (operations(write, "new"), operations(delete, "old"));
    ResourceReport { address: "a.b".into(), write, delete, ..ResourceReport::default() }
}

fn change(action: &str) -> Value {
    json!({ "address": "a.b", "kind": "resource", "action": action })
}

fn changes(planned: &[Value], report: ResourceReport, apply: Apply) -> Vec<ChangeProgress> {
    derive(&serde_json::from_value::<Vec<_>>(json!(planned)).unwrap(), &[report], apply)
}

fn statuses(action: &str, report: &ResourceReport) -> [ChangeStatus; 3] {
    [LIVE, FAILED, LOST].map(|apply| changes(&[change(action)], report.clone(), apply)[0].status)
}

#[test]
fn a_status_needs_evidence_while_applying_after_a_failure_and_after_a_loss() {
    for (action, write, delete, expected) in [
        ("create", NONE, NONE, [Pending, NotStarted, Unknown]),
        ("create", STARTED, NONE, [Running, Unknown, Unknown]),
        ("update", COMPLETED, NONE, [Done, Done, Done]),
        ("read", ERRORED, NONE, [Failed, Failed, Failed]),
        ("delete", NONE, COMPLETED, [Done, Done, Done]),
        ("replace", NONE, NONE, [Pending, NotStarted, Unknown]),
        ("replace", NONE, COMPLETED, [Running, Failed, Unknown]),
        ("replace", COMPLETED, NONE, [Running, Failed, Unknown]),
        ("replace", NONE, ERRORED, [Failed, Failed, Failed]),
        ("replace", STARTED, COMPLETED, [Running, Unknown, Unknown]),
        ("replace", COMPLETED, COMPLETED, [Done, Done, Done]),
        ("forget", NONE, NONE, [Pending, Unknown, Unknown]),
    ] {
        assert_eq!(statuses(action, &report(write, delete)), expected, "{action} {write:?} {delete:?}");
    }
}

#[test]
fn the_run_decides_where_nothing_is_reported() {
    let waiting = Apply { has_started: false, ..LIVE };
    for (apply, expected) in [
        (Apply { status: RunStatus::AwaitingApproval, ..waiting }, Pending),
        (Apply { status: RunStatus::Planned, ..waiting }, NotStarted),
        (Apply { status: RunStatus::Cancelled, ..waiting }, NotStarted),
        (Apply { status: RunStatus::Cancelled, ..LIVE }, Unknown),
        (Apply { status: RunStatus::Applied, ..LIVE }, Done),
        (Apply { evidence: Evidence::Never, ..LIVE }, Running),
        (Apply { evidence: Evidence::Never, ..LOST }, Unknown),
    ] {
        assert_eq!(changes(&[change("create")], report(NONE, NONE), apply)[0].status, expected, "{apply:?}");
    }
}

#[test]
fn half_a_replacement_says_which_half_and_never_shows_the_old_id() {
    let destroyed = &changes(&[change("replace")], report(ERRORED, COMPLETED), FAILED)[0];
    assert!(destroyed.note.as_ref().unwrap().contains("was destroyed") && destroyed.resource_id.is_none());
    let created = &changes(&[change("replace")], report(COMPLETED, ERRORED), FAILED)[0];
    assert!(created.note.as_ref().unwrap().contains("was created"));
    assert_eq!(created.resource_id.as_deref(), Some("new"));
}

#[test]
fn deposed_objects_are_done_only_when_every_deletion_at_their_address_is() {
    let deposed = json!({ "address": "a.b", "kind": "resource", "action": "delete", "deposed": "deadbeef" });
    let both = |action, write, delete| {
        let mut all = changes(&[change(action), deposed.clone()], report(write, delete), FAILED);
        all.sort_by_key(|change| change.deposed.clone());
        [all[0].status, all[1].status]
    };
    assert_eq!(both("replace", COMPLETED, [2, 2, 0]), [Done, Done]);
    assert_eq!(both("replace", COMPLETED, [2, 1, 1]), [Unknown, Unknown]);
    assert_eq!(both("update", COMPLETED, ERRORED), [Done, Failed]);
}

#[test]
fn an_import_is_done_once_a_state_is_written_and_outputs_are_no_changes() {
    let import = json!({ "address": "a.b", "kind": "resource", "action": "no_op", "import_id": "i-1" });
    let planned = [import, json!({ "address": "output.o", "kind": "output", "action": "create" })];
    assert_eq!(changes(&planned, report(NONE, NONE), FAILED)[0].status, Unknown);
    let written = changes(&planned, report(NONE, NONE), Apply { has_written_state: true, ..FAILED });
    assert_eq!((written.len(), written[0].status, written[0].resource_id.as_deref()), (1, Done, Some("i-1")));
}

#[test]
fn an_error_without_an_operation_fails_the_change_and_a_stray_report_removes_certainty() {
    let rejected = ResourceReport { error: Some("Inconsistent plan".into()), ..report(NONE, NONE) };
    let failed = &changes(&[change("create")], rejected, FAILED)[0];
    assert_eq!((failed.status, failed.error.as_deref()), (Failed, Some("Inconsistent plan")));
    let stray = |address: &str| ResourceReport { address: address.into(), ..report(COMPLETED, NONE) };
    assert_eq!(statuses("create", &stray("a.other"))[1], Unknown);
    assert_eq!(statuses("create", &stray("data.a.other"))[1], NotStarted);
}
