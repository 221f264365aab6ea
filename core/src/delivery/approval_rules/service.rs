//! Use cases of approval rules, and how a run stands with them.

use serde_json::json;

use super::{ApprovalRule, Moment, NewApprovalRule, RuleState, Vote, rules, store};
use crate::Deps;
use crate::delivery::gates::GateError;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{ApprovalRuleId, BusinessUnitId, RunId, UserId};
use crate::formats::plans::RiskClass;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::targets::workspaces;
use crate::targets::workspaces::Workspace;

/// Rules of one business unit.
const RULES_MAX: i64 = 100;

/// Makes a rule in the caller's transaction. It holds for every approval from now on.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewApprovalRule,
) -> Result<ApprovalRule, GateError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = ctx.unit()?;
    new.check().map_err(|(field, reason)| GateError::Invalid { field, reason })?;
    if !business_units::service::lock(tx, unit).await? {
        return Err(GateError::NotFound("business unit"));
    }
    if let Some(workspace_id) = new.workspace_id {
        let found = workspaces::service::find(tx, ctx.scope, workspace_id).await?;
        found.ok_or(GateError::NotFound("workspace"))?;
    }
    if let Some(window) = &new.window
        && !store::knows_zone(tx, &window.zone).await?
    {
        let reason = "must be an IANA time zone such as Europe/Vienna".into();
        return Err(GateError::Invalid { field: "window.zone", reason });
    }
    if store::count(tx, unit).await? >= RULES_MAX {
        let reason = format!("the limit of {RULES_MAX} approval rules is reached; delete one first");
        return Err(GateError::Invalid { field: "name", reason });
    }
    let made = match store::insert(tx, deps.ids.mint(), unit, ctx.actor.user_id(), new).await {
        Err(error) if error.is_duplicate_of("approval_rules_name") => {
            return Err(GateError::Invalid { field: "name", reason: "is used by another rule".into() });
        }
        made => made?,
    };
    record(tx, ctx, unit, &made, Action::ApprovalRuleCreate).await?;
    Ok(made)
}

/// Whether the database, whose clock decides, knows a zone.
pub(crate) async fn knows_zone(query: &impl Query, zone: &str) -> Result<bool, DbError> {
    store::knows_zone(query, zone).await
}

/// Rules, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<ApprovalRule>, GateError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let rows = store::list(&conn, ctx.scope.unit(), ctx.workspaces_param(), page).await?;
    Ok(Page::from_rows(rows, page.limit, |rule| rule.id.0))
}

