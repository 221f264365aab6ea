//! Loads what the snippets are rendered from. Only admins may read them, because they contain the external ID.

use serde::Deserialize;
use uuid::Uuid;

use super::{Runs, Tracked, TrustSnippet, aws, commands};
use crate::Deps;
use crate::formats::aws::Arn;
use crate::formats::ids::{AwsAccountId, AzureSubscriptionId, BusinessUnitId, GcpProjectId, WorkspaceId};
use crate::platform::access::{Ctx, Permission, Scope};
use crate::platform::db::Query;
use crate::targets::cloud_accounts::aws::service::Aws;
use crate::targets::cloud_accounts::azure::service::Azure;
use crate::targets::cloud_accounts::gcp::service::Gcp;
use crate::targets::cloud_accounts::kind::{Kind, Stored};
use crate::targets::cloud_accounts::{CloudAccountError, service};
use crate::targets::issuer_keys;
use crate::targets::workspaces::{self, InvalidField, Workspace, lookups};

type Snippets = Result<Vec<TrustSnippet>, CloudAccountError>;
/// A workspace, and what selects it in a `plumb` command.
type Named = (Workspace, String);

/// What to render an AWS account's policies for.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AwsTrustQuery {
    /// With workload identity, the workspace whose runs are trusted. Default: a placeholder.
    #[param(value_type = Option<Uuid>)]
    workspace_id: Option<WorkspaceId>,
    /// ARN of the IAM user or role that assumes the roles. Default: the installation's roles, or a placeholder.
    principal: Option<String>,
}

/// The trust policies of an AWS account's roles.
pub async fn of_aws(deps: &Deps, ctx: &Ctx, id: AwsAccountId, query: AwsTrustQuery) -> Snippets {
    let (stored, workspace) = load::<Aws>(deps, ctx, id.0, query.workspace_id).await?;
    let principal = query.principal.as_deref();
    if principal.is_some_and(|arn| Arn::parse(arn).is_none_or(|arn| arn.service != "iam")) {
        return Err(InvalidField::new("principal", "must be the ARN of an IAM user or role").into());
    }
    if principal.is_some() && stored.fields.oidc_audience.is_some() {
        return Err(InvalidField::new("principal", "cannot be used with workload identity").into());
    }
    let account = aws::Account {
        id: &stored.key,
        external_id: &stored.access.external_id,
        fields: &stored.fields,
        has_keys: stored.access.has_lasting_keys(),
    };
    let issuer = issuer(deps);
    let runs = runs(&issuer, stored.business_unit_id, workspace.as_ref());
    Ok(aws::snippets(account, runs, &deps.overrides.aws_principals, principal))
}

/// The commands for a subscription's identities. None if it has a client secret.
pub async fn of_azure(
    deps: &Deps,
    ctx: &Ctx,
    id: AzureSubscriptionId,
    workspace: Option<WorkspaceId>,
) -> Snippets {
    let (stored, workspace) = load::<Azure>(deps, ctx, id.0, workspace).await?;
    let Some(audience) = &stored.fields.oidc_audience else { return Ok(Vec::new()) };
    let issuer = issuer(deps);
    let runs = runs(&issuer, stored.business_unit_id, workspace.as_ref());
    Ok(commands::azure(runs, &stored.fields.client_id, audience))
}

/// The commands for a project's pool and service accounts. None if it has a key.
pub async fn of_gcp(deps: &Deps, ctx: &Ctx, id: GcpProjectId, workspace: Option<WorkspaceId>) -> Snippets {
    let (stored, workspace) = load::<Gcp>(deps, ctx, id.0, workspace).await?;
    let Some(provider) = &stored.fields.workload_identity_provider else { return Ok(Vec::new()) };
    let issuer = issuer(deps);
    let runs = runs(&issuer, stored.business_unit_id, workspace.as_ref());
    Ok(commands::gcp(runs, provider, &stored.access.client_email))
}

/// The Vault role and the claims for a workspace's identity tokens.
pub async fn of_workspace(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Snippets {
    ctx.require(Permission::AdministerCloudAccounts)?;
    let conn = deps.db.conn().await?;
    let workspace = find_workspace(&conn, ctx.scope, id).await?;
    let issuer = issuer(deps);
    let runs = runs(&issuer, workspace.0.business_unit_id, Some(&workspace));
    Ok(commands::identity_tokens(
        runs,
        &workspace.0.options.identity_tokens,
        deps.limits.plan_wall_clock.max(deps.limits.apply_wall_clock),
    ))
}

async fn load<K: Kind>(
    deps: &Deps,
    ctx: &Ctx,
    id: Uuid,
    workspace: Option<WorkspaceId>,
) -> Result<(Stored<K>, Option<Named>), CloudAccountError> {
    ctx.require(Permission::AdministerCloudAccounts)?;
    let conn = deps.db.conn().await?;
    let account = service::load::<K>(&conn, ctx, id).await?;
    let Some(workspace) = workspace else { return Ok((account, None)) };
    let found = find_workspace(&conn, Scope::One(account.business_unit_id), workspace).await?;
    Ok((account, Some(found)))
}

async fn find_workspace(
    query: &impl Query,
    scope: Scope,
    id: WorkspaceId,
) -> Result<Named, CloudAccountError> {
    let found = workspaces::service::find(query, scope, id).await?;
    Ok((found.ok_or(CloudAccountError::NotFound("workspace"))?, lookups::argument(query, id).await?))
}

/// The issuer is off only if the public URL has changed since an account began to use it, or if no account does.
fn issuer(deps: &Deps) -> String {
    issuer_keys::service::issuer(deps).unwrap_or_else(|_| "https://PUBLIC_HOST".to_owned())
}

fn runs<'a>(issuer: &'a str, unit: BusinessUnitId, workspace: Option<&'a Named>) -> Runs<'a> {
    let workspace = workspace.map(|(one, argument)| Tracked { id: one.id, argument, branch: &one.repo_ref });
    Runs { issuer, unit, workspace }
}
