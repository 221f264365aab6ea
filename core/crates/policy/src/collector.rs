//! Evaluates a group of units with one generated rule. conftest converts the input anew for every rule that it queries,
//! which takes seconds for a large plan.

use std::collections::BTreeMap;
use std::io;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::input::Input;
use crate::inspection::Expects;
use crate::process::Failure;
use crate::program::{Rule, Unit};
use crate::rewriting::{self, Edit};
use crate::sandbox::{PATTERNS_FILE, Sandbox};
use crate::{Severity, gatekeeper, products};

const PATTERNS: &str = include_str!("rego/patterns.rego");
const REGEX_FUNCTIONS: [&str; 6] =
    ["match", "split", "find_n", "find_all_string_submatch_n", "replace", "template_match"];
const SEVERITIES: [Severity; 3] = [Severity::Block, Severity::Warn, Severity::Info];

/// What one unit gave.
#[derive(Deserialize)]
pub(crate) struct Collected {
    /// For the whole document: one answer, or none if the unit only reads manifests.
    pub(crate) whole: Vec<Answer>,
    /// For each manifest in order, if the unit reads manifests.
    pub(crate) each: Vec<Answer>,
    /// Literal patterns that do not compile, whether or not they were used.
    pub(crate) invalid_patterns: Vec<String>,
}

/// What one unit gave for one input.
#[derive(Deserialize)]
pub(crate) struct Answer {
    /// For each rule, its value unless it is undefined.
    pub(crate) rules: Vec<Vec<Value>>,
    /// For each rule, the messages of its definitions by severity, highest first, if their severities differ.
    pub(crate) parts: Vec<Vec<(Severity, Vec<Value>)>>,
    pub(crate) exceptions: Vec<Value>,
}

