//! IDs as clients expect them: a prefix and letters or digits, here the UUID without hyphens.

use uuid::Uuid;

use crate::problem::Problem;

pub const APPLY: &str = "apply-";
pub(crate) const CONFIGURATION_VERSION: &str = "cv-";
pub const OUTPUT: &str = "wsout-";
pub const PLAN: &str = "plan-";
pub const PROJECT: &str = "prj-";
pub const RUN: &str = "run-";
pub(crate) const STATE_VERSION: &str = "sv-";
pub const TAG: &str = "tag-";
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

/// The UUID in an ID with any prefix. That of an output is its state version's.
pub(super) fn uuid_in(text: &str) -> Option<Uuid> {
    Uuid::try_parse(text.split_once('-')?.1.get(..uuid::fmt::Simple::LENGTH)?).ok()
}

/// The ID of something that has only a name: the name in hexadecimal.
pub fn encode(prefix: &str, name: &str) -> String {
    name.bytes().fold(prefix.to_owned(), |id, byte| format!("{id}{byte:02x}"))
}

/// The name in an ID from [`encode`].
pub fn decode(prefix: &str, id: &str) -> Option<String> {
    let digits = id.strip_prefix(prefix)?;
    let byte = |at: usize| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok();
    String::from_utf8((0..digits.len()).step_by(2).map(byte).collect::<Option<Vec<u8>>>()?).ok()
}

/// The same answer for a malformed ID, a missing object and an object that the caller cannot reach.
pub fn not_found() -> Problem {
    Problem::not_found("resource")
}
