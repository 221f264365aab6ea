//! What a Helm run must satisfy: its release has no other owner, and its executor supports Helm values from variables.
//! Also the keys of its plan file.

use hmac::{Hmac, Mac};
use serde_json::{Value, json};
use sha2::Sha256;

use super::helm_applies;
use crate::Deps;
use crate::delivery::runs::service::records::leases::require_lease;
use crate::delivery::runs::service::records::variables;
use crate::delivery::runs::{Run, RunError};
use crate::formats::digest::Sha256Digest;
use crate::formats::protocol::{PlanKeys, ReleaseCheck, ReleaseVerdict, RunCommand};
use crate::formats::releases::ReleaseName;
use crate::formats::variables::helm;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{Query as _, Tx};
use crate::platform::secrets::{Domain, SealError};
use crate::targets::workspaces::releases;

const REPORT: &str = "UPDATE runs SET helm_release = $2, helm_executor_id = $3 WHERE id = $1";

/// Records the release of an attempt, and returns whether it has another owner.
#[plumbline_macros::boxed]
pub async fn check(
    deps: &Deps,
    caller: &ExecutorCaller,
    check: ReleaseCheck,
) -> Result<ReleaseVerdict, RunError> {
    require_lease(caller)?;
    let release = ReleaseName { namespace: check.namespace, name: check.name };
    if !helm_applies::is_valid(&release) {
        return Err(invalid("name", "must be a valid release name in a valid namespace"));
    }
    let conn = deps.db.conn().await?;
    conn.execute(REPORT, &[&caller.run_id, &json!(release), &caller.executor_id]).await?;
    let refusal = releases::conflict(&conn, caller.business_unit_id, caller.workspace_id, &release).await?;
    Ok(ReleaseVerdict { refusal })
}

/// The keys of the attempt's run. They are derived from the root keys, so neither the database nor the object store has them.
#[doc(hidden)]
pub fn plan_keys(deps: &Deps, caller: &ExecutorCaller) -> Result<PlanKeys, RunError> {
    require_lease(caller)?;
    let roots = deps.keys.every_key(Domain::Executors).map_err(SealError::Key)?;
    let mut keys = roots.map(|root| {
        let mac = <Hmac<Sha256> as Mac>::new_from_slice(root).expect("HMAC takes a key of any length");
        Sha256Digest(mac.chain_update(format!("plan/{}", caller.run_id)).finalize().into_bytes().into())
    });
    let current = keys.next().expect("the current root key comes first");
    Ok(PlanKeys { current, others: keys.collect() })
}

const IS_REPORTED_BY: &str = "SELECT helm_executor_id IS NOT DISTINCT FROM $2 FROM runs WHERE id = $1";

/// Refuses the plan or apply of an executor that would ignore the run's Helm values.
pub(crate) async fn require_values(tx: &Tx<'_>, caller: &ExecutorCaller, run: &Run) -> Result<(), RunError> {
    let pins = variables::pinned_variables(tx, run.id).await?.map(|pinned| pinned.pins).unwrap_or_default();
    if run.command == RunCommand::Destroy || !pins.iter().any(|pin| helm::is_value(&pin.key)) {
        return Ok(());
    }
    if tx.query_one(IS_REPORTED_BY, &[&run.id, &caller.executor_id]).await?.get(0) {
        return Ok(());
    }
    Err(invalid("variables", "this executor cannot set Helm values from variables; upgrade it"))
}

const REPORTED: &str = "SELECT helm_release FROM runs WHERE id = $1";

/// Makes the workspace the owner of the run's release as its apply begins, so that only one of two first applies starts.
/// The caller has locked the workspace and the run.
pub(super) async fn claim(tx: &Tx<'_>, run: &Run) -> Result<(), RunError> {
    let reported: Option<Value> = tx.query_one(REPORTED, &[&run.id]).await?.get(0);
    let Some(release) = reported.and_then(|release| serde_json::from_value(release).ok()) else {
        return Ok(());
    };
    let refusal = releases::claim(tx, run.business_unit_id, run.workspace_id, &release).await?;
    refusal.map_or(Ok(()), |reason| Err(invalid("release", &reason)))
}

fn invalid(field: &str, reason: &str) -> RunError {
    RunError::Invalid { field: field.into(), reason: reason.into() }
}
