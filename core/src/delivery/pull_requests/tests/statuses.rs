//! Commit statuses.

use std::time::Duration;

use super::{HEAD, empty_plan, ended, landed, open, row, run};
use crate::delivery::pull_requests::model::Report;
use crate::delivery::pull_requests::rules::report_delay;
use crate::delivery::pull_requests::statuses::{combine, decide};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::{EndReason, Run, RunStatus};
use crate::formats::forges::PullRequestStatus;
use crate::targets::forges::StatusState::{self, Failure, Pending, Success};

fn state(report: &Report, sha: &str, name: &str) -> Option<StatusState> {
    let context = format!("plumbline/default/{name}");
    let mut found = decide(report);
    found.retain(|status| status.commit_sha == sha && status.context == context);
    assert!(found.len() <= 1, "{found:?}");
    found.first().map(|status| status.state)
}

fn superseded() -> Run {
    ended(RunStatus::Cancelled, EndReason::Superseded, "")
}

#[test]
fn a_status_links_to_the_pull_request_in_the_console() {
    let report = open(vec![row("a", None)]);
    assert_eq!(decide(&report)[0].url, format!("https://plumbline.test/pull-requests/{}", report.pull.id));
}

#[test]
fn the_plan_status_succeeds_only_for_a_planned_head() {
    for (plan, expected) in [
        (None, Pending),
        (Some(run(RunStatus::Planning)), Pending),
        (Some(superseded()), Pending),
        (Some(run(RunStatus::Planned)), Success),
        (Some(run(RunStatus::Failed)), Failure),
        (Some(ended(RunStatus::Cancelled, EndReason::Rejected, "")), Failure),
    ] {
        let mut report = open(vec![row("a", plan), row("b", Some(empty_plan()))]);
        assert_eq!(state(&report, HEAD, "plan"), Some(expected));
        assert_eq!(state(&report, HEAD, "apply"), None);
        for status in [PullRequestStatus::Merged, PullRequestStatus::Closed] {
            report.pull.status = status;
            assert_eq!(state(&report, HEAD, "plan"), Some(expected));
        }
    }
    assert_eq!(
        decide(&landed(vec![row("a", None)]))[0].description,
        "Merged before every workspace was planned"
    );
}

#[test]
fn required_statuses_succeed_when_there_is_nothing_to_plan_or_apply() {
    let mut removed = row("a", None);
    removed.workspace.is_removed = true;
    removed.workspace.apply_mode = ApplyMode::BeforeMerge;
    for rows in [vec![], vec![removed], vec![row("a", Some(run(RunStatus::Planned)))]] {
        let report =
            Report { has_before_merge: true, queue_commit_sha: Some("queue".to_owned()), ..open(rows) };
        for (sha, name) in [(HEAD, "plan"), (HEAD, "apply"), ("queue", "plan"), ("queue", "apply")] {
            assert_eq!(state(&report, sha, name), Some(Success), "{sha} {name}");
        }
    }
}

#[test]
fn the_apply_status_of_the_head_waits_for_unapplied_changes() {
    let earlier = Run { commit_sha: Some("earlier".to_owned()), ..run(RunStatus::Applied) };
    for (plan, apply, expected) in [
        (run(RunStatus::Planned), None, Pending),
        (run(RunStatus::Planned), Some(run(RunStatus::Applying)), Pending),
        (run(RunStatus::Planned), Some(earlier), Pending),
        (run(RunStatus::Planned), Some(run(RunStatus::Failed)), Failure),
        (run(RunStatus::Planned), Some(run(RunStatus::Applied)), Success),
        (empty_plan(), None, Success),
    ] {
        let mut report = Report { has_before_merge: true, ..open(vec![row("a", Some(plan))]) };
        report.rows[0].workspace.apply_mode = ApplyMode::BeforeMerge;
        report.rows[0].apply = apply;
        assert_eq!(state(&report, HEAD, "apply"), Some(expected));
        report.pull.status = PullRequestStatus::Closed;
        let closed = if report.rows[0].apply.is_none() { Pending } else { expected };
        assert_eq!(state(&report, HEAD, "apply"), Some(closed));
    }
}

#[test]
fn the_apply_status_of_the_merge_commit_follows_the_apply_runs() {
    for (apply, expected) in [
        (None, Success),
        (Some(run(RunStatus::AwaitingApproval)), Pending),
        (Some(run(RunStatus::Applied)), Success),
        (Some(superseded()), Failure),
        (Some(run(RunStatus::Failed)), Failure),
    ] {
        let mut report = Report { has_before_merge: true, ..landed(vec![row("a", None)]) };
        report.rows[0].apply = apply;
        assert_eq!(state(&report, "merge", "apply"), Some(expected));
        report.pull.merge_commit_sha = None;
        assert_eq!(state(&report, HEAD, "apply"), Some(expected), "after a fast-forward");
        report.is_landed = false;
        assert_eq!(state(&report, HEAD, "apply"), Some(Pending));
    }
}

#[test]
fn a_shared_head_has_the_worst_status_of_its_open_pull_requests() {
    use PullRequestStatus::{Closed, Merged, Open};
    for (plan, status, expected) in [
        (RunStatus::Failed, Open, Failure),
        (RunStatus::Planning, Open, Pending),
        (RunStatus::Planned, Open, Success),
        (RunStatus::Failed, Closed, Success),
        (RunStatus::Failed, Merged, Success),
    ] {
        let mut pair = [open(Vec::new()), open(vec![row("a", Some(run(plan)))])];
        (pair[1].pull.number, pair[1].pull.status) = (8, status);
        let [first, second] =
            [(0, 1), (1, 0)].map(|(own, other)| combine(&pair[own], &pair[other..=other]).remove(0));
        assert_eq!(first.state, expected, "{plan:?} {status:?}");
        assert_eq!(first, second);
    }
}

#[test]
fn reports_of_progress_back_off_but_look_for_a_result_after_every_gap() {
    let wait = |age, streak| {
        report_delay(Duration::from_secs(10), Duration::from_secs(age), streak).map(|rest| rest.as_secs())
    };
    assert_eq!([wait(4, 0), wait(10, 2), wait(14, 3)], [Some(6), None, Some(6)]);
    assert_eq!([wait(0, 1_000), wait(59, 1_000), wait(60, 1_000)], [Some(10), Some(1), None]);
}

#[test]
fn the_apply_status_says_that_a_plan_only_workspace_was_not_applied() {
    for (status, is_said) in [(RunStatus::Planned, true), (RunStatus::Applied, false)] {
        let mut report = landed(vec![row("a", None)]);
        report.rows[0].apply = Some(run(status));
        assert_eq!(decide(&report).last().unwrap().description.starts_with("Not applied"), is_said);
    }
}
