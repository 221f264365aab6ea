//! SQL of the catalog.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tokio_postgres::types::Json;

use super::{CatalogFile, CatalogVersion, Extras, Rollout, RolloutState, Service, Target, targets};
use crate::delivery::approval_rules::{Moment, Weekday};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, ClusterId, InstanceId, UserId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

const NEWEST: &str = "SELECT coalesce(max(version), 0) AS version FROM catalogs";

/// The newest version; 0 before the first.
pub(super) async fn newest(query: &impl Query) -> Result<i32, DbError> {
    Ok(query.query_one(NEWEST, &[]).await?.get("version"))
}

const INSERT: &str =
    "INSERT INTO catalogs (version, source, applied_by) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";

/// Adds a version. Whoever adds the same one at the same time waits here, and is then told that it exists: `false`.
pub(super) async fn insert(
    tx: &Tx<'_>,
    version: i32,
    source: &str,
    by: Option<UserId>,
) -> Result<bool, DbError> {
    Ok(tx.execute(INSERT, &[&version, &source, &by]).await? == 1)
}

const VERSIONS: &str = "
    SELECT version, source, applied_by, applied_at FROM catalogs WHERE version < $1 ORDER BY version DESC LIMIT $2";

pub(super) async fn versions(
    query: &impl Query,
    before: i32,
    limit: i64,
) -> Result<Vec<CatalogVersion>, DbError> {
    let version = |row: &Row| {
        from_row!(CatalogVersion { version, catalog: row.get("source"), applied_by, applied_at, ..row })
    };
    Ok(query.query(VERSIONS, &[&before, &limit]).await?.iter().map(version).collect())
}

/// A service's row.
#[derive(Clone, Debug)]
pub(crate) struct StoredService {
    pub(crate) name: String,
    pub(crate) service: Service,
    /// `None` for a module.
    pub(crate) cluster_id: Option<ClusterId>,
    pub(crate) rollout: Rollout,
    /// The time now where its maintenance window is.
    pub(crate) local: Moment,
}

impl StoredService {
    /// Whether the rollout may begin an upgrade now.
    pub(crate) fn is_rolling(&self) -> bool {
        let window = self.service.maintenance_window.as_ref();
        self.rollout.state == RolloutState::Rolling && window.is_none_or(|window| window.is_open(self.local))
    }
}

macro_rules! select_service {
    ($rest:literal) => {
        concat!(
            "SELECT name, definition, cluster_id, rollout_state, rollout_reason, rollout_instance_id, rollout_changed_at,
                    extract(isodow FROM local.now)::smallint AS local_day,
                    floor(extract(epoch FROM local.now::time) / 60)::integer AS local_minute
             FROM services, LATERAL (
                 SELECT plumbline_now() AT TIME ZONE coalesce(definition -> 'maintenance_window' ->> 'zone', 'UTC') AS now
             ) AS local
             WHERE is_offered ",
            $rest
        )
    };
}

fn service(row: &Row) -> Result<StoredService, DbError> {
    let definition: Value = row.get("definition");
    let unreadable = |what: &str| DbError::Row(format!("invalid stored service: {what}"));
    Ok(from_row!(StoredService {
        name,
        service: serde_json::from_value(definition).map_err(|error| unreadable(&error.to_string()))?,
        cluster_id,
        rollout: rollout(row)?,
        local: Moment {
            day: Weekday::from_number(row.get("local_day")).ok_or_else(|| unreadable("bad weekday"))?,
            minute: u16::try_from(row.get::<_, i32>("local_minute")).unwrap_or(0),
        },
        ..row
    }))
}

/// Where a service's upgrades stand, from a row with all of its columns.
pub(crate) fn rollout(row: &Row) -> Result<Rollout, DbError> {
    let state: String = row.get("rollout_state");
    Ok(Rollout {
        state: RolloutState::parse(&state)
            .ok_or_else(|| DbError::Row(format!("unknown rollout state {state:?}")))?,
        reason: row.get("rollout_reason"),
        instance_id: row.get("rollout_instance_id"),
        changed_at: row.get("rollout_changed_at"),
    })
}

const OFFERED: &str = select_service!("ORDER BY name");

/// What can be ordered, by name.
pub(crate) async fn offered(query: &impl Query) -> Result<Vec<StoredService>, DbError> {
    query.query(OFFERED, &[]).await?.iter().map(service).collect()
}

const FIND: &str = select_service!("AND name = $1");

pub(crate) async fn find(query: &impl Query, name: &str) -> Result<Option<StoredService>, DbError> {
    query.query_opt(FIND, &[&name]).await?.as_ref().map(service).transpose()
}

const FIND_LOCKED: &str = select_service!("AND name = $1 FOR NO KEY UPDATE OF services");

/// The same, and its rollout stays as it is until the transaction ends.
pub(crate) async fn find_locked(tx: &Tx<'_>, name: &str) -> Result<Option<StoredService>, DbError> {
    tx.query_opt(FIND_LOCKED, &[&name]).await?.as_ref().map(service).transpose()
}

