//! The way into a cluster for what is installed there from the catalog. The cluster, and the account of one on EKS, belong to
//! whoever runs the catalog, not to whoever has ordered.

use std::collections::BTreeMap;

use super::CredentialsError;
use super::aws::service::Aws;
use super::credentials::{AwsSession, open_aws, open_cluster, require};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, ClusterId, InstanceId};
use crate::formats::protocol::{AwsCredentials, ClusterAccess, EksAccess, RunPhase};
use crate::platform::access::Scope;
use crate::platform::business_units;
use crate::platform::db::Query;

/// What an attempt gets.
pub(crate) struct InstanceAccess {
    pub(crate) cluster: ClusterAccess,
    /// What no log may show of it.
    pub(crate) secrets: Vec<String>,
    /// Whose it is.
    pub(crate) operator: BusinessUnitId,
}

pub(crate) async fn open(
    query: &impl Query,
    deps: &Deps,
    id: ClusterId,
    instance: InstanceId,
) -> Result<InstanceAccess, CredentialsError> {
    let (cluster, kubeconfig) = open_cluster(query, deps, Scope::All, id).await?;
    let operator = cluster.business_unit_id;
    let eks = match (&cluster.fields.aws_account_id, kubeconfig.eks_cluster_name()) {
        (Some(number), Some(name)) => {
            let aws = open_account(query, deps, operator, number, instance).await?;
            Some(EksAccess { cluster_name: name.to_owned(), aws })
        }
        _ => None,
    };
    let secrets = kubeconfig.secrets().into_iter().map(str::to_owned).collect();
    let (kubeconfig, default_namespace) = (kubeconfig.to_json(), cluster.fields.default_namespace);
    Ok(InstanceAccess { cluster: ClusterAccess { kubeconfig, default_namespace, eks }, secrets, operator })
}

/// The tags of an attempt's AWS session.
pub(crate) fn session_tags(operator_slug: &str, instance: InstanceId) -> BTreeMap<String, String> {
    [("plumbline:unit", operator_slug.to_owned()), ("plumbline:instance", instance.to_string())]
        .map(|(key, value)| (key.to_owned(), value))
        .into()
}

async fn open_account(
    query: &impl Query,
    deps: &Deps,
    operator: BusinessUnitId,
    number: &str,
    instance: InstanceId,
) -> Result<AwsCredentials, CredentialsError> {
    let account = require::<Aws>(query, operator, number).await?;
    let unit = business_units::service::find_slug(query, operator).await?.unwrap_or_default();
    let session = AwsSession {
        phase: RunPhase::Apply,
        name: format!("plumbline-{instance}"),
        tags: session_tags(&unit, instance),
        wall_clock: deps.limits.instance_wall_clock,
        region: None,
    };
    open_aws(deps, &account, session)
}
