//! Whether a rule approves a run.

use super::{
    AutoApplyOutcome, AutomaticRefusal, Estimate, Facts, NewAutoApplyRule, Readiness, Revision, Tooling,
};
use crate::formats::costs::Decimal;
use crate::formats::fields::InvalidField;
use crate::formats::gates::Verdict;
use crate::formats::plans::{PlanSummary, RiskClass};
use crate::formats::protocol::RunCommand;
use crate::formats::releases::SideEffects;
use crate::formats::text::is_line;
use crate::platform::selectors::{Selector, Subject};

const NAME_CHARS_MAX: usize = 100;

/// Caveats that are not about what the apply does, or that repeat a fact which is evaluated directly. Any other caveat
/// needs a user, including one that a later release adds.
const HARMLESS_CAVEATS: [&str; 7] = [
    "approval_withheld",
    "assumed_version",
    "gate_incomplete",
    "partial_plan",
    "too_many_secrets",
    "uncounted_changes",
    "unmanaged_additions",
];

/// Why a plan is not approved automatically. Only an empty value approves.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Objections {
    known: Vec<String>,
    missing: Vec<String>,
}

impl Objections {
    /// The decision.
    pub fn outcome(&self) -> AutoApplyOutcome {
        match (self.known.is_empty(), self.missing.is_empty()) {
            (true, true) => AutoApplyOutcome::Applied,
            (true, false) => AutoApplyOutcome::Unknown,
            (false, _) => AutoApplyOutcome::UserDecides,
        }
    }

    /// The known reasons or, without any, the missing facts.
    pub fn into_reasons(self) -> Vec<String> {
        if self.known.is_empty() { self.missing } else { self.known }
    }

    fn add(&mut self, reason: impl Into<String>) {
        self.known.push(reason.into());
    }

    fn add_if(&mut self, holds: bool, reason: &str) {
        if holds {
            self.add(reason);
        }
    }

    fn lack(&mut self, fact: &str) {
        self.missing.push(format!("it is not known {fact}"));
    }
}

/// Refuses invalid settings.
pub fn check(rule: &NewAutoApplyRule) -> Result<(), InvalidField> {
    if !is_line(&rule.name, NAME_CHARS_MAX) || rule.name.trim() != rule.name {
        let reason = "must be one line of 1 to 100 characters, without surrounding spaces";
        return Err(InvalidField::new("name", reason));
    }
    for (field, limit) in [("max_changes", rule.max_changes), ("max_cost_increase", rule.max_cost_increase)] {
        if limit.is_some_and(i32::is_negative) {
            return Err(InvalidField::new(field, "must not be negative"));
        }
    }
    if rule.currency.len() != 3 || !rule.currency.bytes().all(|byte| byte.is_ascii_uppercase()) {
        return Err(InvalidField::new("currency", "must be a three-letter code such as USD"));
    }
    rule.selector.check()
}

/// Whether a selector is meant for a workspace. A guessed environment counts here, so that the run can say that the
/// guess needs a user.
pub fn concerns(selector: &Selector, subject: &Subject) -> bool {
    selector.matches(&Subject { is_environment_guessed: false, ..subject.clone() })
}

/// The name of the first rule that approves the run, or else the refusal of the rule with the fewest objections. `None`
/// without rules.
pub fn choose(rules: &[NewAutoApplyRule], facts: &Facts) -> Option<Result<String, AutomaticRefusal>> {
    let evaluated = rules.iter().map(|rule| (rule.name.clone(), evaluate(rule, facts)));
    let (rule, found) = evaluated.min_by_key(|(_, found)| found.known.len() + found.missing.len())?;
    Some(match found.outcome() {
        AutoApplyOutcome::Applied => Ok(rule),
        AutoApplyOutcome::UserDecides | AutoApplyOutcome::Unknown => {
            Err(AutomaticRefusal { rule, reasons: found.into_reasons() })
        }
    })
}

/// Everything that keeps a rule from approving a run.
pub fn evaluate(rule: &NewAutoApplyRule, facts: &Facts) -> Objections {
    let mut found = blockers(facts);
    found.add_if(!concerns(&rule.selector, &facts.subject), "the rule does not cover the workspace");
    check_request(&mut found, facts);
    if let (Some(summary), Some(risk)) = (&facts.summary, facts.risk) {
        check_plan(&mut found, rule, summary, risk, facts.tooling);
    }
    if let Some(max) = rule.max_cost_increase {
        check_cost(&mut found, max, &rule.currency, facts.estimate.as_ref());
    }
    found
}

