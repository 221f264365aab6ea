//! SQL of instances.

use serde_json::{Value, json};
use uuid::Uuid;

use super::definitions_store::Definition;
use super::module_states::ModuleOutputs;
use super::{
    ForceMode, Instance, InstanceEvent, InstanceFilter, InstanceHealth, InstanceStatus, comparisons_store,
    rules,
};
use crate::formats::ids::{BusinessUnitId, ClusterId, IdSource, InstanceId, TaskId, UserId};
use crate::formats::protocol::Operation;
use crate::formats::protocol::instance_checks::LiveState;
use crate::formats::releases::running::Differences;
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::platform::page::PageRequest;
use crate::provisioning::catalog::{InputLayers, Resolver, RolloutState, Service, input_layers};
use crate::provisioning::previews::samples;
use crate::targets::workspaces::InvalidField;

/// A row, with what the catalog says of its service and size now.
#[derive(Clone)]
pub(super) struct StoredInstance {
    pub(super) instance: Instance,
    pub(super) name: String,
    /// `None` for a module.
    pub(super) cluster_id: Option<ClusterId>,
    /// The unit that runs the catalog.
    pub(super) operator_id: Option<BusinessUnitId>,
    /// Whether an attempt has begun to install the target, and its task has neither got there nor been given up.
    pub(super) is_installing: bool,
    pub(super) has_own_namespace: bool,
    pub(super) outputs_sealed: Option<String>,
    pub(super) module_outputs: ModuleOutputs,
    pub(super) replaceable: Vec<String>,
    pub(super) secrets_sealed: Option<String>,
    /// What the catalog says; also of what is no longer offered.
    pub(super) service: Service,
    pub(super) rollout: RolloutState,
    /// The catalog's definition of the instance's size.
    pub(super) current: Definition,
    /// The last definition that was healthy on this instance.
    pub(super) proven: Option<Definition>,
    pub(super) is_proven_down: bool,
    /// Whether it is ready, and lacks the catalog's definition.
    pub(super) needs_upgrade: bool,
    /// What the change in progress installs instead of the catalog's definition.
    pub(super) kept: Option<Definition>,
    pub(super) was_down_before: bool,
    pub(super) differences: Differences,
    pub(super) inputs: InputLayers,
    /// The stored error of [`Self::resolve`], for queries.
    pub(super) held_reason: Option<String>,
    pub(super) operator_hold: Option<String>,
    /// Whether the last installation that changed anything was completed.
    pub(super) is_settled: bool,
    /// Whether an unfinished installation had another definition than the proven one.
    pub(super) has_partial_upgrade: bool,
    /// Whether it has refused the rollout of the catalog's definition.
    pub(super) has_refused: bool,
    pub(super) is_protected: bool,
    pub(super) live: LiveState,
    pub(super) lost_claims: Vec<String>,
    pub(super) has_wanted_pods: bool,
    pub(super) removal_mode: Option<ForceMode>,
}

impl StoredInstance {
    /// The inputs for the catalog's current definition, or why the instance does not match it.
    pub(super) fn resolve(&self) -> Result<InputLayers, InvalidField> {
        Resolver::of(&self.service).resolve(&self.instance.size, &self.inputs)
    }

    /// The last healthy definition, if the catalog has another one now.
    pub(super) fn earlier(&self) -> Option<&Definition> {
        self.proven.as_ref().filter(|proven| proven.digest != self.current.digest)
    }

    /// The catalog's version, if a change of the size or inputs would also bring a definition that the instance lacks.
    pub(super) fn upgrades_to(&self) -> Option<&String> {
        let offered = self.service.helm.as_ref().map(|chart| &chart.version);
        let offered = offered.or(self.service.terraform.as_ref().map(|module| &module.version))?;
        let is_other =
            self.earlier().is_some() || self.instance.chart_version.as_ref().is_some_and(|it| it != offered);
        (is_other || self.proven.is_none() && self.needs_upgrade).then_some(offered)
    }

