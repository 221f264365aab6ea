//! Gathers what the comment and the commit statuses of a pull request show.

use super::actions::run_ids;
use super::model::{Detail, Report, ReportRow};
use super::{
    PullRequest, auto_merge, deferrals, dependents, directories, dropped_approvals, removed_outputs, replies,
    reverts, reviews, rules, store,
};
use crate::Deps;
use crate::delivery::approval_rules::RuleStanding;
use crate::delivery::runs::pipeline::names;
use crate::delivery::runs::{self, Run, RunError, approvals, plans};
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::RunId;
use crate::formats::notices::OUTDATED_BASE_CODE;
use crate::platform::access::Scope;
use crate::platform::business_units;
use crate::platform::db::Query;
use crate::targets::workspaces;

/// Workspaces whose changes are read. A comment has no room for more.
const DETAILED_ROWS_MAX: usize = 30;

const COSTS: &str =
    "SELECT run_id, summary FROM run_steps WHERE run_id = ANY ($1) AND name = $2 AND summary IS NOT NULL";
pub(super) const HAS_BEFORE_MERGE: &str = "SELECT 1 FROM workspaces WHERE repository_id = $1 AND webhook_enabled AND apply_mode = 'before_merge' LIMIT 1";

pub(super) async fn gather(
    deps: &Deps,
    stored: &store::Stored,
    pull: PullRequest,
    detail: Detail,
) -> Result<Report, RunError> {
    let conn = deps.db.conn().await?;
    let affected = store::workspaces_of(&conn, pull.id).await?;
    let ids = run_ids(&affected);
    let runs = runs::service::find_all(&conn, ids.clone()).await?;
    let costs = conn.query(COSTS, &[&ids, &names::COST]).await?;
    let open = affected.iter().filter(|_| pull.status == PullRequestStatus::Open);
    let holders =
        runs::bases::other_holders(&conn, open.map(|one| one.workspace_id).collect(), pull.id).await?;
    let mut notices = runs::notices::of_all(&conn, &ids).await?;
    let mut reverts = reverts::of(&conn, pull.id).await?;
    let leftovers = reverts::leftovers(&conn, pull.id, &reverts).await?;
    // Landing decides whether the merge has replaced a revert.
    reverts.retain(|_| pull.status != PullRequestStatus::Merged || stored.is_landed);
    let takes_votes = rules::takes_votes(pull.status, stored.is_landed);
    let code = rules::code(&affected, &runs, takes_votes);
    let find = |id: Option<RunId>| runs.iter().find(|run| Some(run.id) == id).cloned();
    let workspace_ids = Vec::from_iter(affected.iter().map(|one| one.workspace_id));
    let mut guesses = workspaces::guesses::notices(&conn, &workspace_ids).await?;
    let mut rows = Vec::new();
    for workspace in affected {
        let approvable = rules::approvable(&workspace, &runs, takes_votes);
        let shown = workspace.apply_run_id.or(workspace.plan_run_id);
        let mut row = ReportRow {
            plan: find(workspace.plan_run_id),
            apply: find(workspace.apply_run_id),
            held_by: holders.iter().find(|(id, _)| *id == workspace.workspace_id).map(|(_, number)| *number),
            is_deferred: false,
            removed_outputs: None,
            revert: reverts.iter().find(|(id, _)| *id == workspace.workspace_id).map(|(_, revert)| *revert),
            approvals: 0,
            missing_approvals: Vec::new(),
            uncounted_approvals: Vec::new(),
            cost: costs.iter().find(|cost| cost.get::<_, Option<RunId>>(0) == shown).map(|cost| cost.get(1)),
            changes: Vec::new(),
            changes_left_out: 0,
            notices: shown.and_then(|run| notices.remove(&run)).unwrap_or_default(),
            effects: None,
            history: None,
            workspace,
        };
        row.notices.notices.extend(guesses.remove(&row.workspace.workspace_id));
        // The comment has its own notes about a hold and a refused base, which public repositories get too.
        let is_held = row.held_by.is_some();
        row.notices
            .notices
            .retain(|notice| notice.code != OUTDATED_BASE_CODE || !(is_held || notice.is_error()));
        if let Some(run) = approvable
            && let Some(workspace) = workspaces::service::find(&conn, Scope::All, run.workspace_id).await?
        {
            let tally = Box::pin(approvals::tally_of(&conn, run, &workspace, true, None)).await?;
            row.approvals = tally.counted.len();
            row.uncounted_approvals = tally.uncounted.into_iter().map(|(_, reason)| reason).collect();
            row.missing_approvals =
                tally.rules.into_iter().filter_map(|rule| missing(rule, detail)).collect();
        }
        rows.push(row);
    }
    add_effects(&conn, &mut rows).await?;
    let automation = auto_merge::automation(&conn, pull.id).await?;
    let mut replies = replies::current(&conn, pull.id).await?;
    if automation.reviews_since.is_some() && code.is_some() {
        replies.splice(..0, reviews::replies(&conn, pull.id).await?);
    }
    let unplanned =
        directories::of_all(&conn, vec![pull.id]).await?.into_iter().map(|(_, one)| one).collect();
    let dropped_approvals = dropped_approvals::current(&conn, pull.id).await?;
    let has_before_merge = conn.query_opt(HAS_BEFORE_MERGE, &[&pull.repository_id]).await?.is_some();
    let unit_slug =
        business_units::service::find_slug(&conn, pull.business_unit_id).await?.unwrap_or_default();
    let follow_ups = Box::pin(dependents::follow_ups(&conn, stored, &pull, &rows)).await?;
    drop(conn);
    deferrals::mark(deps, pull.id, &mut rows, &notices).await?;
    if pull.status != PullRequestStatus::Closed {
        removed_outputs::mark(deps, pull.id, &mut rows).await?;
    }
    if detail != Detail::Counts {
        add_changes(deps, &mut rows).await?;
    }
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
        rows,
        follow_ups,
        code,
        replies,
        unplanned,
        dropped_approvals,
        automation,
    })
}

