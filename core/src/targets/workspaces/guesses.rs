//! Environments that Plumbline guessed. Approval rules depend on the environment, so a guess is shown to approvers until an
//! admin confirms or sets it.

use std::collections::HashMap;

use super::guesses_store::{self, Guess};
use crate::formats::actions::{Action, Subject};
use crate::formats::ids::WorkspaceId;
use crate::formats::notices::{GUESSED_ENVIRONMENT, Notice};
use crate::formats::text::shell_word;
use crate::platform::db::{DbError, Query};

/// The notice for approvers, for each of the workspaces whose environment is a guess.
pub(crate) async fn notices(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, Notice>, DbError> {
    let notice = |Guess { id, name, environment, is_proposed, is_unconfirmed }| {
        let withheld =
            if is_unconfirmed { ". Until it is confirmed, the workspace gets no shared secrets" } else { "" };
        let summary = format!(
            "The workspace's environment, {environment}, is a guess, so the approval rules and policies of another \
             environment may be missing{withheld}"
        );
        let notice = Notice::warning(GUESSED_ENVIRONMENT, summary)
            .resolved_by("An admin can confirm or correct it.", Action::ConfirmEnvironment { is_proposed });
        (id, notice.about(&Subject::workspace(shell_word(&name))))
    };
    Ok(guesses_store::among(query, ids).await?.into_iter().map(notice).collect())
}
