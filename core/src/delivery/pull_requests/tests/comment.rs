//! The rendered comment.

use serde_json::json;

use super::{HEAD, change, empty_plan, ended, landed, open, row, run};
use crate::delivery::pull_requests::commands::HELP;
use crate::delivery::pull_requests::comment::{self, marker};
use crate::delivery::pull_requests::directories;
use crate::delivery::pull_requests::model::{
    Dependent, Detail, RemovedOutputs, Report, ReportRow, UnmetRule,
};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::decision::Deviation;
use crate::delivery::runs::{CarryOver, EndReason, PlanSummary, Run, RunStatus, Waiting};
use crate::formats::effects::{ApplyCommand, Caution, Effects};
use crate::formats::forges::PullRequestStatus;
use crate::formats::gates::{FindingCounts, GateKind, GateMode, GateResult, Verdict};
use crate::formats::notices::{
    GUESSED_ENVIRONMENT, MERGE_CONFLICT, Notice, TERRAFORM_WARNING, VARIABLES_CHANGED,
};
use crate::formats::plans::{AttributeChange, RiskClass};
use crate::targets::changes::{Uncovered, UncoveredKind};

const TYPICAL: &str = "<!-- plumbline:default -->
### Plumbline: 2 to add, 1 to destroy

Commit `0123456`. Plan code: `ab12`.

| Workspace | Status | Changes | Risk | Gates | Monthly cost | Approvals |
| --- | --- | --- | --- | --- | --- | --- |
| [`db` in `prod`](RUN) | planned | 1 to add, 1 to destroy | **destroys data** | policy: 2 warnings | +12.41 USD | `bob`; 1 of 2 for `DBAs` |
| [`app`](RUN) | planned (provisional) | 1 to add | additive |  |  |  |

No changes: `db` in `staging`.

**Provisional:** the plan may change once an upstream workspace is applied.

<details open><summary><code>db</code> in <code>prod</code>: 1 change</summary>

```diff
- replace aws_db_instance.main (destroys data)
```

</details>

> Reply to `ada`: Unknown command `aprove`. Comment `plumb help` to list the commands.

**Next:** To approve these plans, comment:

```text
plumb approve ab12
```
";

fn assert_contains(report: &Report, expected: &[&str]) {
    let comment = render(report);
    for text in expected {
        assert!(comment.contains(text), "{text} is missing from:\n{comment}");
    }
}

fn gate(verdict: Verdict, reason: &str) -> GateResult {
    let counts = FindingCounts { warn: 2, ..FindingCounts::default() };
    GateResult {
        gate: GateKind::Policy,
        mode: GateMode::Warn,
        verdict,
        counts,
        reason: Some(reason.to_owned()),
    }
}

fn render(report: &Report) -> String {
    comment::render(report).text
}

/// One caution and one command, with `text` in every field that is shown.
fn effects_with(text: &str) -> Effects {
    let owned = || text.to_owned();
    let caution = Caution {
        code: owned(),
        address: owned(),
        resource_type: owned(),
        attribute: Some(owned()),
        summary: owned(),
    };
    let command =
        ApplyCommand { resource_type: owned(), attribute: None, source: owned(), text: Some(owned()) };
    Effects { cautions: vec![caution], commands: vec![command], ..Effects::default() }
}

fn compared(status: RunStatus, differences: &[&str], reason: Option<&str>) -> Run {
    let run = run(status);
    let carry_over = CarryOver {
        from_run_id: run.id,
        is_approved: status == RunStatus::Applied,
        differences: differences.iter().map(|text| (*text).to_owned()).collect(),
        reason: reason.map(str::to_owned),
    };
    Run { carry_over: Some(carry_over), ..run }
}

