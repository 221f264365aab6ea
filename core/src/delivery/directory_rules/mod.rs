//! Rules that an admin sets per repository for directories without a workspace: create a workspace, or ignore them.
//!
//! `pull_requests::proposals` applies them. Invariants: only a directory's path selects its rule, and only the rule supplies
//! settings; the most specific pattern wins, and a rule that cannot be used never falls back to another.

mod model;
pub mod service;
pub(crate) mod store;
pub mod warnings;

pub use model::{DirectoryRule, DirectoryRuleChange, DirectoryRules, NewDirectoryRule, RuleWorkspace};
