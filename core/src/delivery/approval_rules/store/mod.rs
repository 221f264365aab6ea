//! SQL of approval rules.

mod votes;

use std::collections::HashMap;

use tokio_postgres::types::Json;

pub(crate) use self::votes::copy_votes;
pub(super) use self::votes::{
    Member, authors, ballots, end_savepoint, members, pull_requests_with_votes, savepoint, vote,
};
use super::view::NOBODY;
use super::windows::{self, Matching};
use super::{ApprovalRule, ApprovalRuleView, Hours, Moment, NewApprovalRule, OtherHours, Weekday, Window};
use crate::formats::ids::{ApprovalRuleId, BusinessUnitId, TeamId, UserId};
use crate::formats::plans::RiskClass;
use crate::platform::db::{DbError, Param, Query, Row, from_row};
use crate::platform::page::PageRequest;
use crate::platform::selectors::{self, Candidate, Selector, Subject};
use crate::targets::workspaces::Workspace;

macro_rules! columns {
    () => {
        "id, business_unit_id, name, workspace_id, environment, selector, risk_min, approvers_min, not_author, approvers,
         window_days, to_char(window_from, 'HH24:MI') AS window_from, to_char(window_to, 'HH24:MI') AS window_to,
         window_zone, other_hours, early_votes, created_by, created_at, version,
         ARRAY(SELECT t.name FROM approval_rule_teams l JOIN teams t ON t.id = l.team_id
               WHERE l.rule_id = approval_rules.id ORDER BY 1) AS teams,
         ARRAY(SELECT DISTINCT m.user_id FROM team_members m
               WHERE m.team_id = ANY (ARRAY(SELECT l.team_id FROM approval_rule_teams l WHERE l.rule_id = approval_rules.id))
               ORDER BY 1) AS members,
         (SELECT w.name FROM workspaces w WHERE w.id = approval_rules.workspace_id) AS workspace_name"
    };
}

/// Adds the one fact that selectors need and `Workspace` lacks. The filter only saves rows; `covering` decides.
macro_rules! from_rules_of_workspace {
    () => {
        ", (SELECT w.selector_name FROM workspaces w WHERE w.id = $2) AS selector_name
         FROM approval_rules WHERE business_unit_id = $1 AND (workspace_id IS NULL OR workspace_id = $2) ORDER BY name"
    };
}

const INSERT: &str = "
    INSERT INTO approval_rules (id, business_unit_id, name, workspace_id, environment, risk_min, approvers_min,
        not_author, approvers, window_days, window_from, window_to, window_zone, selector, early_votes, other_hours, created_by)
    VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11::text::time, $12::text::time, $13, $14, $15, $16, $17)";

pub(super) async fn insert(
    query: &impl Query,
    id: ApprovalRuleId,
    unit: BusinessUnitId,
    by: Option<UserId>,
    rule: &NewApprovalRule,
    teams: &[TeamId],
) -> Result<(), DbError> {
    write(query, INSERT, (id, unit), rule, teams, Some(by)).await
}

const UPDATE: &str = "
    WITH unlinked AS (DELETE FROM approval_rule_teams WHERE rule_id = $1)
    UPDATE approval_rules SET name = $3, workspace_id = $4, environment = $5, risk_min = $6, approvers_min = $7,
        not_author = $8, approvers = $9, window_days = $10, window_from = $11::text::time, window_to = $12::text::time,
        window_zone = $13, selector = $14, early_votes = $15, other_hours = $16, version = version + 1
    WHERE id = $1 AND business_unit_id = $2";

pub(super) async fn update(
    query: &impl Query,
    id: ApprovalRuleId,
    unit: BusinessUnitId,
    rule: &NewApprovalRule,
    teams: &[TeamId],
) -> Result<(), DbError> {
    write(query, UPDATE, (id, unit), rule, teams, None).await
}

const LINK_TEAMS: &str = "
    INSERT INTO approval_rule_teams (rule_id, business_unit_id, team_id) SELECT $1, $2, unnest($3)";

