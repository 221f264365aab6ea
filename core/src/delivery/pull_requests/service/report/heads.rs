//! Pull requests that share a head commit. A forge keeps one status per commit and name, so each report speaks for all of them.

use super::content;
use crate::Deps;
use crate::delivery::pull_requests::model::{Detail, PullRequest, Report};
use crate::delivery::pull_requests::{statuses, store};
use crate::delivery::repositories::access::interrupted;
use crate::delivery::runs::RunError;
use crate::formats::forges::PullRequestStatus;
use crate::targets::forges::{CommitStatus, Forge, ForgeError};

/// The statuses that a pull request's commits should have, considering the others with its head.
pub(super) struct Combined {
    pub(super) statuses: Vec<CommitStatus>,
    /// The numbers of the other open pull requests with that head.
    pub(super) others: Vec<i64>,
}

/// `None` if a sync has changed one of the pull requests meanwhile. That sync has queued the next report.
pub(super) async fn combine(deps: &Deps, own: &Report) -> Result<Option<Combined>, RunError> {
    let pull = &own.pull;
    let before = store::heads::sharing(&deps.db.conn().await?, pull).await?;
    let mut others = Vec::new();
    for (id, ..) in before.iter().filter(|(id, ..)| *id != pull.id) {
        let found = store::find(&deps.db.conn().await?, None, *id).await?;
        let Some((stored, other)) =
            found.and_then(|stored| stored.shown.clone().map(|other| (stored, other)))
        else {
            continue;
        };
        others.push(content::gather(deps, &stored, other, Detail::Counts).await?);
    }
    let now = (pull.id, pull.number, pull.status.as_str().to_owned(), pull.base_branch.clone());
    if !before.contains(&now) || store::heads::sharing(&deps.db.conn().await?, pull).await? != before {
        return Ok(None);
    }
    let open = before.iter().filter(|(id, _, status, _)| *id != pull.id && status == "open");
    Ok(Some(Combined {
        statuses: statuses::combine(own, &others),
        others: open.map(|(_, number, ..)| *number).collect(),
    }))
}

/// Fails unless `combined` has considered every open pull request that has the head on the forge. Deliveries can be late or
/// lost, so the database alone cannot show that a commit deserves a successful status.
pub(super) async fn confirm(
    deps: &Deps,
    forge: &dyn Forge,
    pull: &PullRequest,
    combined: &Combined,
) -> Result<(), ForgeError> {
    let is_open = pull.status == PullRequestStatus::Open;
    for listed in forge.pull_requests(None).await? {
        let has_head = listed.head_sha == pull.head_sha;
        let is_unread = if listed.number == pull.number {
            is_open && !has_head
        } else {
            has_head && listed.status == PullRequestStatus::Open && !combined.others.contains(&listed.number)
        };
        if !is_unread {
            continue;
        }
        let conn = deps.db.conn().await.map_err(interrupted)?;
        let awaited =
            store::heads::awaits_sync(&conn, pull.repository_id, listed.number, listed.updated_at).await;
        if awaited.map_err(interrupted)? {
            return Err(ForgeError::Refused(format!(
                "the status waits for a sync of pull request {}",
                listed.number
            )));
        }
    }
    Ok(())
}
