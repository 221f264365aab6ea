//! SQL of what the reconciler and the looks at clusters do for instances.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use uuid::Uuid;

use super::InstanceStatus;
use super::wishes::Subject;
use crate::formats::ids::{BusinessUnitId, ClusterId, IdSource, InstanceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

/// Instances, by whose they are.
type ByUnit = BTreeMap<BusinessUnitId, Vec<InstanceId>>;

fn by_unit(rows: &[Row]) -> ByUnit {
    let mut units = ByUnit::new();
    for row in rows {
        units.entry(row.get("business_unit_id")).or_default().push(row.get("id"));
    }
    units
}

pub(super) fn subject(row: &Row) -> Subject {
    from_row!(Subject { unit: row.get("business_unit_id"), id, is_module, ..row })
}

// Nothing expires during a pause: after a restore, extensions that the backup lacks must be repeated first.
const EXPIRED: &str = "
    SELECT id, business_unit_id FROM instances WHERE status IN ('ready', 'failed') AND expires_at <= plumbline_now()
      AND NOT is_protected AND (SELECT paused_at IS NULL FROM launch_budget WHERE id = 1)
    ORDER BY expires_at LIMIT $1";

pub(super) async fn list_expired(query: &impl Query, limit: i64) -> Result<ByUnit, DbError> {
    Ok(by_unit(&query.query(EXPIRED, &[&limit]).await?))
}

// Since the list was made somebody may have extended a life, or another tick begun the removal, which the graph lets begin again.
const EXPIRE: &str = "
    WITH moved AS (
        UPDATE instances SET status = 'deleting', status_changed_at = plumbline_now(), error = NULL, was_ready = status = 'ready'
        WHERE id = ANY (ARRAY(
            SELECT id FROM instances WHERE id = ANY ($1) AND status = ANY ($2) AND status <> 'deleting'
                                       AND expires_at <= plumbline_now() AND NOT is_protected
            FOR UPDATE SKIP LOCKED))
        RETURNING id, business_unit_id, namespace IS NULL AS is_module, expires_at
    ), events AS (
        INSERT INTO instance_events (id, business_unit_id, instance_id, kind, message)
        SELECT event_id, business_unit_id, id, 'deleting', $4 FROM moved JOIN unnest($1, $3) AS listed (id, event_id) USING (id)
    )
    SELECT * FROM moved ORDER BY expires_at, id";

/// Moves those to `deleting` whose time is over and that nobody holds, each with an event. Returns them, and when it was over.
pub(super) async fn expire(
    tx: &Tx<'_>,
    ids: IdSource,
    listed: Vec<InstanceId>,
    why: &str,
) -> Result<Vec<(Subject, DateTime<Utc>)>, DbError> {
    let events: Vec<Uuid> = listed.iter().map(|_| ids.mint()).collect();
    let rows = tx.query(EXPIRE, &[&listed, &InstanceStatus::Deleting.sources(), &events, &why]).await?;
    Ok(rows.iter().map(|row| (subject(row), row.get("expires_at"))).collect())
}

const EXPIRING: &str = "
    SELECT id FROM instances
    WHERE status IN ('ready', 'failed') AND expiry_warning_at <= plumbline_now() AND expires_at > plumbline_now() AND NOT is_protected
    ORDER BY expiry_warning_at LIMIT $1";

/// Instances whose expiry warning is due.
pub(super) async fn list_expiring(query: &impl Query, limit: i64) -> Result<Vec<InstanceId>, DbError> {
    Ok(query.query(EXPIRING, &[&limit]).await?.iter().map(|row| row.get(0)).collect())
}

// Since the list was read, a user may have extended or deleted the instance, or another sweep may have sent the warning.
const CLAIM_WARNING: &str = "
    UPDATE instances SET expiry_warning_at = NULL
    WHERE id = (
        SELECT id FROM instances WHERE id = $1 AND status IN ('ready', 'failed') AND expiry_warning_at <= plumbline_now()
        FOR UPDATE SKIP LOCKED)";

/// Marks the warning as sent. `false` if it is no longer due, or the instance is locked.
pub(super) async fn claim_warning(tx: &Tx<'_>, id: InstanceId) -> Result<bool, DbError> {
    Ok(tx.execute(CLAIM_WARNING, &[&id]).await? == 1)
}

const STRANDED: &str = "
    SELECT id, business_unit_id FROM instances i
    WHERE status = 'deleting'
      AND status_changed_at <= plumbline_now() - make_interval(secs => least($1 * power(2, least(failed_removals, 20)), $2))
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)
    ORDER BY status_changed_at LIMIT $3";

