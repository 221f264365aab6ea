//! SQL of run lists.

use std::cmp::Reverse;

use uuid::Uuid;

use super::{FIND_ALL, stored_run};
use crate::delivery::runs::{Run, RunFilter, RunStatus};
use crate::formats::ids::{BusinessUnitId, RunId};
use crate::formats::protocol::RunCommand;
use crate::platform::db::{Conn, DbError, Param, Query, Row};
use crate::platform::page::PageRequest;

macro_rules! filters {
    () => {
        " ($1::uuid IS NULL OR r.business_unit_id = $1)
            AND ($2::uuid IS NULL OR r.workspace_id = $2)
            AND r.status = ANY ($3)
            AND ($4::text IS NULL OR r.command = $4)
            AND ($5::uuid IS NULL OR r.id < $5)
            AND ($6::uuid[] IS NULL OR r.workspace_id = ANY ($6))
            AND ($8::uuid IS NULL OR r.id >= $8)
            AND ($9::text IS NULL AND r.trigger_source <> 'rehearsal' OR r.trigger_source = $9)
            AND ($10::uuid IS NULL OR r.triggered_by = $10)
            AND ($11::uuid IS NULL OR r.pull_request_id = $11)
            AND ($12::timestamptz IS NULL OR r.created_at >= $12)
            AND ($13::timestamptz IS NULL OR r.created_at < $13)"
    };
}

// Marks each quoted word of the parsed text as a prefix. The text itself is never read as query syntax.
macro_rules! with_terms {
    () => {
        "WITH terms AS (
            SELECT regexp_replace(
                plainto_tsquery('simple', regexp_replace($14::text, '[[:punct:]]+', ' ', 'g'))::text,
                '''(?= |$)', ''':*', 'g')::tsquery AS prefixes)"
    };
}

// The expressions must stay those of `runs_by_words` and `pull_requests_by_words`.
macro_rules! has_terms {
    () => {
        " (to_tsvector('simple', regexp_replace(
                coalesce(r.message, '') || ' ' || coalesce(r.commit_subject, '') || ' ' || r.branch || ' '
                    || coalesce(r.commit_sha, ''),
                '[[:punct:]]+', ' ', 'g')) @@ (SELECT prefixes FROM terms)
            AND ($17::text[] = '{}'
                OR ARRAY[left(r.id::text, 5), r.workspace_id::text, r.status, r.command, r.trigger_source] @> $17)
            AND ($18::text[] = '{}'
                OR ARRAY[left(r.id::text, 5), r.workspace_id::text, r.status, r.command, r.trigger_source] && $18)
            OR r.pull_request_id = ANY (ARRAY(
                SELECT id FROM pull_requests
                WHERE ($1::uuid IS NULL OR business_unit_id = $1)
                  AND to_tsvector('simple', regexp_replace(title, '[[:punct:]]+', ' ', 'g'))
                      @@ (SELECT prefixes FROM terms))))"
    };
}

const LIST: &str = concat!(
    "SELECT ",
    run_columns!(),
    " FROM runs r",
    held!(),
    " WHERE",
    filters!(),
    " ORDER BY r.id DESC LIMIT $7"
);

// The most used list has a cached plan. The order selects the unit's index, however few of the runs it has.
const OF_UNIT: &str = concat!(
    "SELECT ",
    run_columns!(),
    " FROM runs r",
    held!(),
    " WHERE r.id = ANY (ARRAY(
        SELECT id FROM runs WHERE business_unit_id >= $1 AND (business_unit_id, id) < ($1, $2) AND trigger_source <> 'rehearsal'
        ORDER BY business_unit_id DESC, id DESC LIMIT (SELECT $3)))"
);

// `IS TRUE` keeps Postgres from reading the text index as well.
const SEARCH_AMONG: &str =
    concat!(with_terms!(), " SELECT id FROM runs r WHERE r.id = ANY ($16) AND", has_terms!(), " IS TRUE");

// `MATERIALIZED` and `IS TRUE` keep Postgres on the text index: otherwise it would parse the text of every run to serve
// the limit or a filter.
const SEARCH: &str = concat!(
    with_terms!(),
    ", found AS MATERIALIZED (SELECT id FROM runs r WHERE ($11 IS NULL OR r.pull_request_id = $11) AND (",
    filters!(),
    ") IS TRUE AND",
    has_terms!(),
    ") SELECT id FROM found LIMIT $7"
);

