//! The task that casts the vote of `terraform apply -auto-approve`. A plan can take long, so the API key that
//! created the run is checked again.

use std::time::Duration;

use crate::Deps;
use crate::delivery::runs::service::remote::confirmations;
use crate::delivery::runs::{self, RunError};
use crate::formats::ids::RunId;
use crate::identity::api_keys;
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome};

/// Votes for the plan of the task's run, or ends the run if the vote is refused. Finishes the task.
#[plumbline_macros::boxed]
pub async fn complete(deps: &Deps, task: &ClaimedTask) -> Result<(), RunError> {
    let id = RunId(task.subject_id);
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    runs::tasks::lock_subject(&tx, id).await?;
    tasks::service::finish(&tx, task.lease, FinishedOutcome::Done, None, None).await?;
    let voter = match confirmations::find_key(&tx, id).await? {
        Some((key, prefix)) => {
            api_keys::rechecks::authenticate(&tx, key, &prefix).await?.map_err(|error| error.to_string())
        }
        None => Err("the run was not created with an API key".to_owned()),
    };
    confirmations::vote(&tx, deps, id, voter).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}
