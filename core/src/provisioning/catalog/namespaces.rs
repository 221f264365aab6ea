//! The namespaces into which a business unit may have outputs delivered.
//!
//! Secrets are written with the catalog's credentials, so only a superadmin assigns a namespace, and to one unit.

use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::{CatalogError, namespaces_store as store, service};
use crate::Deps;
use crate::formats::ids::BusinessUnitId;
use crate::formats::releases::check_namespace;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::cloud_accounts::clusters;
use crate::targets::workspaces::InvalidField;

/// A Kubernetes namespace that is assigned to a business unit.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct AssignedNamespace {
    /// Assignment ID.
    pub id: Uuid,
    /// Cluster name.
    pub cluster: String,
    /// Namespace name.
    pub namespace: String,
    /// Slug of the business unit.
    pub business_unit: String,
    #[serde(skip)]
    pub(super) unit: BusinessUnitId,
}

/// Request to assign a namespace.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAssignedNamespace {
    /// Name of a cluster in the catalog's business unit.
    pub cluster: String,
    /// Name of a namespace. Plumbline does not create it.
    pub namespace: String,
    /// Slug of the business unit.
    pub business_unit: String,
}

/// The namespaces of the caller's business unit, or all of them for a superadmin.
pub async fn list(deps: &Deps, ctx: &Ctx) -> Result<Vec<AssignedNamespace>, CatalogError> {
    ctx.require(Permission::Read)?;
    Ok(store::list(&deps.db.conn().await?, ctx.scope.unit().filter(|_| !ctx.is_superadmin), None).await?)
}

pub(crate) async fn of_unit(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<AssignedNamespace>, DbError> {
    store::list(query, Some(unit), None).await
}

/// Assigns a namespace. Repeating it changes nothing.
#[plumbline_macros::boxed]
pub async fn assign(
    deps: &Deps,
    ctx: &Ctx,
    new: &NewAssignedNamespace,
) -> Result<AssignedNamespace, CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    check_namespace(&new.namespace).map_err(|why| InvalidField::new("namespace", why))?;
    deps.db
        .transaction(async |tx| {
            let (slug, operator) = service::operator(tx, deps).await?;
            let cluster = clusters::service::find_by_name(tx, operator, &new.cluster).await?;
            let cluster = cluster
                .ok_or_else(|| InvalidField::new("cluster", format!("is not registered in {slug}")))?;
            let unit = business_units::service::find_by_slug(tx, &new.business_unit).await?;
            let unit = unit.ok_or_else(|| InvalidField::new("business_unit", "does not exist"))?;
            let id = deps.ids.mint();
            let assigned = get(tx, store::ensure(tx, id, unit, cluster, &new.namespace).await?).await?;
            if assigned.unit != unit {
                let why = format!("is assigned to {}; unassign it first", assigned.business_unit);
                return Err(InvalidField::new("namespace", why).into());
            }
            if assigned.id == id {
                record(tx, ctx, Action::NamespaceAssign, &assigned).await?;
            }
            Ok(assigned)
        })
        .await
}

/// Ends an assignment, unless Secrets are delivered into the namespace.
#[plumbline_macros::boxed]
pub async fn unassign(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<(), CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    deps.db
        .transaction(async |tx| {
            let user = store::lock_and_find_user(tx, id).await?;
            let assigned = get(tx, id).await?;
            if let Some(name) = user {
                let why = format!(
                    "has a Secret of instance {name}; stop that delivery, and wait until it is removed"
                );
                return Err(InvalidField::new("namespace", why).into());
            }
            store::delete(tx, id).await?;
            Ok(record(tx, ctx, Action::NamespaceUnassign, &assigned).await?)
        })
        .await
}

async fn get(tx: &Tx<'_>, id: Uuid) -> Result<AssignedNamespace, CatalogError> {
    store::list(tx, None, Some(id)).await?.pop().ok_or(CatalogError::NotFound("namespace"))
}

async fn record(tx: &Tx<'_>, ctx: &Ctx, action: Action, assigned: &AssignedNamespace) -> Result<(), DbError> {
    let entry =
        Entry::new(Some(assigned.unit), ctx.actor.clone(), action, "namespace", assigned.id, json!(assigned));
    audit::service::record(tx, &entry).await
}
