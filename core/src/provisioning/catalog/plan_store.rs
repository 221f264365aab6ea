//! SQL of the plan of a catalog.

use std::collections::BTreeMap;

use super::plan::{Member, Plan};
use super::{InputLayers, Inputs, Service};
use crate::formats::ids::InstanceId;
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

const DEFINITIONS: &str = "SELECT name, definition FROM services";

/// Every service that was ever offered.
pub(super) async fn definitions(query: &impl Query) -> Result<BTreeMap<String, Service>, DbError> {
    let rows = query.query(DEFINITIONS, &[]).await?;
    let services = rows.iter().map(|row| Ok((row.get(0), serde_json::from_value(row.get(1))?)));
    services.collect::<serde_json::Result<_>>().map_err(|error| DbError::Row(error.to_string()))
}

const MEMBERS: &str = "
    SELECT i.id, i.business_unit_id, u.slug || '/' || coalesce(i.name, i.release_name) AS name, i.service, i.size, i.inputs,
           i.default_inputs, i.held_reason, i.status = 'ready' AS is_ready, i.installed_digest, i.release_name, i.namespace,
           i.endpoint, i.proven_definition -> 'outputs' AS outputs, i.operator_hold IS NOT NULL AS has_operator_hold, i.refused_digest,
           i.changed_elsewhere IS NOT NULL AS is_changed_elsewhere
    FROM instances i JOIN business_units u ON u.id = i.business_unit_id
    WHERE i.status <> 'deleted' ORDER BY i.id";

pub(super) async fn members(query: &impl Query) -> Result<Vec<Member>, DbError> {
    let member = |row: &Row| {
        from_row!(Member {
            id,
            unit: row.get("business_unit_id"),
            name,
            service,
            size,
            inputs: input_layers(row),
            held_reason,
            has_operator_hold,
            is_changed_elsewhere,
            refused_digest,
            is_ready,
            digest: row.get("installed_digest"),
            release: row.get("release_name"),
            namespace,
            endpoint,
            outputs,
            ..row
        })
    };
    Ok(query.query(MEMBERS, &[]).await?.iter().map(member).collect())
}

/// From a row of `instances`.
pub(crate) fn input_layers(row: &Row) -> InputLayers {
    let map = |column: &str| Inputs::from_stored(row.get(column)).as_map().clone();
    InputLayers { given: map("inputs"), defaults: map("default_inputs") }
}

const HOLD: &str = "
    UPDATE instances i SET held_reason = held.reason
    FROM unnest($1::uuid[], $2::text[]) AS held (id, reason) WHERE i.id = held.id";
const OUTDATE: &str = "UPDATE instances SET installed_digest = NULL, error = NULL WHERE id = ANY ($1)";
// A later return to the proven definition must not bring back its previous outputs.
const REFRESH: &str = "
    UPDATE instances i SET refresh_at = plumbline_now(),
        proven_definition = CASE WHEN i.proven_definition ->> 'digest' = encode(z.digest, 'hex')
            THEN i.proven_definition || jsonb_build_object('target', z.target, 'outputs', coalesce(s.definition -> 'outputs', '{}'))
            ELSE i.proven_definition END
    FROM services s JOIN service_sizes z ON z.service = s.name
    WHERE i.id = ANY ($1) AND s.name = i.service AND z.name = i.size";

// If the catalog returns to their definition later, that is another rollout.
const END_WATCH: &str = "
    UPDATE instances i SET upgraded_at = NULL FROM service_sizes z
    WHERE i.upgraded_at IS NOT NULL AND (z.service, z.name) = (i.service, i.size)
      AND i.proven_definition ->> 'digest' <> encode(z.digest, 'hex')";

// An upgrade that awaits approval for an earlier version is then withdrawn.
const WAKE: &str = "
    UPDATE tasks SET run_after = least(run_after, plumbline_now()) WHERE id = ANY (ARRAY(
        SELECT id FROM tasks WHERE kind = 'instance_upgrade' AND class = 'short' AND status = 'queued' FOR UPDATE SKIP LOCKED))";

/// Call it after the services are written: they come first in the lock order.
pub(super) async fn carry_out(tx: &Tx<'_>, plan: &Plan) -> Result<(), DbError> {
    let (ids, reasons): (Vec<InstanceId>, Vec<Option<String>>) = plan.holds.iter().cloned().unzip();
    tx.execute(HOLD, &[&ids, &reasons]).await?;
    tx.execute(OUTDATE, &[&plan.with_new_defaults]).await?;
    tx.execute(REFRESH, &[&plan.refreshes]).await?;
    tx.execute(END_WATCH, &[]).await?;
    tx.execute(WAKE, &[]).await?;
    Ok(())
}

const RETRY: &str =
    "UPDATE instances SET refused_digest = NULL WHERE service = $1 AND refused_digest IS NOT NULL";

/// Lets the rollout try its refused upgrades again. Returns whether it had any.
pub(super) async fn retry_refused(tx: &Tx<'_>, service: &str) -> Result<bool, DbError> {
    Ok(tx.execute(RETRY, &[&service]).await? > 0)
}

const ACCEPT_CASUALTIES: &str = "UPDATE instances SET health_before = 'down' WHERE service = $1 AND upgraded_at IS NOT NULL AND health = 'down'";

/// The instances that are down at the end of a halt do not cause another.
pub(super) async fn accept_casualties(tx: &Tx<'_>, service: &str) -> Result<(), DbError> {
    tx.execute(ACCEPT_CASUALTIES, &[&service]).await.map(drop)
}
