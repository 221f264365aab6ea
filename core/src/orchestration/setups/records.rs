//! Use cases of the record of what setup files last applied.
//!
//! The fields are encrypted like variables, because they hold variable values and digests of secrets.

use uuid::Uuid;

use super::{Editor, ManagedObject, Record, records_store as store};
use crate::Deps;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{Conn, DbError};
use crate::platform::page::{Page, PageRequest};
use crate::platform::secrets::{Domain, Place};
use crate::platform::teams::{TeamError, managers};
use crate::targets::variables::VariableError;

const EDITORS_MAX: i64 = 3;

/// Deletes and writes records in one transaction. The API function has checked that the caller can write their objects.
#[plumbline_macros::boxed]
pub async fn save(deps: &Deps, ctx: &Ctx, deleted: &[Uuid], written: &[Record]) -> Result<(), VariableError> {
    let unit = ctx.unit()?;
    let sealed = seal(deps, written)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    store::delete(&tx, unit, deleted).await?;
    store::upsert(&tx, unit, written, sealed).await?;
    Ok(tx.commit().await?)
}

/// The managed objects that the caller can read. `within` selects one object and those nested in it.
#[plumbline_macros::boxed]
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    section: Option<&str>,
    within: Option<Uuid>,
    page: PageRequest,
) -> Result<Page<ManagedObject>, TeamError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let mut hidden =
        Vec::from_iter(ctx.require(Permission::ReadGitCredentials).is_err().then_some("git_credentials"));
    match managers::require::<TeamError>(&conn, ctx).await {
        Err(TeamError::Access(_)) => hidden.push("grants"),
        result => result?,
    }
    let rows = store::list(&conn, ctx.scope.unit(), hidden, section, within, page).await?;
    Ok(Page::from_rows(rows, page.limit, |object| object.record_id))
}

/// The name of the file that manages an object.
#[plumbline_macros::boxed]
pub async fn find_file(deps: &Deps, ctx: &Ctx, object_id: &str) -> Result<Option<String>, DbError> {
    store::find_file(&deps.db.conn().await?, ctx.scope.unit(), object_id).await
}

/// Who edited an object since its record was written, latest first. Empty if the caller cannot view the audit log.
#[plumbline_macros::boxed]
pub async fn editors(
    deps: &Deps,
    ctx: &Ctx,
    object_id: &str,
    record: Option<Uuid>,
) -> Result<Vec<Editor>, DbError> {
    let Ok(unit) = ctx.require(Permission::ViewAudit).and(ctx.unit()) else { return Ok(Vec::new()) };
    store::editors(&deps.db.conn().await?, unit, object_id, record, EDITORS_MAX).await
}

pub(super) async fn load(deps: &Deps, conn: &Conn, unit: BusinessUnitId) -> Result<Vec<Record>, DbError> {
    let open = |(record, sealed): (Record, String)| {
        let text = deps.keys.open(Domain::Variables, place(&record), &sealed).ok();
        Record { fields: text.and_then(|text| text.expose().parse().ok()).unwrap_or_default(), ..record }
    };
    Ok(store::of_unit(conn, unit).await?.into_iter().map(open).collect())
}

pub(super) fn seal(deps: &Deps, records: &[Record]) -> Result<Vec<String>, VariableError> {
    let seal = |record: &Record| deps.keys.seal(Domain::Variables, place(record), &record.fields.to_string());
    Ok(records.iter().map(seal).collect::<Result<_, _>>()?)
}

fn place(record: &Record) -> Place {
    Place { table: "setup_objects", column: "fields_sealed", row: record.id }
}
