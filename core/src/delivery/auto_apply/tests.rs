//! Generated plans, circumstances and rules, judged by an oracle that knows only what it generated.

use serde_json::{Value, json};

use super::rules::{choose, evaluate};
use super::{AutoApplyOutcome, Estimate, Facts, NewAutoApplyRule, Readiness, Revision, Tooling};
use crate::formats::gates::{FindingCounts, GateKind, GateMode, GateResult, Verdict};
use crate::formats::plans::{Known, RiskClass, read_plan};
use crate::formats::protocol::RunCommand;
use crate::formats::releases::SideEffects;
use crate::formats::runs::RunOptions;
use crate::platform::selectors::{Selector, Subject};

const CASES: u64 = 5_000;
const RANKS: [&str; 8] =
    ["no_op", "tag_only", "additive", "in_place", "replace", "destroy", "iam_widening", "stateful_destroy"];
const NEVER: usize = RANKS.len();

/// Actions, resource type, changed attribute, marker, and the oracle's rank and number of changes.
type Change = (&'static [&'static str], &'static str, &'static str, &'static str, usize, u32);

const CHANGES: [Change; 14] = [
    (&["no-op"], "terraform_data", "", "", 0, 0),
    (&["update"], "terraform_data", "tags", "", 1, 1),
    (&["create"], "terraform_data", "input", "", 2, 1),
    (&["no-op"], "terraform_data", "", "import", 2, 1),
    (&["no-op"], "terraform_data", "", "move", 2, 1),
    (&["update"], "terraform_data", "tags", "import", 2, 2),
    (&["update"], "terraform_data", "tags", "move", 2, 2),
    (&["update"], "terraform_data", "input", "", 3, 1),
    (&["forget"], "terraform_data", "input", "", 3, 1),
    (&["create", "delete"], "terraform_data", "input", "", 4, 1),
    (&["delete"], "terraform_data", "input", "", 5, 1),
    (&["create"], "aws_iam_role_policy_attachment", "role", "", 6, 1),
    (&["delete", "create"], "aws_db_instance", "engine", "", 7, 1),
    (&["transmute"], "terraform_data", "input", "", NEVER, 1),
];

/// Each needs a user, whatever the rule.
const FAULTS: [fn(&mut Facts); 34] = [
    |facts| facts.command = RunCommand::Destroy,
    |facts| facts.command = RunCommand::Plan,
    |facts| facts.revision = Revision::Outdated,
    |facts| facts.revision = Revision::Unknown,
    |facts| facts.revision = Revision::OtherBranch,
    |facts| facts.revision = Revision::PullRequest,
    |facts| facts.revision = Revision::Promotion,
    |facts| facts.revision = Revision::Repeated,
    |facts| facts.revision = Revision::Uploaded,
    |facts| facts.options.targets.push("a.b".into()),
    |facts| facts.options.replace.push("a.b".into()),
    |facts| facts.options.refresh_only = true,
    |facts| facts.options.refresh = Some(false),
    |facts| facts.has_one_off_variables = true,
    |facts| facts.allows_destroy = true,
    |facts| facts.is_break_glass = true,
    |facts| facts.has_starter_lost_access = true,
    |facts| facts.summary = None,
    |facts| facts.risk = None,
    |facts| facts.summary.iter_mut().for_each(|summary| summary.errored = true),
    |facts| facts.summary.iter_mut().for_each(|summary| summary.complete = false),
    |facts| facts.summary.iter_mut().for_each(|summary| summary.deferred = 1),
    |facts| facts.summary.iter_mut().for_each(|summary| summary.invoke = 1),
    |facts| facts.summary.iter_mut().for_each(|summary| summary.drift = 1),
    |facts| facts.tooling = Tooling::Helm(None),
    |facts| facts.gates.push(gate(Verdict::Violated)),
    |facts| facts.gates.push(gate(Verdict::Broken)),
    |facts| facts.doubts.push("mock_outputs".into()),
    |facts| facts.caveats.push("a_code_of_a_later_release".into()),
    |facts| facts.approval_rules.push("two".into()),
    |facts| facts.readiness = Readiness::Prevented("the workspace is locked".into()),
    |facts| facts.readiness = Readiness::Unknown,
    |facts| facts.subject.is_environment_guessed = true,
    |facts| facts.subject.environment = "prod".into(),
];

