//! Decisions of gates.

use super::{
    Finding, FindingCounts, GateKind, GateMode, GateModes, GateReport, GateResult, Severity, Verdict, Waived,
};
use crate::protocol;
use crate::text::{matches_wildcard, truncate};

/// Findings that are kept of one gate; more are counted.
pub const FINDINGS_MAX: usize = 2_000;
/// Longest reason of a result, in characters.
pub(super) const REASON_CHARS_MAX: usize = 300;
/// Longest text of a finding, in characters. Together the findings of a gate stay within what one answer has room for.
pub(super) const TEXT_CHARS_MAX: usize = 500;
/// Longest message of a gate that has few enough findings to leave room for it.
const MESSAGE_CHARS_MAX: usize = 4_000;

/// What a gate says after it has looked, or why it could not.
pub fn conclude(gate: GateKind, mode: GateMode, looked: Result<Vec<Finding>, String>) -> GateReport {
    let (mut findings, reason) = match looked {
        Ok(findings) => (findings, None),
        Err(reason) => (Vec::new(), Some(truncate(&reason, REASON_CHARS_MAX))),
    };
    let counts = count(&findings);
    let verdict = match (mode, &reason) {
        (GateMode::Off, _) => Verdict::Off,
        (_, Some(_)) => Verdict::Broken,
        (_, None) if counts.block > 0 => Verdict::Violated,
        (_, None) if counts.warn > 0 => Verdict::Warned,
        (_, None) => Verdict::Passed,
    };
    findings.sort_by(|one, other| {
        let key = |finding: &Finding| (finding.waived.is_some(), finding.severity);
        key(one)
            .cmp(&key(other))
            .then_with(|| one.rule.cmp(&other.rule))
            .then_with(|| one.resource.cmp(&other.resource))
    });
    let left_out = findings.len().saturating_sub(FINDINGS_MAX);
    findings.truncate(FINDINGS_MAX);
    let message_max = (FINDINGS_MAX * TEXT_CHARS_MAX / findings.len().max(1)).min(MESSAGE_CHARS_MAX);
    for Finding { rule, severity: _, message, resource, place, guideline, waived: _ } in &mut findings {
        shorten(message, message_max);
        for text in [rule].into_iter().chain(resource).chain(place).chain(guideline) {
            shorten(text, TEXT_CHARS_MAX);
        }
    }
    GateReport {
        result: GateResult { gate, mode, verdict, counts, reason },
        findings,
        findings_left_out: u32::try_from(left_out).unwrap_or(u32::MAX),
    }
}

fn shorten(text: &mut String, chars_max: usize) {
    if let Some((end, _)) = text.char_indices().nth(chars_max) {
        text.truncate(end);
        text.push('…');
    }
}

fn count(findings: &[Finding]) -> FindingCounts {
    let mut counts = FindingCounts::default();
    for finding in findings {
        let counter = match (&finding.waived, finding.severity) {
            (Some(_), _) => &mut counts.waived,
            (None, Severity::Block) => &mut counts.block,
            (None, Severity::Warn) => &mut counts.warn,
            (None, Severity::Info) => &mut counts.info,
        };
        *counter = counter.saturating_add(1);
    }
    counts
}

/// A gate that keeps a run out, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refused {
    /// Which.
    pub gate: GateKind,
    /// The cause, and the next step.
    pub why: String,
}

impl std::fmt::Display for Refused {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the {} gate failed: {}", self.gate, self.why)
    }
}

/// The first gate that keeps a run out whose attempt was given these modes. A gate that was to be asked and says nothing is
/// as closed as one that found something. `break_glass` opens policies and budget, never the scan.
pub fn refused(modes: GateModes, results: &[GateResult], break_glass: bool) -> Option<Refused> {
    GateKind::ALL.into_iter().find_map(|gate| {
        let is_open = modes.of(gate) != GateMode::Enforce || (break_glass && gate != GateKind::Scan);
        if is_open { None } else { closed(gate, results) }
    })
}

/// The same by the modes of now: a gate may have been closed since the plan was made. A result of a gate that was off then says
/// nothing about now.
pub fn refused_now(now: GateModes, results: &[GateResult], break_glass: bool) -> Option<Refused> {
    refused(now, results, break_glass).map(|refused| Refused {
        why: format!(
            "{}. The gate was set to enforce after this plan was made; start a new run",
            refused.why
        ),
        ..refused
    })
}

/// Gates that an attempt with these modes has not reported, or reported under another mode.
pub fn missing(modes: GateModes, results: &[GateResult]) -> Option<GateKind> {
    GateKind::ALL.into_iter().find(|gate| {
        let mode = modes.of(*gate);
        let reported = results.iter().filter(|result| result.gate == *gate).collect::<Vec<_>>();
        match reported[..] {
            [] => mode != GateMode::Off,
            [result] => result.mode != mode,
            // Two answers are none.
            _ => true,
        }
    })
}

fn closed(gate: GateKind, results: &[GateResult]) -> Option<Refused> {
    let result = results.iter().find(|result| result.gate == gate);
    match result {
        Some(GateResult { verdict: Verdict::Passed | Verdict::Warned, .. }) => None,
        Some(result @ GateResult { verdict: Verdict::Violated | Verdict::Broken, .. }) => {
            Some(Refused { gate, why: format!("{}. {}", result.describe(), next_steps(result)) })
        }
        Some(GateResult { verdict: Verdict::Off, .. }) | None => {
            Some(Refused { gate, why: "it was not evaluated".into() })
        }
    }
}

fn next_steps(result: &GateResult) -> String {
    let gate = result.gate;
    let remedy = match (result.verdict, gate) {
        (Verdict::Broken, _) => "Fix the cause and start a new run".to_owned(),
        (_, GateKind::Budget) => {
            "See the findings with `plumb run findings RUN`. Reduce the cost, raise the budget \
                                  (`plumb gate set budget enforce monthly_increase_max=AMOUNT`)"
                .to_owned()
        }
        (_, GateKind::Scan) => "See them with `plumb run findings RUN`. Fix them, accept existing ones \
             (`plumb exception baseline accept WORKSPACE --reason TEXT`), add a waiver \
             (`plumb exception waive scan RULE --reason TEXT`)"
            .to_owned(),
        (_, GateKind::Policy) => "See them with `plumb run findings RUN`. Fix them, add a waiver \
             (`plumb exception waive policy RULE --reason TEXT`)"
            .to_owned(),
    };
    format!("{remedy}, or change the gate mode (`plumb gate set {gate} warn`)")
}

/// Marks what does not count because a person said so. Findings that the code itself waives stay as they are.
pub fn waive(gate: GateKind, mut findings: Vec<Finding>, waivers: &[protocol::Waiver]) -> Vec<Finding> {
    let waivers: Vec<_> = waivers.iter().filter(|waiver| waiver.gate == gate).collect();
    for finding in findings.iter_mut().filter(|finding| finding.waived.is_none()) {
        let resource = finding.resource.as_deref().unwrap_or_default();
        let holds = |waiver: &&&protocol::Waiver| {
            matches_wildcard(&waiver.rule, &finding.rule)
                && waiver.resource.as_deref().is_none_or(|pattern| matches_wildcard(pattern, resource))
        };
        let found = waivers.iter().find(holds);
        finding.waived =
            found.map(|waiver| Waived { reason: waiver.reason.clone(), waiver_id: Some(waiver.id) });
    }
    findings
}
