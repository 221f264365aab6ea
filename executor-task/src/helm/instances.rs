//! Work on an instance of the catalog. Every step may find what an earlier attempt has done: the same is wanted again.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use plumbline_core::formats::protocol::{InstanceBundle, InstanceDone, InstanceOrder, Operation, OutputKey};
use plumbline_core::formats::releases::{Patience, ReleaseName, RevisionStatus};
use plumbline_core::provisioning::previews::Shape;
use serde_json::{Value, json};

use super::apply::recover;
use super::client::{Client, Reach, json as read};
use super::cluster::Cluster;
use super::health;
use super::package::Package;
use super::plan::{find_archive, render};
use super::repositories::{FIRST, Repositories};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

/// Does what is ordered.
pub(crate) async fn work(
    session: &Session,
    bundle: &InstanceBundle,
    log: &Log,
) -> Result<InstanceDone, StepError> {
    let order = &bundle.order;
    let client = Client::choose(session, log, None).await?;
    let patience = Patience { timeout_seconds: order.target.timeout_seconds, wait: true };
    match order.operation {
        Operation::Provision | Operation::Upgrade => {
            let package = fetch(&client, bundle, log).await?;
            install(&client, order, &package, patience, log).await
        }
        Operation::Preview => {
            let package = fetch(&client, bundle, log).await?;
            shape(&client, &order.release, &package, log).await.map(unmade)
        }
        Operation::Verify => verify(&client, order, patience, log).await.map(|()| InstanceDone::default()),
        Operation::Deprovision => {
            let args = client.options.uninstall(&order.release, patience);
            client.guarded(&order.release, None).helm(log, args, Reach::Cluster).await?;
            Ok(InstanceDone::default())
        }
    }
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

async fn shape(
    client: &Client<'_>,
    release: &ReleaseName,
    package: &Package<'_>,
    log: &Log,
) -> Result<Shape, StepError> {
    let history = client.history(log, release).await?;
    let (plan, ..) = Box::pin(render(client, release, &history, package, log)).await?;
    Ok(Shape::of(&plan.document(), &release.name, Some(&release.namespace)))
}

fn unmade(shape: Shape) -> InstanceDone {
    InstanceDone { unmade: Some(shape), ..InstanceDone::default() }
}

async fn install(
    client: &Client<'_>,
    order: &InstanceOrder,
    package: &Package<'_>,
    patience: Patience,
    log: &Log,
) -> Result<InstanceDone, StepError> {
    // Whoever worked on it before has ended, or there would be no ticket for this attempt: what is pending was left.
    let history = client.history(log, &order.release).await?;
    recover(client, &order.release, &history, log).await?;
    if let Some(seen) = &order.seen_shapes {
        let shape = shape(client, &order.release, package, log).await?;
        if !shape.is_among(seen, client.session.bundle.attempt) {
            return Ok(unmade(shape));
        }
    }
    let chart = package.chart().unwrap_or_default();
    let args = client.options.upgrade(&order.release, &package.values(), patience, &chart);
    let guarded = client.guarded(&order.release, Some(package));
    guarded.helm(log, args, Reach::Cluster).await.map_err(|error| explained(error, patience))?;
    Ok(InstanceDone { outputs: outputs(client, order, log).await?, unmade: None })
}

/// The commonest failure, for somebody who has never heard of helm.
fn explained(error: StepError, patience: Patience) -> StepError {
    const TOO_LATE: [&str; 2] = ["context deadline exceeded", "timed out waiting for the condition"];
    match error {
        StepError::Permanent(said) if TOO_LATE.iter().any(|words| said.contains(words)) => {
            let advice = "check its size and inputs, or contact a catalog admin";
            StepError::Permanent(format!(
                "the instance was not ready within {} s: {advice} ({said})",
                patience.timeout_seconds
            ))
        }
        other => other,
    }
}

async fn outputs(
    client: &Client<'_>,
    order: &InstanceOrder,
    log: &Log,
) -> Result<BTreeMap<String, String>, StepError> {
    let mut found = BTreeMap::new();
    for OutputKey { name, secret, key } in &order.outputs {
        let namespace = format!("--namespace={}", order.release.namespace);
        let answer = client.kubectl(log, &["get", "secret", secret, &namespace, "--output=json"]).await?;
        let answer: Value = read("kubectl get", &answer)?;
        let value = answer["data"][key].as_str().and_then(|text| BASE64.decode(text).ok());
        let value = value.and_then(|bytes| String::from_utf8(bytes).ok()).ok_or_else(|| {
            StepError::Permanent(format!("key {key} of Secret {secret} is missing or not UTF-8"))
        })?;
        client.session.secrets.add([value.as_str()]);
        found.insert(name.clone(), value);
    }
    Ok(found)
}

/// Healthy is what Helm calls deployed, with everything ready, and passes the chart's own tests if those are asked for.
async fn verify(
    client: &Client<'_>,
    order: &InstanceOrder,
    patience: Patience,
    log: &Log,
) -> Result<(), StepError> {
    let release = &order.release;
    let history = client.history(log, release).await?;
    let Some(latest) = history.latest() else {
        return Err(StepError::Permanent(format!("{release} is no longer installed")));
    };
    if latest.status != RevisionStatus::Deployed {
        return Err(StepError::Permanent(format!("{latest} is not deployed")));
    }
    let [manifest, _] = client.given(log, release, latest).await?;
    let objects = Cluster::ask(client, log).await?.live(&[&manifest]).await?;
    if let Some(why) = health::unready(&objects) {
        return Err(StepError::Permanent(why));
    }
    if order.helm_test {
        client
            .guarded(release, None)
            .helm(log, client.options.test(release, patience), Reach::Cluster)
            .await?;
    }
    Ok(())
}