/// The `SplitMix64` generator.
struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) >> 32).unwrap() % bound
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}

fn gate(verdict: Verdict) -> GateResult {
    let counts = FindingCounts { waived: 1, ..FindingCounts::default() };
    GateResult { gate: GateKind::Scan, mode: GateMode::Warn, verdict, counts, reason: None }
}

fn resource(at: usize, (actions, kind, attribute, marker, ..): Change) -> Value {
    let side = |value: &str, absent_in: &str| match attribute {
        _ if actions == [absent_in] => Value::Null,
        "" => json!({}),
        _ => json!({ attribute: { "a": value } }),
    };
    let mut resource = json!({
        "address": format!("{kind}.r{at}"), "mode": "managed", "type": kind, "name": format!("r{at}"),
        "change": { "actions": actions, "before": side("old", "create"), "after": side("new", "delete") },
    });
    match marker {
        "import" => resource["change"]["importing"] = json!({ "id": "1" }),
        "move" => resource["previous_address"] = json!(format!("{kind}.old{at}")),
        _ => {}
    }
    resource
}

/// A run about which nothing but its plan could need a user.
fn facts(changes: &[Change]) -> Facts {
    let resources = Vec::from_iter(changes.iter().enumerate().map(|(at, change)| resource(at, *change)));
    let plan = json!({ "format_version": "1.2", "resource_changes": resources }).to_string();
    let index = read_plan(plan.as_bytes(), Known::NOTHING).unwrap().book.index;
    Facts {
        subject: Subject { name: "web".into(), environment: "dev".into(), ..Subject::default() },
        command: RunCommand::Apply,
        revision: Revision::Head,
        options: RunOptions { parallelism: Some(2), ..RunOptions::default() },
        has_one_off_variables: false,
        allows_destroy: false,
        is_break_glass: false,
        has_starter_lost_access: false,
        summary: Some(index.summary),
        risk: Some(index.risk.highest),
        tooling: Tooling::Terraform,
        estimate: None,
        gates: [Verdict::Off, Verdict::Passed, Verdict::Warned].map(gate).into(),
        doubts: Vec::new(),
        caveats: vec!["unmanaged_additions".into()],
        approval_rules: Vec::new(),
        readiness: Readiness::Ready,
    }
}

fn rule(max_risk: &str) -> NewAutoApplyRule {
    NewAutoApplyRule {
        name: max_risk.into(),
        selector: Selector { environments: vec!["dev".into()], ..Selector::default() },
        max_risk: RiskClass::parse(max_risk).unwrap(),
        max_changes: None,
        max_cost_increase: None,
        currency: "USD".into(),
    }
}

