//! IDs as clients expect them: a prefix and letters or digits, here the UUID without hyphens.

use uuid::Uuid;

use crate::problem::Problem;

pub const APPLY: &str = "apply-";
pub const CONFIGURATION_VERSION: &str = "cv-";
pub const OUTPUT: &str = "wsout-";
pub const PLAN: &str = "plan-";
pub const PROJECT: &str = "prj-";
pub const RUN: &str = "run-";
pub const STATE_VERSION: &str = "sv-";
pub const USER: &str = "user-";
pub const VARIABLE: &str = "var-";
pub const WORKSPACE: &str = "ws-";

/// The ID with its prefix.
pub fn format(prefix: &str, id: impl Into<Uuid>) -> String {
    let id: Uuid = id.into();
    format!("{prefix}{}", id.simple())
}

/// The ID behind the prefix. Anything else names nothing.
pub fn parse<T: From<Uuid>>(prefix: &str, text: &str) -> Result<T, Problem> {
    let id = text.strip_prefix(prefix).and_then(|id| Uuid::try_parse(id).ok());
    id.map(T::from).ok_or_else(not_found)
}

/// The same answer for a malformed ID, a missing object and an object that the caller cannot reach.
pub fn not_found() -> Problem {
    Problem::not_found("resource")
}