/// Takes a rule away.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: ApprovalRuleId) -> Result<(), GateError> {
    ctx.require(Permission::AdministerGates)?;
    deps.db
        .transaction(async |tx| {
            let gone = store::delete(tx, ctx.scope.unit(), id).await?;
            let (unit, rule) = gone.ok_or(GateError::NotFound("approval rule"))?;
            business_units::service::require_in_use::<GateError>(tx, ctx, unit).await?;
            record(tx, ctx, unit, &rule, Action::ApprovalRuleDelete).await
        })
        .await
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    unit: BusinessUnitId,
    rule: &ApprovalRule,
    action: Action,
) -> Result<(), GateError> {
    let details = json!(rule.asked);
    let entry = Entry::new(Some(unit), ctx.actor.clone(), action, "approval_rule", rule.id, details)
        .in_workspace(rule.asked.workspace_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}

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

/// Keeps somebody's approval and says where the run stands with each rule about it, or why the approval cannot count.
pub async fn vote(
    tx: &Tx<'_>,
    approved: &Approved<'_>,
    who: Option<UserId>,
    comment: Option<&str>,
) -> Result<Result<Vec<RuleState>, String>, DbError> {
    let about = rules_about(tx, approved).await?;
    vote_under(tx, approved, &about, who, comment).await
}

/// [`vote`] for the plan of a pull request. Time windows are checked when the vote is carried over.
pub(crate) async fn vote_in_advance(
    tx: &Tx<'_>,
    approved: &Approved<'_>,
    who: UserId,
    comment: Option<&str>,
) -> Result<Result<Vec<RuleState>, String>, DbError> {
    let about = rules_about(tx, approved).await?.without_windows();
    vote_under(tx, approved, &about, Some(who), comment).await
}

/// Why a [`vote`] or [`vote_in_advance`] would be refused or have no effect. Only reads.
pub(crate) async fn find_objection(
    query: &impl Query,
    approved: &Approved<'_>,
    who: Option<UserId>,
    is_in_advance: bool,
) -> Result<Option<String>, DbError> {
    let about = rules_about(query, approved).await?;
    let about = if is_in_advance { about.without_windows() } else { about };
    let votes = store::votes(query, approved.run_id, approved.digest).await?;
    // A repeated vote does start the apply if the rule that needed more votes has been deleted since.
    let starts_apply = !is_in_advance && about.states(&votes).iter().all(|state| state.missing.is_none());
    if !starts_apply && votes.iter().any(|vote| Some(vote.user_id) == who) {
        return Ok(Some("you have already approved this plan".into()));
    }
    Ok(about.turned_away(who))
}

/// Who has approved, and where the run stands with each rule about it.
pub async fn standing(
    query: &impl Query,
    approved: &Approved<'_>,
) -> Result<(Vec<Vote>, Vec<RuleState>), DbError> {
    let votes = store::votes(query, approved.run_id, approved.digest).await?;
    let states = rules_about(query, approved).await?.states(&votes);
    Ok((votes, states))
}

/// The votes for a plan that are recent enough, and whose users can still approve in its business unit.
pub(crate) async fn valid_votes(
    query: &impl Query,
    run: RunId,
    digest: Sha256Digest,
    age_max: std::time::Duration,
) -> Result<Vec<Vote>, DbError> {
    store::valid_votes(query, run, digest, age_max).await
}

/// The rules that apply to a plan, and the authors that they may exclude.
struct About {
    rules: Vec<(ApprovalRule, Moment)>,
    /// `None` stands for an author who is unknown.
    authors: Vec<Option<UserId>>,
}

impl About {
    fn without_windows(mut self) -> Self {
        self.rules.iter_mut().for_each(|(rule, _)| rule.asked.window = None);
        self
    }

    fn turned_away(&self, who: Option<UserId>) -> Option<String> {
        let author = who.filter(|_| self.authors.contains(&who));
        self.rules.iter().find_map(|(rule, now)| rules::turned_away(rule, who, author, *now))
    }

    fn states(&self, votes: &[Vote]) -> Vec<RuleState> {
        self.rules.iter().map(|(rule, _)| rules::standing_with(rule, votes, &self.authors)).collect()
    }
}

async fn rules_about(query: &impl Query, approved: &Approved<'_>) -> Result<About, DbError> {
    let mut found = store::of_workspace(query, approved.workspace).await?;
    found.retain(|(rule, _)| rules::applies(rule, approved.risk));
    let mut authors = Vec::from_iter(approved.author.map(Some));
    if found.iter().any(|(rule, _)| rule.asked.not_author) {
        authors.extend(store::authors(query, approved.run_id).await?);
    }
    Ok(About { rules: found, authors })
}

async fn vote_under(
    tx: &Tx<'_>,
    approved: &Approved<'_>,
    about: &About,
    who: Option<UserId>,
    comment: Option<&str>,
) -> Result<Result<Vec<RuleState>, String>, DbError> {
    if let Some(why) = about.turned_away(who) {
        return Ok(Err(why));
    }
    if let Some(user) = who {
        let unit = approved.workspace.business_unit_id;
        store::vote(tx, unit, approved.run_id, user, approved.digest, comment).await?;
    }
    Ok(Ok(about.states(&store::votes(tx, approved.run_id, approved.digest).await?)))
}

/// Whether any rule is about a plan of this risk in the workspace.
pub(crate) async fn any_applies(
    query: &impl Query,
    workspace: &Workspace,
    risk: RiskClass,
) -> Result<bool, DbError> {
    Ok(store::of_workspace(query, workspace).await?.iter().any(|(rule, _)| rules::applies(rule, risk)))
}
