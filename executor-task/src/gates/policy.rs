//! The policy gate. Policies read the unredacted plan, so everything that the engine returns is scrubbed.

mod context;
mod references;
mod repository;
mod scrubber;

use std::path::Path;

use plumbline_formats::actions::Action;
use plumbline_formats::gates::{Finding, GateKind, GateReport, Severity, is_blocking};
use plumbline_formats::notices::{DESTROY_NOT_ALLOWED, Notice, POLICY_NOT_APPLIED, POLICY_PARTLY_APPLIED};
use plumbline_formats::protocol::PolicyRepository;
use plumbline_formats::runs::step_names as names;
use plumbline_policy::{Engine, Limits, Policy, PolicyError, Request, Unapplied, UnappliedEffect, bundled};
use serde_json::json;

use self::scrubber::Scrubber;
use super::{Found, Gates};
use crate::error::StepError;
use crate::git;
use crate::logs::Log;
use crate::session::Session;

/// The policy name in the rule IDs of the policy repository.
const REPOSITORY: &str = "repository";

/// The bundled rule that `allow_destroy` satisfies.
const DESTROY_RULE: &str = "bundled/destroy/plumbline.destroy.deny";

const INPUT_REMEDY: &str = "Change the policy to read only fields that Plumbline supplies, or disable it";

/// What the engine returned.
#[derive(Default)]
struct Outcome {
    findings: Vec<Finding>,
    errors: Vec<String>,
    warnings: Vec<String>,
    /// The packages that are for the other kind of run or not enabled. They quote no input.
    skipped: Vec<String>,
    /// They quote the policies, never the input.
    notices: Vec<Notice>,
    rules: usize,
}

impl Gates<'_> {
    /// Evaluates the policies. `input` is the unredacted plan JSON, in a directory that is closed to the child.
    pub(crate) async fn policy(&mut self, input: &Path) -> Result<(), StepError> {
        let session = self.session;
        let mut estimate = None;
        self.ask(GateKind::Policy, names::POLICY, async |log, told| {
            let engine =
                Engine::find(Limits::default()).map_err(|error| StepError::Permanent(error.to_string()))?;
            let (policies, mut errors) = collect(session, log).await?;
            let count = policies.len();
            estimate = context::estimate(session, &policies, log).await?;
            let facts = context::facts(session, estimate.as_ref());
            let outcome = evaluate(session, engine, input, facts, policies).await?;
            log.line(&format!("Evaluated {} rules in {count} policies", outcome.rules));
            told.summary = Some(json!({ "policies": count, "rules": outcome.rules }));
            errors.extend(outcome.errors);
            outcome.skipped.iter().for_each(|skipped| log.line(skipped));
            if errors.is_empty() && outcome.rules == 0 && outcome.skipped.is_empty() {
                errors.push("the policies contain no rules to evaluate".into());
            }
            outcome.warnings.iter().for_each(|warning| log.line(&format!("Warning: {warning}")));
            outcome.notices.into_iter().for_each(|notice| log.notice(notice));
            // The gate's reason has room for the first error only.
            errors.iter().for_each(|error| log.line(&format!("Error: {error}")));
            Ok(Found { findings: outcome.findings, errors })
        })
        .await?;
        self.estimate = estimate;
        Ok(())
    }
}

/// Adds the remedy for intended deletions, if the bundled policy blocks some. A drift repair cannot be repeated.
pub(super) fn offer_allow_destroy(session: &Session, report: &GateReport, log: &Log) {
    let is_refused = |finding: &Finding| finding.rule == DESTROY_RULE && is_blocking(finding);
    if report.findings.iter().any(is_refused) && !session.bundle.is_drift_repair {
        let notice =
            Notice::warning(DESTROY_NOT_ALLOWED, "A policy blocks deletions that the run does not allow");
        log.notice(
            notice.resolved_by(
                "If the deletions are intended, plan again and allow them.",
                Action::AllowDestroy,
            ),
        );
    }
}

/// The policies of the run, and an error if the repository could not be loaded.
async fn collect(session: &Session, log: &Log) -> Result<(Vec<Policy>, Vec<String>), StepError> {
    let set = &session.bundle.gates.policies;
    let mut policies = set.bundled.map_or_else(Vec::new, |severity| bundled(engine_severity(severity)));
    policies
        .extend(set.own.iter().map(|own| Policy::new(&own.name, engine_severity(own.severity), &own.rego)));
    let mut errors = Vec::new();
    if let Some(repository) = &set.repository {
        match clone(session, repository, log).await {
            Ok(policy) => policies.push(policy),
            Err(StepError::Permanent(cause) | StepError::Transient(cause)) => {
                errors.push(format!("policy {REPOSITORY}: {cause}"));
            }
            Err(stopped) => return Err(stopped),
        }
    }
    Ok((policies, errors))
}

