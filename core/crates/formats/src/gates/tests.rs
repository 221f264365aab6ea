//! Tests of the pure half.

use super::{
    FINDINGS_MAX, Finding, GateKind, GateMode, GateModes, GateResult, Severity, Verdict, Waived, conclude,
    missing, refused, refused_now, waive,
};
use crate::ids::GateWaiverId;
use crate::protocol::Waiver;

fn finding(rule: &str, severity: Severity) -> Finding {
    Finding {
        rule: rule.into(),
        severity,
        message: "it must not be".into(),
        resource: Some("aws_s3_bucket.logs".into()),
        place: None,
        guideline: None,
        waived: None,
    }
}

fn modes(mode: GateMode) -> GateModes {
    GateModes { scan: mode, policy: mode, budget: mode }
}

fn results(mode: GateMode, looked: impl Fn() -> Result<Vec<Finding>, String>) -> Vec<GateResult> {
    GateKind::ALL.into_iter().map(|gate| conclude(gate, mode, looked()).result).collect()
}

#[test]
fn only_what_was_checked_and_found_clean_passes_an_enforced_gate() {
    type Looked = fn() -> Result<Vec<Finding>, String>;
    let cases: [(Looked, Verdict, bool); 5] = [
        (|| Ok(vec![]), Verdict::Passed, true),
        (|| Ok(vec![finding("a", Severity::Info)]), Verdict::Passed, true),
        (|| Ok(vec![finding("a", Severity::Warn)]), Verdict::Warned, true),
        (|| Ok(vec![finding("a", Severity::Warn), finding("b", Severity::Block)]), Verdict::Violated, false),
        (|| Err("it crashed".into()), Verdict::Broken, false),
    ];
    for (looked, verdict, passes) in cases {
        let enforced = results(GateMode::Enforce, looked);
        assert!(enforced.iter().all(|result| result.verdict == verdict && result.is_closed() != passes));
        assert_eq!(refused(modes(GateMode::Enforce), &enforced, false).is_none(), passes, "{verdict}");
        let warned = results(GateMode::Warn, looked);
        assert!(warned.iter().all(|result| result.verdict == verdict && !result.is_closed()));
        assert_eq!(refused(modes(GateMode::Warn), &warned, false), None);
        let off = results(GateMode::Off, looked);
        assert!(off.iter().all(|result| result.verdict == Verdict::Off && !result.is_closed()));
        assert_eq!(refused(modes(GateMode::Off), &off, false), None);
    }
}

#[test]
fn a_gate_that_says_nothing_or_twice_or_of_another_mode_has_not_answered() {
    let enforced = modes(GateMode::Enforce);
    let all = results(GateMode::Enforce, || Ok(vec![]));
    assert_eq!(missing(enforced, &all), None);
    assert_eq!(missing(enforced, &all[1..]), Some(GateKind::Scan));
    assert_eq!(refused(enforced, &all[..2], false).map(|refused| refused.gate), Some(GateKind::Budget));
    let twice = [all.clone(), all[1..2].to_vec()].concat();
    assert_eq!(missing(enforced, &twice), Some(GateKind::Policy));
    assert_eq!(missing(enforced, &results(GateMode::Warn, || Ok(vec![]))), Some(GateKind::Scan));
    assert_eq!(missing(GateModes::OFF, &[]), None);
}

#[test]
fn an_emergency_opens_policies_and_budget_and_never_the_scan() {
    let violated = results(GateMode::Enforce, || Ok(vec![finding("a", Severity::Block)]));
    let refused = refused(modes(GateMode::Enforce), &violated, true).unwrap();
    assert_eq!(refused.gate, GateKind::Scan);
    let others = GateModes { scan: GateMode::Off, ..modes(GateMode::Enforce) };
    assert_eq!(super::refused(others, &violated, true), None);
    assert_eq!(super::refused(others, &violated, false).unwrap().gate, GateKind::Policy);
}

#[test]
fn a_gate_that_was_off_when_the_plan_was_made_keeps_it_out_once_it_is_enforced() {
    let off = results(GateMode::Off, || Ok(vec![]));
    let refused = refused_now(modes(GateMode::Enforce), &off, false).unwrap();
    assert!(refused.to_string().contains("it was not evaluated"), "{refused}");
    // What was found while it only warned is known, and counts.
    let warned = results(GateMode::Warn, || Ok(vec![finding("a", Severity::Block)]));
    assert!(refused_now(modes(GateMode::Enforce), &warned, false).is_some());
    assert_eq!(refused_now(modes(GateMode::Warn), &warned, false), None);
}

