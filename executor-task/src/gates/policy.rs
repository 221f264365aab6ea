//! The gate after the plan: policies look at what people see of it.

use std::fs;
use std::path::Path;

use plumbline_core::delivery::gates::{Finding, GateKind, Severity};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::protocol::{PolicyRepository, PolicySet};
use plumbline_policy::{Evaluation, Limits, Policy, Request, SourceFile, bundled, evaluate};
use serde_json::json;

use super::Gates;
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::git;
use crate::logs::Log;
use crate::session::Session;

/// What a repository of policies may have.
const FILES_MAX: usize = 1_000;
const FILE_BYTES_MAX: u64 = 1 << 20;

impl Gates<'_> {
    /// Evaluates the policies over the plan's redacted JSON: no message can say what nobody may see.
    pub(crate) async fn policy(&mut self, plan_json: &Path) -> Result<(), StepError> {
        let session = self.session;
        self.ask(GateKind::Policy, names::POLICY, async |log, told| {
            let set = &session.bundle.gates.policies;
            let policies = collect(session, set, log).await?;
            let count = policies.len();
            let evaluation = evaluated(session, plan_json, set, policies).await?;
            log.line(&format!("Evaluated {} rules in {count} policies", evaluation.rules_evaluated));
            told.summary = Some(json!({ "policies": count, "rules": evaluation.rules_evaluated }));
            findings(evaluation)
        })
        .await
    }
}

async fn collect(session: &Session, set: &PolicySet, log: &Log) -> Result<Vec<Policy>, StepError> {
    let mut policies = set.bundled.map_or_else(Vec::new, |severity| bundled(weight(severity)));
    policies.extend(set.own.iter().map(|own| Policy::new(&own.name, weight(own.severity), &own.rego)));
    if let Some(repository) = &set.repository {
        policies.push(clone(session, repository, log).await?);
    }
    Ok(policies)
}

/// All files of a repository are one policy: they may import each other.
async fn clone(session: &Session, repository: &PolicyRepository, log: &Log) -> Result<Policy, StepError> {
    let into = session.layout.ours.join("policies");
    fs::create_dir(&into).map_err(StepError::machine("failed to create the policy directory"))?;
    let commit = git::clone_other(session, log, &repository.source, &into).await?;
    log.line(&format!("Using policies from commit {commit}"));
    let directory = git::working_dir(&into, &repository.source.working_dir)?;
    let mut files = Vec::new();
    read(&directory, &directory, &mut files)?;
    if files.is_empty() {
        return Err(StepError::Permanent("the policy repository path has no .rego files".into()));
    }
    Ok(Policy { name: "repository".into(), severity: weight(repository.severity), files })
}

fn read(root: &Path, directory: &Path, files: &mut Vec<SourceFile>) -> Result<(), StepError> {
    let unread = || StepError::machine("failed to read the policy files");
    let mut entries: Vec<_> =
        fs::read_dir(directory).and_then(Iterator::collect::<Result<_, _>>).map_err(unread())?;
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let path = entry.path();
        let kind = entry.file_type().map_err(unread())?;
        if kind.is_dir() && entry.file_name() != ".git" {
            read(root, &path, files)?;
        } else if kind.is_file() && path.extension().is_some_and(|extension| extension == "rego") {
            let bytes = read_left_by_child(&path, FILE_BYTES_MAX).map_err(unread())?.unwrap_or_default();
            let name = path.strip_prefix(root).unwrap_or(&path).display().to_string();
            let text = String::from_utf8(bytes)
                .map_err(|_| StepError::Permanent(format!("the policy {name} is not UTF-8")))?;
            files.push(SourceFile { path: name, text });
        }
        if files.len() > FILES_MAX {
            return Err(StepError::Permanent(format!("there are more than {FILES_MAX} policy files")));
        }
    }
    Ok(())
}

async fn evaluated(
    session: &Session,
    plan_json: &Path,
    set: &PolicySet,
    policies: Vec<Policy>,
) -> Result<Evaluation, StepError> {
    let (input, facts) = (plan_json.to_owned(), set.facts.clone());
    let work = tokio::task::spawn_blocking(move || {
        evaluate(&Request { input: &input, facts: &facts, policies: &policies }, &Limits::default())
    });
    let mut stop = session.stop.clone();
    tokio::select! {
        done = work => done.map_err(|_| StepError::Permanent("policy evaluation crashed".into())),
        // Its worker ends by itself.
        stop = stop.wanted() => Err(stop.into()),
    }
}

/// An error of one policy is one of the gate: whoever wrote it wanted something to be checked.
fn findings(evaluation: Evaluation) -> Result<Vec<Finding>, StepError> {
    if let Some(error) = evaluation.errors.first() {
        let policy = error.policy.as_ref().map_or_else(String::new, |name| format!("policy {name}: "));
        let more = match evaluation.errors.len() - 1 {
            0 => String::new(),
            more => format!(" (and {more} more could not be evaluated)"),
        };
        return Err(StepError::Permanent(format!("{policy}{}{more}", error.reason)));
    }
    if evaluation.rules_evaluated == 0 {
        return Err(StepError::Permanent("the policies contain no rules to evaluate".into()));
    }
    let finding = |found: plumbline_policy::Finding| Finding {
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
    };
    Ok(evaluation.findings.into_iter().map(finding).collect())
}

fn weight(severity: Severity) -> plumbline_policy::Severity {
    match severity {
        Severity::Block => plumbline_policy::Severity::Block,
        Severity::Warn => plumbline_policy::Severity::Warn,
        Severity::Info => plumbline_policy::Severity::Info,
    }
}
