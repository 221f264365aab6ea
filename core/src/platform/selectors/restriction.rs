//! The workspaces that an approval rule covers.
//!
//! A grant must not match on a fact that no admin has confirmed. An approval rule must, or the doubt would lift it.

use super::{Candidate, Coverage, Miss, Selector};
use crate::formats::ids::WorkspaceId;
use crate::formats::text::matches_wildcard;

/// The limits of a rule that restricts. Without any, it covers every workspace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restriction {
    /// The only workspace that can be covered, whatever its name.
    pub workspace_id: Option<WorkspaceId>,
    /// Can be without a condition.
    pub selector: Selector,
}

impl Restriction {
    /// `environment` is short for a selector of that environment.
    pub fn new(
        workspace_id: Option<WorkspaceId>,
        environment: Option<String>,
        selector: Option<Selector>,
    ) -> Self {
        let mut selector = selector.unwrap_or_default();
        selector.environments.extend(environment);
        Self { workspace_id, selector }
    }

    /// A guessed environment counts as the environment. A name that a pull request's author chose counts as itself, and
    /// as every other name that the author could have chosen.
    pub fn covers(&self, workspace: &Candidate) -> bool {
        let Candidate { id, name, subject, .. } = workspace;
        let could_match = |glob: &String| matches_wildcard(glob, name) || overlap(glob, &subject.name);
        let is_doubtful = |miss| match miss {
            Miss::GuessedEnvironment => true,
            Miss::Name => subject.name.contains('*') && self.selector.names.iter().any(could_match),
            Miss::Environment | Miss::Tag(_) => false,
        };
        self.workspace_id.is_none_or(|only| only == *id) && self.selector.misses(subject).all(is_doubtful)
    }

    /// Like [`Selector::coverage`].
    pub fn coverage(&self, workspaces: &[Candidate]) -> Coverage {
        self.selector.coverage_by(workspaces, |workspace| self.covers(workspace))
    }
}

/// Whether some name matches both patterns. If both have a wildcard, only their literal ends can disagree.
fn overlap(one: &str, other: &str) -> bool {
    if !one.contains('*') || !other.contains('*') {
        return matches_wildcard(one, other) || matches_wildcard(other, one);
    }
    let are_literal = |(a, b): &(u8, u8)| *a != b'*' && *b != b'*';
    let start = one.bytes().zip(other.bytes()).take_while(are_literal);
    let end = one.bytes().rev().zip(other.bytes().rev()).take_while(are_literal);
    start.chain(end).all(|(a, b)| a == b)
}
