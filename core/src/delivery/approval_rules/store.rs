//! SQL of approval rules, and of who has approved.

use super::{ApprovalRule, Moment, NewApprovalRule, Vote, Weekday, Window};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{ApprovalRuleId, BusinessUnitId, RunId, UserId};
use crate::formats::plans::RiskClass;
use crate::platform::db::{DbError, Query, Row};
use crate::platform::page::PageRequest;
use crate::targets::workspaces::Workspace;

macro_rules! columns {
    () => {
        "id, name, workspace_id, environment, risk_min, approvers_min, not_author, approvers, window_days,
         to_char(window_from, 'HH24:MI') AS window_from, to_char(window_to, 'HH24:MI') AS window_to, window_zone,
         created_by, created_at"
    };
}

const INSERT: &str = concat!(
    "INSERT INTO approval_rules (id, business_unit_id, name, workspace_id, environment, risk_min, approvers_min,
         not_author, approvers, window_days, window_from, window_to, window_zone, created_by)
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11::text::time, $12::text::time, $13, $14) RETURNING ",
    columns!()
);

pub(super) async fn insert(
    query: &impl Query,
    id: ApprovalRuleId,
    unit: BusinessUnitId,
    by: Option<UserId>,
    new: &NewApprovalRule,
) -> Result<ApprovalRule, DbError> {
    let window = new.window.as_ref();
    let days: Option<Vec<i16>> = window.map(|window| window.days.iter().map(|day| day.number()).collect());
    let approvers: Vec<uuid::Uuid> = new.approvers.iter().map(|user| user.0).collect();
    let row = query
        .query_one(
            INSERT,
            &[
                &id,
                &unit,
                &new.name,
                &new.workspace_id,
                &new.environment,
                &new.risk_min.as_str(),
                &new.approvers_min,
                &new.not_author,
                &approvers,
                &days,
                &window.map(|window| window.from.as_str()),
                &window.map(|window| window.to.as_str()),
                &window.map(|window| window.zone.as_str()),
                &by,
            ],
        )
        .await?;
    rule(&row)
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
) -> Result<Vec<ApprovalRule>, DbError> {
    query.query(LIST, &[&unit, &page.cursor, &only, &(page.limit + 1)]).await?.iter().map(rule).collect()
}

const DELETE: &str = concat!(
    "DELETE FROM approval_rules WHERE id = $1 AND ($2::uuid IS NULL OR business_unit_id = $2)
     RETURNING business_unit_id, ",
    columns!()
);

pub(super) async fn delete(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: ApprovalRuleId,
) -> Result<Option<(BusinessUnitId, ApprovalRule)>, DbError> {
    let row = query.query_opt(DELETE, &[&id, &unit]).await?;
    row.map(|row| Ok((row.get("business_unit_id"), rule(&row)?))).transpose()
}

const OF_WORKSPACE: &str = concat!(
    "SELECT ",
    columns!(),
    ", extract(isodow FROM plumbline_now() AT TIME ZONE coalesce(window_zone, 'UTC'))::smallint AS local_day,
       (extract(epoch FROM (plumbline_now() AT TIME ZONE coalesce(window_zone, 'UTC'))::time) / 60)::integer
           AS local_minute
      FROM approval_rules
      WHERE business_unit_id = $1 AND (workspace_id IS NULL OR workspace_id = $2)
        AND (environment IS NULL OR environment = $3)
      ORDER BY name"
);

/// The rules that hold in a workspace, each with the time in its zone.
pub(super) async fn of_workspace(
    query: &impl Query,
    workspace: &Workspace,
) -> Result<Vec<(ApprovalRule, Moment)>, DbError> {
    let params: [&dyn crate::platform::db::Param; 3] =
        [&workspace.business_unit_id, &workspace.id, &workspace.environment];
    let rows = query.query(OF_WORKSPACE, &params).await?;
    let moment = |row: &Row| {
        let day = Weekday::from_number(row.get("local_day"))
            .ok_or_else(|| DbError::Row("invalid day of the week".into()))?;
        let minute: i32 = row.get("local_minute");
        Ok::<_, DbError>(Moment { day, minute: u16::try_from(minute).unwrap_or(0) })
    };
    rows.iter().map(|row| Ok((rule(row)?, moment(row)?))).collect()
}

