//! SQL of the fleet at a glance.

use std::collections::BTreeMap;

use super::{Fleet, FleetService, UnknownRelease, UnseenCluster, volumes_store};
use crate::platform::db::{DbError, Query, Row, from_row};
use crate::provisioning::catalog;

/// Releases that are named at most.
const UNKNOWN_MAX: i64 = 200;

const SERVICES: &str = concat!("
    SELECT s.name, s.rollout_state, s.rollout_reason, s.rollout_instance_id, s.rollout_changed_at,
           array(SELECT status FROM instances i WHERE i.service = s.name AND status <> 'deleted'
                 GROUP BY status ORDER BY status) AS statuses,
           array(SELECT count(*) FROM instances i WHERE i.service = s.name AND status <> 'deleted'
                 GROUP BY status ORDER BY status) AS counts,
           (SELECT count(*) FROM instances i JOIN service_sizes z ON z.service = i.service AND z.name = i.size
            WHERE i.service = s.name AND i.status = 'ready'
              AND (i.installed_digest IS DISTINCT FROM z.digest OR i.held_reason IS NOT NULL OR i.outdated_pods IS NOT NULL)) AS behind,
           (SELECT count(*) FROM (
                SELECT i.id FROM tasks t JOIN instances i ON i.id = t.subject_id
                WHERE t.kind IN ('instance_upgrade', 'instance_verify') AND i.service = s.name
                  AND NOT t.payload ?| ARRAY['refresh', 'deliver']
                UNION SELECT id FROM (", include_str!("sql/watched.sql"), ") w WHERE w.service = s.name AND is_awaited AND NOT is_down
            ) AS flying) AS in_flight,
           (SELECT count(*) FROM instances i WHERE i.service = s.name AND i.status = 'ready' AND i.health = 'down') AS down
    FROM services s
    WHERE s.is_offered OR EXISTS (SELECT 1 FROM instances i WHERE i.service = s.name AND i.status <> 'deleted')
    ORDER BY s.name");
const UNKNOWN: &str = "
    SELECT c.name AS cluster, u.namespace, u.release_name, u.first_seen_at
    FROM unknown_releases u JOIN clusters c ON c.id = u.cluster_id
    ORDER BY u.first_seen_at DESC, u.release_name LIMIT $1";
const UNSEEN: &str = "
    SELECT c.name AS cluster, s.error, s.scanned_at FROM release_scans s JOIN clusters c ON c.id = s.cluster_id
    WHERE s.error IS NOT NULL ORDER BY c.name";

pub(super) async fn read(query: &impl Query) -> Result<Fleet, DbError> {
    let services = query.query(SERVICES, &[]).await?.iter().map(service).collect::<Result<_, _>>()?;
    let unknown =
        |row: &Row| from_row!(UnknownRelease { cluster, namespace, release_name, first_seen_at, ..row });
    let unseen = |row: &Row| from_row!(UnseenCluster { cluster, error, scanned_at, ..row });
    Ok(Fleet {
        services,
        unknown_releases: query.query(UNKNOWN, &[&UNKNOWN_MAX]).await?.iter().map(unknown).collect(),
        unseen_clusters: query.query(UNSEEN, &[]).await?.iter().map(unseen).collect(),
        retained_volumes: volumes_store::list(query, None).await?,
    })
}

fn service(row: &Row) -> Result<FleetService, DbError> {
    let (statuses, counts): (Vec<String>, Vec<i64>) = (row.get("statuses"), row.get("counts"));
    Ok(from_row!(FleetService {
        service_type: row.get("name"),
        rollout: catalog::store::rollout(row)?,
        instances: statuses.into_iter().zip(counts).collect(),
        behind,
        in_flight,
        down,
        ..row
    }))
}

/// The facts that decide a service's status.
#[derive(Default)]
pub(super) struct Problems {
    pub(super) is_retired: bool,
    pub(super) held: i64,
    /// Whether the rollout has an instance left to upgrade.
    pub(super) has_pending: bool,
    pub(super) needs_attention: bool,
    /// Ready Helm instances without a recent comparison with their cluster.
    pub(super) unknown: i64,
}

const PROBLEMS: &str = concat!(
    "SELECT s.name, NOT s.is_offered, count(*) FILTER (WHERE i.status = 'ready' AND (i.held_reason IS NOT NULL
         OR i.installed_digest IS DISTINCT FROM z.digest AND (i.operator_hold IS NOT NULL OR i.refused_digest = z.digest))), bool_or(EXISTS (",
    include_str!("sql/attention.sql"),
    ")), bool_or(",
    include_str!("sql/is_upgradable.sql"),
    "), count(*) FILTER (WHERE i.status = 'ready' AND i.cluster_id IS NOT NULL AND (i.installation IS NULL
         OR i.health_checked_at < (SELECT plumbline_now()) - interval '30 minutes'
         OR i.health = 'unknown' AND i.cluster_id IN (SELECT cluster_id FROM release_scans WHERE error IS NOT NULL)))
     FROM services s JOIN instances i ON i.service = s.name AND i.status <> 'deleted'
     JOIN service_sizes z ON (z.service, z.name) = (i.service, i.size) GROUP BY s.name"
);

pub(super) async fn problems(query: &impl Query) -> Result<BTreeMap<String, Problems>, DbError> {
    let problems = |row: &Row| Problems {
        is_retired: row.get(1),
        held: row.get(2),
        needs_attention: row.get(3),
        has_pending: row.get(4),
        unknown: row.get(5),
    };
    Ok(query.query(PROBLEMS, &[]).await?.iter().map(|row| (row.get(0), problems(row))).collect())
}
