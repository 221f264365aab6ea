//! Environments that Plumbline guessed. Approval rules depend on the environment, so a guess is shown to approvers until an
//! admin confirms or sets it.

use std::collections::HashMap;

use crate::formats::ids::WorkspaceId;
use crate::formats::notices::{GUESSED_ENVIRONMENT, Notice};
use crate::formats::text::shell_word;
use crate::platform::db::{DbError, Query, Row, Tx};

/// Whether the workspace's environment is a guess that no admin has confirmed.
pub(crate) async fn is_guess(query: &impl Query, id: WorkspaceId) -> Result<bool, DbError> {
    Ok(notice(query, id).await?.is_some())
}

/// The notice for approvers, if the environment is a guess.
pub(crate) async fn notice(query: &impl Query, id: WorkspaceId) -> Result<Option<Notice>, DbError> {
    Ok(notices(query, &[id]).await?.remove(&id))
}

const GUESSED: &str = "
    SELECT id, name, environment, proposed_by IS NOT NULL, is_unconfirmed FROM workspaces WHERE id = ANY ($1) AND environment_guessed";

/// [`notice`] for each of the workspaces that has one.
pub(crate) async fn notices(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, Notice>, DbError> {
    let read = |row: &Row| {
        let (name, environment): (&str, &str) = (row.get(1), row.get(2));
        let withheld =
            if row.get(4) { ". Until it is confirmed, the workspace gets no shared secrets" } else { "" };
        let summary = format!(
            "The workspace's environment, {environment}, is a guess, so the approval rules and policies of another \
             environment may be missing{withheld}"
        );
        let command = if row.get(3) { "the comment `plumb confirm -w" } else { "`plumb workspace update" };
        let remedy = format!(
            "An admin can confirm or correct it with {command} {} --environment ENVIRONMENT`",
            shell_word(name)
        );
        (row.get(0), Notice::warning(GUESSED_ENVIRONMENT, summary).remedy(remedy))
    };
    Ok(query.query(GUESSED, &[&ids.to_vec()]).await?.iter().map(read).collect())
}

const CONFIRM: &str =
    "UPDATE workspaces SET environment_guessed = false, is_unconfirmed = false WHERE id = $1";

/// The caller holds the workspace's lock, raises its version and audits the confirmation.
pub(super) async fn confirm(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.execute(CONFIRM, &[&id]).await.map(drop)
}