/// The name of an unmet rule, and what it lacks. Public comments name no teams.
fn missing(rule: RuleStanding, detail: Detail) -> Option<(String, String)> {
    let (missing, is_public) = (rule.state.missing?, detail == Detail::Counts);
    let text = match rule.obstacle {
        Some(_) if is_public => "too few users can approve".to_owned(),
        Some(obstacle) => format!("{missing}; it cannot be met: {obstacle}"),
        None if is_public && !rule.teams.is_empty() => "an approval from a team is required".to_owned(),
        None => missing,
    };
    Some((rule.state.name, text))
}

async fn add_effects(query: &impl Query, rows: &mut [ReportRow]) -> Result<(), RunError> {
    let planned = |row: &ReportRow| {
        row.apply.as_ref().or(row.plan.as_ref()).filter(|run| run.approval_digest.is_some()).map(|run| run.id)
    };
    let ids = Vec::from_iter(rows.iter().filter_map(planned));
    if ids.is_empty() {
        return Ok(());
    }
    for (id, effects, history) in runs::service::effects_and_histories(query, ids).await? {
        if let Some(row) = rows.iter_mut().find(|row| planned(row) == Some(id)) {
            (row.effects, row.history) = (effects, Some(history));
        }
    }
    Ok(())
}

async fn add_changes(deps: &Deps, rows: &mut [ReportRow]) -> Result<(), RunError> {
    let shown = |row: &ReportRow| {
        let run: &Run = row.apply.as_ref().or(row.plan.as_ref())?;
        (run.has_changes == Some(true)).then_some((std::cmp::Reverse(run.risk), run.id))
    };
    let mut wanted = Vec::from_iter(rows.iter().enumerate().filter_map(|(at, row)| Some((shown(row)?, at))));
    wanted.sort();
    wanted.truncate(DETAILED_ROWS_MAX);
    for ((_, run), at) in wanted {
        (rows[at].changes, rows[at].changes_left_out) = plans::first_changes(deps, run).await?;
    }
    Ok(())
}
