//! Which of a workspace's accounts trusts tokens of our own issuer, and as whom it takes them.

use super::aws::service::Aws;
use super::azure::service::Azure;
use super::clusters::service::Kubernetes;
use super::credentials::aws_number;
use super::gcp::service::Gcp;
use super::kind::Kind;
use super::store;
use crate::formats::assets::AssetProvider;
use crate::formats::ids::{BusinessUnitId, ClusterId};
use crate::formats::protocol::TokenFor;
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::Workspace;

/// An account that trusts tokens of our own issuer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trusting {
    /// Whom a token for it is for.
    pub audience: String,
    /// Number or id of the account there.
    pub account: String,
    /// What the audit log calls such an account.
    pub resource_type: &'static str,
    /// Whether it is AWS, which reads session tags from tokens.
    pub is_aws: bool,
}

/// The account of the workspace that a token is wanted for, if it trusts tokens.
pub async fn trusting(
    query: &impl Query,
    workspace: &Workspace,
    wanted: TokenFor,
) -> Result<Option<Trusting>, DbError> {
    let unit = workspace.business_unit_id;
    match wanted {
        TokenFor::Aws => trusting_account(query, unit, AssetProvider::Aws, aws_number(workspace)).await,
        TokenFor::Cluster => {
            let Some(id) = workspace.cluster_id else { return Ok(None) };
            Ok(trusting_cluster(query, Scope::One(unit), id).await?.map(|(_, account)| account))
        }
        TokenFor::Azure => {
            trusting_account(query, unit, AssetProvider::Azure, workspace.azure_subscription_id.as_deref())
                .await
        }
        TokenFor::Gcp => {
            trusting_account(query, unit, AssetProvider::Gcp, workspace.gcp_project_id.as_deref()).await
        }
    }
}

/// Whether the workspace's tokens go to a service whose printed trust names the tracked branch. Azure's does not.
pub(crate) async fn has_branch_trust(query: &impl Query, workspace: &Workspace) -> Result<bool, DbError> {
    for wanted in [TokenFor::Aws, TokenFor::Cluster, TokenFor::Gcp] {
        if trusting(query, workspace, wanted).await?.is_some() {
            return Ok(true);
        }
    }
    for id in workspace.options.aws_profiles.values() {
        if trusting_account(query, workspace.business_unit_id, AssetProvider::Aws, Some(id)).await?.is_some()
        {
            return Ok(true);
        }
    }
    Ok(!workspace.options.identity_tokens.is_empty())
}

/// The cluster's business unit and AWS account, if that account trusts tokens.
pub(crate) async fn trusting_cluster(
    query: &impl Query,
    scope: Scope,
    id: ClusterId,
) -> Result<Option<(BusinessUnitId, Trusting)>, DbError> {
    let Some(cluster) = store::find::<Kubernetes>(query, scope, id.0).await? else { return Ok(None) };
    let (unit, number) = (cluster.business_unit_id, cluster.fields.aws_account_id);
    let account = trusting_account(query, unit, AssetProvider::Aws, number.as_deref()).await?;
    Ok(account.map(|account| (unit, account)))
}

/// The business unit's account with this ID, if it trusts tokens.
pub(crate) async fn trusting_account(
    query: &impl Query,
    unit: BusinessUnitId,
    provider: AssetProvider,
    id: Option<&str>,
) -> Result<Option<Trusting>, DbError> {
    match provider {
        AssetProvider::Aws => find::<Aws>(query, unit, id, |aws| aws.oidc_audience).await,
        AssetProvider::Azure => find::<Azure>(query, unit, id, |azure| azure.oidc_audience).await,
        AssetProvider::Gcp => {
            // The default audience of a workload identity provider is its full resource name.
            find::<Gcp>(query, unit, id, |gcp| {
                Some(format!("https://iam.googleapis.com/{}", gcp.workload_identity_provider?))
            })
            .await
        }
    }
}

async fn find<K: Kind>(
    query: &impl Query,
    unit: BusinessUnitId,
    key: Option<&str>,
    audience: fn(K::Fields) -> Option<String>,
) -> Result<Option<Trusting>, DbError> {
    let Some(key) = key else { return Ok(None) };
    let audience = store::find_by_key::<K>(query, unit, key).await?.and_then(|found| audience(found.fields));
    let (resource_type, is_aws) = (K::RESOURCE, K::RESOURCE == Aws::RESOURCE);
    Ok(audience.map(|audience| Trusting { audience, account: key.to_owned(), resource_type, is_aws }))
}