#[test]
fn the_heaviest_findings_are_kept_and_all_are_counted() {
    let mut many = vec![finding("note", Severity::Info); FINDINGS_MAX + 5];
    many.push(finding(&"long ".repeat(1_000), Severity::Block));
    let report = conclude(GateKind::Policy, GateMode::Enforce, Ok(many));
    assert_eq!((report.findings.len(), report.findings_left_out), (FINDINGS_MAX, 6));
    assert_eq!(report.findings[0].severity, Severity::Block);
    assert!(report.findings[0].rule.chars().count() < 600);
    assert_eq!((report.result.counts.block, report.result.counts.info), (1, 2_005));
}

#[test]
fn a_long_message_is_kept_as_far_as_the_number_of_findings_leaves_room() {
    let long = Finding { message: "é".repeat(5_000), ..finding("a", Severity::Block) };
    for (count, kept) in [(1, 4_000), (1_000, 1_000), (FINDINGS_MAX + 1, 500)] {
        let report = conclude(GateKind::Policy, GateMode::Enforce, Ok(vec![long.clone(); count]));
        assert_eq!(report.findings[0].message, "é".repeat(kept) + "…", "{count}");
    }
}

#[test]
fn waived_findings_are_shown_and_do_not_count() {
    let waiver = |gate, rule: &str, resource: Option<&str>| Waiver {
        id: GateWaiverId(uuid::Uuid::from_u128(7)),
        gate,
        rule: rule.into(),
        resource: resource.map(str::to_owned),
        reason: "until the migration".into(),
    };
    let is_waived = |waiver: Waiver| {
        let waived = waive(GateKind::Scan, vec![finding("CKV_AWS_20", Severity::Block)], &[waiver]);
        let report = conclude(GateKind::Scan, GateMode::Enforce, Ok(waived));
        assert_eq!(report.findings.len(), 1);
        assert_eq!(report.result.counts.waived == 1, report.result.verdict == Verdict::Passed);
        report.result.counts.waived == 1
    };
    for (rule, resource, fits) in [
        ("CKV_AWS_20", None, true),
        ("CKV_AWS_*", None, true),
        ("*_20", Some("aws_s3_bucket.*"), true),
        ("C*AWS*0", Some("*.logs"), true),
        ("CKV_AWS_2", None, false),
        ("KV_AWS_20", None, false),
        ("CKV_AWS_20", Some("aws_s3_bucket.log"), false),
        ("CKV_AWS_20*20", None, false),
        ("", None, false),
    ] {
        assert_eq!(is_waived(waiver(GateKind::Scan, rule, resource)), fits, "{rule} {resource:?}");
    }
    assert!(!is_waived(waiver(GateKind::Policy, "*", Some("*"))), "a waiver of another gate");
    // The code's own word is not replaced.
    let own = Waived { reason: "a test bucket".into(), waiver_id: None };
    let skipped = Finding { waived: Some(own.clone()), ..finding("CKV_AWS_20", Severity::Block) };
    let waived = waive(GateKind::Scan, vec![skipped], &[waiver(GateKind::Scan, "*", Some("*"))]);
    assert_eq!(waived[0].waived, Some(own));
}

#[test]
fn a_failed_gate_names_waivers_only_where_they_help_and_always_its_mode() {
    let violated = results(GateMode::Enforce, || Ok(vec![finding("a", Severity::Block)]));
    let broken = results(GateMode::Enforce, || Err("it crashed".into()));
    let only_policy = GateModes { policy: GateMode::Enforce, ..GateModes::OFF };
    let only_budget = GateModes { budget: GateMode::Enforce, ..GateModes::OFF };
    for (modes, results, start, has_waiver, gate) in [
        (modes(GateMode::Enforce), &violated, "the scan gate failed: 1 blocking finding. ", true, "scan"),
        (only_policy, &violated, "the policy gate failed: 1 blocking finding. ", true, "policy"),
        (only_budget, &violated, "the budget gate failed: 1 blocking finding. ", false, "budget"),
        (
            only_policy,
            &broken,
            "the policy gate failed: the check did not complete: it crashed. ",
            false,
            "policy",
        ),
    ] {
        let message = refused(modes, results, false).unwrap().to_string();
        assert!(message.starts_with(start), "{message}");
        assert_eq!(message.contains("plumb exception waive"), has_waiver, "{message}");
        assert_eq!(message.contains("plumb exception baseline accept"), gate == "scan", "{message}");
        assert!(message.contains(&format!("plumb gate set {gate} warn")), "{message}");
    }
}

#[test]
fn only_a_passed_scan_with_a_reason_is_corrected() {
    for (gate, reason, verdict) in [
        (GateKind::Scan, Some("any text"), Verdict::Broken),
        (GateKind::Scan, None, Verdict::Passed),
        (GateKind::Budget, Some("any text"), Verdict::Passed),
    ] {
        let passed = conclude(gate, GateMode::Warn, Ok(Vec::new())).result;
        let result = GateResult { reason: reason.map(str::to_owned), ..passed };
        assert_eq!(result.corrected().verdict, verdict, "{gate} {reason:?}");
    }
}
