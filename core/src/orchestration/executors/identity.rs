//! Who trades: an executor on ECS proves that it is the task that was launched for its ticket.
//!
//! A ticket stands in launch parameters, which others can read. The proof cannot be read anywhere: only the task itself
//! has the credentials that sign it. A refused caller changes nothing; the right task can trade afterwards.

use serde_json::json;

use super::store::{self, Launched};
use super::{ExecutorError, rules};
use crate::Deps;
use crate::delivery::runs;
use crate::formats::digest::Sha256Digest;
use crate::formats::protocol::TradeRequest;
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::ports::{CallerArn, IdentityError};

/// Why a caller gets no bundle.
enum Unproven {
    /// For good.
    Refused { why: String, caller: Option<CallerArn> },
    /// It may work in a moment.
    NotNow(ExecutorError),
}

impl Unproven {
    fn refused(why: impl ToString) -> Self {
        Self::Refused { why: why.to_string(), caller: None }
    }
}

/// Refuses whoever is not the executor that the ticket was made for. Called before anything is locked: the answer comes
/// over the network.
pub(super) async fn require(deps: &Deps, request: &TradeRequest) -> Result<(), ExecutorError> {
    let ticket = Sha256Digest::of(request.ticket.as_bytes());
    // The connection goes back here: the pool may have no other, and AWS takes its time.
    let launched = store::find_launched(&deps.db.conn().await?, &ticket.0).await?;
    let launched = launched.filter(|launched| !launched.voided).ok_or(ExecutorError::TicketVoid)?;
    if !rules::must_prove(&launched.launcher) {
        return Ok(());
    }
    match prove(deps, request, ticket, &launched).await {
        Ok(()) => Ok(()),
        Err(Unproven::NotNow(error)) => Err(error),
        Err(Unproven::Refused { why, caller }) => {
            refuse(deps, &launched, &why, caller).await?;
            Err(ExecutorError::IdentityRefused(why))
        }
    }
}

async fn prove(
    deps: &Deps,
    request: &TradeRequest,
    ticket: Sha256Digest,
    launched: &Launched,
) -> Result<(), Unproven> {
    let proof =
        request.identity.as_ref().ok_or_else(|| Unproven::refused("the request has no identity proof"))?;
    let identity = deps
        .task_identity
        .as_ref()
        .ok_or_else(|| Unproven::refused("ECS executor identity verification is not configured"))?;
    // The worker may have died between the launch and the record of it; the sweep then finds the task.
    let handle = launched.handle.as_ref().ok_or(Unproven::NotNow(ExecutorError::LaunchUnrecorded))?;
    let caller = identity.callers.identify(proof, ticket).await.map_err(|error| match error {
        IdentityError::Refused(why) => Unproven::refused(why),
        IdentityError::Unavailable(_) => Unproven::NotNow(ExecutorError::IdentityUnavailable(error)),
    })?;
    rules::check_caller(handle, &identity.role, &caller.0)
        .map_err(|stranger| Unproven::Refused { why: stranger.to_string(), caller: Some(caller) })
}

async fn refuse(
    deps: &Deps,
    launched: &Launched,
    why: &str,
    caller: Option<CallerArn>,
) -> Result<(), ExecutorError> {
    let caller = caller.map(|caller| caller.0);
    tracing::error!(
        executor.id = %launched.executor_id, task.id = %launched.task_id, why, caller,
        "rejected an executor ticket: identity verification failed"
    );
    deps.db
        .transaction(async |tx| {
            let unit = launched.business_unit_id;
            let details = json!({"task_id": launched.task_id, "reason": why, "caller": caller});
            let entry = Entry::new(
                Some(unit),
                Actor::System,
                Action::ExecutorIdentityRefused,
                "executor",
                launched.executor_id,
                details,
            )
            .in_workspace(runs::service::find_workspace_of_task(tx, unit, launched.run_id).await?)
            .in_run(launched.run_id);
            Ok::<_, ExecutorError>(audit::service::record(tx, &entry).await?)
        })
        .await
}