/// A rule, a run, and whether the run is within the rule's limits.
fn case(random: &mut Random) -> (NewAutoApplyRule, Facts, bool) {
    let length = random.below(4);
    let changes = Vec::from_iter((0..length).map(|_| random.pick(&CHANGES)));
    let mut facts = facts(&changes);
    let mut rank = changes.iter().map(|change| change.4).max().unwrap_or(0);
    let mut count: u32 = changes.iter().map(|change| change.5).sum();
    if random.below(4) == 0 {
        let (hooks, access_changes) = (random.pick(&[0, 2]), random.pick(&[0, 1]));
        facts.tooling = Tooling::Helm(Some(SideEffects { hooks, access_changes }));
        count += hooks;
        rank = rank.max(if access_changes > 0 { 6 } else { 0 }).max(if hooks > 0 { 3 } else { 0 });
    }

    // The amount, and the lowest limit that allows it.
    let (delta, needed) =
        random.pick(&[("-5.00", 0), ("0.00", 0), ("0.01", 1), ("10.00", 10), ("10.001", 11)]);
    let currency = random.pick(&["USD", "USD", "USD", "EUR"]);
    let unpriced_changes = random.pick(&[Some(0), Some(0), Some(0), Some(1), None]);
    let is_estimated = random.below(5) > 0;
    facts.estimate = is_estimated.then(|| Estimate {
        delta: delta.parse().unwrap(),
        currency: currency.into(),
        unpriced_changes,
    });
    let is_priced = is_estimated && currency == "USD" && unpriced_changes == Some(0);

    let faults = random.pick(&[0, 0, 1, 2]);
    for _ in 0..faults {
        random.pick(&FAULTS)(&mut facts);
    }

    let max_rank = random.below(RANKS.len());
    let max_changes = random.pick(&[None, None, Some(0), Some(1), Some(2), Some(3)]);
    let max_cost_increase = random.pick(&[None, None, Some(0), Some(10)]);
    let is_within = faults == 0
        && rank <= max_rank
        && max_changes.is_none_or(|max: i32| count <= max.unsigned_abs())
        && max_cost_increase.is_none_or(|max| is_priced && needed <= max);
    (NewAutoApplyRule { max_changes, max_cost_increase, ..rule(RANKS[max_rank]) }, facts, is_within)
}

#[test]
fn a_rule_approves_exactly_the_runs_within_its_limits() {
    let mut approved = 0;
    for seed in 0..CASES {
        let (rule, facts, is_within) = case(&mut Random(seed));
        let decision = choose(std::slice::from_ref(&rule), &facts).unwrap();
        assert_eq!(decision.is_ok(), is_within, "seed {seed}: {decision:?}\n{rule:?}\n{facts:?}");
        assert!(decision.err().is_none_or(|refusal| !refusal.reasons.is_empty()), "seed {seed}");
        approved += u64::from(is_within);
    }
    assert!((CASES / 25..CASES / 2).contains(&approved), "{approved} approvals");
}

#[test]
fn each_fault_alone_needs_a_user_under_the_widest_rule() {
    let (widest, healthy) = (rule("stateful_destroy"), facts(&CHANGES[..3]));
    assert_eq!(evaluate(&widest, &healthy).outcome(), AutoApplyOutcome::Applied);
    for (at, fault) in FAULTS.iter().enumerate() {
        let mut facts = healthy.clone();
        fault(&mut facts);
        assert_eq!(evaluate(&widest, &facts).into_reasons().len(), 1, "fault {at}: {facts:?}");
    }
}

#[test]
fn a_missing_fact_is_reported_only_if_no_known_fact_decides() {
    let facts = Facts { readiness: Readiness::Unknown, ..facts(&CHANGES[..3]) };
    assert_eq!(evaluate(&rule("additive"), &facts).outcome(), AutoApplyOutcome::Unknown);
    let refused = evaluate(&rule("tag_only"), &facts);
    assert_eq!(refused.outcome(), AutoApplyOutcome::UserDecides);
    assert_eq!(refused.into_reasons(), ["the plan's risk is additive, above the limit of tag_only"]);
}

#[test]
fn one_rule_must_cover_the_whole_plan() {
    let facts = facts(&CHANGES[..3]);
    let few = NewAutoApplyRule { max_changes: Some(1), ..rule("destroy") };
    let neither = NewAutoApplyRule { max_changes: Some(1), ..rule("no_op") };
    let refusal = choose(&[neither, rule("tag_only"), few.clone()], &facts).unwrap().unwrap_err();
    assert_eq!(refusal.rule, "tag_only");
    assert_eq!(choose(&[few, rule("additive"), rule("replace")], &facts), Some(Ok("additive".into())));
}
