//! The workspaces whose evidence is read.

use uuid::Uuid;

use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::access::Ctx;

/// A set of workspaces.
#[derive(Clone, Debug)]
pub enum Selection {
    /// At most a page of workspaces. Their evidence is computed from scratch.
    Ids(Vec<WorkspaceId>),
    /// At most a page of workspaces. Their stored evidence is used where it is current.
    Page(Vec<WorkspaceId>),
    /// The workspaces that lists show. Their stored evidence is used where it is current.
    Listed {
        /// `None` for all business units.
        unit: Option<BusinessUnitId>,
        /// `None` for all workspaces.
        only: Option<Vec<Uuid>>,
        /// Whether archived business units are included.
        has_archived: bool,
    },
}

impl Selection {
    /// The listed workspaces of one business unit, or of all active ones.
    pub fn of_unit(unit: Option<BusinessUnitId>) -> Self {
        Self::Listed { unit, only: None, has_archived: unit.is_some() }
    }

    /// The listed workspaces that the caller can access.
    pub(crate) fn reached(ctx: &Ctx) -> Self {
        Self::Listed { unit: ctx.scope.unit(), only: ctx.workspaces_param(), has_archived: true }
    }
}