/// Instances that should be gone and that nobody is removing. How long each has rested grows with its failures.
pub(super) async fn list_stranded(
    query: &impl Query,
    first_seconds: f64,
    seconds_max: f64,
    limit: i64,
) -> Result<ByUnit, DbError> {
    Ok(by_unit(&query.query(STRANDED, &[&first_seconds, &seconds_max, &limit]).await?))
}

const LOCK_DELETING: &str = "SELECT ARRAY(SELECT id FROM instances WHERE id = ANY ($1) AND status = 'deleting' FOR UPDATE SKIP LOCKED)";
// A statement of its own: the one that locks would not see a task of whoever held the lock a moment ago.
const WITHOUT_TASK: &str = "
    SELECT id, business_unit_id, namespace IS NULL AS is_module FROM instances i
    WHERE id = ANY ($1) AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id) ORDER BY id";

/// Those that still nobody is removing, and that nobody holds.
pub(super) async fn lock_stranded(tx: &Tx<'_>, listed: Vec<InstanceId>) -> Result<Vec<Subject>, DbError> {
    let locked: Vec<InstanceId> = tx.query_one(LOCK_DELETING, &[&listed]).await?.get(0);
    Ok(tx.query(WITHOUT_TASK, &[&locked]).await?.iter().map(subject).collect())
}

/// Where something was installed before an instant, and is not found any more.
pub(super) struct Look<'a> {
    pub(super) cluster_id: ClusterId,
    pub(super) began_at: DateTime<Utc>,
    pub(super) found: &'a [String],
}

// What came or changed after the look began says nothing. Nor does what a task is working on.
const MISSING: &str = "
    SELECT i.id FROM instances i
    WHERE i.cluster_id = $1 AND i.status = 'ready' AND i.status_changed_at < $2
      AND NOT (i.namespace || '/' || i.release_name = ANY ($3))
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)
    ORDER BY i.id LIMIT $4";

pub(super) async fn list_missing(
    query: &impl Query,
    look: &Look<'_>,
    limit: i64,
) -> Result<Vec<InstanceId>, DbError> {
    let rows = query.query(MISSING, &[&look.cluster_id, &look.began_at, &look.found, &limit]).await?;
    Ok(rows.iter().map(|row| row.get(0)).collect())
}

const NOTE_UNKNOWN: &str = "
    WITH found AS (
        SELECT split_part(name, '/', 1) AS namespace, split_part(name, '/', 2) AS release_name
        FROM unnest($2::text[]) AS name
    ), unknown AS (
        SELECT found.* FROM found
        WHERE EXISTS (SELECT 1 FROM instances i WHERE i.cluster_id = $1 AND i.namespace = found.namespace)
          AND NOT EXISTS (
              SELECT 1 FROM instances i
              WHERE i.release_name = found.release_name AND i.cluster_id = $1 AND i.namespace = found.namespace
                AND i.status <> 'deleted'
          )
    ), gone AS (
        DELETE FROM unknown_releases u
        WHERE cluster_id = $1 AND NOT EXISTS (
            SELECT 1 FROM unknown WHERE unknown.namespace = u.namespace AND unknown.release_name = u.release_name
        )
    )
    INSERT INTO unknown_releases (cluster_id, namespace, release_name) SELECT $1, namespace, release_name FROM unknown
    ON CONFLICT (cluster_id, namespace, release_name) DO UPDATE SET last_seen_at = plumbline_now()
    -- A row that was there keeps its first time.
    RETURNING namespace || '/' || release_name AS name, xmax = 0 AS is_new";

