//! SQL of the list of exceptions.

use uuid::Uuid;

use super::{Exception, ExceptionKind};
use crate::formats::ids::BusinessUnitId;
use crate::platform::db::{DbError, Query, Row, from_row, word};
use crate::platform::page::PageRequest;

const LIST: &str =
    concat!(include_str!("all.sql"), "AND ($4::uuid IS NULL OR e.id < $4) ORDER BY e.id DESC LIMIT $5");

pub(super) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    kind: Option<ExceptionKind>,
    page: PageRequest,
) -> Result<Vec<Exception>, DbError> {
    let kind = kind.map(ExceptionKind::as_str);
    query
        .query(LIST, &[&unit, &only, &kind, &page.cursor, &(page.limit + 1)])
        .await?
        .iter()
        .map(read)
        .collect()
}

const ENDING: &str = concat!(
    "SELECT * FROM (",
    include_str!("all.sql"),
    ") e WHERE ends_soon ORDER BY expires_at, id LIMIT $4"
);

pub(super) async fn ending(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    limit: i64,
) -> Result<Vec<Exception>, DbError> {
    query.query(ENDING, &[&unit, &only, &None::<&str>, &limit]).await?.iter().map(read).collect()
}

fn read(row: &Row) -> Result<Exception, DbError> {
    Ok(from_row!(Exception {
        id,
        kind: word(row, "kind", ExceptionKind::parse)?,
        workspace_id,
        workspace_name,
        subject,
        reason,
        created_by,
        created_by_name,
        created_at,
        expires_at,
        ends_soon,
        ..row
    }))
}
