//! What a repository's settings expose.

use serde::Deserialize;

use crate::formats::notices::{DIFFS_SHOWN, FORKS_ALLOWED, Notice, REQUIRED_CHECKS_ONLY};

const FORKS: &str =
    "A fork's plan gets the same credentials as any other. Review its commit before you plan it.";
const DIFFS: &str = "Everyone who can read a pull request sees its redacted values and errors.";
const CHECKS: &str =
    "A branch without protection requires no checks, so no failed check blocks an apply there.";

/// The settings that a write gives.
#[derive(Debug, Default, Deserialize)]
pub struct Written {
    pub allow_forks: Option<bool>,
    pub show_diffs: Option<bool>,
    pub required_checks_only: Option<bool>,
}

impl Written {
    pub fn warnings(&self) -> Vec<Notice> {
        let all = [
            (self.allow_forks, FORKS_ALLOWED, FORKS),
            (self.show_diffs, DIFFS_SHOWN, DIFFS),
            (self.required_checks_only, REQUIRED_CHECKS_ONLY, CHECKS),
        ];
        all.into_iter()
            .filter(|(value, ..)| *value == Some(true))
            .map(|(_, code, text)| Notice::warning(code, text))
            .collect()
    }
}