    /// Whether no change of the size or inputs may bring the catalog's version.
    pub(super) fn must_keep_version(&self) -> bool {
        self.operator_hold.is_some() || self.rollout == RolloutState::Halted
    }

    /// Whether a retry would be a repair.
    pub(super) fn is_broken(&self) -> bool {
        self.instance.health_reason.is_some() || self.differences.changed.is_some()
    }

    /// Whether the operation still makes sense.
    pub(super) fn wants(&self, operation: Operation) -> bool {
        rules::is_wanted(operation, self.instance.status)
            || (operation == Operation::Preview && self.instance.service_type == samples::SERVICE)
    }

    /// Whether the catalog's endpoint and outputs describe what is installed.
    pub(super) fn has_current(&self) -> bool {
        !self.needs_upgrade && self.service.sizes.contains_key(&self.instance.size)
    }

    pub(super) fn place(&self) -> (BusinessUnitId, InstanceId) {
        (self.instance.business_unit_id, self.instance.id)
    }
}

// `healthy` expires when it is read, because the reconciler that should have requested the scans may be what has stopped.
// A module can miss one daily drift check.
macro_rules! select {
    ($($rest:expr),+) => {
        concat!(
            "SELECT i.id, i.business_unit_id, i.service, i.size, i.inputs, i.status, i.error, i.release_name, i.namespace,
                    i.installed_version, i.installed_digest IS DISTINCT FROM z.digest AS is_behind, i.endpoint, i.expires_at,
                    i.requested_by, i.created_at, i.status_changed_at, i.cluster_id, i.outputs_sealed,
                    i.installing_digest IS NOT DISTINCT FROM z.digest AS is_installing, s.operator_id, s.definition, z.target,
                    encode(z.digest, 'hex') AS digest, s.rollout_state, i.proven_definition, i.has_own_namespace,
                    i.secrets_sealed, i.health_reason, i.health_checked_at, coalesce(i.name, i.release_name) AS name,
                    i.default_inputs, i.held_reason, i.is_protected, i.live, i.removal_mode, i.has_wanted_pods,
                    i.lost_claims, i.module_outputs, s.replaceable, i.is_proven_down, i.operator_hold, i.kept_version,
                    i.health_before IS NOT DISTINCT FROM 'down' AS was_down_before, i.outdated_pods, i.changed_elsewhere, i.degraded,
                    i.refused_digest IS NOT DISTINCT FROM z.digest AS has_refused,
                    i.installed_digest IS NOT NULL AS is_settled, i.installed_digest IS NULL
                        AND i.attempted_definition -> 'digest' IS DISTINCT FROM i.proven_definition -> 'digest' AS has_partial_upgrade,
                    CASE WHEN i.health = 'healthy' AND i.health_checked_at < (SELECT plumbline_now())
                         - CASE WHEN i.cluster_id IS NULL THEN interval '49 hours' ELSE interval '30 minutes' END
                         THEN 'unknown' ELSE i.health END AS health
             FROM instances i
             JOIN services s ON s.name = i.service
             JOIN service_sizes z ON z.service = i.service AND z.name = i.size ",
            $($rest),+
        )
    };
}