const NEWEST: &str = include_str!("../sql/newest.sql");

/// Up to this many workspaces are always read one by one. For more, [`NEWEST`] decides.
const SEPARATE_WORKSPACES_MAX: usize = 20;
/// The text index groups runs by the first five hexadecimal digits of their IDs: periods of about three days.
const PERIOD_SHIFT_BITS: u32 = 108;
/// How many periods each step of a search reads. Together they cover two years.
const PERIOD_STEPS: [u128; 7] = [4, 4, 8, 16, 32, 64, 128];

/// One more than a page holds, if there is one. The caller resolves the environment into `only`.
pub(crate) async fn list(
    conn: &Conn,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    wanted: &RunFilter,
    page: PageRequest,
) -> Result<Vec<Run>, DbError> {
    let mut selection = Selection {
        unit,
        only,
        wanted,
        first: None,
        before: page.cursor,
        candidates: Vec::new(),
        periods: Vec::new(),
    };
    let has_times = wanted.from.is_some() || wanted.to.is_some();
    if has_times {
        let row =
            conn.query_one(include_str!("../sql/id_range.sql"), &[&unit, &wanted.from, &wanted.to]).await?;
        let (Some(first), Some(last)) = (row.get::<_, Option<Uuid>>(0), row.get::<_, Option<Uuid>>(1)) else {
            return Ok(Vec::new());
        };
        let end = wanted.to.map(|_| Uuid::from_u128(last.as_u128().saturating_add(1)));
        selection.first = wanted.from.map(|_| first);
        selection.before = page.cursor.into_iter().chain(end).min();
    }
    let RunFilter { workspace_id, statuses, command, trigger, triggered_by, pull_request_id, .. } = wanted;
    let is_filtered = !statuses.is_empty()
        || command.is_some()
        || trigger.is_some()
        || triggered_by.is_some()
        || has_times
        || selection.only.is_some();
    let has_text = wanted.text.as_deref().is_some_and(|text| !text.trim().is_empty());
    let limit = usize::try_from(page.limit + 1).unwrap_or(0);
    // A pull request has few runs, and an index of its own.
    let mut ids = match (has_text, pull_request_id) {
        (true, None) => search_text(conn, selection, limit).await?,
        (true, Some(_)) => selection.ids(conn, SEARCH, None).await?,
        (false, None) if is_filtered => selection.ids(conn, NEWEST, Some(limit)).await?,
        (false, None) if unit.is_some() && workspace_id.is_none() => {
            let before = page.cursor.unwrap_or(Uuid::max());
            return runs(&conn.query(OF_UNIT, &[&unit, &before, &(page.limit + 1)]).await?);
        }
        (false, _) => return runs(&selection.rows(conn, LIST, Some(limit)).await?),
    };
    ids.sort_unstable_by_key(|id| Reverse(*id));
    ids.truncate(limit);
    runs(&conn.query(FIND_ALL, &[&ids]).await?)
}

const HAS_STATUS: &str =
    "SELECT FROM runs WHERE id = $2 AND ($1::uuid IS NULL OR business_unit_id = $1) AND status = $3";

pub(crate) async fn has_status(
    conn: &Conn,
    unit: Option<BusinessUnitId>,
    id: RunId,
    status: &str,
) -> Result<bool, DbError> {
    Ok(conn.query_opt(HAS_STATUS, &[&unit, &id, &status]).await?.is_some())
}

/// Newest first.
fn runs(rows: &[Row]) -> Result<Vec<Run>, DbError> {
    let mut runs: Vec<Run> =
        rows.iter().map(|row| stored_run(row).map(|stored| stored.run)).collect::<Result<_, _>>()?;
    runs.sort_by_key(|run| Reverse(run.id.0));
    Ok(runs)
}

