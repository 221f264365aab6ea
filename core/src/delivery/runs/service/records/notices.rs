//! A run's notices. Each step holds those of its last attempt, and the run holds those that the server added.

use std::collections::{BTreeSet, HashMap};

use serde::Serialize;

use super::leases::{require_lease, step_phase};
use super::remedies::with_remedies;
use super::{doubts, reading, variables};
use crate::Deps;
use crate::delivery::auto_apply::{AutomaticApproval, AutomaticRefusal};
use crate::delivery::runs::decision::again::CHANGED_INPUTS;
pub use crate::delivery::runs::store::notices::add;
use crate::delivery::runs::{Run, RunError, RunStatus, StepPhase, remote, store};
use crate::formats::ids::RunId;
use crate::formats::notices::{Notice, Notices, UPSTREAM_UNAPPLIED};
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Ctx, Permission};
use crate::platform::attempts::{self, ExecutorCaller};
use crate::platform::db::{DbError, Query};
use crate::platform::grants::{self, Operation};
use crate::targets::workspaces::guesses;

/// Replaces the notices of a step with those that its executor reports.
pub async fn report(
    deps: &Deps,
    caller: &ExecutorCaller,
    position: i16,
    reported: Notices,
) -> Result<(), RunError> {
    require_lease(caller)?;
    let mut bounded = Notices::default();
    bounded.merge(reported);
    let conn = deps.db.conn().await?;
    if store::notices::set_of_step(&conn, caller, step_phase(caller.phase), position, &bounded).await? {
        Ok(())
    } else if attempts::still_holds(&conn, caller).await? {
        Err(RunError::NotFound("step in this run phase"))
    } else {
        Err(RunError::LeaseLost)
    }
}

/// The stored notices of a run, errors first, with their details.
pub async fn of(query: &impl Query, run: RunId) -> Result<Vec<Notice>, DbError> {
    Ok(list_of(query, run).await?.notices)
}

/// [`of`] with the number of omitted notices.
pub(crate) async fn list_of(query: &impl Query, run: RunId) -> Result<Notices, DbError> {
    Ok(of_all(query, &[run]).await?.remove(&run).unwrap_or_default())
}

/// The stored notices of the runs that have any.
pub(crate) async fn of_all(query: &impl Query, runs: &[RunId]) -> Result<HashMap<RunId, Notices>, DbError> {
    let mut all: HashMap<RunId, Notices> = HashMap::new();
    for (run, stored) in with_remedies(query, store::notices::of_runs(query, runs.to_vec()).await?).await? {
        all.entry(run).or_default().merge_step(stored.list);
    }
    Ok(all)
}

/// The notices of a phase's steps, and those that the server added in any phase.
pub(crate) async fn of_phase(
    query: &impl Query,
    run: RunId,
    phase: StepPhase,
) -> Result<(Notices, Vec<Notice>), DbError> {
    let (mut of_steps, mut added) = (Notices::default(), Vec::new());
    let lists = store::notices::of_phase(query, run, phase).await?;
    for (_, stored) in with_remedies(query, lists.into_iter().map(|list| (run, list)).collect()).await? {
        match stored.position {
            Some(_) => of_steps.merge_step(stored.list),
            None => added.extend(stored.list.notices),
        }
    }
    Ok((of_steps, added))
}

/// A failure message, extended by the summary and location of the run's first error unless it has them.
pub(crate) async fn with_first_error(query: &impl Query, run: RunId, error: &str) -> Result<String, DbError> {
    let Some(first) = of(query, run).await?.into_iter().find(Notice::is_error) else {
        return Ok(error.to_owned());
    };
    let one_line = Vec::from_iter(error.split_whitespace()).join(" ");
    Ok(match first.location() {
        _ if !one_line.contains(first.summary.trim_end_matches('…')) => {
            format!("{error}: {}", first.headline())
        }
        Some(location) if first.file.as_ref().is_some_and(|file| !error.contains(file)) => {
            format!("{error} ({location})")
        }
        _ => error.to_owned(),
    })
}