// The rollout stays what it was: a new version of the catalog is no reason to go on after a halt.
const UPSERT: &str = "
    INSERT INTO services (name, definition, cluster_id, operator_id, is_offered) VALUES ($1, $2, $3, $4, true)
    ON CONFLICT (name) DO UPDATE SET definition = $2, cluster_id = $3, operator_id = $4, is_offered = true";
const UPSERT_SIZES: &str = "
    INSERT INTO service_sizes (service, name, target, digest, is_offered)
    SELECT $1, size.name, size.target, size.digest, true
    FROM unnest($2::text[], $3::jsonb[], $4::bytea[]) AS size (name, target, digest)
    ON CONFLICT (service, name) DO UPDATE
        SET target = excluded.target, digest = excluded.digest, is_offered = true";
const WITHDRAW_SIZES: &str =
    "UPDATE service_sizes SET is_offered = false WHERE service = $1 AND name <> ALL ($2)";

pub(super) async fn upsert(
    tx: &Tx<'_>,
    name: &str,
    service: &Service,
    (operator, cluster_id): (BusinessUnitId, Option<ClusterId>),
    targets: &BTreeMap<&str, (Target, Sha256Digest)>,
) -> Result<(), DbError> {
    tx.execute(UPSERT, &[&name, &json!(service), &cluster_id, &operator]).await?;
    let sizes: Vec<&str> = targets.keys().copied().collect();
    let bodies: Vec<Value> = targets.values().map(|(target, _)| json!(target)).collect();
    let digests: Vec<Vec<u8>> = targets.values().map(|(_, digest)| digest.0.to_vec()).collect();
    tx.execute(UPSERT_SIZES, &[&name, &sizes, &bodies, &digests]).await?;
    tx.execute(WITHDRAW_SIZES, &[&name, &sizes]).await?;
    Ok(())
}

const WITHDRAW: &str = "UPDATE services SET is_offered = false WHERE is_offered AND name <> ALL ($1)";

/// What the file no longer names cannot be ordered any more.
pub(super) async fn withdraw(tx: &Tx<'_>, offered: &[&str]) -> Result<(), DbError> {
    tx.execute(WITHDRAW, &[&offered]).await?;
    Ok(())
}

const EXTRAS: &str =
    "SELECT name, replaceable, wait_seconds, accepted_findings FROM services WHERE is_offered";
const SET_EXTRAS: &str = "
    UPDATE services s SET replaceable = new.replaceable, wait_seconds = new.wait_seconds, accepted_findings = new.accepted_findings
    FROM jsonb_each($1) AS service, jsonb_to_record(service.value) AS new (replaceable text[], wait_seconds integer, accepted_findings jsonb)
    WHERE s.name = service.key";

pub(super) async fn extras(query: &impl Query) -> Result<BTreeMap<String, Extras>, DbError> {
    let extras = |row: &Row| {
        let Json(accepted_findings) = row.try_get("accepted_findings")?;
        Ok((
            row.get("name"),
            from_row!(Extras { replaceable, wait_seconds, accepted_findings: accepted_findings, ..row }),
        ))
    };
    query.query(EXTRAS, &[]).await?.iter().map(extras).collect()
}

pub(super) async fn set_extras(tx: &Tx<'_>, all: &BTreeMap<String, Extras>) -> Result<(), DbError> {
    tx.execute(SET_EXTRAS, &[&json!(all)]).await.map(drop)
}

const BACKINGS: &str = "SELECT name, cluster_id IS NOT NULL FROM services";

/// Whether it is a chart, for every service that was ever offered.
pub(super) async fn are_charts(query: &impl Query) -> Result<BTreeMap<String, bool>, DbError> {
    Ok(query.query(BACKINGS, &[]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

/// Every size of a file, as columns for `unnest`.
#[derive(Default)]
pub(crate) struct Sizes<'a> {
    pub(crate) services: Vec<&'a str>,
    pub(crate) names: Vec<&'a str>,
    pub(crate) targets: Vec<Value>,
    pub(crate) digests: Vec<Vec<u8>>,
}

impl<'a> Sizes<'a> {
    pub(crate) fn of(file: &'a CatalogFile) -> Self {
        let mut sizes = Self::default();
        for (service, definition) in &file.services {
            for (name, (target, digest)) in targets(definition) {
                sizes.services.push(service);
                sizes.names.push(name);
                sizes.targets.push(json!(target));
                sizes.digests.push(digest.0.to_vec());
            }
        }
        sizes
    }
}

const SET_ROLLOUT: &str = "
    UPDATE services
    SET rollout_state = $2, rollout_reason = $3, rollout_instance_id = $4, rollout_changed_at = plumbline_now()
    WHERE name = $1";

pub(crate) async fn set_rollout(
    tx: &Tx<'_>,
    name: &str,
    state: RolloutState,
    reason: Option<&str>,
    instance: Option<InstanceId>,
) -> Result<(), DbError> {
    tx.execute(SET_ROLLOUT, &[&name, &state.as_str(), &reason, &instance]).await?;
    Ok(())
}
