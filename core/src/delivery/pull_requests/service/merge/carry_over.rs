//! The `approval_carry_over` task.

use std::time::Duration;

use crate::Deps;
use crate::delivery::repositories::push_runs::{self, Wanted};
use crate::delivery::repositories::{RepositoryError, tracked};
use crate::delivery::runs::batches::Batch;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::{self, carry_over};
use crate::formats::ids::RunId;
use crate::platform::access::Scope;
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome};
use crate::targets::workspaces;

/// Approves the task's run if a pull request approved an equivalent plan, and finishes the task.
#[plumbline_macros::boxed]
pub async fn complete(deps: &Deps, task: &ClaimedTask) -> Result<(), RepositoryError> {
    let (unit, id) = (task.business_unit_id, RunId(task.subject_id));
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let mut workspace = None;
    if let Some(found) = runs::service::find_workspace_of(&tx, unit, id).await? {
        workspace = workspaces::service::lock(&tx, Scope::One(unit), found).await?;
    }
    // Before the run may be superseded, which would cancel this task.
    tasks::service::finish(&tx, task.lease, FinishedOutcome::Done, None, None).await?;
    if let Some(workspace) = workspace
        && carry_over::attempt(&tx, deps, &workspace, id, task.payload["notifies"] == true).await?
    {
        let mut batch = Batch::new(deps.ids, unit);
        batch
            .supersede(&tx, vec![id], "the plan differs from the one that was approved with --allow-destroy")
            .await?;
        let locked = tracked::find_all(&tx, vec![workspace.id]).await?;
        let wanted = locked.iter().filter(|one| one.push_run_id == Some(id)).map(|workspace| Wanted {
            workspace,
            source: Source::Push,
            message: "planned again without --allow-destroy".into(),
            authors: Vec::new(),
            allow_destroy: false,
        });
        push_runs::queue(&tx, &mut batch, Vec::from_iter(wanted)).await?;
        batch.finish(&tx).await?;
    }
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}
