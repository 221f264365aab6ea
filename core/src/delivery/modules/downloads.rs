//! What Terraform's module registry protocol reads. `unit` is the business unit of an authenticated caller, and an address
//! is a namespace, name and provider.

use semver::Version;
use uuid::Uuid;

use super::{ModuleError, rules, store, version_store};
use crate::Deps;
use crate::formats::ids::BusinessUnitId;
use crate::platform::db::Query;
use crate::targets::host_aliases;

const NO_MODULE: ModuleError = ModuleError::NotFound("module");
const NO_VERSION: ModuleError = ModuleError::NotFound("module version");

/// The published versions, highest first.
pub async fn versions(
    deps: &Deps,
    unit: BusinessUnitId,
    address: [&str; 3],
) -> Result<Vec<String>, ModuleError> {
    let conn = deps.db.conn().await?;
    let (id, _) = resolve(&conn, unit, address).await?;
    Ok(version_store::list(&conn, id).await?.into_iter().map(|one| one.version).collect())
}

/// A presigned URL of the version's archive, with the module's directory in Terraform's `//` notation. Never log it.
pub async fn location(
    deps: &Deps,
    unit: BusinessUnitId,
    address: [&str; 3],
    version: &str,
) -> Result<String, ModuleError> {
    let conn = deps.db.conn().await?;
    let (id, path) = resolve(&conn, unit, address).await?;
    let version = Version::parse(version).map_err(|_| NO_VERSION)?;
    let key = version_store::record_download(&conn, id, &version).await?.ok_or(NO_VERSION)?;
    drop(conn);
    let url = deps.blobs.presign_get(&key, deps.limits.download_url_age).await?.url;
    // Terraform resolves a path against the registry's URL. An executor may not reach the public one.
    let origin = Vec::from_iter(deps.public_url.split('/').take(3)).join("/");
    let url = url.strip_prefix(&origin).filter(|rest| rest.starts_with('/')).unwrap_or(url.as_str());
    if path == "." {
        return Ok(url.to_owned());
    }
    Ok(match url.split_once('?') {
        Some((object, query)) => format!("{object}//{path}?{query}"),
        None => format!("{url}//{path}"),
    })
}

/// A namespace that names the caller's unit never falls back to another unit, which could supply a missing module's code.
async fn resolve(
    query: &impl Query,
    unit: BusinessUnitId,
    address: [&str; 3],
) -> Result<(Uuid, String), ModuleError> {
    if !address.into_iter().all(rules::is_name) {
        return Err(NO_MODULE);
    }
    let is_own = host_aliases::service::names_unit(query, unit, address[0]).await?;
    store::find_visible(query, is_own.then_some(unit), address).await?.ok_or(NO_MODULE)
}
