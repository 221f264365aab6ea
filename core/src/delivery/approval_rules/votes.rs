//! Records the votes for a plan, and counts them against the current rules, teams, roles and grants.

use std::time::Duration;

use chrono::{DateTime, Utc};

use super::approvers::Approvers;
use super::demands::Demands;
use super::{RuleStanding, RuleState, Vote, rules, store};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{RunId, UserId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::grants::service::{Operation, user_may};
use crate::platform::selectors::Restriction;
use crate::targets::workspaces::Workspace;

/// What is to be approved.
pub struct Approved<'a> {
    /// Where it would be applied.
    pub workspace: &'a Workspace,
    /// The run.
    pub run_id: RunId,
    /// Who asked for it.
    pub author: Option<UserId>,
    /// The heaviest change of its plan.
    pub risk: RiskClass,
    /// What its approval binds to.
    pub digest: Sha256Digest,
}

/// The votes for a plan, and its progress with each rule.
#[derive(Default)]
pub(crate) struct Tally {
    pub(crate) counted: Vec<Vote>,
    /// Each with the reason.
    pub(crate) uncounted: Vec<(Vote, String)>,
    pub(crate) rules: Vec<RuleStanding>,
    pub(crate) are_rules_known: bool,
    /// Whether a rule needs one more approval, because any approver might be the author.
    pub(crate) has_unknown_author: bool,
    /// The fewest approvals that would still be required after the reader's.
    pub(crate) missing_after_reader: i16,
}

/// Records a user's approval and returns the run's progress with each matching rule, or why the approval is refused.
pub async fn vote(
    tx: &Tx<'_>,
    approved: &Approved<'_>,
    who: Option<UserId>,
    comment: Option<&str>,
) -> Result<Result<Vec<RuleState>, String>, DbError> {
    let demands = demands(tx, approved).await?;
    vote_under(tx, approved, &demands, who, comment).await
}

/// [`vote`] for the plan of a pull request. Time windows are checked when the vote is carried over.
pub(crate) async fn vote_in_advance(
    tx: &Tx<'_>,
    approved: &Approved<'_>,
    who: UserId,
    comment: Option<&str>,
) -> Result<Result<Vec<RuleState>, String>, DbError> {
    let demands = demands(tx, approved).await?.without_windows();
    vote_under(tx, approved, &demands, Some(who), comment).await
}

/// Runs `start`, which must end with an audit entry, and undoes it if the votes no longer meet the rules.
///
/// Removing a member or a grant and editing a rule are audited too. The entry waits for the lock on the audit chain, so this
/// count sees every such change that precedes the approval in the log.
pub(crate) async fn start_if_still_met<E: From<DbError>>(
    tx: &Tx<'_>,
    approved: &Approved<'_>,
    start: impl Future<Output = Result<(), E>>,
) -> Result<Result<(), Vec<RuleState>>, E> {
    store::savepoint(tx).await?;
    start.await?;
    let demands = demands(tx, approved).await?;
    let (votes, _) = ballots(tx, approved, None).await?;
    let is_met = !votes.is_empty() && demands.are_met(&votes);
    store::end_savepoint(tx, is_met).await?;
    Ok(if is_met { Ok(()) } else { Err(demands.states(&votes)) })
}

/// Why a [`vote`] or [`vote_in_advance`] would be refused or have no effect. Only reads.
pub(crate) async fn find_objection(
    query: &impl Query,
    approved: &Approved<'_>,
    who: Option<UserId>,
    is_in_advance: bool,
) -> Result<Option<String>, DbError> {
    let demands = demands(query, approved).await?;
    let demands = if is_in_advance { demands.without_windows() } else { demands };
    let (votes, _) = ballots(query, approved, None).await?;
    // A repeated vote does start the apply if the rule that needed more votes has been edited or deleted since.
    let starts_apply = !is_in_advance && demands.are_met(&votes);
    if !starts_apply && who.is_some_and(|user| demands.has_counted(user, &votes)) {
        return Ok(Some("you have already approved this plan".into()));
    }
    Ok(demands.objection(who, &votes))
}

/// The approvals that count now, and the run's progress with each matching rule.
pub(crate) async fn standing(
    query: &impl Query,
    approved: &Approved<'_>,
) -> Result<(Vec<Vote>, Vec<RuleState>), DbError> {
    let tally = tally(query, approved, None).await?;
    Ok((tally.counted, tally.rules.into_iter().map(|rule| rule.state).collect()))
}

/// The votes for a plan that can no longer be approved, with the rules that were recorded at its approval.
pub(crate) async fn past_tally(
    query: &impl Query,
    approved: &Approved<'_>,
    recorded: Option<Vec<RuleStanding>>,
    approved_at: Option<DateTime<Utc>>,
) -> Result<Tally, DbError> {
    let ballots = store::ballots(query, approved.run_id, approved.digest, None).await?;
    let counted = Vec::from_iter(ballots.into_iter().map(|ballot| ballot.vote));
    let (are_rules_known, mut rules) = (recorded.is_some(), recorded.unwrap_or_default());
    // If none were recorded, a rule that existed at the approval and was never edited still shows what the run met.
    if let Some(at) = approved_at.filter(|_| !are_rules_known) {
        let demands = demands(query, approved).await?;
        for (view, state) in demands.views().zip(demands.states(&counted)) {
            if view.version == 1 && view.rule.created_at <= at && state.missing.is_none() {
                rules.push(RuleStanding {
                    state,
                    teams: view.teams.clone(),
                    users: view.users.clone(),
                    obstacle: None,
                });
            }
        }
    }
    Ok(Tally { counted, rules, are_rules_known, ..Tally::default() })
}

