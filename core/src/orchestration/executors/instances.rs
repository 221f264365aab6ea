//! Executors that work on an instance: what their ticket is traded for, and who they are afterwards.

use super::service::hash;
use super::store::{self, Ticket};
use super::{ExecutorError, trade};
use crate::Deps;
use crate::delivery::{identity_tokens, runs};
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::{
    ChartLogin, IdentityToken, InstanceBundle, InstanceOrder, Operation, TokenFor,
};
pub use crate::platform::attempts::InstanceCaller;
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::platform::tasks::ClaimedTask;
use crate::provisioning::instances::{self, InstanceError};
use crate::targets::cloud_accounts::instance_access;
use crate::targets::git_credentials::uses::{self, UsedBy};
use crate::targets::issuer_keys::IssuerError;

/// The executor behind a bearer token.
pub async fn authenticate(deps: &Deps, token: &str) -> Result<InstanceCaller, ExecutorError> {
    let conn = deps.db.conn().await?;
    store::find_instance_by_token(&conn, &hash(token)).await?.ok_or(ExecutorError::Token)
}

/// An identity token for the AWS account of the instance's cluster.
#[plumbline_macros::boxed]
pub async fn identity_token(
    deps: &Deps,
    caller: &InstanceCaller,
    wanted: TokenFor,
) -> Result<IdentityToken, IssuerError> {
    let found = instances::tasks::find_cluster_of_attempt(deps, caller).await?;
    let (service, cluster_id) = found.ok_or(IssuerError::NoAccount)?;
    identity_tokens::issue_for_instance(deps, caller, service, cluster_id, wanted).await
}

/// Begins the attempt and hands out what it needs.
pub(super) async fn issue(
    tx: &Tx<'_>,
    deps: &Deps,
    (ticket, nonce): (&Ticket, &str),
    task: &ClaimedTask,
    operation: Operation,
) -> Result<InstanceBundle, ExecutorError> {
    let (order, cluster_id, generated) =
        instances::tasks::begin_attempt(tx, &deps.keys, task, operation).await?;
    let wall_clock = deps.limits.instance_wall_clock;
    let (token, lease) = trade::redeem_without_run(tx, deps, ticket, nonce, wall_clock).await?;
    let business_unit =
        business_units::service::find_slug(tx, task.business_unit_id).await?.unwrap_or_default();
    let granted =
        instance_access::open(tx, deps, cluster_id, order.instance_id).await.map_err(InstanceError::from)?;
    let chart_login = chart_login(tx, deps, granted.operator, task, &order).await?;
    Ok(InstanceBundle {
        token,
        executor_id: ticket.executor_id,
        task_id: task.lease.task_id,
        attempt: task.attempts,
        lease,
        order,
        cluster: granted.cluster,
        chart_login,
        business_unit,
        secrets: [granted.secrets, generated].concat(),
        traceparent: task.traceparent.as_ref().map(|trace| trace.as_str().to_owned()),
    })
}

/// What the unit that runs the catalog has for the chart's repository, if the attempt fetches it. Ends with the audit log.
async fn chart_login(
    tx: &Tx<'_>,
    deps: &Deps,
    operator: BusinessUnitId,
    task: &ClaimedTask,
    order: &InstanceOrder,
) -> Result<Option<ChartLogin>, ExecutorError> {
    if matches!(order.operation, Operation::Verify | Operation::Deprovision) {
        return Ok(None);
    }
    let address = order.target.address();
    let found = uses::find_for_charts(tx, deps, operator, address)
        .await
        .map_err(runs::RunError::of_git_credential)?;
    uses::record(tx, found.as_slice(), UsedBy::Task(task.lease.task_id), address).await?;
    let token = found.and_then(|opened| opened.secret.into_token());
    Ok(token.map(|(username, password)| ChartLogin { repository: address.to_owned(), username, password }))
}
