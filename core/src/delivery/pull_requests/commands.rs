//! Parses the commands that users post as comments.

use super::model::Command;

/// The reply to `plumb help`, as plain text.
pub(super) const HELP: &str = "";

/// `None` if the comment is not addressed to Plumbline. An error is the reply to a malformed command.
pub(super) fn parse(comment: &str) -> Option<Result<Command, String>> {
    todo!()
}