/// `creator` is the last parameter of a statement that has one.
async fn write(
    query: &impl Query,
    statement: &'static str,
    (id, unit): (ApprovalRuleId, BusinessUnitId),
    rule: &NewApprovalRule,
    teams: &[TeamId],
    creator: Option<Option<UserId>>,
) -> Result<(), DbError> {
    let window = rule.window.as_ref();
    let days: Option<Vec<i16>> = window.map(|window| window.days.iter().map(|day| day.number()).collect());
    let (from, to) = (window.map(|window| window.from.as_str()), window.map(|window| window.to.as_str()));
    let (zone, risk) = (window.map(|window| window.zone.as_str()), rule.risk_min.as_str());
    let mut approvers = rule.approvers.clone();
    // See the comment on `approval_rule_teams` in its migration.
    approvers.extend((!teams.is_empty()).then_some(NOBODY));
    let selector = rule.selector.as_ref().map(|selector| serde_json::json!(selector));
    let other_hours = serde_json::json!(rule.other_hours);
    let mut params: Vec<&dyn Param> = vec![
        &id,
        &unit,
        &rule.name,
        &rule.workspace_id,
        &rule.environment,
        &risk,
        &rule.approvers_min,
        &rule.not_author,
        &approvers,
        &days,
        &from,
        &to,
        &zone,
        &selector,
        &rule.early_votes,
        &other_hours,
    ];
    if let Some(creator) = &creator {
        params.push(creator);
    }
    query.execute(statement, &params).await?;
    if !teams.is_empty() {
        query.execute(LINK_TEAMS, &[&id, &unit, &teams.to_vec()]).await?;
    }
    Ok(())
}

const KNOWS_ZONE: &str = "SELECT EXISTS (SELECT 1 FROM pg_timezone_names WHERE name = $1)";

/// Whether the database, whose clock decides, knows a zone.
pub(super) async fn knows_zone(query: &impl Query, zone: &str) -> Result<bool, DbError> {
    Ok(query.query_one(KNOWS_ZONE, &[&zone]).await?.get(0))
}

const COUNT: &str = "SELECT count(*) FROM approval_rules WHERE business_unit_id = $1";

pub(super) async fn count(query: &impl Query, unit: BusinessUnitId) -> Result<i64, DbError> {
    Ok(query.query_one(COUNT, &[&unit]).await?.get(0))
}

const FIND: &str = concat!(
    "SELECT ",
    columns!(),
    " FROM approval_rules WHERE id = $1 AND ($2::uuid IS NULL OR business_unit_id = $2)"
);

pub(super) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: ApprovalRuleId,
) -> Result<Option<(BusinessUnitId, ApprovalRuleView)>, DbError> {
    query.query_opt(FIND, &[&id, &unit]).await?.as_ref().map(with_unit).transpose()
}

const LIST: &str = concat!(
    "SELECT ",
    columns!(),
    " FROM approval_rules
      WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid IS NULL OR id < $2)
        AND ($3::uuid[] IS NULL OR workspace_id IS NULL OR workspace_id = ANY ($3))
      ORDER BY id DESC LIMIT $4"
);

pub(super) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<uuid::Uuid>>,
    page: PageRequest,
) -> Result<Vec<(BusinessUnitId, ApprovalRuleView)>, DbError> {
    query.query(LIST, &[&unit, &page.cursor, &only, &(page.limit + 1)]).await?.iter().map(with_unit).collect()
}

const DELETE: &str = "DELETE FROM approval_rules WHERE id = $1";

pub(super) async fn delete(query: &impl Query, id: ApprovalRuleId) -> Result<(), DbError> {
    query.execute(DELETE, &[&id]).await.map(drop)
}

macro_rules! local_now {
    () => {
        ", plumbline_now() AT TIME ZONE coalesce(window_zone, 'UTC') AS local_now"
    };
}

const OF_WORKSPACE: &str = concat!("SELECT ", columns!(), local_now!(), from_rules_of_workspace!());

/// The rules that cover a workspace, each with the time in its zone.
pub(super) async fn of_workspace(
    query: &impl Query,
    workspace: &Workspace,
) -> Result<Vec<(ApprovalRuleView, Moment)>, DbError> {
    covering(query, OF_WORKSPACE, workspace).await?.iter().map(with_moment).collect()
}

const OF_UNITS: &str = concat!(
    "SELECT ",
    columns!(),
    local_now!(),
    " FROM approval_rules WHERE business_unit_id = ANY ($1) ORDER BY name"
);

