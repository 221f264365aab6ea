//! Whether the admin who writes a workspace has agreed to the access that the write gives, and to the approval rules that it
//! lifts.

use super::selections::{Selection, Shift};
use super::{Workspace, WorkspaceError};

/// Grants and rules that a refusal names in its text.
const NAMED_MAX: usize = 10;

/// What the admin sees of a write, and has agreed to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consent {
    /// The client cannot show the result, so the write must give no access and lift no approval rule.
    Unseen,
    /// The result shows the gains. Access must not reach an environment that its selector does not name, and no approval
    /// rule may be lifted.
    #[default]
    Shown,
    /// Access may follow the workspace into its new environment, and the workspace may leave approval rules.
    Confirmed,
}

/// The access that a write would give, and the approval rules that it would lift, without the admin's consent.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Unconfirmed {
    message: String,
    /// The environment that the workspace would have.
    pub environment: String,
    pub selections: Vec<Selection>,
}

impl Consent {
    /// From a request's `confirm_access`.
    pub fn of(confirm_access: bool) -> Self {
        if confirm_access { Self::Confirmed } else { Self::Shown }
    }

    pub(super) fn check(self, workspace: &Workspace, shift: &Shift) -> Result<(), WorkspaceError> {
        let (name, environment) = (&workspace.name, workspace.environment.clone());
        let (widened, what) = match self {
            Self::Confirmed => return Ok(()),
            Self::Shown => (
                shift.carried.clone(),
                format!("would cover {name} in {environment}, although they do not name that environment"),
            ),
            Self::Unseen => (
                shift.gained.iter().filter(|one| one.permits()).cloned().collect(),
                format!("would newly cover {name}"),
            ),
        };
        let lifted = Vec::from_iter(shift.lost.iter().filter(|one| !one.permits()).cloned());
        let mut clauses = Vec::new();
        if !widened.is_empty() {
            clauses.push(format!("these grants and rules {what}: {}", summaries(&widened)));
        }
        if !lifted.is_empty() {
            clauses.push(format!("{name} would no longer be covered by: {}", summaries(&lifted)));
        }
        let remedy = match (self, lifted.is_empty()) {
            _ if clauses.is_empty() => return Ok(()),
            (Self::Unseen, _) => {
                "Make this change in the console or with `plumb workspace update`, which show them"
            }
            (_, true) => "Limit them to the intended environments, or confirm the access",
            (_, false) => {
                "Keep the tags, name and environment that the approval rules select, or confirm the change"
            }
        };
        let message = format!("{}. {remedy}", clauses.join("; and "));
        Err(WorkspaceError::Unconfirmed(Unconfirmed {
            message,
            environment,
            selections: [widened, lifted].concat(),
        }))
    }
}

fn summaries(selections: &[Selection]) -> String {
    let mut named = Vec::from_iter(selections.iter().take(NAMED_MAX).map(|one| one.summary.clone()));
    named
        .extend((selections.len() > NAMED_MAX).then(|| format!("and {} more", selections.len() - NAMED_MAX)));
    named.join("; ")
}
