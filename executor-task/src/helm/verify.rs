//! Checks the cluster against the approved plan after an apply.

use plumbline_formats::releases::{Action, Expectation, Manifest, ReleaseName};

use super::api::{Api, Target};
use super::archive::Contents;
use super::client::Client;
use super::compare::{Compared, compare_manifests};
use super::render::Rendered;
use crate::error::StepError;
use crate::logs::Log;

/// One sentence per difference. `before` is the comparison made right before the apply.
pub(super) async fn differences(
    client: &Client<'_>,
    api: &Api<'_>,
    expected: &Expectation,
    before: &Compared,
    log: &Log,
) -> Result<Vec<String>, StepError> {
    let mut found = Vec::new();
    let deleted = before.plan.changes.iter().filter(|change| change.action == Action::Delete);
    // A hook may create its object again, or delete it only after a failure.
    for change in deleted.filter(|change| !before.plan.is_by_hook(change)) {
        // A StatefulSet's claims have no template, and are deleted by the garbage collector later.
        let (Some(body), Some(_)) = (&change.before, &change.template) else { continue };
        let (key, api_version) = (&change.key, body["apiVersion"].as_str().unwrap_or_default());
        let target = Target { api_version, kind: &key.kind, namespace: key.namespace.as_deref() };
        let is_wanted = before.rendered.iter().flat_map(Manifest::resources).any(|object| object.key == *key);
        let live = api.get(target, &key.name).await?;
        if !is_wanted && live.is_some_and(|live| live["metadata"]["deletionTimestamp"].is_null()) {
            found.push(format!("{key} was not deleted"));
        }
    }
    if before.rendered.is_none() {
        return Ok(found);
    }
    let release = &before.plan.release;
    let history = client.history(log, release).await?;
    let latest =
        history.latest().ok_or_else(|| StepError::Permanent(format!("{release} is not installed")))?;
    let [mut installed, _] = client.given(log, release, latest).await?;
    // A null can mean one thing at creation and another in an update.
    installed.ignore_nulls();
    found.extend(expected.render_differences(&installed, &release.namespace));
    let compare = async || {
        let contents = Contents { name: latest.chart.clone(), ..Contents::default() };
        let rendered = Rendered {
            contents,
            manifest: installed.clone(),
            second: None,
            substitutes: Vec::new(),
            rolls_back: false,
            applies_server_side: before.applies_server_side,
        };
        let last = [installed.clone(), Manifest::default()];
        Box::pin(compare_manifests(client, api, release, &history, Some(rendered), last, Manifest::default()))
            .await
    };
    let mut after = compare().await?;
    if patch_custom_resources(api, release, expected, &after, log).await? {
        after = compare().await?;
    }
    found.extend(after.plan.remaining_differences());
    found.extend(before.plan.unreplaced_pods(&before.live));
    Ok(found)
}

/// Helm 3 patches a custom resource only where the chart changed, so a manual edit that the plan reverts would stay.
async fn patch_custom_resources(
    api: &Api<'_>,
    release: &ReleaseName,
    expected: &Expectation,
    after: &Compared,
    log: &Log,
) -> Result<bool, StepError> {
    let mut has_patched = false;
    for object in after.rendered.iter().flat_map(Manifest::resources) {
        let key = &object.key;
        let differs =
            || after.plan.changes.iter().any(|change| change.key == *key && change.action == Action::Update);
        if after.custom_resources.contains(key) && expected.updates(key) && differs() {
            log.line(&format!("Patching {key}, which Helm left different from the plan"));
            api.merge_patch(Target::of(object), &key.name, &object.submitted(release)).await?;
            has_patched = true;
        }
    }
    Ok(has_patched)
}
