//! The workspaces that a command names.

use super::{Session, Stop, refuse};
use crate::delivery::pull_requests::model::{Command, Verb};
use crate::delivery::pull_requests::permits::Permits;
use crate::delivery::pull_requests::standing::Standing;
use crate::delivery::pull_requests::{commands, selection, store};
use crate::formats::ids::WorkspaceId;
use crate::platform::grants::Operation;

impl Session<'_, '_> {
    /// The pull request's standing, and the locked workspaces that the command is about. `plan` adds the unaffected ones that
    /// it names.
    pub(super) async fn select(
        &self,
        command: &Command,
        permits: &mut Permits,
    ) -> Result<(Standing, Vec<WorkspaceId>), Stop> {
        let mut ids = Vec::from_iter(self.workspaces.iter().map(|one| one.id));
        if !command.is_narrowed() {
            let standing = Standing::load(self.tx, self.id, self.takes_votes).await?;
            if standing.rows.is_empty() && standing.listed.is_empty() && command.verb != Verb::Unlock {
                return refuse(
                    "This pull request affects no opted-in workspace. To plan one anyway, use `plumb plan -w NAME`.",
                );
            }
            return Ok((standing, ids));
        }
        let mut named = selection::of_repository(self.tx, self.repository.id, Some(self.id)).await?;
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
        let standing = Standing::load(self.tx, self.id, self.takes_votes).await?;
        ids.retain(|id| {
            standing.row(*id).is_some() || standing.listed.iter().any(|one| one.workspace_id == *id)
        });
        if !ids.is_empty() || permits.has_left_out() {
            Ok((standing, ids))
        } else if !named.iter().any(|one| one.is_opted_in) {
            refuse("That workspace is not opted in. Run `plumb workspace git NAME --enable` first.")
        } else if is_plan && named.iter().any(|one| command.names(one)) {
            refuse(
                "That workspace tracks another branch, or its directory does not exist on the target branch.",
            )
        } else {
            refuse("That workspace has no plan in this pull request.")
        }
    }
}
