//! Tests of the pure half.

use super::lifecycle::RunStatus;
use super::rules::{end_without_report, with_working_directory};
use super::{ApprovalFacts, EndReason, StepPhase, approval_digest, has_changes, steps_of};
use crate::formats::digest::Sha256Digest;
use crate::targets::workspaces::WorkspaceKind;

#[test]
fn every_status_reaches_an_end_and_ends_lead_nowhere() {
    for status in RunStatus::ALL {
        assert_eq!(RunStatus::parse(status.as_str()), Some(status));
        assert!(status.is_terminal() || status.may_become(RunStatus::Failed), "{status} cannot fail");
    }
    assert!(RunStatus::Applied.is_terminal());
}

#[test]
fn applying_is_reached_only_through_approval_and_never_cancelled() {
    assert_eq!(RunStatus::Applying.sources(), ["awaiting_approval"]);
    assert!(!RunStatus::Cancelled.sources().contains(&"applying"));
    assert!(!RunStatus::Planned.may_become(RunStatus::Applying));
}

#[test]
fn positions_are_the_same_for_every_command() {
    for kind in [WorkspaceKind::Terraform, WorkspaceKind::Helm] {
        let all = steps_of(kind, true);
        let plan = all.iter().filter(|step| step.1 == StepPhase::Plan).count();
        assert!(all.iter().map(|step| step.0).eq(1..=i16::try_from(all.len()).unwrap()));
        assert_eq!(steps_of(kind, false), all[..plan]);
    }
}

#[test]
fn an_unreadable_plan_is_not_empty() {
    assert!(has_changes(None));
}

#[test]
fn any_changed_fact_changes_the_approval_digest() {
    let digest = |byte| Sha256Digest([byte; 32]);
    let facts = ApprovalFacts {
        plan_sha256: digest(1),
        plan_json_sha256: digest(2),
        gates_sha256: None,
        lock_file_sha256: Some(digest(3)),
        commit_sha: "c0ffee",
        tool: Some("terraform"),
        tool_version: "1.11.4",
        base: Some(("lineage", 4)),
    };
    let base = approval_digest(&facts);
    let others = [
        ApprovalFacts { plan_sha256: digest(9), ..facts.clone() },
        ApprovalFacts { plan_json_sha256: digest(9), ..facts.clone() },
        ApprovalFacts { gates_sha256: Some(digest(9)), ..facts.clone() },
        ApprovalFacts { lock_file_sha256: None, ..facts.clone() },
        ApprovalFacts { commit_sha: "c0ffe", ..facts.clone() },
        ApprovalFacts { tool: Some("tofu"), ..facts.clone() },
        ApprovalFacts { tool_version: "1.11.5", ..facts.clone() },
        ApprovalFacts { base: Some(("lineage", 5)), ..facts.clone() },
        ApprovalFacts { base: None, ..facts.clone() },
    ];
    for other in &others {
        assert_ne!(approval_digest(other), base, "{other:?}");
    }
    assert_eq!(with_working_directory(base, None), base, "approvals from before archives stay valid");
    assert_ne!(with_working_directory(base, Some(digest(8))), base);
    assert_ne!(with_working_directory(base, Some(digest(8))), with_working_directory(base, Some(digest(9))));
}

#[test]
fn a_run_without_a_report_is_lost_unless_its_end_was_asked_for_in_time() {
    use RunStatus::{Applying, Cancelled, Failed, Planning};
    for begun_and_asked in [false, true] {
        assert_eq!(end_without_report(Applying, true, begun_and_asked), (Failed, EndReason::Lost));
    }
    assert_eq!(end_without_report(Planning, false, false), (Failed, EndReason::Lost));
    assert_eq!(end_without_report(Planning, false, true), (Cancelled, EndReason::Cancelled));
    assert_eq!(end_without_report(Applying, false, true), (Failed, EndReason::Cancelled));
}
