//! The workspaces that a command names.

use super::permits::Permits;
use super::{Stop, refuse};
use crate::delivery::pull_requests::model::{Command, Verb};
use crate::delivery::pull_requests::service::shared::session::Session;
use crate::delivery::pull_requests::service::shared::snapshot::Snapshot;
use crate::delivery::pull_requests::{commands, store};
use crate::formats::ids::WorkspaceId;
use crate::platform::grants::Operation;

impl Session<'_, '_> {
    /// The pull request's snapshot, and the locked workspaces that the command is about. `plan` adds the unaffected ones that
    /// it names.
    pub(super) async fn select(
        &self,
        command: &Command,
        permits: &mut Permits,
    ) -> Result<(Snapshot, Vec<WorkspaceId>), Stop> {
        let mut ids = Vec::from_iter(self.workspaces.iter().map(|one| one.id));
        if !command.is_narrowed() {
            let snapshot = Snapshot::load(self.tx, self.id, self.takes_votes).await?;
            if snapshot.rows.is_empty() && snapshot.listed.is_empty() && command.verb != Verb::Unlock {
                return refuse(
                    "This pull request affects no workspace that runs from Git. To plan one anyway, use `plumb plan -w NAME`.",
                );
            }
            return Ok((snapshot, ids));
        }
        let mut named = store::named_workspaces(self.tx, self.repository.id, Some(self.id)).await?;
        named.retain(|one| command.selects(one));
        if let Some(value) = command.find_unmatched(&named) {
            return refuse(format!(
                "No workspace of this repository matches {} and the other options.",
                commands::echo(value)
            ));
        }
        ids.retain(|id| named.iter().any(|one| one.id == *id));
        let is_plan = matches!(command.verb, Verb::Plan { .. });
        if let Some(changes) = self.seen.changes.as_ref().filter(|_| is_plan) {
            let mut added = changes.requested.clone();
            // A workspace that is added and not planned would keep the status pending.
            added.retain(|(id, _)| ids.contains(id) && permits.admit(*id, Operation::Plan));
            store::put_workspaces(self.tx, self.repository.business_unit_id, self.id, &added).await?;
        }
        let snapshot = Snapshot::load(self.tx, self.id, self.takes_votes).await?;
        ids.retain(|id| {
            snapshot.row(*id).is_some() || snapshot.listed.iter().any(|one| one.workspace_id == *id)
        });
        if !ids.is_empty() || permits.has_left_out() {
            Ok((snapshot, ids))
        } else if !named.iter().any(|one| one.is_opted_in) {
            refuse("That workspace does not run from Git. Run `plumb workspace git NAME --enable` first.")
        } else if is_plan && named.iter().any(|one| command.names(one)) {
            refuse(
                "That workspace tracks another branch, or its directory does not exist on the target branch.",
            )
        } else {
            refuse("That workspace has no plan in this pull request.")
        }
    }
}
