//! The form of a rule. `names::selects` explains the patterns.

use super::Harm;
use super::conditions::Condition;

pub(super) struct Rule {
    /// `None` for an exception.
    pub(super) harm: Option<Harm>,
    pub(super) condition: Condition,
    pub(super) patterns: &'static str,
    /// Whether it also applies to a new object.
    pub(super) covers_new: bool,
}

pub(super) const fn existing(harm: Harm, condition: Condition, patterns: &'static str) -> Rule {
    Rule { harm: Some(harm), condition, patterns, covers_new: false }
}

pub(super) const fn any(harm: Harm, condition: Condition, patterns: &'static str) -> Rule {
    Rule { harm: Some(harm), condition, patterns, covers_new: true }
}

pub(super) const fn except(condition: Condition, patterns: &'static str) -> Rule {
    Rule { harm: None, condition, patterns, covers_new: true }
}

/// The pattern of rules that watch no particular attribute, so that a hidden or unknown value does not count.
pub(super) const EVERY: &str = "*";
