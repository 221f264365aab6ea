//! The check that a Helm run's release has no other owner, and the keys of its plan file.

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;

use super::helm_applies;
use crate::Deps;
use crate::delivery::runs::service::records::leases::require_lease;
use crate::delivery::runs::{Run, RunError, store};
use crate::formats::digest::Sha256Digest;
use crate::formats::protocol::{PlanKeys, ReleaseCheck, ReleaseVerdict};
use crate::formats::releases::ReleaseName;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Tx;
use crate::platform::secrets::{Domain, SealError};
use crate::targets::workspaces::releases;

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
    store::helm::set_release(&conn, caller.run_id, &release).await?;
    let refusal =
        releases::conflict(&conn, deps, caller.business_unit_id, caller.workspace_id, &release).await?;
    Ok(ReleaseVerdict { refusal })
}

/// The keys of the attempt's run. They are derived from the root keys, so neither the database nor the object store has them.
pub fn plan_keys(deps: &Deps, caller: &ExecutorCaller) -> Result<PlanKeys, RunError> {
    require_lease(caller)?;
    let roots = deps.keys.every_key(Domain::Executors).map_err(SealError::Key)?;
    let mut keys = roots.map(|root| {
        let mac = Hmac::<Sha256>::new_from_slice(root).expect("HMAC takes a key of any length");
        Sha256Digest(mac.chain_update(format!("plan/{}", caller.run_id)).finalize().into_bytes().into())
    });
    let current = keys.next().expect("the current root key comes first");
    Ok(PlanKeys { current, others: keys.collect() })
}

/// Makes the workspace the owner of the run's release as its apply begins, so that only one of two first applies starts.
/// The caller has locked the workspace and the run.
pub(super) async fn claim(tx: &Tx<'_>, deps: &Deps, run: &Run) -> Result<(), RunError> {
    let Some(release) = store::helm::find_release(tx, run.id).await? else { return Ok(()) };
    let refusal = releases::claim(tx, deps, run.business_unit_id, run.workspace_id, &release).await?;
    refusal.map_or(Ok(()), |reason| Err(invalid("release", &reason)))
}

fn invalid(field: &str, reason: &str) -> RunError {
    RunError::Invalid { field: field.into(), reason: reason.into() }
}
