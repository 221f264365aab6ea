//! Renders the comment of a pull request.

use super::model::Report;

/// The invisible first line of a business unit's comment.
pub(super) fn marker(unit_slug: &str) -> String {
    todo!()
}

/// The comment in Markdown, starting with its marker.
pub(super) fn render(report: &Report) -> String {
    todo!()
}