/// All rules of the units, each with the time in its zone.
pub(super) async fn of_units(
    query: &impl Query,
    units: Vec<BusinessUnitId>,
) -> Result<HashMap<BusinessUnitId, Vec<(ApprovalRuleView, Moment)>>, DbError> {
    let mut found: HashMap<BusinessUnitId, Vec<_>> = HashMap::new();
    for row in query.query(OF_UNITS, &[&units]).await? {
        found.entry(row.get("business_unit_id")).or_default().push(with_moment(&row)?);
    }
    Ok(found)
}

fn with_moment(row: &Row) -> Result<(ApprovalRuleView, Moment), DbError> {
    Ok((view(row)?, windows::moment(row.get("local_now"))))
}

const THRESHOLDS: &str = concat!(
    "SELECT name, risk_min, workspace_id, environment, selector, plumbline_now() AS now, window_days, window_zone, other_hours,
        to_char(window_from, 'HH24:MI') AS window_from, to_char(window_to, 'HH24:MI') AS window_to",
    local_now!(),
    from_rules_of_workspace!()
);

/// Each rule that covers a workspace, with its lowest risk class.
pub(super) async fn thresholds(
    query: &impl Query,
    workspace: &Workspace,
) -> Result<Vec<(Matching, RiskClass)>, DbError> {
    let rule = |row: &Row| {
        let hours = Hours::new(window(row).as_ref(), &other_hours(row)?);
        Ok((
            Matching { name: row.get("name"), hours, now: (row.get("now"), row.get("local_now")) },
            risk_min(row)?,
        ))
    };
    covering(query, THRESHOLDS, workspace).await?.iter().map(rule).collect()
}

/// The rows of a statement with `from_rules_of_workspace` whose rules cover the workspace.
async fn covering(
    query: &impl Query,
    statement: &'static str,
    workspace: &Workspace,
) -> Result<Vec<Row>, DbError> {
    let Workspace { id, business_unit_id, name, environment, tags, .. } = workspace;
    let rows = query.query(statement, &[business_unit_id, id]).await?;
    let selector_name = rows.first().and_then(|row| row.get::<_, Option<String>>("selector_name"));
    let subject = Subject {
        name: selector_name.unwrap_or_else(|| name.clone()),
        environment: environment.clone(),
        tags: tags.clone(),
        ..Subject::default()
    };
    let candidate = Candidate { id: *id, business_unit_id: *business_unit_id, name: name.clone(), subject };
    let mut found = Vec::new();
    for row in rows {
        if selectors::store::restriction(&row)?.covers(&candidate) {
            found.push(row);
        }
    }
    Ok(found)
}

fn with_unit(row: &Row) -> Result<(BusinessUnitId, ApprovalRuleView), DbError> {
    Ok((row.get("business_unit_id"), view(row)?))
}

fn risk_min(row: &Row) -> Result<RiskClass, DbError> {
    let risk: &str = row.get("risk_min");
    RiskClass::parse(risk).ok_or_else(|| DbError::Row(format!("unknown risk class {risk:?}")))
}

fn window(row: &Row) -> Option<Window> {
    let days: Option<Vec<i16>> = row.get("window_days");
    days.map(|days| Window {
        days: days.into_iter().filter_map(Weekday::from_number).collect(),
        from: row.get("window_from"),
        to: row.get("window_to"),
        zone: row.get("window_zone"),
    })
}

fn other_hours(row: &Row) -> Result<Vec<OtherHours>, DbError> {
    Ok(row.try_get::<_, Json<Vec<OtherHours>>>("other_hours")?.0)
}

fn view(row: &Row) -> Result<ApprovalRuleView, DbError> {
    let users = |column: &str| Vec::from_iter(row.get::<_, Vec<uuid::Uuid>>(column).into_iter().map(UserId));
    let rule = from_row!(ApprovalRule {
        id,
        asked: from_row!(NewApprovalRule {
            name,
            workspace_id,
            environment,
            risk_min: risk_min(row)?,
            approvers_min,
            not_author,
            approvers: users("approvers"),
            window: window(row),
            selector: row.try_get::<_, Option<Json<Selector>>>("selector")?.map(|Json(selector)| selector),
            early_votes,
            other_hours: other_hours(row)?,
            ..row
        }),
        created_by,
        created_at,
        ..row
    });
    let view = ApprovalRuleView::new(rule, row.get("teams"), &users("members"), row.get("version"));
    Ok(ApprovalRuleView { workspace_name: row.get("workspace_name"), ..view })
}
