//! Workspace kinds and environment names.

use crate::formats::text::words;

const ENVIRONMENT_CHARS_MAX: usize = 63;

words! {
    /// What lies in the workspace's directory.
    WorkspaceKind {
        /// Terraform or OpenTofu code.
        Terraform => "terraform",
        /// A Helm chart.
        Helm => "helm",
    }
}

/// Refuses what cannot be an environment.
pub fn check_environment(environment: &str) -> Result<(), &'static str> {
    let ok = environment.len() <= ENVIRONMENT_CHARS_MAX
        && environment.starts_with(|c: char| c.is_ascii_alphanumeric())
        && environment.bytes().all(|b| b.is_ascii_alphanumeric() || b"_-".contains(&b));
    if ok { Ok(()) } else { Err("must be 1 to 63 letters, digits and _ -, a letter or digit first") }
}
