//! Checks an instance's workloads, and reports their health after a failure.

use plumbline_formats::protocol::InstanceHealthReport;
use plumbline_formats::releases::{History, RevisionStatus, down, unready};
use reqwest::Method;
use serde_json::Value;

use super::Attempt;
use crate::error::StepError;
use crate::helm::client::Reach;

/// Succeeds if the release is deployed, its workloads are ready, and the chart's tests pass if the catalog asks for them.
pub(super) async fn verify(attempt: Attempt<'_>) -> Result<(), StepError> {
    let result = Box::pin(check(attempt)).await;
    if result.is_err() {
        report(attempt).await;
    }
    result
}

/// Best effort: the attempt's own error matters more, and an older server does not have the route.
pub(super) async fn report(attempt: Attempt<'_>) {
    if let Err(error) = Box::pin(try_report(attempt)).await {
        tracing::warn!(%error, "failed to report the instance's health");
    }
}

async fn check(attempt: Attempt<'_>) -> Result<(), StepError> {
    let Attempt { client, order, log, .. } = attempt;
    let history = client.history(log, &order.release).await?;
    if let Some(latest) = history.latest().filter(|latest| latest.status != RevisionStatus::Deployed) {
        return Err(StepError::Permanent(format!("{latest} is not deployed")));
    }
    if let Some(why) = first_problem(attempt, &history, unready).await? {
        return Err(StepError::Permanent(why));
    }
    if order.helm_test {
        let args = client.options.test(&order.release, attempt.patience());
        client.guarded(&order.release, None).helm(log, args, Reach::Cluster).await?;
    }
    Ok(())
}

async fn try_report(attempt: Attempt<'_>) -> Result<(), StepError> {
    let Attempt { client, order, log, .. } = attempt;
    client.session.stop.check()?;
    let history = client.history(log, &order.release).await?;
    let report = InstanceHealthReport { unready: first_problem(attempt, &history, first_down).await? };
    client.session.callback.tell(Method::POST, "health", &report).await
}

/// The same rule as the cluster scan's, so that the two agree.
fn first_down(objects: &[Value]) -> Option<String> {
    objects.iter().find_map(|object| down(object["kind"].as_str()?, object))
}

async fn first_problem(
    attempt: Attempt<'_>,
    history: &History,
    find: fn(&[Value]) -> Option<String>,
) -> Result<Option<String>, StepError> {
    let Attempt { client, api, order, log } = attempt;
    let Some(revision) = history.base() else {
        return Ok(Some(format!("{} is no longer installed", order.release)));
    };
    let [manifest, _] = client.given(log, &order.release, revision).await?;
    Ok(find(&api.live(&[&manifest]).await?))
}
