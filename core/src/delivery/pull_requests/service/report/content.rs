//! Gathers what the comment and the commit statuses of a pull request show.

use super::{deferrals, dependents, plans, removed_outputs, rows};
use crate::Deps;
use crate::delivery::pull_requests::model::{Detail, PullRequest, Report, ReportRow};
use crate::delivery::pull_requests::rules;
use crate::delivery::pull_requests::service::shared::not_applied;
use crate::delivery::pull_requests::service::shared::snapshot::Snapshot;
use crate::delivery::pull_requests::store::{self, dropped_approvals, replies, reverts, run_list};
use crate::delivery::runs::{self, RunError};
use crate::formats::forges::PullRequestStatus;
use crate::platform::business_units;

#[plumbline_macros::boxed]
pub(super) async fn gather(
    deps: &Deps,
    stored: &store::Stored,
    pull: PullRequest,
    detail: Detail,
) -> Result<Report, RunError> {
    let conn = deps.db.conn().await?;
    // Read on both sides of the runs, because a comparison can be queued or can end in between.
    let mut undecided = run_list::carrying_over(&conn, pull.id).await?;
    let mut snapshot =
        Snapshot::load(&conn, pull.id, rules::takes_votes(pull.status, stored.is_landed)).await?;
    undecided.extend(run_list::carrying_over(&conn, pull.id).await?);
    rows::explain_holds(&conn, &mut snapshot.runs).await?;
    let leftovers = reverts::leftovers(&conn, pull.id, &snapshot.reverts).await?;
    // Landing decides whether the merge has replaced a revert.
    snapshot.reverts.retain(|_| pull.status != PullRequestStatus::Merged || stored.is_landed);
    let mut notices =
        runs::notices::of_all(&conn, &Vec::from_iter(snapshot.runs.iter().map(|run| run.id))).await?;
    let mut rows = rows::list(&conn, &snapshot, &pull, &undecided).await?;
    plans::add_notices(&conn, &mut rows, &mut notices).await?;
    plans::add_facts(&conn, pull.id, &mut rows).await?;
    plans::add_early_diffs(&conn, detail, &mut rows).await?;
    rows::add_decisions(&conn, deps, &snapshot, detail, &mut rows).await?;
    let own = snapshot.rows.len();
    let code = rows[..own].iter().find_map(|row: &ReportRow| row.code.clone());

    let automation = store::automation(&conn, pull.id).await?;
    let mut replies = replies::current(&conn, pull.id).await?;
    if automation.reviews_since.is_some() && code.is_some() {
        replies.splice(..0, store::reviews::replies(&conn, pull.id).await?);
    }
    let unplanned =
        store::directories::of_all(&conn, vec![pull.id]).await?.into_iter().map(|(_, one)| one).collect();
    let dropped_approvals = dropped_approvals::current(&conn, pull.id).await?;
    let has_before_merge = store::reports::has_before_merge(&conn, pull.repository_id).await?;
    let unit_slug =
        business_units::service::find_slug(&conn, pull.business_unit_id).await?.unwrap_or_default();
    let follow_ups = Box::pin(dependents::follow_ups(&conn, stored, &pull, &rows[..own])).await?;
    drop(conn);
    if pull.status == PullRequestStatus::Merged {
        let found = Box::pin(not_applied::find(deps, vec![pull.id])).await?;
        for row in &mut rows[..own] {
            let own = found.iter().find(|one| one.workspace == row.workspace.workspace_id);
            row.omission = own.map(|one| one.omission.clone()).unwrap_or_default();
        }
    }
    deferrals::mark(deps, pull.id, &mut rows[..own], &notices).await?;
    if pull.status != PullRequestStatus::Closed {
        removed_outputs::mark(deps, pull.id, &mut rows[..own]).await?;
    }
    plans::add_changes(deps, detail, &mut rows).await?;
    plans::add_findings(deps, detail, &mut rows).await?;
    Ok(Report {
        unit_slug,
        public_url: deps.public_url.to_string(),
        pull,
        queue_commit_sha: stored.queue_commit_sha.clone(),
        is_landed: stored.is_landed,
        is_unplanned: stored.is_unplanned,
        leftovers,
        has_before_merge,
        detail,
        related: rows.split_off(own),
        rows,
        forge_obstacles: Vec::new(),
        reference_sign: '#',
        follow_ups,
        code,
        replies,
        unplanned,
        import_warnings: stored.import_warnings.clone(),
        dropped_approvals,
        automation,
    })
}
