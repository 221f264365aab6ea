//! Reported statuses and the layout of logs.

use super::transcripts::{Part, STEP_RESERVE_BYTES, StepLog, mask_markers, parts, window};
use super::{RemoteStatus, status};
use crate::delivery::runs::{EndReason, RunStatus, steps_of};
use crate::formats::protocol::RunPhase;
use crate::targets::workspaces::WorkspaceKind;

fn step(name: &str, length: usize, has_ended: bool) -> StepLog {
    StepLog { name: name.into(), length, has_ended, ..StepLog::default() }
}

/// Every byte of a step's log is `x`.
fn read(parts: Vec<Part<'_>>, offset: usize, limit: usize) -> String {
    let pieces = window(parts, offset, limit).into_iter().map(|(part, range)| match part {
        Part::Text(text) => text[range].to_owned(),
        Part::Padding(_) => " ".repeat(range.len()),
        Part::Step(_) => "x".repeat(range.len()),
    });
    pieces.collect()
}

fn plan_log(steps: &[StepLog], summary: Option<&str>) -> String {
    read(parts(RunPhase::Plan, None, steps, summary), 0, usize::MAX)
}

#[test]
fn a_run_that_did_not_do_its_work_is_errored_or_canceled() {
    for (ended, reason, reported) in [
        (RunStatus::Cancelled, EndReason::Rejected, RemoteStatus::Errored),
        (RunStatus::Cancelled, EndReason::Expired, RemoteStatus::Errored),
        (RunStatus::Failed, EndReason::GateClosed, RemoteStatus::Errored),
        (RunStatus::Cancelled, EndReason::Cancelled, RemoteStatus::Canceled),
        (RunStatus::Failed, EndReason::Cancelled, RemoteStatus::Canceled),
    ] {
        assert_eq!(status(ended, Some(reason), true), reported, "{reason:?}");
    }
}

#[test]
fn a_step_is_held_back_while_an_earlier_one_can_grow() {
    let early = plan_log(&[step("scan", 2, false), step("init", 3, true)], None);
    assert_eq!(early, "\u{2}\n--- scan ---\nxx");

    let late = plan_log(&[step("scan", 4, true), step("init", 3, true)], Some("Risk\n"));
    assert_eq!(late, "\u{2}\n--- scan ---\nxxxx\n--- init ---\nxxx\n--- summary ---\nRisk\n\u{3}");
}

#[test]
fn pages_of_any_size_join_to_the_whole_log() {
    let steps = [step("clone", 5, true), step("skipped", 0, true), step("plan", 9, true)];
    let whole = plan_log(&steps, Some("Done\n"));
    for limit in 1..20 {
        let page = |offset| read(parts(RunPhase::Plan, None, &steps, Some("Done\n")), offset, limit);
        assert_eq!((0..whole.len() + 20).step_by(limit).map(page).collect::<String>(), whole);
    }
}

#[test]
fn a_retry_starts_beyond_everything_that_was_served() {
    let reserve = usize::try_from(STEP_RESERVE_BYTES).unwrap();
    for (_, _, name) in steps_of(WorkspaceKind::Terraform, true) {
        let served = plan_log(&[step(name, 10, false)], None).len();
        let retried = plan_log(&[StepLog { discarded: 10 + reserve, ..step(name, 1, false) }], None);
        let expected = format!("The attempt was interrupted. Retrying.\n\n--- {name} ---\nx");
        assert_eq!(retried[served..].trim_start(), expected);
    }
}

#[test]
fn the_waiting_note_follows_the_lines_that_clients_drop() {
    let log = read(parts(RunPhase::Apply, Some("approval: https://p.example/runs/1"), &[], None), 0, 1_000);
    assert_eq!(Vec::from_iter(log.lines().skip(3)), ["Waiting for approval: https://p.example/runs/1"]);
}

#[test]
fn a_tool_cannot_end_the_stream() {
    let mut bytes = *b"a\x02b\x03";
    mask_markers(&mut bytes);
    assert_eq!(&bytes, b"a?b?");
}
