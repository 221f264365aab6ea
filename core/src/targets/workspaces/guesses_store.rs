//! SQL of guessed environments.

use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

/// A workspace whose environment is a guess.
pub(super) struct Guess {
    pub(super) id: WorkspaceId,
    pub(super) name: String,
    pub(super) environment: String,
    /// Whether only a pull request has the workspace.
    pub(super) is_proposed: bool,
    /// Whether it gets no shared secrets.
    pub(super) is_unconfirmed: bool,
}

const GUESSED: &str = "
    SELECT id, name, environment, proposed_by IS NOT NULL, is_unconfirmed FROM workspaces WHERE id = ANY ($1) AND environment_guessed";

pub(super) async fn among(query: &impl Query, ids: &[WorkspaceId]) -> Result<Vec<Guess>, DbError> {
    let guess = |row: &Row| {
        from_row!(Guess { id, name, environment, is_proposed: row.get(3), is_unconfirmed, ..row })
    };
    Ok(query.query(GUESSED, &[&ids.to_vec()]).await?.iter().map(guess).collect())
}

const CONFIRM: &str =
    "UPDATE workspaces SET environment_guessed = false, is_unconfirmed = false WHERE id = $1";

/// The caller holds the workspace's lock, raises its version and audits the confirmation.
pub(super) async fn confirm(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.execute(CONFIRM, &[&id]).await.map(drop)
}