pub(crate) async fn tally(
    query: &impl Query,
    approved: &Approved<'_>,
    reader: Option<UserId>,
) -> Result<Tally, DbError> {
    let demands = demands(query, approved).await?;
    let (votes, mut uncounted) = ballots(query, approved, None).await?;
    let (mut standings, mut missing_after_reader) = (Vec::new(), 0);
    let mut approvers = None;
    for ((view, _), state) in demands.rules.iter().zip(demands.states(&votes)) {
        let mut obstacle = None;
        if state.missing.is_some() {
            let approvers = match &mut approvers {
                Some(loaded) => loaded,
                None => approvers.insert(Approvers::load(query, approved.workspace.business_unit_id).await?),
            };
            let eligible = approvers.those(|user| demands.could_count(view, user, &votes));
            let place = Restriction::new(Some(approved.workspace.id), None, None);
            obstacle = approvers.obstacle(query, view, &place, &eligible, state.needed).await?;
        }
        let adds_one = reader.is_some_and(|user| {
            rules::counts(&view.rule, user, &demands.authors) && !demands.has_counted(user, &votes)
        });
        missing_after_reader = missing_after_reader.max(state.needed - state.counted - i16::from(adds_one));
        standings.push(RuleStanding {
            state,
            teams: view.teams.clone(),
            users: view.users.clone(),
            obstacle,
        });
    }
    let mut counted = Vec::new();
    for vote in votes {
        match demands.exclusion(vote.user_id) {
            Some(reason) => uncounted.push((vote, reason)),
            None => counted.push(vote),
        }
    }
    let has_unknown_author =
        demands.authors.contains(&None) && demands.views().any(|view| view.rule.asked.not_author);
    Ok(Tally {
        counted,
        uncounted,
        rules: standings,
        are_rules_known: true,
        has_unknown_author,
        missing_after_reader,
    })
}

/// The votes for a plan that are recent enough and count now.
pub(crate) async fn valid_votes(
    query: &impl Query,
    approved: &Approved<'_>,
    age_max: Duration,
) -> Result<Vec<Vote>, DbError> {
    let demands = demands(query, approved).await?;
    let (mut votes, _) = ballots(query, approved, Some(age_max)).await?;
    votes.retain(|vote| demands.exclusion(vote.user_id).is_none());
    Ok(votes)
}

async fn demands(query: &impl Query, approved: &Approved<'_>) -> Result<Demands, DbError> {
    let mut found = store::of_workspace(query, approved.workspace).await?;
    found.retain(|(view, _)| rules::applies(&view.rule, approved.risk));
    let mut authors = Vec::from_iter(approved.author.map(Some));
    if found.iter().any(|(view, _)| view.rule.asked.not_author) {
        authors.extend(store::authors(query, vec![approved.run_id]).await?.into_values().flatten());
    }
    Ok(Demands { rules: found, authors })
}

/// The votes of users who can still approve in the workspace, and the other votes with the reason.
async fn ballots(
    query: &impl Query,
    approved: &Approved<'_>,
    age_max: Option<Duration>,
) -> Result<(Vec<Vote>, Vec<(Vote, String)>), DbError> {
    ballots_of(query, approved.workspace.id, approved.run_id, approved.digest, age_max).await
}

pub(super) async fn ballots_of(
    query: &impl Query,
    workspace: WorkspaceId,
    run: RunId,
    digest: Sha256Digest,
    age_max: Option<Duration>,
) -> Result<(Vec<Vote>, Vec<(Vote, String)>), DbError> {
    let (mut valid, mut lapsed) = (Vec::new(), Vec::new());
    for ballot in store::ballots(query, run, digest, age_max).await? {
        let reason = if ballot.is_disabled {
            "the user is disabled"
        } else if !ballot.is_member {
            "the user is no longer a member of the business unit"
        } else if ballot.approves_by_role
            || user_may(query, ballot.vote.user_id, workspace, Operation::Approve).await?
        {
            valid.push(ballot.vote);
            continue;
        } else {
            "the user no longer has permission to approve in this workspace"
        };
        lapsed.push((ballot.vote, reason.to_owned()));
    }
    Ok((valid, lapsed))
}

async fn vote_under(
    tx: &Tx<'_>,
    approved: &Approved<'_>,
    demands: &Demands,
    who: Option<UserId>,
    comment: Option<&str>,
) -> Result<Result<Vec<RuleState>, String>, DbError> {
    // Earlier votes can only lift an objection, so they are not read without one.
    if demands.objection(who, &[]).is_some() {
        let (earlier, _) = ballots(tx, approved, None).await?;
        if let Some(why) = demands.objection(who, &earlier) {
            return Ok(Err(why));
        }
    }
    if let Some(user) = who {
        let unit = approved.workspace.business_unit_id;
        store::vote(tx, unit, approved.run_id, user, approved.digest, comment).await?;
    }
    if demands.rules.is_empty() {
        return Ok(Ok(Vec::new()));
    }
    let (votes, _) = ballots(tx, approved, None).await?;
    Ok(Ok(demands.states(&votes)))
}
