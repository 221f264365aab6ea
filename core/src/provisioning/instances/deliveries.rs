//! Delivers an instance's outputs as Secrets into the namespaces of its business unit.
//!
//! Each Secret has its own task, so that Terraform services and other clusters work like Helm services, and a failed
//! delivery fails no installation.

use std::collections::BTreeMap;

use uuid::Uuid;

pub(super) use super::deliveries_store::repeat;
use super::store::{self, StoredInstance};
use super::{InstanceError, deliveries_store, outputs};
use crate::Deps;
use crate::formats::catalog::{ChartTarget, VolumePolicy};
use crate::formats::ids::{BusinessUnitId, ClusterId, IdSource, InstanceId};
use crate::formats::protocol::{FollowUp, InstanceOrder, Operation};
use crate::formats::releases::{ReleaseName, check_namespace};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Tx};
use crate::provisioning::catalog::namespaces::{self, AssignedNamespace};
use crate::targets::workspaces::InvalidField;

const SECRETS_MAX: usize = 10;
/// The limit of Kubernetes.
const NAME_CHARS_MAX: usize = 253;
const TIMEOUT_SECONDS: u64 = 60;

/// Replaces the Secrets of a locked instance. Each target is `[CLUSTER/]NAMESPACE/SECRET`.
pub(super) async fn set(
    tx: &Tx<'_>,
    ids: IdSource,
    place: (BusinessUnitId, InstanceId),
    targets: &[String],
) -> Result<(), InstanceError> {
    let invalid = |why: String| InvalidField::new("deliver_to", why);
    if targets.len() > SECRETS_MAX {
        return Err(invalid(format!("must have at most {SECRETS_MAX} Secrets")).into());
    }
    let assigned = namespaces::of_unit(tx, place.0).await?;
    let mut wanted = Vec::new();
    for target in targets {
        let (namespace, name) = locate(target, &assigned).map_err(invalid)?;
        let id = deliveries_store::want(tx, ids.mint(), place, namespace, name).await?;
        wanted.push(id.ok_or_else(|| {
            invalid(format!(
                "{target} belongs to another instance; stop that delivery, and wait until it is removed"
            ))
        })?);
    }
    Ok(deliveries_store::withdraw_others(tx, place.1, wanted).await?)
}

pub(super) async fn withdraw_all(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    deliveries_store::withdraw_others(tx, id, Vec::new()).await
}

/// The order of a delivery, and its cluster. [`add_outputs`] fills the Secret.
pub(super) async fn order(
    tx: &Tx<'_>,
    found: &StoredInstance,
    id: Uuid,
) -> Result<(InstanceOrder, ClusterId), InstanceError> {
    let secret = deliveries_store::find(tx, id).await?.ok_or(InstanceError::NotFound("delivery"))?;
    let order = InstanceOrder {
        instance_id: found.instance.id,
        operation: Operation::Verify,
        release: ReleaseName { namespace: secret.namespace, name: found.instance.release_name.clone() },
        target: ChartTarget {
            chart: String::new(),
            repo: None,
            version: String::new(),
            timeout_seconds: TIMEOUT_SECONDS,
            values: serde_json::Map::new(),
        },
        helm_test: false,
        outputs: Vec::new(),
        seen_shapes: None,
        volumes: VolumePolicy::Retain,
        has_own_namespace: false,
        was_installed: true,
        claims: None,
        skips_hooks: false,
        follow_up: Some(FollowUp::Deliver {
            secret: secret.name,
            data: secret.is_wanted.then(BTreeMap::new),
        }),
    };
    Ok((order, secret.cluster_id))
}

/// Fills the Secret of a delivery. Call it outside a transaction: the outputs of a module are in the object store.
pub(crate) async fn add_outputs(deps: &Deps, order: &mut InstanceOrder) -> Result<(), InstanceError> {
    let Some(FollowUp::Deliver { data: Some(data), .. }) = &mut order.follow_up else { return Ok(()) };
    let found = store::find(&deps.db.conn().await?, Scope::All, order.instance_id).await?;
    let found = found.ok_or(InstanceError::NotFound("instance"))?;
    let endpoint = found.instance.endpoint.clone().map(|endpoint| ("endpoint".to_owned(), endpoint));
    *data = endpoint.into_iter().chain(outputs::open(deps, &found).await?).collect();
    Ok(())
}

/// The assignment and the Secret name of a target.
fn locate<'a>(target: &'a str, assigned: &[AssignedNamespace]) -> Result<(Uuid, &'a str), String> {
    let (place, name) = target.rsplit_once('/').ok_or("must have the form [CLUSTER/]NAMESPACE/SECRET")?;
    // Helm would read a Secret with its prefix as a revision.
    if name.len() > NAME_CHARS_MAX
        || name.starts_with("sh.helm.")
        || name.split('.').any(|label| check_namespace(label).is_err())
    {
        return Err(format!(
            "{name:?} is not a valid Secret name; use lowercase letters, digits, hyphens and dots"
        ));
    }
    let full = |it: &AssignedNamespace| format!("{}/{}", it.cluster, it.namespace);
    match Vec::from_iter(assigned.iter().filter(|it| it.namespace == place || full(it) == place))[..] {
        [only] => Ok((only.id, name)),
        [] => Err(format!(
            "namespace {place:?} is not assigned to this business unit; ask a superadmin to run `plumb catalog namespace assign`"
        )),
        [first, ..] => {
            Err(format!("several clusters have namespace {place}; name one, as in {}/{name}", full(first)))
        }
    }
}
