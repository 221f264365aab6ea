//! Loads the stored facts of a decision in one statement.

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::delivery::runs::decision::{Estimate, History, Login, Removal};
use crate::delivery::runs::pipeline::names;
use crate::formats::effects::Effects;
use crate::formats::ids::{RunId, StateVersionId};
use crate::formats::notices::Notices;
use crate::formats::releases::SideEffects;
use crate::platform::db::{DbError, Query, Row, from_row};
use crate::targets::variables::pins::PinnedVariables;

// The history of a run that is no longer pending ($4) is that of the time of its plan.
const LOAD: &str = concat!(
    "WITH moment AS (SELECT id AS run_id, CASE WHEN $4 THEN 'infinity' ELSE planned_at END AS at FROM runs WHERE id = $1),\n",
    include_str!("../sql/history.sql"),
    ",\ncircumstances AS (\n",
    include_str!("../sql/circumstances.sql"),
    "),\n",
    include_str!("../sql/outdated_placement.sql"),
    include_str!("../sql/outdated_reads.sql"),
    include_str!("../sql/facts.sql")
);

pub(crate) struct StoredFacts {
    pub(crate) effects: Option<Effects>,
    pub(crate) estimate: Option<Estimate>,
    pub(crate) side_effects: Option<SideEffects>,
    /// The lists of the plan's steps and of the server.
    pub(crate) notices: Vec<Notices>,
    /// Code and summary of the notices that an admin has accepted for the workspace.
    pub(crate) accepted_notices: Vec<(String, String)>,
    pub(crate) variables: Option<PinnedVariables>,
    pub(crate) outdated: super::shared_reads::Outdated,
    pub(crate) circumstances: Circumstances,
    pub(crate) history: History,
    pub(crate) branch: Branch,
    /// An auto-apply rule approved the run, so its commit was the head and its workspace was ready.
    pub(crate) was_auto_applied: bool,
    /// An API key started the run, and has been revoked or deleted since.
    pub(crate) is_key_revoked: bool,
    pub(crate) was_released: bool,
    pub(crate) is_environment_guessed: bool,
    pub(crate) removal: Option<Removal>,
}

/// What a plan's readiness depends on.
pub(crate) struct Circumstances {
    /// Digests of the blocking policies that the plan was checked against. `None` if they were not recorded.
    pub(crate) blocking_policies: Option<Vec<Value>>,
    /// ID, lineage and serial of the current state.
    pub(crate) state: Option<(StateVersionId, String, i64)>,
    /// An applied pull request holds the workspace.
    pub(crate) is_held: bool,
    /// The first to expire of the workspace's AWS logins.
    pub(crate) login: Option<Login>,
}

/// What the last sync saw of the run's branch.
pub(crate) struct Branch {
    pub(crate) is_commit_pinned: Option<bool>,
    /// A push changed the workspace's inputs during the plan.
    pub(crate) has_later_push: bool,
    /// Such a push would start a run.
    pub(crate) follows_pushes: bool,
    /// `None` without a synced repository.
    pub(crate) tip: Option<String>,
    pub(crate) is_synced_since_start: bool,
    /// The commit of a push run that is newer than this run.
    pub(crate) pushed_commit: Option<String>,
    /// The head of the run's open pull request, if the run has another commit.
    pub(crate) newer_head: Option<String>,
    pub(crate) is_pull_closed: bool,
}

pub(crate) async fn load(query: &impl Query, id: RunId, is_pending: bool) -> Result<StoredFacts, DbError> {
    let row = query.query_one(LOAD, &[&id, &names::COST, &names::HELM_DIFF, &is_pending]).await?;
    let mut notices: Vec<Notices> = required(&row, "step_notices")?;
    notices.extend(required::<Vec<Notices>>(&row, "added_notices")?);
    Ok(from_row!(StoredFacts {
        effects: super::optional(&row, "effects"),
        estimate: super::optional(&row, "costs"),
        side_effects: super::optional(&row, "helm"),
        notices: notices,
        accepted_notices: required(&row, "accepted_notices")?,
        variables: super::variables::pinned(&row)?,
        outdated: super::shared_reads::outdated(&row),
        circumstances: circumstances(&row),
        history: history(&row)?,
        branch: from_row!(Branch {
            is_commit_pinned,
            has_later_push,
            follows_pushes,
            tip,
            is_synced_since_start,
            pushed_commit,
            newer_head,
            is_pull_closed,
            ..row
        }),
        was_auto_applied,
        was_released,
        is_key_revoked,
        is_environment_guessed: row.get("environment_guessed"),
        removal: required(&row, "removal")?,
        ..row
    }))
}

pub(crate) async fn load_circumstances(query: &impl Query, id: RunId) -> Result<Circumstances, DbError> {
    Ok(circumstances(&query.query_one(include_str!("../sql/circumstances.sql"), &[&id]).await?))
}

fn circumstances(row: &Row) -> Circumstances {
    let version: Option<StateVersionId> = row.get("head_version_id");
    Circumstances {
        blocking_policies: super::optional(row, "blocking_policies"),
        state: version.map(|version| (version, row.get("head_lineage"), row.get("head_serial"))),
        is_held: row.get("is_held"),
        login: (row.get::<_, Option<String>>("login_account_id"))
            .map(|account_id| Login { account_id, minutes_left: row.get("login_minutes_left") }),
    }
}

const OF_PLANS: &str = concat!(
    "WITH moment AS (SELECT id AS run_id, planned_at AS at FROM runs WHERE id = ANY ($1)),\n",
    include_str!("../sql/history.sql"),
    "SELECT history.*, r.effects - 'addresses' - 'types' AS effects FROM history JOIN runs r ON r.id = history.run_id"
);

/// The effects of several plans, without types and addresses, and the history that each plan found. This is the part of
/// [`load`] that `outbound` may read.
pub(crate) async fn effects_and_histories(
    query: &impl Query,
    ids: Vec<RunId>,
) -> Result<Vec<(RunId, Option<Effects>, History)>, DbError> {
    let rows = query.query(OF_PLANS, &[&ids]).await?;
    rows.iter().map(|row| Ok((row.get("run_id"), super::optional(row, "effects"), history(row)?))).collect()
}

fn history(row: &Row) -> Result<History, DbError> {
    Ok(History {
        deviation: required(row, "deviation")?,
        upstreams: required(row, "deviating_upstreams")?,
        rejection: row.get("rejection"),
        outside_change: required(row, "outside_change")?,
    })
}

/// Refuses a column of another format, which must not be mistaken for an absent objection.
pub(super) fn required<T: DeserializeOwned>(row: &Row, column: &str) -> Result<T, DbError> {
    let value = row.get::<_, Option<Value>>(column).unwrap_or_default();
    serde_json::from_value(value).map_err(|error| DbError::Row(format!("{column}: {error}")))
}
