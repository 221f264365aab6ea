//! Rules as sentences.

use serde::Serialize;
use uuid::Uuid;

use crate::formats::text::words;

words! {
    /// A type of rule.
    RuleKind {
        /// The mode of a gate. Its name is `scan`, `policy` or `budget`.
        Gate => "gate",
        /// A policy.
        Policy => "policy",
        /// An approval rule, with its time window.
        ApprovalRule => "approval_rule",
        /// An auto-apply rule.
        AutoApply => "auto_apply",
        /// A drift repair rule.
        DriftRepair => "drift_repair",
    }
}

/// A rule of the business unit.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct RuleSummary {
    /// Its type.
    pub kind: RuleKind,
    /// Its ID. Null for a gate, and for the bundled policies.
    pub id: Option<Uuid>,
    /// Its name.
    pub name: String,
    /// What it does, as sentences.
    pub summary: String,
    /// Number of workspaces that it covers now. `GET /workspaces?rule=ID` lists those of an approval, auto-apply or drift
    /// repair rule.
    pub workspace_count: usize,
    /// The first 20 of them by name, each as `NAME@ENVIRONMENT` if its name is ambiguous. Empty for a gate or a policy,
    /// which covers all.
    pub workspaces: Vec<String>,
}

/// All rules of a business unit.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct RuleSummaries {
    /// In the order in which a run meets them, then by name.
    pub items: Vec<RuleSummary>,
}

/// The rules that govern a workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct WorkspaceRules {
    /// One for each topic.
    pub answers: Vec<RuleAnswer>,
}

/// What the rules say about one topic.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct RuleAnswer {
    /// `access`, `gates`, `approval`, `time` or `automation`. Later releases can add topics.
    pub topic: &'static str,
    /// The topic as a question.
    pub question: &'static str,
    /// At least one.
    pub statements: Vec<RuleStatement>,
}

/// A part of an answer.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct RuleStatement {
    /// One or two sentences.
    pub text: String,
    /// Type of the rule that it comes from. Null for a default, a grant, a schedule or a setting of the workspace.
    pub kind: Option<RuleKind>,
    /// Name of that rule.
    pub rule: Option<String>,
}
