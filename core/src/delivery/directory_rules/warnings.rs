//! What a directory rule exposes.

use crate::formats::notices::{Notice, RULE_GIVES_CREDENTIALS};

const CREDENTIALS: &str = "Anyone who can push a branch can add a matching stack, and plan code with this rule's credentials \
    and variables. Give its plans a read-only role.";

/// For a rule with these cloud accounts, and this number of variable sets.
pub fn of_rule(accounts: [Option<&str>; 3], variable_sets: usize) -> Option<Notice> {
    (accounts.iter().any(Option::is_some) || variable_sets > 0)
        .then(|| Notice::warning(RULE_GIVES_CREDENTIALS, CREDENTIALS))
}