const VOTE: &str = "
    INSERT INTO run_approvals (business_unit_id, run_id, user_id, digest, comment) VALUES ($1, $2, $3, $4, $5)
    ON CONFLICT (run_id, user_id) DO UPDATE SET digest = excluded.digest, comment = excluded.comment,
        created_at = plumbline_now()
    WHERE run_approvals.digest <> excluded.digest";

/// Keeps somebody's approval; `false` if they have given it before.
pub(super) async fn vote(
    query: &impl Query,
    unit: BusinessUnitId,
    run: RunId,
    user: UserId,
    digest: Sha256Digest,
    comment: Option<&str>,
) -> Result<bool, DbError> {
    let digest: &[u8] = &digest.0;
    Ok(query.execute(VOTE, &[&unit, &run, &user, &digest, &comment]).await? == 1)
}

const VOTES: &str = "
    SELECT user_id, comment, created_at FROM run_approvals WHERE run_id = $1 AND digest = $2 ORDER BY created_at, user_id";

pub(super) async fn votes(
    query: &impl Query,
    run: RunId,
    digest: Sha256Digest,
) -> Result<Vec<Vote>, DbError> {
    let digest: &[u8] = &digest.0;
    Ok(query.query(VOTES, &[&run, &digest]).await?.iter().map(read_vote).collect())
}

const VALID_VOTES: &str = "
    SELECT a.user_id, a.comment, a.created_at FROM run_approvals a JOIN users u ON u.id = a.user_id
    LEFT JOIN memberships m ON m.user_id = a.user_id AND m.business_unit_id = a.business_unit_id
    WHERE a.run_id = $1 AND a.digest = $2 AND a.created_at > plumbline_now() - make_interval(secs => $3)
      AND u.disabled_at IS NULL AND (u.is_superadmin OR m.role IN ('operator', 'admin'))
    ORDER BY a.created_at, a.user_id";

pub(super) async fn valid_votes(
    query: &impl Query,
    run: RunId,
    digest: Sha256Digest,
    age_max: std::time::Duration,
) -> Result<Vec<Vote>, DbError> {
    let digest: &[u8] = &digest.0;
    Ok(query
        .query(VALID_VOTES, &[&run, &digest, &age_max.as_secs_f64()])
        .await?
        .iter()
        .map(read_vote)
        .collect())
}

pub(super) async fn authors(query: &impl Query, run: RunId) -> Result<Vec<Option<UserId>>, DbError> {
    Ok(query.query(include_str!("sql/authors.sql"), &[&run]).await?.iter().map(|row| row.get(0)).collect())
}

fn read_vote(row: &Row) -> Vote {
    Vote { user_id: row.get("user_id"), comment: row.get("comment"), at: row.get("created_at") }
}

fn rule(row: &Row) -> Result<ApprovalRule, DbError> {
    let risk: String = row.get("risk_min");
    let days: Option<Vec<i16>> = row.get("window_days");
    let window = days.map(|days| Window {
        days: days.into_iter().filter_map(Weekday::from_number).collect(),
        from: row.get("window_from"),
        to: row.get("window_to"),
        zone: row.get("window_zone"),
    });
    Ok(ApprovalRule {
        id: row.get("id"),
        asked: NewApprovalRule {
            name: row.get("name"),
            workspace_id: row.get("workspace_id"),
            environment: row.get("environment"),
            risk_min: RiskClass::parse(&risk)
                .ok_or_else(|| DbError::Row(format!("unknown risk class {risk:?}")))?,
            approvers_min: row.get("approvers_min"),
            not_author: row.get("not_author"),
            approvers: row.get::<_, Vec<uuid::Uuid>>("approvers").into_iter().map(UserId).collect(),
            window,
        },
        created_by: row.get("created_by"),
        created_at: row.get("created_at"),
    })
}