/// A report with `text` in every field that a user or a forge controls.
fn filled_with(text: &str) -> Report {
    let owned = || text.to_owned();
    let mut changed = change("update", text);
    changed.previous_address = Some(owned());
    changed.attributes = vec![
        AttributeChange {
            path: owned(),
            before: Some(json!(text)),
            after: Some(json!([text])),
            ..Default::default()
        },
        AttributeChange { path: owned(), lines: vec![owned(), format!("  {text}")], ..Default::default() },
    ];
    let runs = [
        Run {
            gates: vec![gate(Verdict::Broken, text)],
            ..ended(RunStatus::Failed, EndReason::GateClosed, text)
        },
        Run {
            waiting: Some(Waiting { position: 1, reason: owned(), blocking_run_id: None }),
            ..run(RunStatus::Pending)
        },
        compared(RunStatus::AwaitingApproval, &[text], Some(text)),
        empty_plan(),
    ];
    let rows = runs.map(|run| {
        let mut row = row(text, Some(run));
        row.workspace.environment = owned();
        row.missing_approvals = vec![UnmetRule {
            name: owned(),
            counted: 0,
            needed: 1,
            can_be_met: true,
            explanation: Some(owned()),
        }];
        row.attribution.approvers = vec![(uuid::Uuid::nil().into(), None, Some(owned()))];
        row.completed = vec![owned()];
        row.uncounted_approvals = vec![owned()];
        row.cost = Some(json!({"currency": text, "delta": "1.00"}));
        row.changes = vec![changed.clone()];
        row.effects = Some(effects_with(text));
        let dependents = vec![Dependent { name: owned(), is_affected: true }];
        row.removed_outputs = Some(RemovedOutputs { names: vec![owned()], dependents });
        row
    });
    let mut report = Report { detail: Detail::Diffs, code: Some(owned()), ..open(rows.into()) };
    report.replies = vec![(owned(), owned()); 6];
    let pull = &mut report.pull;
    (pull.is_fork, pull.notice, pull.head_sha) = (true, Some(owned()), owned());
    (pull.title, pull.author, pull.head_branch, pull.base_branch) = (owned(), owned(), owned(), owned());
    report
}

/// The parts of a comment that a forge interprets: everything outside code blocks, spans and elements.
fn outside_code(comment: &str) -> String {
    let mut outside = String::new();
    for line in comment.split("\n```").step_by(2).flat_map(str::lines) {
        assert_eq!(line.matches('`').count() % 2, 0, "{line}");
        assert!(!line.contains("``"), "{line}");
        outside.extend(line.split('`').step_by(2));
    }
    outside.split("<code>").map(|part| part.split_once("</code>").map_or(part, |(_, rest)| rest)).collect()
}

#[test]
fn a_typical_comment_lists_the_most_dangerous_workspace_first_and_ends_with_the_next_step() {
    let plan = Run {
        plan_summary: Some(PlanSummary { add: 1, destroy: 1, replace: 1, ..PlanSummary::default() }),
        risk: Some(RiskClass::StatefulDestroy),
        gates: vec![gate(Verdict::Warned, "")],
        ..run(RunStatus::Planned)
    };
    let url = format!("https://plumbline.test/runs/{}", plan.id);
    let mut db = row("db", Some(plan));
    db.attribution.approvers = vec![(uuid::Uuid::nil().into(), Some("bob".to_owned()), None)];
    db.missing_approvals = vec![UnmetRule {
        name: "DBAs".to_owned(),
        counted: 1,
        needed: 2,
        can_be_met: true,
        explanation: None,
    }];
    db.cost = Some(json!({"currency": "USD", "delta": "12.412", "unpriced": 0}));
    db.changes = vec![change("replace", "aws_db_instance.main")];
    db.changes[0].risk = vec![RiskClass::StatefulDestroy, RiskClass::Replace];
    let mut app = row("app", Some(run(RunStatus::Planned)));
    app.workspace.is_provisional = true;
    let mut staging = row("db", Some(empty_plan()));
    staging.workspace.environment = "staging".to_owned();
    let mut report = Report { code: Some("ab12".to_owned()), ..open(vec![staging, app, db]) };
    let reply = "Unknown command `aprove`. Comment `plumb help` to list the commands.";
    report.replies = vec![("ada".to_owned(), reply.to_owned())];

    assert_eq!(render(&report), TYPICAL.replace("RUN", &url));
}