/// At least the newest `limit` runs that match the text, in no order. The text index has no order, so reading all of
/// its matches would cost as much as the word's history.
async fn search_text(conn: &Conn, mut selection: Selection<'_>, limit: usize) -> Result<Vec<Uuid>, DbError> {
    // A common word, such as a default branch, fills the page from the newest runs.
    let sample = 2 * limit;
    selection.candidates = selection.ids(conn, NEWEST, Some(sample)).await?;
    let mut found = selection.ids(conn, SEARCH_AMONG, None).await?;
    let oldest = match selection.candidates.last() {
        Some(oldest) if found.len() < limit && selection.candidates.len() == sample => *oldest,
        _ => return Ok(found),
    };
    selection.before = Some(oldest);
    // Any other word is searched backward, a few periods at a time.
    let first = selection.first.unwrap_or_default();
    let mut end = (oldest.as_u128() >> PERIOD_SHIFT_BITS) + 1;
    for (index, step) in PERIOD_STEPS.into_iter().enumerate() {
        let start = end.saturating_sub(step);
        let reached = Uuid::from_u128(start << PERIOD_SHIFT_BITS).max(first);
        selection.periods = (start..end).map(|period| format!("{period:05x}")).collect();
        selection.first = Some(reached);
        found.extend(selection.ids(conn, SEARCH, None).await?);
        if found.len() >= limit || reached == first {
            return Ok(found);
        }
        (selection.before, end) = (Some(reached), start);
        // If the whole history cannot fill the page, one statement finds the rest.
        if index == 0 && first.is_nil() {
            (selection.first, selection.periods) = (None, Vec::new());
            let missing = limit - found.len();
            let older = selection.ids(conn, SEARCH, Some(missing)).await?;
            if older.len() < missing {
                found.extend(older);
                return Ok(found);
            }
        }
    }
    (selection.first, selection.periods) = (Some(first), Vec::new());
    found.extend(selection.ids(conn, SEARCH, None).await?);
    Ok(found)
}

/// The parameters that the statements of a list share.
struct Selection<'a> {
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    wanted: &'a RunFilter,
    /// The range of run IDs, from `first` and below `before`.
    first: Option<Uuid>,
    before: Option<Uuid>,
    /// The runs that [`SEARCH_AMONG`] reads.
    candidates: Vec<Uuid>,
    /// The periods that [`SEARCH`] reads; empty for all.
    periods: Vec<String>,
}

impl Selection<'_> {
    async fn ids(&self, conn: &Conn, sql: &str, limit: Option<usize>) -> Result<Vec<Uuid>, DbError> {
        Ok(self.rows(conn, sql, limit).await?.iter().map(|row| row.get(0)).collect())
    }

    async fn rows(&self, conn: &Conn, sql: &str, limit: Option<usize>) -> Result<Vec<Row>, DbError> {
        let search = self.wanted;
        let statuses: Vec<&str> = RunStatus::ALL
            .into_iter()
            .filter(|status| search.statuses.is_empty() || search.statuses.contains(status))
            .map(RunStatus::as_str)
            .collect();
        let command = search.command.map(RunCommand::as_str);
        let limit = limit.and_then(|limit| i64::try_from(limit).ok());
        let separate = match search.workspace_id {
            Some(workspace) => Some(vec![workspace.0]),
            None => self.only.clone().filter(|only| only.len() <= SEPARATE_WORKSPACES_MAX),
        };
        let workspace = search.workspace_id.map(|workspace| workspace.0.to_string());
        let status = statuses.first().copied().filter(|_| statuses.len() == 1);
        let keys: Vec<&str> = [workspace.as_deref(), status, command, search.trigger.as_deref()]
            .into_iter()
            .flatten()
            .collect();
        let params: [&dyn Param; 18] = [
            &self.unit,
            &search.workspace_id,
            &statuses,
            &command,
            &self.before,
            &self.only,
            &limit,
            &self.first,
            &search.trigger,
            &search.triggered_by,
            &search.pull_request_id,
            &search.from,
            &search.to,
            &search.text,
            &separate,
            &self.candidates,
            &keys,
            &self.periods,
        ];
        conn.query_unprepared(sql, &params).await
    }
}

const IN_ENVIRONMENT: &str = "
    SELECT id FROM workspaces
    WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid[] IS NULL OR id = ANY ($2)) AND environment = $3";

/// A statement of its own, so that the list is planned for the number of workspaces.
pub(crate) async fn in_environment(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    environment: &str,
) -> Result<Vec<Uuid>, DbError> {
    let rows = query.query(IN_ENVIRONMENT, &[&unit, &only, &environment]).await?;
    Ok(rows.iter().map(|row| row.get(0)).collect())
}