/// Remembers what was found where instances live and belongs to none. Returns those that were not known to be unknown.
pub(super) async fn note_unknown(
    tx: &Tx<'_>,
    cluster: ClusterId,
    found: &[String],
) -> Result<Vec<String>, DbError> {
    let rows = tx.query(NOTE_UNKNOWN, &[&cluster, &found]).await?;
    Ok(rows.iter().filter(|row| row.get("is_new")).map(|row| row.get("name")).collect())
}

/// What each rollout has in progress: its upgrades, and the upgraded instances that it awaits.
macro_rules! flying {
    () => {
        concat!(
            "SELECT service, sum(flying)::bigint AS flying, bool_or(is_in_doubt) AS is_in_doubt FROM (",
            include_str!("sql/in_flight.sql"),
            " UNION ALL SELECT service, 1, is_down FROM (",
            include_str!("sql/watched.sql"),
            ") w WHERE is_awaited OR is_down) parts GROUP BY service"
        )
    };
}

/// An upgraded instance that needs the sweep.
pub(super) struct Watched {
    pub(super) id: InstanceId,
    pub(super) service: String,
    /// Otherwise it is a Terraform instance whose health check is due.
    pub(super) is_casualty: bool,
}

// An outage long after the end of a rollout is no fault of it, and a halt would only hold up the next version.
const WATCHED: &str = concat!(
    "SELECT w.id, w.service, NOT is_awaited AS is_casualty FROM (",
    include_str!("sql/watched.sql"),
    ") w JOIN services s ON s.name = w.service
     WHERE s.rollout_state <> 'halted' AND s.is_offered AND ($1::uuid IS NULL OR w.id = $1) AND CASE WHEN is_awaited
         THEN is_module AND due_at <= plumbline_now() AND NOT EXISTS (
             SELECT 1 FROM workspaces h JOIN runs r ON r.workspace_id = h.id
             WHERE h.instance_id = w.id AND r.command = 'drift' AND (r.created_at >= due_at OR r.completed_at IS NULL))
         ELSE is_down AND (due_at < upgraded_at + make_interval(hours => 1, secs => s.wait_seconds) OR EXISTS (
             SELECT 1 FROM instances i JOIN service_sizes z ON (z.service, z.name) = (i.service, i.size)
             WHERE i.service = w.service AND ",
    include_str!("sql/is_upgradable.sql"),
    ")) END ORDER BY due_at LIMIT 100"
);

pub(super) async fn list_watched(
    query: &impl Query,
    only: Option<InstanceId>,
) -> Result<Vec<Watched>, DbError> {
    let watched = |row: &Row| from_row!(Watched { id, service, is_casualty, ..row });
    Ok(query.query(WATCHED, &[&only]).await?.iter().map(watched).collect())
}

/// How many instances of a service may be upgraded at a time.
pub(super) struct Room {
    pub(super) service: String,
    pub(super) in_flight_max: i32,
}

/// The next ones to upgrade, and their services: the operator's own first, then by age.
pub(super) async fn list_behind(
    query: &impl Query,
    open: &[Room],
    operator: &str,
) -> Result<Vec<(InstanceId, String)>, DbError> {
    let services: Vec<&str> = open.iter().map(|room| room.service.as_str()).collect();
    let most: Vec<i32> = open.iter().map(|room| room.in_flight_max).collect();
    let sql = concat!(
        "WITH upgradable AS (
             SELECT i.id, i.service, i.business_unit_id, i.installed_digest
             FROM instances i JOIN service_sizes z ON z.service = i.service AND z.name = i.size WHERE ",
        include_str!("sql/is_upgradable.sql"),
        "), flying AS (",
        flying!(),
        "), ",
        include_str!("sql/list_behind.sql")
    );
    let rows = query.query(sql, &[&services, &most, &operator]).await?;
    Ok(rows.iter().map(|row| (row.get("id"), row.get("service"))).collect())
}

const IS_UPGRADABLE: &str = concat!(
    "SELECT 1 FROM instances i JOIN service_sizes z ON z.service = i.service AND z.name = i.size WHERE i.id = $1 AND ",
    include_str!("sql/is_upgradable.sql")
);

pub(super) async fn is_upgradable(tx: &Tx<'_>, id: InstanceId) -> Result<bool, DbError> {
    Ok(tx.query_opt(IS_UPGRADABLE, &[&id]).await?.is_some())
}

const IN_FLIGHT: &str = concat!("SELECT * FROM (", flying!(), ") f WHERE service = $1");

/// What the rollout of a service has under way.
#[derive(Default)]
pub(super) struct InFlight {
    /// Instances that are being upgraded, or looked at after it.
    pub(super) count: i64,
    /// Whether an attempt at one of them has failed, or an upgraded one is down.
    pub(super) is_in_doubt: bool,
}

pub(super) async fn in_flight(query: &impl Query, service: &str) -> Result<InFlight, DbError> {
    let row = query.query_opt(IN_FLIGHT, &[&service]).await?;
    Ok(row
        .map(|row| InFlight { count: row.get("flying"), is_in_doubt: row.get("is_in_doubt") })
        .unwrap_or_default())
}

const NOW: &str = "SELECT plumbline_now()";

pub(super) async fn now(query: &impl Query) -> Result<DateTime<Utc>, DbError> {
    Ok(query.query_one(NOW, &[]).await?.get(0))
}

const UNSEEN: &str = "
    SELECT c.business_unit_id, c.id FROM clusters c
    LEFT JOIN release_scans s ON s.cluster_id = c.id
    WHERE (EXISTS (SELECT 1 FROM instances i WHERE i.cluster_id = c.id AND i.status <> 'deleted')
           OR EXISTS (SELECT 1 FROM catalog_namespaces n JOIN delivered_secrets d ON d.namespace_id = n.id WHERE n.cluster_id = c.id)
           OR EXISTS (SELECT 1 FROM retained_volumes v JOIN instances i ON i.id = v.instance_id WHERE i.cluster_id = c.id))
      AND (s.asked_at IS NULL OR s.asked_at <= plumbline_now() - make_interval(secs => $1))
    ORDER BY s.asked_at NULLS FIRST";

/// Clusters with instances, delivered Secrets or retained volumes whose next scan is due, each with its business unit.
pub(super) async fn list_unseen_clusters(
    query: &impl Query,
    seconds: f64,
) -> Result<Vec<(BusinessUnitId, ClusterId)>, DbError> {
    let rows = query.query(UNSEEN, &[&seconds]).await?;
    Ok(rows.iter().map(|row| (row.get("business_unit_id"), row.get("id"))).collect())
}

const ASK_FOR_LOOK: &str = "
    INSERT INTO release_scans (cluster_id) VALUES ($1)
    ON CONFLICT (cluster_id) DO UPDATE SET asked_at = plumbline_now()
        WHERE release_scans.asked_at <= plumbline_now() - make_interval(secs => $2)";

/// `false` if somebody else has asked meanwhile.
pub(super) async fn ask_for_look(tx: &Tx<'_>, cluster: ClusterId, seconds: f64) -> Result<bool, DbError> {
    Ok(tx.execute(ASK_FOR_LOOK, &[&cluster, &seconds]).await? == 1)
}

const LOOKED: &str = "
    UPDATE release_scans SET error = $2, scanned_at = CASE WHEN $2 IS NULL THEN plumbline_now() ELSE scanned_at END
    WHERE cluster_id = $1";

pub(super) async fn looked(tx: &Tx<'_>, cluster: ClusterId, error: Option<&str>) -> Result<(), DbError> {
    tx.execute(LOOKED, &[&cluster, &error]).await?;
    Ok(())
}
