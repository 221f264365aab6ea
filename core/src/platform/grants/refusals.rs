//! The message for a caller whose role and grants do not allow an operation.

use super::model::{Operation, Right};
use crate::platform::access::{AccessError, Role};

/// The only refusal that a grant can lift.
pub const ROLE_REFUSAL: AccessError =
    AccessError::Forbidden { needs: Some(Role::Operator), has: Role::Viewer };

/// Replaces the message of [`ROLE_REFUSAL`] for a request that needs all of the operations on one workspace.
pub fn missing_rights(operations: &[Operation]) -> String {
    let rights_for = |operation: &Operation| {
        // The guard refuses with this before it knows the run's command.
        if *operation == Operation::Plan {
            return "plan (apply, for a run that applies or destroys)".to_owned();
        }
        let rights = Right::ALL.into_iter().filter(|right| right.operations().contains(operation));
        rights.map(Right::as_str).collect::<Vec<_>>().join(" or ")
    };
    let rights = operations.iter().map(rights_for).collect::<Vec<_>>().join(" and ");
    format!(
        "this action requires a grant of {rights} on this workspace; your role is viewer. List your rights with \
         `plumb access explain USER WORKSPACE`"
    )
}
