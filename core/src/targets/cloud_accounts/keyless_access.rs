//! How an executor gets read access to an account without stored credentials, for an inventory scan. Stored credentials
//! are never handed out here, and on AWS only the plan role is.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;

use super::CredentialsError;
use super::aws::service::Aws;
use super::azure::service::Azure;
use super::credentials::{AwsSession, open_aws, require, require_issuer, unusable};
use super::gcp::service::Gcp;
use super::kind::Kind;
use crate::Deps;
use crate::formats::assets::{AssetProvider, ListingTarget};
use crate::formats::ids::{BusinessUnitId, ExecutorId};
use crate::formats::protocol::{InventoryAccess, RunPhase};
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::ClaimedTask;

/// The phase of a scan in session tags, identity tokens and audit entries.
pub(crate) const PHASE: &str = "inventory";

/// The account was edited after the scan was queued.
const HAS_STORED_CREDENTIALS: &str = "it now has stored credentials, which the next scan will use";

/// The tags of a scan's AWS session.
pub(crate) fn session_tags(unit_slug: &str) -> BTreeMap<String, String> {
    [("plumbline:unit", unit_slug), ("plumbline:phase", PHASE)]
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into()
}

/// A scan's session of the plan role. Scans with stored keys use it too.
pub(super) fn aws_session(task: &ClaimedTask, unit_slug: &str, wall_clock: Duration) -> AwsSession {
    let name = format!("plumbline-{PHASE}-{}", task.lease.task_id);
    AwsSession { phase: RunPhase::Plan, name, tags: session_tags(unit_slug), wall_clock, region: None }
}

/// Access to the target's account in the task's business unit.
pub(crate) async fn open(
    query: &impl Query,
    deps: &Deps,
    task: &ClaimedTask,
    unit_slug: &str,
    target: &ListingTarget,
) -> Result<InventoryAccess, CredentialsError> {
    let (unit, id) = (task.business_unit_id, target.account_id.as_str());
    match target.source.provider() {
        AssetProvider::Aws => {
            let account = require::<Aws>(query, unit, id).await?;
            let session = aws_session(task, unit_slug, deps.limits.plan_wall_clock);
            let credentials = Box::new(open_aws(deps, &account, session)?);
            if credentials.keys.is_some() {
                return Err(unusable::<Aws>(id, HAS_STORED_CREDENTIALS));
            }
            Ok(InventoryAccess::Aws { credentials, view_arn: account.fields.resource_explorer_view_arn })
        }
        AssetProvider::Azure => open_azure(query, deps, unit, id).await,
        AssetProvider::Gcp => open_gcp(query, deps, unit, id).await,
    }
}

/// Records in the audit log that an executor was given the access.
pub(crate) async fn record_use(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    executor: ExecutorId,
    target: &ListingTarget,
    access: &InventoryAccess,
) -> Result<(), DbError> {
    let (resource_type, role) = match access {
        InventoryAccess::Aws { credentials, .. } => (Aws::RESOURCE, credentials.role.as_ref()),
        InventoryAccess::Azure { .. } => (Azure::RESOURCE, None),
        InventoryAccess::Gcp { .. } => (Gcp::RESOURCE, None),
    };
    let role_arn = role.map(|role| &role.role_arn);
    let details = json!({ "phase": PHASE, "role_arn": role_arn, "executor_id": executor });
    let entry = Entry::new(
        Some(unit),
        Actor::System,
        Action::CredentialsUse,
        resource_type,
        &target.account_id,
        details,
    );
    audit::service::record(tx, &entry).await
}

async fn open_azure(
    query: &impl Query,
    deps: &Deps,
    unit: BusinessUnitId,
    id: &str,
) -> Result<InventoryAccess, CredentialsError> {
    let fields = require::<Azure>(query, unit, id).await?.fields;
    if fields.oidc_audience.is_none() {
        return Err(unusable::<Azure>(id, HAS_STORED_CREDENTIALS));
    }
    require_issuer::<Azure>(deps, id)?;
    Ok(InventoryAccess::Azure {
        exchange_url: format!("{}/{}/oauth2/v2.0/token", deps.endpoints.azure_directories, fields.tenant_id),
        client_id: fields.client_id,
        scope: format!("{}/.default", deps.endpoints.azure),
    })
}

async fn open_gcp(
    query: &impl Query,
    deps: &Deps,
    unit: BusinessUnitId,
    id: &str,
) -> Result<InventoryAccess, CredentialsError> {
    let project = require::<Gcp>(query, unit, id).await?;
    let Some(provider) = &project.fields.workload_identity_provider else {
        return Err(unusable::<Gcp>(id, HAS_STORED_CREDENTIALS));
    };
    require_issuer::<Gcp>(deps, id)?;
    Ok(InventoryAccess::Gcp {
        exchange_url: format!("{}/v1/token", deps.endpoints.google_sts),
        audience: format!("//iam.googleapis.com/{provider}"),
        impersonation_url: format!(
            "{}/v1/projects/-/serviceAccounts/{}:generateAccessToken",
            deps.endpoints.google_impersonation, project.access.client_email
        ),
    })
}
