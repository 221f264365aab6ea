//! Whether the admin who writes a workspace has agreed to the access that the write gives.

use super::selections::Selection;
use super::writes::Written;
use super::{InvalidField, WorkspaceError};

/// Grants and rules that a refusal names in its text.
const NAMED_MAX: usize = 10;

/// What the admin sees of a write, and has agreed to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consent {
    /// The client cannot show the result, so the write must give no access.
    Unseen,
    /// The result shows the gains. Access must not reach an environment that its selector does not name.
    #[default]
    Shown,
    /// Access may follow the workspace into its new environment.
    Confirmed,
}

/// Access that a write would give without the admin's consent.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Unconfirmed {
    message: String,
    /// The environment that the workspace would have.
    pub environment: String,
    pub selections: Vec<Selection>,
}

/// Why a workspace was not written. The released [`WorkspaceError`] cannot get a variant.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    #[error(transparent)]
    Unconfirmed(Unconfirmed),
    #[error(transparent)]
    Workspace(WorkspaceError),
}

impl Consent {
    /// From a request's `confirm_access`.
    pub fn of(confirm_access: bool) -> Self {
        if confirm_access { Self::Confirmed } else { Self::Shown }
    }

    pub(super) fn check(self, Written { workspace, selectors, .. }: &Written) -> Result<(), WriteError> {
        let (name, environment) = (&workspace.name, workspace.environment.clone());
        let (selections, what, remedy) = match self {
            Self::Confirmed => return Ok(()),
            Self::Shown => (
                selectors.carried.clone(),
                format!("would cover {name} in {environment}, although they do not name that environment"),
                "Add the intended environments to their selectors, or confirm the access",
            ),
            Self::Unseen => (
                selectors.gained.iter().filter(|one| one.permits()).cloned().collect(),
                format!("would newly cover {name}"),
                "Make this change in the console or with `plumb workspace update`, which show them",
            ),
        };
        if selections.is_empty() {
            return Ok(());
        }
        let mut named = Vec::from_iter(selections.iter().take(NAMED_MAX).map(|one| one.summary.clone()));
        named.extend(
            (selections.len() > NAMED_MAX).then(|| format!("and {} more", selections.len() - NAMED_MAX)),
        );
        let message = format!("these grants and rules {what}: {}. {remedy}", named.join("; "));
        Err(WriteError::Unconfirmed(Unconfirmed { message, environment, selections }))
    }
}

impl WriteError {
    /// For the released functions, which cannot confirm.
    pub(crate) fn into_released(self) -> WorkspaceError {
        match self {
            Self::Unconfirmed(refusal) => InvalidField::new("environment", refusal.message).into(),
            Self::Workspace(error) => error,
        }
    }
}

impl<T> From<T> for WriteError
where
    WorkspaceError: From<T>,
{
    fn from(error: T) -> Self {
        Self::Workspace(error.into())
    }
}