/// Writes the units and their collector. The inner error is a policy's.
pub(crate) fn write(
    sandbox: &mut Sandbox,
    units: &[&Unit<'_>],
    input: &Input,
) -> io::Result<Result<(), Failure>> {
    for same in units.chunk_by(|one, other| one.program.number == other.program.number) {
        let program = same[0].program;
        let needed = same.iter().flat_map(|unit| &unit.modules);
        let mut modules: BTreeMap<usize, Vec<Edit>> = needed.map(|index| (*index, Vec::new())).collect();
        for rule in same.iter().flat_map(|unit| &unit.rules) {
            for (module, at, severity) in &rule.parts {
                let name = part_name(sandbox, rule, *severity);
                let edit = rewriting::replace(&program.modules[*module], *at..at + 1, name);
                modules.entry(*module).or_default().push(edit);
            }
        }
        for (module, at) in same.iter().flat_map(|unit| &unit.muted) {
            let name = format!("{}_muted_{module}_{at}", sandbox.own);
            let edit = rewriting::replace(&program.modules[*module], *at..at + 1, name);
            modules.entry(*module).or_default().push(edit);
        }
        sandbox.add_modules(program, modules.into_iter().collect())?;
        if same.iter().any(|unit| unit.needs_data)
            && let Err(failure) = sandbox.add_data(program)?
        {
            return Ok(Err(failure));
        }
    }
    let own = &sandbox.own;
    let mut rego = format!("package {own}.results\nimport future.keywords\n");
    let mut results = Vec::new();
    for (number, unit) in units.iter().enumerate() {
        if let Some(module) = rejoined(sandbox, unit) {
            sandbox.write(&format!("rego/parts_{number}.rego"), &module)?;
        }
        rego.push_str(&format!("unit_{number} := {}\n", answer(sandbox, unit)));
        rego.push_str(&format!("result_{number} := {}\n", result(sandbox, unit, number, input)));
        results.push(format!("result_{number}"));
    }
    rego.push_str(&format!("deny contains {{\"msg\": \"results\", \"units\": [{}]}}\n", results.join(", ")));
    sandbox.write(PATTERNS_FILE, &PATTERNS.replace("OWN", own))?;
    sandbox.write("rego/results.rego", &rego).map(Ok)
}

/// Reads conftest's output. Anything but one result for each unit is a failure.
pub(crate) fn read(output: &[u8], units: usize) -> Result<Vec<Collected>, Failure> {
    let unreadable = |why: &str| Failure::Complained(format!("the results cannot be read: {why}"));
    let mut output: Value = serde_json::from_slice(output).map_err(|error| unreadable(&error.to_string()))?;
    let list = output.pointer_mut("/0/failures/0/metadata/units").map(Value::take).unwrap_or_default();
    let collected = serde_json::from_value::<Vec<Collected>>(list).ok();
    collected.filter(|collected| collected.len() == units).ok_or_else(|| unreadable("they are incomplete"))
}

/// The expression for an [`Answer`].
fn answer(sandbox: &Sandbox, unit: &Unit<'_>) -> String {
    let package = format!("data{}", keys(package(sandbox, unit)));
    let value = |rule: &Rule<'_>| format!("[x | x := {package}.{}]", rule.name);
    let parts = |rule: &Rule<'_>| {
        let part =
            |severity| format!("[{}, {package}.{}]", json!(severity), part_name(sandbox, rule, severity));
        list(severities(rule).map(part))
    };
    let (rules, parts) = (list(unit.rules.iter().map(value)), list(unit.rules.iter().map(parts)));
    // The other products have no exceptions.
    let has_none =
        unit.rules.is_empty() || unit.detection.input.wraps_plan() && !products::is_also_plain(unit);
    let exceptions = if has_none { "[]".into() } else { format!("[x | x := {package}.exception[_][_]]") };
    format!(r#"{{"rules": {rules}, "parts": {parts}, "exceptions": {exceptions}}}"#)
}

/// The expression for a [`Collected`].
fn result(sandbox: &Sandbox, unit: &Unit<'_>, number: usize, input: &Input) -> String {
    let modules = unit.modules();
    let mentions = |word: &str| modules.iter().any(|module| module.mentions(word));
    let mut answer = format!("x := unit_{number}");
    let checked = |name: &str, by: &str| format!(" with {name} as data.{}.patterns.{by}", sandbox.own);
    if mentions("regex") {
        answer.extend(REGEX_FUNCTIONS.map(|name| checked(&format!("regex.{name}"), name)));
    }
    if mentions("re_match") && !sandbox.is_v1 {
        answer.push_str(&checked("re_match", "match"));
    }
    if mentions("now_ns") {
        // Without a fixed time, the rule is reported and its findings are dropped.
        answer.push_str(&format!(" with time.now_ns as {}", input.now_ns().unwrap_or_default()));
    }
    let expects =
        if input.manifests.is_some() { unit.detection.expects(&modules) } else { Expects::Document };
    let each =
        |input: &str| format!("[x | some m in input.manifests; one := {input}; {answer} with input as one]");
    let (whole, each) = match expects {
        _ if unit.is_skipped => ("[]".into(), "[]".into()),
        _ if input.has_reviews => ("[]".into(), gatekeeper::each_review(unit, &answer)),
        _ if unit.detection.input.wraps_plan() => {
            let document = products::document(unit, input);
            (format!("[x | one := {document}; {answer} with input as one]"), "[]".into())
        }
        _ if unit.detection.is_combined => {
            let files = match input.manifests {
                Some(_) => r#"[{"path": "manifests.yaml", "contents": m} | some m in input.manifests]"#,
                None => r#"[{"path": "plan.json", "contents": input}]"#,
            };
            (format!("[x | one := {files}; {answer} with input as one]"), "[]".into())
        }
        Expects::Document => (format!("[x | {answer}]"), "[]".into()),
        Expects::Both => (format!("[x | {answer}]"), each("object.union(input, m)")),
        Expects::Manifest if mentions("plumbline") => {
            ("[]".into(), each(r#"object.union(m, {"plumbline": input.plumbline})"#))
        }
        Expects::Manifest => ("[]".into(), each("m")),
    };
    let patterns = Vec::from_iter(modules.iter().flat_map(|module| module.patterns()));
    // From OPA 1.21, iterating over an empty literal is a type error.
    let invalid = if patterns.is_empty() {
        "[]".into()
    } else {
        format!("[x | some x in {}; not regex.is_valid(x)]", json!(patterns))
    };
    format!(r#"{{"whole": {whole}, "each": {each}, "invalid_patterns": {invalid}}}"#)
}

/// A module that defines each rule whose definitions were renamed by severity as the union of those.
fn rejoined(sandbox: &Sandbox, unit: &Unit<'_>) -> Option<String> {
    let unions = unit.rules.iter().flat_map(|rule| {
        severities(rule).map(move |severity| {
            let own = &sandbox.own;
            format!("{} contains {own} if {own} := {}[_]\n", rule.name, part_name(sandbox, rule, severity))
        })
    });
    let unions = Some(unions.collect::<String>()).filter(|unions| !unions.is_empty())?;
    let mut package = package(sandbox, unit);
    Some(format!("package {}{}\nimport future.keywords\n{unions}", package.next()?, keys(package)))
}

fn severities(rule: &Rule<'_>) -> impl Iterator<Item = Severity> {
    SEVERITIES.into_iter().filter(|severity| rule.parts.iter().any(|part| part.2 == *severity))
}

fn part_name(sandbox: &Sandbox, rule: &Rule<'_>, severity: Severity) -> String {
    format!("{}_{severity:?}_{}", sandbox.own, rule.name)
}

fn package(sandbox: &Sandbox, unit: &Unit<'_>) -> impl Iterator<Item = String> {
    sandbox.root(unit.program).into_iter().chain(unit.package.iter().cloned())
}

fn keys(parts: impl Iterator<Item = String>) -> String {
    parts.map(|part| format!("[{}]", json!(part))).collect()
}

fn list(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.collect::<Vec<_>>().join(", "))
}