fn instance(row: &Row) -> Result<StoredInstance, DbError> {
    let status: String = row.get("status");
    let unreadable = |error: serde_json::Error| DbError::Row(format!("invalid service definition: {error}"));
    let status = InstanceStatus::parse(&status)
        .ok_or_else(|| DbError::Row(format!("unknown instance status {status:?}")))?;
    let is_ready = status == InstanceStatus::Ready;
    let health = InstanceHealth::parse(row.get("health")).filter(|_| is_ready);
    let service: Service = serde_json::from_value(row.get("definition")).map_err(unreadable)?;
    let proven: Option<Value> = row.get("proven_definition");
    let inputs = input_layers(row);
    let (needs_upgrade, kept) =
        (is_ready && row.get("is_behind"), row.get::<_, Option<Value>>("kept_version"));
    let differences = if is_ready { comparisons_store::differences(row) } else { Differences::default() };
    Ok(from_row!(StoredInstance {
        instance: from_row!(Instance {
            id,
            business_unit_id,
            service_type: row.get("service"),
            size,
            inputs: inputs.merged(),
            status: status,
            health: health.unwrap_or(InstanceHealth::Unknown),
            health_reason: health.and_then(|_| row.get("health_reason")),
            health_checked_at: health.and_then(|_| row.get("health_checked_at")),
            error,
            release_name,
            namespace,
            chart_version: row.get("installed_version"),
            is_behind: needs_upgrade || differences.outdated.is_some(),
            endpoint,
            expires_at,
            requested_by,
            created_at,
            status_changed_at,
            ..row
        }),
        name,
        cluster_id,
        operator_id,
        is_installing,
        has_own_namespace,
        outputs_sealed,
        module_outputs: module_outputs(row, status, &service).map_err(unreadable)?,
        is_proven_down,
        needs_upgrade: needs_upgrade,
        kept: kept.map(serde_json::from_value).transpose().map_err(unreadable)?,
        was_down_before,
        differences: differences,
        replaceable,
        secrets_sealed,
        rollout: RolloutState::parse(row.get("rollout_state"))
            .ok_or_else(|| DbError::Row("unknown rollout state".into()))?,
        current: Definition {
            digest: row.get("digest"),
            target: serde_json::from_value(row.get("target")).map_err(unreadable)?,
            outputs: service.outputs.clone(),
            defaults: inputs.defaults.clone(),
        },
        proven: proven.map(serde_json::from_value).transpose().map_err(unreadable)?,
        service: service,
        inputs: inputs,
        held_reason,
        operator_hold,
        is_settled,
        has_partial_upgrade,
        has_refused,
        is_protected,
        live: serde_json::from_value(row.get("live")).map_err(unreadable)?,
        has_wanted_pods,
        lost_claims,
        removal_mode: row.get::<_, Option<&str>>("removal_mode").and_then(ForceMode::parse),
        ..row
    }))
}

fn module_outputs(row: &Row, status: InstanceStatus, service: &Service) -> serde_json::Result<ModuleOutputs> {
    match row.get::<_, Option<Value>>("module_outputs") {
        _ if !matches!(status, InstanceStatus::Ready | InstanceStatus::Deleting) => {
            Ok(ModuleOutputs::default())
        }
        Some(stored) => serde_json::from_value(stored),
        // Without a record, they are those that the service declares.
        None => Ok(ModuleOutputs {
            names: service.terraform.iter().flat_map(|module| module.outputs.clone()).collect(),
            version_id: None,
        }),
    }
}

const FIND: &str = select!("WHERE i.id = $1 AND ($2::uuid IS NULL OR i.business_unit_id = $2)");

pub(super) async fn find(
    query: &impl Query,
    scope: Scope,
    id: InstanceId,
) -> Result<Option<StoredInstance>, DbError> {
    query.query_opt(FIND, &[&id, &scope.unit()]).await?.as_ref().map(instance).transpose()
}

// Not with the joins: after waiting for a resize, Postgres would hold the new row against the old size's, and find nothing.
const LOCK: &str =
    "SELECT 1 FROM instances WHERE id = $1 AND ($2::uuid IS NULL OR business_unit_id = $2) FOR UPDATE";

pub(super) async fn lock(
    tx: &Tx<'_>,
    scope: Scope,
    id: InstanceId,
) -> Result<Option<StoredInstance>, DbError> {
    tx.execute(LOCK, &[&id, &scope.unit()]).await?;
    find(tx, scope, id).await
}

