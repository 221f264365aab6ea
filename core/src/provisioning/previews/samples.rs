//! Scans a catalog file before anybody orders from it, by previewing the order of each size.
//!
//! A task needs an instance. A sample is one that counts as deleted, of a service that cannot be named or ordered, so no
//! list, quota or rollout has it. Nothing is ever installed for it.

use serde_json::json;

use super::{Preview, store};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, ClusterId, InstanceId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, TaskKind};
use crate::provisioning::catalog::{self, CatalogError, InputLayers, NewCatalog, Resolver, Service, Upgrade};
use crate::provisioning::instances::wishes::{Cause, Subject, Wish};
use crate::provisioning::instances::{namespace, release_name};

/// The service of all samples.
pub(crate) const SERVICE: &str = "(samples)";

/// Queues the scan of the named services, or of all. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewCatalog,
    only: Option<&[String]>,
) -> Result<Preview, CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    let (file, extras) = catalog::parse_all(&new.catalog)?;
    let (unit, clusters) = catalog::service::check_places(tx, deps, &file).await?;
    let mut preview = Preview { id: deps.ids.mint(), pending: 0, groups: Vec::new() };
    super::service::begin(tx, preview.id, Some(super::service::accepted(&extras))).await?;
    let (wish, mut queued) = (Wish { cause: Cause::Preview(preview.id), ..Wish::of(ctx) }, Vec::new());
    for (name, service) in
        file.services.iter().filter(|(name, _)| only.is_none_or(|only| only.contains(name)))
    {
        let cluster = service.helm.as_ref().map(|chart| clusters[chart.cluster.as_str()]);
        let example = service.inputs.as_ref().and_then(|schema| schema["examples"][0].as_object());
        let given = InputLayers { given: example.cloned().unwrap_or_default(), ..InputLayers::default() };
        for (size, (target, _)) in catalog::targets(service) {
            let id = ensure(tx, deps, (unit, cluster), (name, size), service).await?;
            let inputs = Resolver::of(service).resolve(size, &given).map(|inputs| inputs.merged());
            let order =
                Upgrade { id, unit, service: name.clone(), inputs: inputs.clone().unwrap_or_default() };
            store::insert_result(tx, preview.id, &order, &target).await?;
            match inputs {
                Ok(_) => queued.push(
                    wish.task(Subject { unit, id, is_module: cluster.is_none() }, TaskKind::InstancePreview),
                ),
                Err(why) => {
                    let why = format!("the scan needs valid inputs in inputs.examples: {}", why.reason);
                    store::conclude(tx, preview.id, id, Err(&why)).await?;
                }
            }
        }
    }
    tasks::service::enqueue_all(tx, deps.ids, &queued).await?;
    preview.pending = queued.len().try_into().unwrap_or(i64::MAX);
    let details = json!({ "preview_id": preview.id, "samples": preview.pending });
    catalog::service::record(tx, &ctx.actor, Action::CatalogPreview, "catalog", details).await?;
    Ok(preview)
}

/// A sample is reused for as long as new instances go to the same place, which its workspace would keep.
async fn ensure(
    tx: &Tx<'_>,
    deps: &Deps,
    (unit, cluster): (BusinessUnitId, Option<ClusterId>),
    (name, size): (&str, &str),
    service: &Service,
) -> Result<InstanceId, DbError> {
    let pattern = service.helm.as_ref().map(|chart| chart.namespace.as_str());
    let location = service.terraform.as_ref().map(|it| {
        json!([it.environment, it.aws_account_id, it.region, it.azure_subscription_id, it.gcp_project_id])
    });
    let key = Sha256Digest::of(json!([unit, cluster, name, size, pattern, location]).to_string().as_bytes());
    let id = deps.ids.mint();
    let release = release_name("sample", name, id);
    let namespace = pattern.map(|pattern| namespace(pattern, "sample", &release));
    let sample = store::Sample { id, unit, cluster, key: &key.to_string(), release: &release, namespace };
    store::ensure_sample(tx, &sample).await
}
