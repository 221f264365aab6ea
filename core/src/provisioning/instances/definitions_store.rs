//! Which definition an instance has installed, is installing, and can return to.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::Instance;
use crate::formats::ids::InstanceId;
use crate::platform::db::{DbError, Query as _, Tx};
use crate::provisioning::catalog::{OutputSource, Target};

/// What the catalog specified for one size at some time. Placeholders are not replaced, so it contains no secret.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Definition {
    /// The digest of `target`, in hex.
    pub(super) digest: String,
    pub(super) target: Target,
    pub(super) outputs: BTreeMap<String, OutputSource>,
    /// The defaults of the instance's inputs.
    #[serde(default)]
    pub(super) defaults: Map<String, Value>,
}

// The attempt's definition is pinned, because the catalog can change while it runs. Until it succeeds the installed digest is
// unknown, since a killed helm or terraform does not roll back: the instance is behind every definition, even its previous one.
const BEGIN_INSTALL: &str = "
    UPDATE instances
    SET previous_digest = installed_digest, installed_digest = NULL, installing_digest = decode($2, 'hex'),
        installing_version = $3, attempted_definition = $4
    WHERE id = $1";

pub(super) async fn begin_install(
    tx: &Tx<'_>,
    id: InstanceId,
    definition: &Definition,
) -> Result<(), DbError> {
    tx.execute(BEGIN_INSTALL, &[&id, &definition.digest, &definition.target.version(), &json!(definition)])
        .await?;
    Ok(())
}

// An instance that an earlier upgrade left down still tests the next version.
const BEGIN_ROLLOUT: &str = "
    UPDATE instances SET upgraded_at = NULL, health_before = CASE
        WHEN $2 = 'down' AND installed_digest IS NULL AND health_before IS DISTINCT FROM 'down' THEN 'unknown' ELSE $2 END
    WHERE id = $1";

/// Records the health before the rollout's first attempt. Call it before [`begin_install`].
pub(super) async fn begin_rollout(tx: &Tx<'_>, instance: &Instance) -> Result<(), DbError> {
    tx.execute(BEGIN_ROLLOUT, &[&instance.id, &instance.health.as_str()]).await.map(drop)
}

const END_ROLLOUT: &str = "UPDATE instances SET upgraded_at = plumbline_now() WHERE id = $1";

/// Starts the service's wait. From now on, an outage can make the instance a casualty.
pub(super) async fn end_rollout(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(END_ROLLOUT, &[&id]).await.map(drop)
}

const UNDO_BEGIN: &str = "UPDATE instances SET installed_digest = previous_digest WHERE id = $1";
const WITHDRAW: &str =
    "UPDATE instances SET installed_digest = previous_digest, installing_digest = NULL WHERE id = $1";

/// No attempt of the task has changed anything, and none follows.
pub(super) async fn withdraw(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(WITHDRAW, &[&id]).await.map(drop)
}

/// The latest attempt changed nothing. If an earlier attempt of the task began, the installed digest stays unknown.
pub(super) async fn undo_begin(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(UNDO_BEGIN, &[&id]).await?;
    Ok(())
}

const PROVE: &str =
    "UPDATE instances SET proven_definition = attempted_definition, is_proven_down = $2 WHERE id = $1";

/// The definition that was installed last stays.
pub(super) async fn prove(tx: &Tx<'_>, id: InstanceId, is_down: bool) -> Result<(), DbError> {
    tx.execute(PROVE, &[&id, &is_down]).await?;
    Ok(())
}

const SET_PROVEN_DOWN: &str = "UPDATE instances SET is_proven_down = $2 WHERE id = $1";

pub(super) async fn set_proven_down(tx: &Tx<'_>, id: InstanceId, is_down: bool) -> Result<(), DbError> {
    tx.execute(SET_PROVEN_DOWN, &[&id, &is_down]).await.map(drop)
}

const INSTALLED: &str = "
    UPDATE instances
    SET installed_digest = installing_digest, installed_version = installing_version, installing_digest = NULL, error = NULL,
        refused_digest = nullif(refused_digest, installing_digest), has_wanted_pods = $2, default_inputs = coalesce(attempted_definition -> 'defaults', '{}')
    WHERE id = $1";

/// The latest attempt has installed its definition. With `wants_pods`, the instance is down once no workload wants any.
pub(super) async fn installed(tx: &Tx<'_>, id: InstanceId, wants_pods: bool) -> Result<(), DbError> {
    tx.execute(INSTALLED, &[&id, &wants_pods]).await.map(drop)
}

const SET_HELD: &str = "UPDATE instances SET held_reason = $2 WHERE id = $1";

pub(super) async fn set_held(tx: &Tx<'_>, id: InstanceId, reason: Option<&str>) -> Result<(), DbError> {
    tx.execute(SET_HELD, &[&id, &reason]).await.map(drop)
}

const SET_OPERATOR_HOLD: &str =
    "UPDATE instances SET operator_hold = $2, refused_digest = NULL WHERE id = $1";

pub(super) async fn set_operator_hold(
    tx: &Tx<'_>,
    id: InstanceId,
    reason: Option<&str>,
) -> Result<(), DbError> {
    tx.execute(SET_OPERATOR_HOLD, &[&id, &reason]).await.map(drop)
}

const REFUSE: &str = "
    WITH own AS (UPDATE instances SET refused_digest = decode(attempted_definition ->> 'digest', 'hex'), refusal = $3 WHERE id = $1)
    SELECT count(*) + 1, bool_or(i.business_unit_id <> $4) IS TRUE
    FROM instances i JOIN service_sizes z ON (z.service, z.name, z.digest) = (i.service, i.size, i.refused_digest)
    WHERE i.service = $2 AND i.id <> $1 AND i.status = 'ready'";

/// Keeps the rollout from repeating the latest attempt. Returns how many instances of the service have refused it, and
/// whether they belong to several business units.
pub(super) async fn refuse(tx: &Tx<'_>, instance: &Instance, why: &str) -> Result<(i64, bool), DbError> {
    let row = tx
        .query_one(REFUSE, &[&instance.id, &instance.service_type, &why, &instance.business_unit_id])
        .await?;
    Ok((row.get(0), row.get(1)))
}