const LIST: &str = select!(
    "WHERE ($1::uuid IS NULL OR i.business_unit_id = $1) AND ($2::text IS NULL OR i.service = $2)
       AND CASE WHEN $3::text IS NULL THEN i.status <> 'deleted' ELSE i.status = $3 AND i.service <> '(samples)' END
       AND ($4::uuid IS NULL OR i.id < $4) AND ($6::text IS NULL OR $6 IN (i.name, i.release_name))
       AND (NOT $7 OR EXISTS (",
    include_str!("sql/attention.sql"),
    ")) ORDER BY i.id DESC LIMIT $5"
);

/// Those that are gone are left out unless they are asked for.
pub(super) async fn list(
    query: &impl Query,
    scope: Scope,
    InstanceFilter { service, status, name, needs_attention }: InstanceFilter<'_>,
    page: PageRequest,
) -> Result<Vec<StoredInstance>, DbError> {
    let status = status.map(InstanceStatus::as_str);
    query
        .query(
            LIST,
            &[&scope.unit(), &service, &status, &page.cursor, &(page.limit + 1), &name, &needs_attention],
        )
        .await?
        .iter()
        .map(instance)
        .collect()
}

const COUNT_LIVE: &str = "
    SELECT count(*) FROM instances WHERE business_unit_id = $1 AND service = $2 AND status <> 'deleted'";

/// How many of a service a unit has.
pub(super) async fn count_live(
    query: &impl Query,
    unit: BusinessUnitId,
    service: &str,
) -> Result<i64, DbError> {
    Ok(query.query_one(COUNT_LIVE, &[&unit, &service]).await?.get(0))
}

/// A new row.
pub(super) struct InsertInstance<'a> {
    pub(super) id: InstanceId,
    pub(super) unit: BusinessUnitId,
    pub(super) service: &'a str,
    pub(super) size: &'a str,
    pub(super) inputs: &'a InputLayers,
    pub(super) cluster_id: Option<ClusterId>,
    pub(super) namespace: Option<String>,
    pub(super) has_own_namespace: bool,
    pub(super) release_name: &'a str,
    pub(super) requested_by: Option<UserId>,
}

const INSERT: &str = "
    INSERT INTO instances (id, business_unit_id, service, size, inputs, cluster_id, namespace, release_name, has_own_namespace,
                           requested_by, default_inputs)
    VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)";

pub(super) async fn insert(tx: &Tx<'_>, new: &InsertInstance<'_>) -> Result<(), DbError> {
    tx.execute(
        INSERT,
        &[
            &new.id,
            &new.unit,
            &new.service,
            &new.size,
            &json!(new.inputs.given),
            &new.cluster_id,
            &new.namespace,
            &new.release_name,
            &new.has_own_namespace,
            &new.requested_by,
            &json!(new.inputs.defaults),
        ],
    )
    .await?;
    Ok(())
}

const ADVANCE: &str = "
    UPDATE instances SET status = $2, status_changed_at = plumbline_now(), error = $4, was_ready = status = 'ready'
    WHERE id = $1 AND status = ANY ($3)";

/// Moves an instance on. `false` if it is not where it could do that from. What was wrong with it before is forgotten.
pub(super) async fn advance(
    tx: &Tx<'_>,
    id: InstanceId,
    to: InstanceStatus,
    error: Option<&str>,
) -> Result<bool, DbError> {
    Ok(tx.execute(ADVANCE, &[&id, &to.as_str(), &to.sources(), &error]).await? == 1)
}

const SET_ERROR: &str = "UPDATE instances SET error = $2 WHERE id = $1";

pub(super) async fn set_error(tx: &Tx<'_>, id: InstanceId, error: Option<&str>) -> Result<(), DbError> {
    tx.execute(SET_ERROR, &[&id, &error]).await?;
    Ok(())
}

// The warning is due 24 hours before the expiry, or with a quarter of the TTL left if that is later.
const SET_TTL: &str = "
    UPDATE instances
    SET expires_at = plumbline_now() + make_interval(secs => $2),
        expiry_warning_at = plumbline_now() + make_interval(secs => $2 - least($2 / 4, 24 * 60 * 60))
    WHERE id = $1";