#[test]
fn the_headline_has_a_failure_before_the_totals_and_any_business_unit_but_the_default() {
    let failed = Run { plan_summary: None, ..ended(RunStatus::Failed, EndReason::Error, "") };
    let rows = vec![row("a", Some(run(RunStatus::Planned))), row("b", Some(failed))];
    let report = Report { unit_slug: "pay".to_owned(), ..open(rows) };
    assert_contains(
        &report,
        &["### Plumbline `pay`: 1 failed, 1 planned (1 to add)\n", ") | ❌ **failed** |"],
    );
}

#[test]
fn hostile_text_in_every_field_stays_text() {
    let benign = render(&filled_with("x.y"));
    for text in [
        "@evil #123 !123 ~123 GH-123 :evil: $evil$",
        "[evil](https://evil.test) ![evil](x) www.evil.test evil@evil.test",
        "**evil** _evil_ <b>evil</b> &evil; </code>@evil",
        "` @evil `` @evil ` ` `@evil\\",
        "|evil\\|evil\\\\|",
        "```\n```\n</details>@evil",
        "/evil\n/evil\r/evil\u{2028}/evil",
        "\u{202e}evil\u{2066}\0\u{1b}\u{200b}",
        "<!-- plumbline:default -->",
    ] {
        let comment = render(&filled_with(text));
        let outside = outside_code(&comment);
        assert!(!outside.contains("evil") && !outside.contains("123"), "{outside}");
        assert_eq!(outside.matches("</details>").count(), 1, "{comment}");
        assert_eq!(comment.rfind(&marker("default")), Some(0));
        assert_eq!(comment.matches("```").count(), 4, "{comment}");
        assert_eq!(comment.lines().count(), benign.lines().count(), "{comment}");
        assert!(
            comment.chars().all(|c| matches!(c, '\n' | ' '..='~' | '…' | '¦' | '❌' | '\u{fffd}')),
            "{comment}"
        );
        assert!(comment.lines().all(|line| !line.trim_start().starts_with('/')), "{comment}");
        let mut table = comment.lines().filter(|line| line.starts_with('|'));
        assert!(table.all(|line| line.matches('|').count() == 8), "{comment}");
    }
}

#[test]
fn each_detail_level_shows_only_what_its_readers_may_see() {
    let mut report = filled_with("private.text");
    (report.replies, report.code, report.pull.notice, report.pull.is_fork) = (Vec::new(), None, None, false);
    report.pull.head_sha = HEAD.to_owned();
    for row in &mut report.rows {
        (row.workspace.name, row.workspace.environment) = ("a".to_owned(), "b".to_owned());
        row.missing_approvals[0].explanation = Some("too few users can approve".to_owned());
    }
    report.rows.push(row("c", Some(ended(RunStatus::Failed, EndReason::Error, "from a log"))));
    report.rows.push(row(
        "d",
        Some(ended(RunStatus::Failed, EndReason::Error, "the pull request conflicts with main")),
    ));
    assert_contains(
        &report,
        &["from a log", "\n-     private.text = \"private.text\"\n+     private.text = [\"private.text\"]\n"],
    );

    report.detail = Detail::Addresses;
    assert_contains(
        &report,
        &["! update  private.text", "stopped: `private.text`", "the pull request conflicts with main"],
    );
    assert!(!render(&report).contains("from a log") && !render(&report).contains(" = "));

    report.detail = Detail::Counts;
    assert_contains(&report, &["differs from the approved plan in 1 item", "a gate failed"]);
    assert!(!render(&report).contains("private") && !render(&report).contains("conflict"));
}

#[test]
fn a_large_report_loses_details_and_then_rows_but_never_its_totals_or_next_step() {
    let distinct = |at: usize| ReportRow {
        changes: vec![change("create", &format!("{at:x<200}")); 5],
        ..row("a", Some(run(RunStatus::Planned)))
    };
    for (count, omission) in [(100, "Some changes did not fit"), (5_000, "more workspaces did not fit")] {
        let comment = render(&open((0..count).map(distinct).collect()));
        assert!(comment.len() <= 60_000, "{}", comment.len());
        assert!(comment.contains(omission) && comment.contains(&format!(": {count} to add\n")));
        assert_eq!(comment.contains("<details>"), count == 100);
        assert!(comment.ends_with("**Next:** Merge when ready.\n"));
    }
    let mut report = filled_with(&"𝕏".repeat(1_000));
    report.rows = report.rows.iter().cycle().take(100).cloned().collect();
    assert!(render(&report).len() <= 60_000);
}

