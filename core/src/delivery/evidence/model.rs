//! The workspaces whose evidence is read, and the tip of a workspace's branch.

use chrono::{DateTime, Utc};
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

/// A workspace's tracked branch at the last sync. Every poll writes it, so it is never stored as evidence.
#[derive(Clone, Debug)]
pub(crate) struct Tip {
    pub(super) commit: String,
    pub(super) synced_at: Option<DateTime<Utc>>,
    /// When a sync last found that the workspace's inputs had changed, or could not compare them.
    pub(super) changed_at: Option<DateTime<Utc>>,
    /// An earlier commit that is known to have the same inputs.
    pub(super) same_inputs_commit: Option<String>,
}

impl Tip {
    /// Whether the branch may have changed the workspace since it was at `commit`. Nothing is known about the inputs of a
    /// commit that no sync had seen, so every later commit counts then.
    pub(crate) fn has_left(&self, commit: Option<&str>, seen_at: DateTime<Utc>, is_unsynced: bool) -> bool {
        commit
            .is_some_and(|commit| commit != self.commit && self.same_inputs_commit.as_deref() != Some(commit))
            && if is_unsynced { self.synced_at } else { self.changed_at }.is_some_and(|at| at > seen_at)
    }
}