pub(super) async fn set_ttl(tx: &Tx<'_>, id: InstanceId, seconds: Option<f64>) -> Result<(), DbError> {
    tx.execute(SET_TTL, &[&id, &seconds]).await?;
    Ok(())
}

const SET_SECRETS: &str = "UPDATE instances SET secrets_sealed = $2 WHERE id = $1";

pub(super) async fn set_secrets(tx: &Tx<'_>, id: InstanceId, sealed: &str) -> Result<(), DbError> {
    tx.execute(SET_SECRETS, &[&id, &sealed]).await?;
    Ok(())
}

const FAILED_UPGRADE: &str =
    "UPDATE instances SET installed_digest = NULL, installing_digest = NULL, error = $2 WHERE id = $1";

/// An upgrade was given up, or is not healthy: the instance is behind whatever the catalog says next.
pub(super) async fn upgrade_failed(tx: &Tx<'_>, id: InstanceId, error: &str) -> Result<(), DbError> {
    tx.execute(FAILED_UPGRADE, &[&id, &error]).await?;
    Ok(())
}

const ADD_EVENT: &str = "
    INSERT INTO instance_events (id, business_unit_id, instance_id, kind, message, task_id)
    VALUES ($1, $2, $3, $4, $5, $6)";

pub(super) async fn add_event(
    tx: &Tx<'_>,
    ids: IdSource,
    (unit, id): (BusinessUnitId, InstanceId),
    (kind, message): (&str, &str),
    task: Option<TaskId>,
) -> Result<(), DbError> {
    let event: Uuid = ids.mint();
    tx.execute(ADD_EVENT, &[&event, &unit, &id, &kind, &message, &task]).await?;
    Ok(())
}

const EVENTS: &str = "
    SELECT kind, message, task_id, created_at FROM instance_events WHERE instance_id = $1 ORDER BY id DESC LIMIT $2";

pub(super) async fn events(
    query: &impl Query,
    id: InstanceId,
    limit: i64,
) -> Result<Vec<InstanceEvent>, DbError> {
    let event =
        |row: &Row| from_row!(InstanceEvent { kind, message, task_id, at: row.get("created_at"), ..row });
    Ok(query.query(EVENTS, &[&id, &limit]).await?.iter().map(event).collect())
}

const BUSY: &str = "
    SELECT EXISTS (
        SELECT 1 FROM tasks WHERE subject_id = $1 AND id <> $2 AND status = 'running' AND lease_phase <> 'launching'
          AND NOT payload ? 'deliver'
    )";

/// Whether another task works on the instance. One that only was launched does not: it must pass here itself.
pub(super) async fn is_busy(tx: &Tx<'_>, id: InstanceId, task: TaskId) -> Result<bool, DbError> {
    Ok(tx.query_one(BUSY, &[&id, &task]).await?.get(0))
}

const HAS_TASK: &str = "SELECT EXISTS (SELECT 1 FROM tasks WHERE subject_id = $1)";

/// Whether anything is queued or under way for the instance.
pub(super) async fn has_task(tx: &Tx<'_>, id: InstanceId) -> Result<bool, DbError> {
    Ok(tx.query_one(HAS_TASK, &[&id]).await?.get(0))
}

const SERVICE_OF: &str = "SELECT service FROM instances WHERE id = $1";

pub(super) async fn service_of(query: &impl Query, id: InstanceId) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(SERVICE_OF, &[&id]).await?.map(|row| row.get(0)))
}

const NAME_OF: &str = "SELECT coalesce(name, release_name) FROM instances WHERE id = $1";

pub(super) async fn name_of(query: &impl Query, id: InstanceId) -> Result<String, DbError> {
    Ok(query.query_one(NAME_OF, &[&id]).await?.get(0))
}