/// All files of a repository are one policy: they may import each other.
async fn clone(session: &Session, settings: &PolicyRepository, log: &Log) -> Result<Policy, StepError> {
    let into = session.layout.ours.join("policies");
    std::fs::create_dir(&into).map_err(StepError::machine("failed to create the policy directory"))?;
    let commit = git::clone_other(session, log, &settings.source, &into).await?;
    log.line(&format!("Using policies from commit {commit}"));
    let directory = git::working_dir(&into, &settings.source.working_dir)?;
    let loaded = repository::load(&into, &directory).map_err(StepError::Permanent)?;
    loaded.notes.iter().for_each(|note| log.line(note));
    Ok(Policy { name: REPOSITORY.into(), severity: engine_severity(settings.severity), files: loaded.files })
}

/// Runs the engine and scrubs its result.
async fn evaluate(
    session: &Session,
    engine: Engine,
    input: &Path,
    facts: serde_json::Value,
    policies: Vec<Policy>,
) -> Result<Outcome, StepError> {
    let scrubber = Scrubber::new(session, input);
    let input = input.to_owned();
    let work = tokio::task::spawn_blocking(move || {
        scrubber.scrub(run(&engine, &Request { input: &input, facts: &facts, policies: &policies }))
    });
    let mut stop = session.stop.clone();
    tokio::select! {
        done = work => done.map_err(|_| StepError::Permanent("policy evaluation crashed".into()))?,
        // The engine's own time limit ends its process.
        stop = stop.wanted() => Err(stop.into()),
    }
}

fn run(engine: &Engine, request: &Request<'_>) -> Outcome {
    let report = match engine.evaluate(request) {
        Ok(report) => report,
        Err(error) => return Outcome { errors: vec![error.to_string()], ..Outcome::default() },
    };
    let describe = |error: PolicyError| match error.policy {
        Some(policy) => format!("policy {policy}: {}", error.reason),
        None => error.reason,
    };
    let blocking = report.unapplied.iter().filter(|one| one.effect == UnappliedEffect::Blocks);
    let blocking = blocking.map(|one| format!("policy {}: {}", one.policy, one.reason));
    // Notices are capped, and so are the engine's warnings. These lines are not.
    let unchecked = report.unapplied.iter().filter(|one| one.effect == UnappliedEffect::Warns);
    let unchecked = unchecked.map(|one| format!("policy {}: {}", one.policy, one.reason));
    let warnings = report.warnings.iter().filter(|warning| {
        !report.unapplied.iter().any(|one| one.policy == warning.policy && one.reason == warning.text)
    });
    let warnings = warnings.map(|one| format!("policy {}: {}", one.policy, one.text));
    let skipped = report.unapplied.iter().filter(|one| is_skipped(one));
    Outcome {
        skipped: skipped.map(|one| format!("Skipped policy {}: {}", one.policy, one.reason)).collect(),
        warnings: unchecked.chain(warnings).collect(),
        notices: notices(&report),
        findings: report.evaluation.findings.into_iter().map(finding).collect(),
        errors: report.evaluation.errors.into_iter().map(describe).chain(blocking).collect(),
        rules: report.evaluation.rules_evaluated,
    }
}

/// Whether the package was not meant to check this run.
fn is_skipped(package: &Unapplied) -> bool {
    matches!(package.effect, UnappliedEffect::OtherKindOfRun | UnappliedEffect::NotEnabled)
}

/// A notice for each package or rule that did not get its input, and for each other policy that misses some.
fn notices(report: &plumbline_policy::Report) -> Vec<Notice> {
    let unapplied: Vec<&Unapplied> = report.unapplied.iter().filter(|one| !is_skipped(one)).collect();
    let whole = unapplied.iter().map(|Unapplied { policy, reason, .. }| {
        Notice::warning(POLICY_NOT_APPLIED, format!("Policy {policy} could not check this run: {reason}"))
    });
    let partly = report.warnings.chunk_by(|one, other| one.policy == other.policy).filter_map(|warnings| {
        let policy = &warnings[0].policy;
        let summary = format!("Policy {policy} may not get the input or data that it reads");
        let texts: Vec<&str> = warnings.iter().map(|warning| warning.text.as_str()).collect();
        let notice = Notice::warning(POLICY_PARTLY_APPLIED, summary).detail(texts.join("\n"));
        unapplied.iter().all(|one| one.policy != *policy).then_some(notice)
    });
    whole.chain(partly).map(|notice| notice.remedy(INPUT_REMEDY)).collect()
}

fn finding(found: plumbline_policy::Finding) -> Finding {
    Finding {
        rule: format!("{}/{}.{}", found.policy, found.package, found.rule),
        severity: match found.severity {
            plumbline_policy::Severity::Block => Severity::Block,
            plumbline_policy::Severity::Warn => Severity::Warn,
            plumbline_policy::Severity::Info => Severity::Info,
        },
        message: found.message,
        resource: found.resource,
        place: None,
        guideline: found.guideline,
        waived: None,
    }
}

fn engine_severity(severity: Severity) -> plumbline_policy::Severity {
    match severity {
        Severity::Block => plumbline_policy::Severity::Block,
        Severity::Warn => plumbline_policy::Severity::Warn,
        Severity::Info => plumbline_policy::Severity::Info,
    }
}
