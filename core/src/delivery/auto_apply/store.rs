//! SQL of auto-apply rules.

use chrono::{DateTime, Utc};
use serde_json::json;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::{AutoApplyRule, NewAutoApplyRule, rules};
use crate::delivery::approval_rules::{OtherHours, Window};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::platform::db::{DbError, Param, Query, Row, from_row, word};
use crate::platform::page::PageRequest;

macro_rules! columns {
    () => {
        "id, business_unit_id, name, selector, max_risk, max_cost_increase, currency, limits, waivers, allow,
         max_changes, time_window, other_hours, version, created_at, updated_at"
    };
}

macro_rules! select {
    ($rest:literal) => {
        concat!("SELECT ", columns!(), " FROM auto_apply_rules ", $rest)
    };
}

fn rule(row: &Row) -> Result<AutoApplyRule, DbError> {
    Ok(from_row!(AutoApplyRule {
        id,
        business_unit_id,
        name,
        selector: serde_json::from_value(row.get("selector"))
            .map_err(|error| DbError::Row(format!("auto_apply_rules.selector: {error}")))?,
        max_risk: word(row, "max_risk", RiskClass::parse)?,
        max_changes,
        max_cost_increase,
        currency,
        limits,
        waivers,
        warnings: rules::warnings(&row.get::<_, Vec<String>>("allow")),
        allow,
        window: row.try_get::<_, Option<Json<Window>>>("time_window")?.map(|Json(window)| window),
        other_hours: row.try_get::<_, Json<Vec<OtherHours>>>("other_hours")?.0,
        version,
        created_at,
        updated_at,
        ..row
    }))
}

const OF_UNIT: &str = select!("WHERE business_unit_id = $1 ORDER BY name");

pub(crate) async fn of_unit(query: &impl Query, unit: BusinessUnitId) -> Result<Vec<AutoApplyRule>, DbError> {
    query.query(OF_UNIT, &[&unit]).await?.iter().map(rule).collect()
}

const LIST: &str = select!(
    "WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid IS NULL OR id < $2) ORDER BY id DESC LIMIT $3"
);

pub(super) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    page: PageRequest,
) -> Result<Vec<AutoApplyRule>, DbError> {
    query.query(LIST, &[&unit, &page.cursor, &(page.limit + 1)]).await?.iter().map(rule).collect()
}

const FIND: &str = select!("WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND id = $2");
const LOCK: &str = select!("WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND id = $2 FOR UPDATE");

pub(super) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: Uuid,
) -> Result<Option<AutoApplyRule>, DbError> {
    query.query_opt(FIND, &[&unit, &id]).await?.as_ref().map(rule).transpose()
}

pub(super) async fn lock(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: Uuid,
) -> Result<Option<AutoApplyRule>, DbError> {
    query.query_opt(LOCK, &[&unit, &id]).await?.as_ref().map(rule).transpose()
}

const SAVE: &str = concat!(
    "INSERT INTO auto_apply_rules AS saved
        (id, business_unit_id, name, selector, max_risk, max_changes, max_cost_increase, currency, allow, limits, waivers,
         time_window, other_hours)
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13)
     ON CONFLICT (id) DO UPDATE
     SET name = $3, selector = $4, max_risk = $5, max_changes = $6, max_cost_increase = $7, currency = $8, allow = $9,
         limits = $10, waivers = $11, time_window = $12, other_hours = $13,
         version = saved.version + 1, updated_at = plumbline_now()
     RETURNING ",
    columns!()
);

/// Inserts a rule, or updates the one with this ID.
pub(super) async fn save(
    query: &impl Query,
    id: Uuid,
    unit: BusinessUnitId,
    new: &NewAutoApplyRule,
) -> Result<AutoApplyRule, DbError> {
    let params: [&dyn Param; 13] = [
        &id,
        &unit,
        &new.name,
        &json!(new.selector),
        &new.max_risk.as_str(),
        &new.max_changes,
        &new.max_cost_increase,
        &new.currency,
        &new.allow,
        &new.limits,
        &new.waivers,
        &new.window.as_ref().map(|window| json!(window)),
        &json!(new.other_hours),
    ];
    rule(&query.query_one(SAVE, &params).await?)
}

const DELETE: &str = "DELETE FROM auto_apply_rules WHERE id = $1";

pub(super) async fn delete(query: &impl Query, id: Uuid) -> Result<(), DbError> {
    query.execute(DELETE, &[&id]).await.map(drop)
}

const WORKSPACES: &str = "SELECT id FROM workspaces WHERE business_unit_id = $1 AND instance_id IS NULL";

/// The workspaces that rules can cover. The catalog approves the runs of its own.
pub(super) async fn workspaces(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(query.query(WORKSPACES, &[&unit]).await?.iter().map(|row| row.get(0)).collect())
}

const WITH_KEPT_STATE: &str =
    "SELECT id FROM workspaces WHERE business_unit_id = $1 AND state_mode = 'external'";

pub(super) async fn with_kept_state(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(query.query(WITH_KEPT_STATE, &[&unit]).await?.iter().map(|row| row.get(0)).collect())
}

const NOW: &str = "SELECT plumbline_now()";

pub(super) async fn now(query: &impl Query) -> Result<DateTime<Utc>, DbError> {
    Ok(query.query_one(NOW, &[]).await?.get(0))
}
