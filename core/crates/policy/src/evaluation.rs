//! Evaluating one policy: its rules over an input, or its unit tests. Runs in the worker.

use std::collections::BTreeSet;

use regorus::Value as Rego;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::modules::{self, Complaint};
use crate::syntax::Shape;
use crate::{Finding, Policy, RuleName, TestOutcome, TestResult};

/// Findings of one policy. More are no list for people, and none may be left out: they could be those that count.
const FINDINGS_MAX: usize = 10_000;
const MESSAGE_CHARS_MAX: usize = 2000;

/// What one policy gave.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Evaluated {
    pub(crate) findings: Vec<Finding>,
    pub(crate) rules: usize,
}

/// Whether a rule of this name judges, and then whether it only warns: `deny`, `violation_of_x`, `warn`.
fn judges(name: &str) -> Option<bool> {
    let mut words = name.split('_');
    let only_warns = match words.next()? {
        "deny" | "violation" => false,
        "warn" => true,
        _ => return None,
    };
    words.all(|word| !word.is_empty()).then_some(only_warns)
}

/// The rules of the policy that judge an input.
pub(crate) fn judging(modules: &[crate::syntax::Module]) -> Result<BTreeSet<RuleName>, String> {
    let objects = modules.iter().flat_map(|module| &module.rules).filter(|rule| rule.shape == Shape::Object);
    if let Some(rule) = objects.into_iter().find(|rule| judges(&rule.name).is_some()) {
        // In v1 this makes an object, which conftest takes for nothing found.
        return Err(format!("`{0}[…] if` returns no messages: write `{0} contains … if`", rule.name));
    }
    let rules: BTreeSet<RuleName> = named(modules, |name| judges(name).is_some());
    if rules.is_empty() {
        return Err("the policy has no rule named deny, violation or warn; add at least one".into());
    }
    Ok(rules)
}

fn named(modules: &[crate::syntax::Module], is_meant: impl Fn(&str) -> bool) -> BTreeSet<RuleName> {
    let rules = modules.iter().flat_map(|module| module.rules.iter().map(move |rule| (module, rule)));
    rules
        .filter(|(_, rule)| rule.shape != Shape::Function && is_meant(&rule.name))
        .map(|(module, rule)| RuleName { package: module.package.clone(), name: rule.name.clone() })
        .collect()
}

/// Evaluates every rule that judges. An error in one is an error of the policy.
pub(crate) fn evaluate(policy: &Policy, input: &Rego) -> Result<Evaluated, String> {
    let mut modules = modules::load(policy.files.iter().filter(|file| !file.is_test()))?;
    let rules = judging(&modules.read)?;
    modules.engine.set_input(input.clone());
    let mut findings = Vec::new();
    for rule in &rules {
        let path = format!("data.{}.{}", rule.package, rule.name);
        let value = modules.engine.eval_rule(path).map_err(|error| Complaint::of(&error).to_string())?;
        for said in messages(&value).map_err(|reason| format!("{}.{} {reason}", rule.package, rule.name))? {
            findings.push(finding(policy, rule, said)?);
        }
        if findings.len() > FINDINGS_MAX {
            return Err(format!("exceeded the limit of {FINDINGS_MAX} findings"));
        }
    }
    Ok(Evaluated { findings, rules: rules.len() })
}

/// What a rule's value says. Anything that is not understood is an error: it may have been meant to deny.
fn messages(value: &Rego) -> Result<Vec<Value>, &'static str> {
    if *value == Rego::Undefined {
        return Ok(Vec::new());
    }
    match serde_json::to_value(value).map_err(|_| "returns a value that is not JSON")? {
        Value::Bool(false) => Ok(Vec::new()),
        Value::Array(said) => Ok(said),
        text @ Value::String(_) => Ok(vec![text]),
        Value::Object(_) => Err("returns an object: write `contains message if`"),
        Value::Bool(true) | Value::Null | Value::Number(_) => Err("returns no message"),
    }
}

fn finding(policy: &Policy, rule: &RuleName, said: Value) -> Result<Finding, String> {
    let invalid = |why: &str| Err(format!("{}.{} {why}", rule.package, rule.name));
    let (message, mut metadata) = match said {
        Value::String(message) => (message, Map::new()),
        Value::Object(mut fields) => match fields.remove("msg") {
            Some(Value::String(message)) => (message, fields),
            _ => return invalid("returns an object with no string `msg`"),
        },
        _ => return invalid("must return a string or an object with `msg`"),
    };
    let mut text = |name: &str| match metadata.get(name) {
        Some(Value::String(_)) => metadata.remove(name).and_then(|value| value.as_str().map(str::to_owned)),
        _ => None,
    };
    let (resource, guideline) = (text("resource"), text("guideline"));
    let only_warns = judges(&rule.name).unwrap_or(false);
    Ok(Finding {
        policy: policy.name.clone(),
        package: rule.package.clone(),
        rule: rule.name.clone(),
        severity: if only_warns { policy.severity.of_warning() } else { policy.severity },
        message: message.chars().take(MESSAGE_CHARS_MAX).collect(),
        resource,
        guideline,
        metadata,
    })
}

/// Runs every unit test by itself.
pub(crate) fn verify(policy: &Policy) -> Result<Vec<TestResult>, String> {
    let mut modules = modules::load(&policy.files)?;
    let tests = named(&modules.read, |name| name.starts_with("test_"));
    if tests.is_empty() {
        return Err("the policy has no unit tests; add rules whose names start with test_".into());
    }
    let run = |test: RuleName| {
        let outcome = match modules.engine.eval_rule(format!("data.{}.{}", test.package, test.name)) {
            Ok(value) if value == Rego::Undefined || value == Rego::Bool(false) => TestOutcome::Failed,
            Ok(_) => TestOutcome::Passed,
            Err(error) => TestOutcome::Error(Complaint::of(&error).to_string()),
        };
        TestResult { test, outcome }
    };
    Ok(tests.into_iter().map(run).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Severity;

    #[test]
    fn rules_judge_by_their_names() {
        for (name, only_warns) in [
            ("deny", Some(false)),
            ("deny_public_buckets", Some(false)),
            ("violation", Some(false)),
            ("warn", Some(true)),
            ("warn_old", Some(true)),
            ("denying", None),
            ("deny_", None),
            ("allow", None),
            ("is_warn", None),
        ] {
            assert_eq!(judges(name), only_warns, "{name}");
        }
    }

    #[test]
    fn warnings_never_block() {
        assert_eq!(Severity::Block.of_warning(), Severity::Warn);
        assert_eq!(Severity::Info.of_warning(), Severity::Info);
    }
}