#[test]
fn a_merged_pull_request_reports_its_apply_runs() {
    let merged =
        |name: &str, apply: Option<Run>| ReportRow { apply, ..row(name, Some(run(RunStatus::Planned))) };
    let mut report = landed(vec![
        merged("a", Some(compared(RunStatus::Applied, &[], None))),
        merged("b", Some(compared(RunStatus::AwaitingApproval, &["state", "aws_vpc.main"], None))),
        merged("c", Some(compared(RunStatus::AwaitingApproval, &[], Some("the approval expired")))),
        merged("d", None),
    ]);
    report.code = Some("ab12".to_owned());
    let expected = [
        "2 awaiting approval, 1 applied, 1 unchanged",
        "`b` differs from the approved plan in its state, `aws_vpc.main`",
        "`c` did not keep its approval: the approval expired",
        "Nothing to apply: `d`.",
        "\nplumb approve ab12\n```\n\nOtherwise, comment `plumb reject ab12`.\n",
    ];
    assert_contains(&report, &expected);
    report.detail = Detail::Counts;
    assert_contains(&report, &["in its state, 1 more item"]);
    report.is_landed = false;
    assert_contains(&report, &[") | waiting |"]);
}

#[test]
fn the_next_step_matches_the_pull_request() {
    let mut fork = open(vec![row("a", None)]);
    fork.pull.is_fork = true;
    fork.pull.notice = Some(format!("Comment plumb plan {HEAD}."));
    let (notice, command) = (format!("Comment plumb plan `{HEAD}`."), format!("\nplumb plan {HEAD}\n"));
    assert_contains(&fork, &["| Workspace | Status |\n", "| not planned |", &notice, &command]);

    let mut report = open(vec![row("a", Some(run(RunStatus::Planned))), row("b", None)]);
    report.code = Some("ab12".to_owned());
    report.rows[0].workspace.apply_mode = ApplyMode::BeforeMerge;
    report.rows[0].workspace.is_outdated = true;
    report.rows[1].workspace.is_removed = true;
    assert_contains(&report, &["To start planning, comment:\n\n```text\nplumb plan\n", "| removed |"]);
    report.rows[0].is_replanned = true;
    assert_contains(&report, &["**Next:** Wait for the new plans, which start automatically.\n"]);
    (report.rows[0].is_replanned, report.rows[0].workspace.is_outdated) = (false, false);
    assert_contains(&report, &["To apply before merging, comment:\n\n```text\nplumb apply ab12\n"]);

    report.pull.status = PullRequestStatus::Closed;
    assert_contains(&report, &["Closed without merging", "**Next:** Reopen"]);
    assert!(!render(&report).contains("ab12"));
}

#[test]
fn the_help_text_is_shown_whole_and_unchanged() {
    let report = Report { replies: vec![("ada".to_owned(), HELP.to_owned())], ..open(Vec::new()) };
    assert_contains(&report, &["no workspace is affected", HELP]);
}

#[test]
fn the_diff_of_an_output_has_its_name() {
    let mut net = row("net", Some(run(RunStatus::Planned)));
    net.changes = vec![change("create", "output.subnet")];
    net.changes[0].attributes = vec![AttributeChange { after: Some(json!("s-1")), ..Default::default() }];
    assert_contains(&Report { detail: Detail::Diffs, ..open(vec![net]) }, &["+     subnet = \"s-1\"\n"]);
}

#[test]
fn a_suggested_command_repeats_no_shell_syntax_from_a_path() {
    let directory = "prod/a'; touch b #`c`".to_owned();
    let found = Uncovered { directory, kind: UncoveredKind::Terraform, is_new: true };
    let unplanned = vec![directories::uncovered(&found)];
    let report = Report { unplanned, ..open(Vec::new()) };
    assert_contains(&report, &["`plumb repo rule set DIRECTORY --ignore`"]);
    assert!(render(&report).split('`').all(|span| !span.starts_with("plumb") || !span.contains("touch")));
}

