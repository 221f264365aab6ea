//! The Helm release that a workspace owns: from the start of an apply until a destroy, a change of the workspace's cluster
//! or its deletion. A release has one owner.

use uuid::Uuid;

use super::releases_store::{self, Owner};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::releases::ReleaseName;
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::cloud_accounts::clusters::service::authorities;

pub(crate) use super::releases_store::{find, set};

/// Why a workspace may not manage a release, if another workspace or a catalog instance does. Owners in other business
/// units are not named.
pub(crate) async fn conflict(
    query: &impl Query,
    deps: &Deps,
    unit: BusinessUnitId,
    id: WorkspaceId,
    release: &ReleaseName,
) -> Result<Option<String>, DbError> {
    let owners = releases_store::owners(query, id, release).await?;
    let Some(found) = owners.iter().find(|owner| !is_in_other_cluster(deps, owner)) else { return Ok(None) };
    let owner_id = found.id;
    let owner = match &found.workspace_name {
        _ if owner_id == Uuid::from(id) => return Ok(None),
        _ if found.business_unit_id != unit => {
            "another business unit; choose another release_name or namespace".to_owned()
        }
        Some(name) => format!(
            "the workspace {name}; choose another release_name or namespace, or delete that workspace to take it over"
        ),
        None => format!("the catalog instance {owner_id}; choose another release_name or namespace"),
    };
    Ok(Some(format!("the release {release} is managed by {owner}")))
}

/// An address can name another cluster in another pool's network. Two pools can also reach one cluster, so the certificate
/// authorities must be known to differ.
fn is_in_other_cluster(deps: &Deps, owner: &Owner) -> bool {
    if !owner.is_in_other_pool {
        return false;
    }
    let own = authorities(deps, owner.own_cluster_id, &owner.own_kubeconfig);
    let other = authorities(deps, owner.cluster_id, &owner.kubeconfig_sealed);
    own.zip(other).is_some_and(|(own, other)| !own.iter().any(|one| other.contains(one)))
}

/// Makes the workspace the release's owner, or returns the [`conflict`]. The caller holds the workspace's lock.
pub(crate) async fn claim(
    tx: &Tx<'_>,
    deps: &Deps,
    unit: BusinessUnitId,
    id: WorkspaceId,
    release: &ReleaseName,
) -> Result<Option<String>, DbError> {
    releases_store::lock(tx, release).await?;
    let refusal = conflict(tx, deps, unit, id, release).await?;
    if refusal.is_none() {
        set(tx, id, Some(release)).await?;
    }
    Ok(refusal)
}
