//! SQL of module usage. Helm workspaces, proposed workspaces and those of service instances are not listed.

use serde_json::json;

use super::{SharedModuleUsage, UsageFilter, UsageWorkspace, UsedVersion};
use crate::formats::ids::{BusinessUnitId, RunId};
use crate::formats::protocol::usage::{UsageKind, UsageReport};
use crate::platform::access::Ctx;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Param, Query, Row, word};

const VERSIONS_MAX: i64 = 1000;
/// Of all listed versions together.
const WORKSPACES_MAX: i64 = 10_000;
const UNKNOWN_WORKSPACES_MAX: i64 = 1000;

const SAVE: &str = "
    UPDATE runs r SET module_usage = $2 FROM tasks t
    WHERE r.id = $1 AND t.id = $3 AND t.lease_token = $4 AND t.status = 'running'";

/// Returns `false` if the attempt has lost its lease.
pub(super) async fn save(
    query: &impl Query,
    caller: &ExecutorCaller,
    report: &UsageReport,
) -> Result<bool, DbError> {
    let (used, lease) = (json!(report.dependencies), caller.lease);
    Ok(query.execute(SAVE, &[&caller.run_id, &used, &lease.task_id, &lease.token]).await? > 0)
}

// An apply without a report may have changed any version, so the usage becomes unknown. A drift check changed none.
const SET_CURRENT: &str = "
    UPDATE workspaces w SET module_usage_run_id = r.id FROM runs r
    WHERE r.id = $1 AND w.id = r.workspace_id AND (r.module_usage IS NOT NULL OR r.command <> 'drift')";

pub(super) async fn set_current(query: &impl Query, run: RunId) -> Result<(), DbError> {
    query.execute(SET_CURRENT, &[&run]).await.map(drop)
}

/// Starts a statement with `listed`: the workspaces of the business unit `$1` that are among `$2`.
macro_rules! with_listed {
    ($rest:expr) => {
        concat!(
            "WITH listed AS (
                SELECT w.id, w.name, w.environment, r.id AS run_id, r.planned_at, r.module_usage
                FROM workspaces w LEFT JOIN runs r ON r.id = w.module_usage_run_id
                WHERE ($1::uuid IS NULL OR w.business_unit_id = $1) AND ($2::uuid[] IS NULL OR w.id = ANY ($2))
                  AND w.kind = 'terraform' AND w.instance_id IS NULL AND w.proposed_by IS NULL
            ) ",
            $rest
        )
    };
}

const VERSIONS: &str = with_listed!(include_str!("sql/versions.sql"));

/// Also returns whether more versions match.
pub(super) async fn list_versions(
    query: &impl Query,
    ctx: &Ctx,
    filter: &UsageFilter,
) -> Result<(Vec<UsedVersion>, bool), DbError> {
    let (unit, reached, kind) =
        (ctx.scope.unit(), ctx.workspaces_param(), filter.kind.map(UsageKind::as_str));
    let params: [&dyn Param; 7] =
        [&unit, &reached, &filter.source, &filter.version, &kind, &VERSIONS_MAX, &WORKSPACES_MAX];
    let rows = query.query(VERSIONS, &params).await?;
    let mut versions = Vec::new();
    for same in rows.chunk_by(|one, next| one.get::<_, i64>("item") == next.get::<_, i64>("item")) {
        let first = &same[0];
        versions.push(UsedVersion {
            kind: word(first, "kind", UsageKind::parse)?,
            source: first.get("source"),
            version: first.get("version"),
            workspace_count: first.get("workspace_count"),
            workspaces: same.iter().map(workspace).collect(),
        });
    }
    Ok((versions, rows.first().is_some_and(|row| row.get::<_, i64>("items") > VERSIONS_MAX)))
}

const COUNT: &str = with_listed!("SELECT count(*), count(*) FILTER (WHERE module_usage IS NULL) FROM listed");

/// All workspaces, and those whose usage is unknown.
pub(super) async fn count_workspaces(query: &impl Query, ctx: &Ctx) -> Result<(i64, i64), DbError> {
    let row = query.query_one(COUNT, &[&ctx.scope.unit(), &ctx.workspaces_param()]).await?;
    Ok((row.get(0), row.get(1)))
}

const UNKNOWN: &str = with_listed!(
    "SELECT id, name, environment, run_id, planned_at FROM listed WHERE module_usage IS NULL ORDER BY name, id LIMIT $3"
);

pub(super) async fn list_unknown(query: &impl Query, ctx: &Ctx) -> Result<Vec<UsageWorkspace>, DbError> {
    let rows =
        query.query(UNKNOWN, &[&ctx.scope.unit(), &ctx.workspaces_param(), &UNKNOWN_WORKSPACES_MAX]).await?;
    Ok(rows.iter().map(workspace).collect())
}

const OTHER_UNITS: &str = include_str!("sql/other_units.sql");

/// `host` is the installation's, as source addresses have it.
pub(super) async fn count_other_units(
    query: &impl Query,
    owner: BusinessUnitId,
    host: &str,
    filter: &UsageFilter,
) -> Result<Vec<SharedModuleUsage>, DbError> {
    let kind = filter.kind.map(UsageKind::as_str);
    let rows = query.query(OTHER_UNITS, &[&owner, &host, &filter.source, &filter.version, &kind]).await?;
    let counted = |row: &Row| SharedModuleUsage {
        source: row.get("source"),
        version: row.get("version"),
        workspace_count: row.get("workspace_count"),
    };
    Ok(rows.iter().map(counted).collect())
}

fn workspace(row: &Row) -> UsageWorkspace {
    UsageWorkspace {
        id: row.get("id"),
        name: row.get("name"),
        environment: row.get("environment"),
        run_id: row.get("run_id"),
        planned_at: row.get("planned_at"),
    }
}