#[test]
fn a_rule_that_nobody_can_meet_asks_for_an_admin_first() {
    let mut db = ReportRow {
        code: Some("ab12".to_owned()),
        has_namesake: true,
        ..row("db", Some(run(RunStatus::Planned)))
    };
    db.missing_approvals = vec![UnmetRule {
        name: "DBAs".to_owned(),
        counted: 0,
        needed: 2,
        can_be_met: false,
        explanation: None,
    }];
    let report = Report { code: Some("ab12".to_owned()), ..open(vec![db]) };
    assert_contains(
        &report,
        &["**Next:** Too few users can approve `db` in `", "Once an admin has added approvers"],
    );
}

#[test]
fn a_guessed_environment_is_shown_even_where_other_notices_are_only_counted() {
    let mut report = open(vec![row("db", Some(run(RunStatus::Planned)))]);
    report.detail = Detail::Counts;
    report.rows[0].notices.notices = vec![
        Notice::warning(TERRAFORM_WARNING, "Deprecated"),
        Notice::warning(GUESSED_ENVIRONMENT, "A guess"),
    ];
    assert_contains(&report, &["**Warning:** A guess", "has 1 notice in its run"]);
}

#[test]
fn effects_precede_the_table_and_show_only_what_its_readers_may_see() {
    let plan = run(RunStatus::Planned);
    let deviation = Some((plan.id, Deviation::OtherBranch));
    let mut effects = effects_with("a.b");
    effects.commands[0].text = Some("seed --all".to_owned());
    let mut db = ReportRow { effects: Some(effects), ..row("db", Some(plan)) };
    db.history.as_mut().unwrap().deviation = deviation;
    let mut report = Report { detail: Detail::Diffs, ..open(vec![db]) };
    assert_contains(
        &report,
        &[
            "- `db` **Caution:** `a.b` `a.b` (`a.b`)\n- `db` **Command:** `a.b` runs `seed --all`\n- `db` **may undo** an [",
            "), which applied another branch\n\n| Workspace |",
        ],
    );

    report.detail = Detail::Addresses;
    assert_contains(&report, &["**Command:** `a.b`\n"]);

    report.detail = Detail::Counts;
    assert_contains(&report, &["- `db` has **1 caution, 1 command**: review its run\n", "**may undo**"]);
    assert!(["a.b", "seed", "another branch"].iter().all(|text| !render(&report).contains(text)));
}

#[test]
fn a_comment_is_cut_when_its_effects_do_not_fit_whatever_its_text_says() {
    let distinct = |at: usize| {
        let mut effects = effects_with(&format!("{at:x<200}"));
        effects.commands = vec![effects.commands[0].clone(); 7];
        ReportRow { effects: Some(effects), ..row("a", Some(run(RunStatus::Planned))) }
    };
    let replies = vec![("ada".to_owned(), "It did not fit. Sorry.".to_owned())];

    let one = comment::render(&Report { replies, ..open(vec![distinct(0)]) });
    let many = comment::render(&open((0..30).map(distinct).collect()));

    assert!(!one.is_cut && one.text.contains("has **2 more commands**"), "{}", one.text);
    assert!(many.is_cut && many.text.contains("Further cautions and commands did not fit"), "{}", many.text);
}

#[test]
fn conflicts_and_doubts_are_recognized_by_their_codes() {
    let mut conflicting = row("a", Some(ended(RunStatus::Failed, EndReason::Error, "any wording")));
    conflicting.notices.notices = vec![Notice::error(MERGE_CONFLICT, "any wording")];
    let report = open(vec![conflicting]);
    assert_contains(&report, &["**Error:** any wording"]);
    assert!(!render(&report).contains("stopped"));

    let apply =
        Some(compared(RunStatus::AwaitingApproval, &[], Some("the plan is in doubt, says a secret rule")));
    let mut report = Report { detail: Detail::Counts, ..landed(vec![ReportRow { apply, ..row("a", None) }]) };
    assert_contains(&report, &["did not keep its approval: the approvals have expired, or"]);
    report.rows[0].notices.notices = vec![Notice::warning(VARIABLES_CHANGED, "size")];
    assert_contains(&report, &["did not keep its approval: the plan is in doubt\n"]);
}