/// The objections to any automatic approval, whatever the kind of rule and its limits.
pub fn blockers(facts: &Facts) -> Objections {
    let mut found = Objections::default();
    for name in &facts.approval_rules {
        found.add(format!("approval rule \"{name}\" applies"));
    }
    // A gate in warn mode lets a user approve what it would block. It does not let a rule do so.
    for result in &facts.gates {
        match result.verdict {
            Verdict::Violated => found.add(format!("the {} gate has {}", result.gate, result.describe())),
            Verdict::Broken => found.add(format!("the {} gate did not complete its check", result.gate)),
            Verdict::Off | Verdict::Passed | Verdict::Warned => {}
        }
    }
    for code in &facts.doubts {
        found.add(format!("the plan is in doubt ({})", code.replace('_', " ")));
    }
    for code in facts.caveats.iter().filter(|code| !HARMLESS_CAVEATS.contains(&code.as_str())) {
        found.add(format!("the plan has a notice to review ({})", code.replace('_', " ")));
    }
    match facts.summary.as_ref().filter(|summary| facts.risk.is_some() && !summary.errored) {
        None => found.add("the plan is not classified"),
        Some(summary) => {
            // Terraform calls every targeted plan incomplete.
            let is_partial = summary.deferred > 0 || (!summary.complete && facts.options.targets.is_empty());
            found.add_if(is_partial, "the plan is incomplete");
            found.add_if(summary.unknown > 0, "the plan has changes that are not classified");
            found.add_if(summary.invoke > 0, "the plan invokes provider actions");
        }
    }
    found.add_if(facts.subject.is_environment_guessed, "the workspace's environment is a guess");
    found.add_if(facts.revision == Revision::Uploaded, "the run uses uploaded code");
    found.add_if(facts.has_one_off_variables, "the run has one-off variables");
    found.add_if(facts.is_break_glass, "the run uses break-glass");
    found.add_if(
        facts.has_starter_lost_access,
        "the user or API key that started the run can no longer apply here",
    );
    found
        .add_if(facts.allows_destroy && facts.command != RunCommand::Destroy, "the run uses --allow-destroy");
    match &facts.readiness {
        Readiness::Ready => {}
        Readiness::Prevented(reason) => found.add(reason.clone()),
        Readiness::Unknown => found.lack("whether the workspace was locked or changed during the plan"),
    }
    found
}

fn check_request(found: &mut Objections, facts: &Facts) {
    if facts.command != RunCommand::Apply {
        found.add(format!("it is a {} run", facts.command.as_str()));
    }
    match facts.revision {
        // `blockers` objects to an upload.
        Revision::Head | Revision::Uploaded => {}
        Revision::Outdated => found.add("the branch has a newer commit"),
        Revision::Unknown => found.lack("whether the commit was the head of the branch"),
        Revision::OtherBranch => found.add("the run does not use the tracked branch"),
        Revision::PullRequest => found.add("the run applies a pull request"),
        Revision::Promotion => found.add("the run is a promotion"),
        Revision::Repeated => found.add("the run repeats the commit of an earlier run"),
    }
    let options = &facts.options;
    found.add_if(!options.targets.is_empty(), "the run uses --target");
    found.add_if(!options.replace.is_empty(), "the run uses --replace");
    found.add_if(options.refresh_only, "the run uses --refresh-only");
    found.add_if(options.refresh == Some(false), "the run skips the refresh");
}

fn check_plan(
    found: &mut Objections,
    rule: &NewAutoApplyRule,
    summary: &PlanSummary,
    risk: RiskClass,
    tooling: Tooling,
) {
    // Someone may be handling an incident. Reverting drift is for repair rules, which name the attributes.
    found.add_if(summary.drift > 0, "resources were changed outside of Plumbline");
    let max = rule.max_risk;
    let risk = risk.max(least_risk(summary));
    if risk > max {
        found.add(format!("the plan's risk is {risk}, above the limit of {max}"));
    }
    let effects = match tooling {
        Tooling::Terraform => SideEffects::default(),
        Tooling::Helm(Some(effects)) => effects,
        Tooling::Helm(None) => {
            found.lack("which hooks and permissions the chart has, because an older executor planned it");
            SideEffects::default()
        }
    };
    for (count, class, what) in [
        (effects.hooks, RiskClass::InPlace, "the chart runs hooks"),
        (effects.access_changes, RiskClass::IamWidening, "the chart changes roles or role bindings"),
    ] {
        if count > 0 && class > max {
            found.add(format!("{what}, which counts as {class}"));
        }
    }
    let changes = count_changes(summary) + i64::from(effects.hooks);
    if let Some(max) = rule.max_changes.filter(|max| changes > i64::from(*max)) {
        let noun = if changes == 1 { "change" } else { "changes" };
        found.add(format!("the plan has {changes} {noun}, above the limit of {max}"));
    }
}

/// The lowest class that the counts allow. Plans stored by 0.2.0 have `tag_only` for an import or a move that updates tags.
fn least_risk(summary: &PlanSummary) -> RiskClass {
    let classes = [
        (summary.destroy > summary.replace, RiskClass::Destroy),
        (summary.replace > 0, RiskClass::Replace),
        (summary.forget > 0, RiskClass::InPlace),
        (summary.add > 0 || summary.import > 0 || summary.moved > 0, RiskClass::Additive),
        (summary.change > 0, RiskClass::TagOnly),
    ];
    classes.into_iter().find_map(|(holds, class)| holds.then_some(class)).unwrap_or(RiskClass::NoOp)
}

/// A replacement is in both `add` and `destroy`, and counts once.
fn count_changes(summary: &PlanSummary) -> i64 {
    let destroy = summary.destroy.saturating_sub(summary.replace);
    [summary.add, summary.change, destroy, summary.import, summary.moved, summary.forget]
        .into_iter()
        .map(i64::from)
        .sum()
}

fn check_cost(found: &mut Objections, max: i32, currency: &str, estimate: Option<&Estimate>) {
    let Some(Estimate { delta, currency: estimated_in, unpriced_changes }) = estimate else {
        return found.add("the rule limits the cost, and the plan has no estimate");
    };
    if estimated_in != currency {
        found.add(format!("the cost estimate is not in {currency}"));
    } else if *delta > Decimal::whole(max.into()) {
        found.add(format!("the monthly cost increases by {delta} {currency}, above the limit of {max}"));
    }
    match unpriced_changes {
        Some(0) => {}
        Some(count) => found.add(format!("the estimate lacks a full price for {count} of the changes")),
        None => found.lack("whether every change has a price"),
    }
}
