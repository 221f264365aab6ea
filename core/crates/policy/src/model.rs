//! Policies, and what is said of them, as plain data.

use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// How much the findings of a policy weigh.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// They close the gate.
    Block,
    /// People should see them.
    Warn,
    /// For the record.
    Info,
}

impl Severity {
    /// What a rule named `warn` weighs in a policy of this severity: it never blocks.
    pub(crate) fn of_warning(self) -> Self {
        match self {
            Self::Block | Self::Warn => Self::Warn,
            Self::Info => Self::Info,
        }
    }

    /// Higher is more severe.
    pub(crate) fn rank(self) -> u8 {
        match self {
            Self::Block => 2,
            Self::Warn => 1,
            Self::Info => 0,
        }
    }
}

/// A policy: files that are evaluated together and may import each other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Policy {
    /// What findings and errors call it.
    pub name: String,
    /// What its findings weigh.
    pub severity: Severity,
    /// Its files. Those that end with `_test.rego` hold its unit tests.
    pub files: Vec<SourceFile>,
}

impl Policy {
    /// One of a single file.
    pub fn new(name: impl Into<String>, severity: Severity, rego: impl Into<String>) -> Self {
        let file = SourceFile { path: "policy.rego".into(), text: rego.into() };
        Self { name: name.into(), severity, files: vec![file] }
    }

    /// The same policy with unit tests.
    pub fn with_tests(mut self, rego: impl Into<String>) -> Self {
        self.files.push(SourceFile { path: "policy_test.rego".into(), text: rego.into() });
        self
    }
}

/// One file of Rego (v0 or v1), or a data file if its path ends in `.json`, `.yaml` or `.yml`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceFile {
    /// What errors call it.
    pub path: String,
    /// What is in it.
    pub text: String,
}

impl SourceFile {
    pub(crate) fn is_test(&self) -> bool {
        self.path.ends_with("_test.rego")
    }

    pub(crate) fn is_data(&self) -> bool {
        [".json", ".yaml", ".yml"].iter().any(|ending| self.path.ends_with(ending))
    }
}

/// What is to be evaluated.
#[derive(Clone, Copy, Debug)]
pub struct Request<'r> {
    /// A file with a JSON object: what policies see as `input`.
    pub input: &'r Path,
    /// What they see as `input.plumbline`.
    pub facts: &'r Value,
    /// The policies.
    pub policies: &'r [Policy],
}

/// An evaluation, and warnings about the policies themselves.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Report {
    /// The findings and errors.
    pub evaluation: Evaluation,
    /// Likely mistakes in the policies.
    pub warnings: Vec<PolicyWarning>,
    /// Packages that were skipped, or did not get the input that they read.
    pub unapplied: Vec<Unapplied>,
}

/// A package that did not get the input that it reads. That it has no findings means nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unapplied {
    /// The policy's name.
    pub policy: String,
    /// What the package reads instead. Comes from its source, never from the input.
    pub reason: String,
    /// What follows from it.
    pub effect: UnappliedEffect,
}

/// What an [`Unapplied`] package means for the gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnappliedEffect {
    /// No run supplies its input, and it has a blocking rule: the gate must not pass.
    Blocks,
    /// No run supplies its input, and its rules only warn.
    Warns,
    /// It is for Terraform plans and the input is a Helm release, or the reverse.
    OtherKindOfRun,
    /// The list of its policy set disables it or leaves it out.
    NotEnabled,
}

/// A likely mistake in a policy, such as a reference to a field that no plan has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PolicyWarning {
    /// The policy's name.
    pub policy: String,
    /// The warning, for people.
    pub text: String,
}

/// What policies say of an input.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Evaluation {
    /// What was found, in the order of the policies.
    pub findings: Vec<Finding>,
    /// What could not be evaluated. Unless this is empty, no findings do not mean that all is well.
    pub errors: Vec<PolicyError>,
    /// How many rules were.
    pub rules_evaluated: usize,
}

/// Something that a rule found.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// The policy's name.
    pub policy: String,
    /// The package, without `data`.
    pub package: String,
    /// The rule's name, such as `deny`.
    pub rule: String,
    /// What it weighs.
    pub severity: Severity,
    /// What the rule says.
    pub message: String,
    /// The address of the resource, if the rule names one.
    pub resource: Option<String>,
    /// Where to read more, if the rule says it.
    pub guideline: Option<String>,
    /// Everything else that the rule says.
    pub metadata: Map<String, Value>,
}

/// Why something could not be evaluated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyError {
    /// The policy; `None` if it is about all of them.
    pub policy: Option<String>,
    /// The reason, for people.
    pub reason: String,
}

/// A rule and where it is.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RuleName {
    /// The package, without `data`.
    pub package: String,
    /// The rule.
    pub name: String,
}

/// What one unit test gave.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestResult {
    /// The test: a rule whose name begins with `test_`.
    pub test: RuleName,
    /// How it ended.
    pub outcome: TestOutcome,
}

/// How a unit test ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TestOutcome {
    /// What it says is true.
    Passed,
    /// It is not.
    Failed,
    /// It could not be evaluated.
    Error(String),
}

/// What can be said of a policy before it is used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checked {
    /// What will be evaluated.
    pub rules: Vec<RuleName>,
    /// What is probably not meant so.
    pub warnings: Vec<String>,
}
