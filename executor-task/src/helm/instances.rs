//! Work on an instance of the catalog. Every step is idempotent: an earlier attempt may have done it already.

mod claims;
mod gates;
mod health;
mod install;
mod namespaces;
mod outputs;
mod pod_specs;
mod preflight;
mod removal;
mod retention;
mod revisions;
mod storage;
mod stuck_pods;

use std::time::Duration;

use plumbline_formats::protocol::{FollowUp, InstanceBundle, InstanceDone, InstanceOrder, Operation};
use plumbline_formats::releases::running::ChartPackage;
use plumbline_formats::releases::{Patience, release_of};
use serde_json::{Value, json};

use super::api::{Api, ApiError, Target};
use super::client::{Client, Reach};
use super::package::Package;
use super::repositories::{FIRST, Repositories};
use super::sources::find_archive;
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

/// The label of an instance's volume claims, own namespace and delivered Secrets. Its value is the instance's ID.
const INSTANCE_LABEL: &str = "plumbline.io/instance";
/// Between two checks of something that a controller changes.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// One attempt on an instance, with access to its cluster.
#[derive(Clone, Copy)]
struct Attempt<'a> {
    client: &'a Client<'a>,
    api: &'a Api<'a>,
    order: &'a InstanceOrder,
    /// The chart whose content must not have changed.
    installed_package: Option<&'a ChartPackage>,
    /// Whether the release was changed elsewhere.
    is_changed: bool,
    log: &'a Log,
}

/// Performs the ordered operation.
pub(crate) async fn work(
    session: &Session,
    bundle: &InstanceBundle,
    (installed_package, is_changed): (Option<&ChartPackage>, bool),
    log: &Log,
) -> Result<InstanceDone, StepError> {
    let client = Client::choose(session, log, None).await?;
    let work = async |api: &Api<'_>| {
        Box::pin(operate(
            Attempt { client: &client, api, order: &bundle.order, installed_package, is_changed, log },
            bundle,
        ))
        .await
    };
    client.with_api(log, work).await
}

async fn operate(attempt: Attempt<'_>, bundle: &InstanceBundle) -> Result<InstanceDone, StepError> {
    let Attempt { client, order, log, .. } = attempt;
    match order.operation {
        Operation::Provision | Operation::Upgrade | Operation::Preview => {
            let package = fetch(client, bundle, log).await?;
            Box::pin(install::run(attempt, &package)).await
        }
        Operation::Verify => match &order.follow_up {
            None => Box::pin(health::verify(attempt)).await,
            Some(FollowUp::Refresh) => Box::pin(health::refresh(attempt)).await,
            Some(FollowUp::Deliver { secret, data }) => {
                Box::pin(outputs::deliver(attempt, secret, data.as_ref())).await
            }
        },
        Operation::Deprovision => Box::pin(removal::run(attempt)).await,
    }
}

fn refused(why: String) -> InstanceDone {
    InstanceDone { refused: Some(why), ..InstanceDone::default() }
}

/// The chart with the instance's values.
async fn fetch<'a>(
    client: &Client<'a>,
    bundle: &InstanceBundle,
    log: &Log,
) -> Result<Package<'a>, StepError> {
    let layout = &client.session.layout;
    let target = &bundle.order.target;
    let repositories =
        Repositories::with(client.session, &[target.address().to_owned()], bundle.chart_login.as_slice())?;
    let reach = Reach::Charts(&repositories);
    let chart = if target.repo.is_some() {
        client.helm(log, client.options.repository_update(), reach).await?;
        format!("{FIRST}/{}", target.chart)
    } else {
        target.chart.clone()
    };
    let fetch = client.options.pull(&chart, Some(&target.version), &layout.made.to_string_lossy());
    client.helm(log, fetch, reach).await?;
    let failed = |error| StepError::Transient(format!("the chart cannot be used: {error}"));
    let mut package = Package::empty(client.session).map_err(failed)?;
    find_archive(&layout.made).and_then(|chart| package.add_chart(chart)).map_err(failed)?;
    package.add_values(json!(target.values).to_string().as_bytes()).map_err(failed)?;
    Ok(package)
}

impl<'a> Attempt<'a> {
    fn patience(self) -> Patience {
        Patience { timeout_seconds: self.order.target.timeout_seconds, wait: true }
    }

    fn timeout(self) -> Duration {
        Duration::from_secs(self.order.target.timeout_seconds)
    }

    /// The objects of a kind in the release's namespace.
    fn target(self, api_version: &'a str, kind: &'a str) -> Target<'a> {
        Target { api_version, kind, namespace: Some(self.order.release.namespace.as_str()) }
    }

    /// The live StatefulSets of the release.
    async fn stateful_sets(self) -> Result<Vec<Value>, StepError> {
        let mut sets = self.api.list(self.target("apps/v1", "StatefulSet"), "").await?;
        sets.retain(|set| release_of(set).as_ref() == Some(&self.order.release));
        Ok(sets)
    }

    /// Whether an object is labelled for this instance.
    fn owns(self, object: &Value) -> bool {
        owner(object) == Some(self.order.instance_id.to_string().as_str())
    }

    /// The ID of the other instance that an object is labelled for, if any.
    fn other_owner(self, object: &Value) -> Option<&str> {
        owner(object).filter(|_| !self.owns(object))
    }

    /// The labels that mark an object as this instance's.
    fn labels(self) -> Value {
        json!({ INSTANCE_LABEL: self.order.instance_id })
    }

    /// Polls until `is_done` returns true. Returns false if `limit` passes first.
    async fn wait_until(
        self,
        limit: Duration,
        mut is_done: impl AsyncFnMut() -> Result<bool, StepError>,
    ) -> Result<bool, StepError> {
        let deadline = tokio::time::Instant::now() + limit;
        while !is_done().await? {
            if tokio::time::Instant::now() >= deadline {
                return Ok(false);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
            self.client.session.stop.check()?;
        }
        Ok(true)
    }
}

/// `None` if the API server responded with 403.
fn unless_denied<T>(result: Result<T, ApiError>) -> Result<Option<T>, StepError> {
    match result {
        Err(error) if error.code() == Some(403) => Ok(None),
        result => result.map(Some).map_err(StepError::from),
    }
}

fn owner(object: &Value) -> Option<&str> {
    object["metadata"]["labels"][INSTANCE_LABEL].as_str()
}

fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

fn is_terminating(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

fn owner_references(object: &Value) -> &[Value] {
    object["metadata"]["ownerReferences"].as_array().map(Vec::as_slice).unwrap_or_default()
}