/// What a reviewer needs to know beside the plan.
#[derive(Clone, Serialize, utoipa::ToSchema)]
pub struct RunNotices {
    /// Errors, then warnings that put the plan in doubt, then other warnings. Repeats are grouped.
    pub notices: Vec<Notice>,
    /// How many further notices were left out.
    pub notices_omitted: u32,
    /// Codes of the notices that put the plan in doubt. They stop automatic approval and carry-over.
    pub doubt_codes: Vec<String>,
    /// Codes of the other notices that qualify the plan's summary, such as a failed or incomplete check. Advisory warnings,
    /// such as deprecations, are in neither list.
    pub caveat_codes: Vec<String>,
    /// Positions of the steps that reported a notice.
    pub steps_with_notices: Vec<i16>,
    /// Names of the variables that were given to this run only. Set once the run has started.
    pub one_off_variables: Vec<String>,
    /// Executor profile of the plan and the apply, pinned when the run was created. Null for the default profile.
    pub executor_profile: Option<String>,
    /// Agent pool of the plan and the apply, by its name when the run was created. Null for the installation's own executors.
    pub pool: Option<String>,
    /// Name of the agent that took the run's latest attempt. Null if none did.
    pub agent: Option<String>,
    /// The rule that approved the run. Null if no rule did.
    pub automatic_approval: Option<AutomaticApproval>,
    /// Why a rule that covers the workspace left the decision to a user. Null if it did not, or without such a rule.
    pub automatic_refusal: Option<AutomaticRefusal>,
}

/// The notices of a run that the caller has read. While its plan can be approved, those about changed inputs reflect
/// the current variables and shared outputs.
#[plumbline_macros::boxed]
pub async fn show(deps: &Deps, ctx: &Ctx, run: &Run) -> Result<RunNotices, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let (mut all, mut steps_with_notices) = (Notices::default(), Vec::new());
    // Collected before the lists are merged, which can omit a caveat.
    let mut caveat_codes = BTreeSet::new();
    // Clients poll this while they follow a run, so these statements share one round trip.
    let runs = [run];
    let (mut computed, lists, pinned, (placement, agent, automatic_approval, automatic_refusal)) = futures::try_join!(
        computed(&conn, &runs),
        store::notices::of_runs(&conn, vec![run.id]),
        variables::pinned_variables(&conn, run.id),
        store::automatic::details(&conn, run.id)
    )?;
    for (_, stored) in with_remedies(&conn, lists).await? {
        caveat_codes.extend(codes(&stored.list, Notice::is_caveat));
        steps_with_notices.extend(stored.position.filter(|_| !stored.list.is_empty()));
        all.merge_step(stored.list);
    }
    if remote::is_confirmable(run) || reading::is_pull_request_plan(&conn, run).await? {
        all.notices.retain(|notice| !CHANGED_INPUTS.contains(&notice.code.as_str()));
        all.merge(doubts::changed_inputs(&conn, deps, run).await?.into_iter().collect());
    }
    for notice in computed.remove(&run.id).unwrap_or_default() {
        caveat_codes.extend(notice.is_caveat().then(|| notice.code.clone()));
        all.push_ahead(notice);
    }
    if !grants::service::allows(&conn, ctx, run.workspace_id, Operation::ReadLogs).await? {
        all = all.without_details();
    }
    Ok(RunNotices {
        doubt_codes: Vec::from_iter(codes(&all, Notice::doubts_plan)),
        caveat_codes: Vec::from_iter(caveat_codes),
        notices: all.notices,
        notices_omitted: all.notices_omitted,
        steps_with_notices,
        one_off_variables: variables::one_off_names(pinned),
        executor_profile: placement.profile,
        pool: placement.pool,
        agent,
        automatic_approval,
        automatic_refusal,
    })
}

/// The notices that follow from today's facts instead of being stored, for the API, comments and notifications.
pub(crate) async fn computed(
    query: &impl Query,
    runs: &[&Run],
) -> Result<HashMap<RunId, Vec<Notice>>, DbError> {
    let guesses = guesses::notices(query, &Vec::from_iter(runs.iter().map(|run| run.workspace_id))).await?;
    let mut all = HashMap::new();
    for run in runs {
        let guess = guesses.get(&run.workspace_id).filter(|_| run.command != RunCommand::Drift);
        all.insert(run.id, overtaking(query, run).await?.into_iter().chain(guess.cloned()).collect());
    }
    Ok(all)
}

/// The warning for the approver of an apply that would overtake an upstream workspace. Only runs from Git wait for one.
async fn overtaking(query: &impl Query, run: &Run) -> Result<Option<Notice>, DbError> {
    if (run.status, run.command) != (RunStatus::AwaitingApproval, RunCommand::Apply) {
        return Ok(None);
    }
    let blocker = store::blockers::find(query, run.id).await?;
    // An applied run blocks only until its dependents are checked.
    let blocker = blocker.filter(|one| one.status.as_deref().is_some_and(|status| status != "applied"));
    Ok(blocker.map(|blocker| {
        let summary = format!("Upstream workspace {} has not applied its latest change", blocker.name);
        Notice::warning(UPSTREAM_UNAPPLIED, summary).remedy("To keep the order, apply that workspace first")
    }))
}

fn codes(list: &Notices, is_wanted: fn(&Notice) -> bool) -> BTreeSet<String> {
    list.notices.iter().filter(|notice| is_wanted(notice)).map(|notice| notice.code.clone()).collect()
}
