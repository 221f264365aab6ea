//! For every chart fixture, an apply replaces or deletes only objects that its plan names.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use futures::stream::{self, StreamExt as _};
use plumbline_test_support::executor::helm::world::helms_of;
use serde_json::Value;

use super::FIXTURES;
use crate::executor::helm::world::{HelmFixture, Plan};

/// Fixtures that are applied concurrently.
const CONCURRENT_MAX: usize = 4;
const KINDS: &str = "all,configmaps,secrets,pvc,serviceaccounts,roles,rolebindings,clusterroles,crd";
/// For the fixtures of the catalog, which are no workspaces.
const CATALOG_VALUES: &str = "{tag: '1', storage: 1Gi}";
/// The fixtures whose second values the plan must reject.
const REJECTED: [&str; 2] = ["refused-by-server", "secret-in-error"];

/// Helm 3 installs every fixture, which Helm 4 does not.
#[tokio::test(flavor = "multi_thread")]
async fn no_apply_replaces_or_deletes_an_object_that_its_plan_does_not_name() {
    let Some(helm) = helms_of("3").pop() else { return };
    let folders = std::fs::read_dir(FIXTURES).unwrap().map(|entry| entry.unwrap().file_name());
    let mut cases: Vec<String> = folders.map(|name| name.into_string().unwrap()).collect();
    cases.retain(|case| Path::new(FIXTURES).join(case).join("chart/Chart.yaml").exists());

    let upgrades = stream::iter(&cases).map(|case| upgrade(helm.clone(), case));
    let lost: Vec<(&str, usize)> = upgrades.buffer_unordered(CONCURRENT_MAX).collect().await;

    for case in ["hook-body", "hook-claim", "release-revision"] {
        assert!(lost.contains(&(case, 1)), "{case} replaces or deletes one object: {lost:?}");
    }
}

/// Installs a fixture and applies its second values, or the same ones. Returns how many objects lost their UID.
async fn upgrade(helm: PathBuf, case: &str) -> (&str, usize) {
    let shop = HelmFixture::of_cases(helm, &[case]);
    let has = |name: &str| shop.world.repo().join(name).exists();
    if !has("values.yaml") {
        shop.world.commit(&[("values.yaml", CATALOG_VALUES)]);
    }
    if !has("plumbline.yaml") {
        let namespace = &shop.namespace;
        let settings = format!(
            "helm: {{release_name: app, namespace: {namespace}, chart: chart, values: [values.yaml]}}"
        );
        shop.world.commit(&[("plumbline.yaml", &settings)]);
    }
    shop.install_case();
    if has("values-2.yaml") && !REJECTED.contains(&case) {
        shop.commit_second_values();
    }
    let before = uids(&shop);

    let planned = shop.plan().await;
    let applied = shop.apply(&planned).await;

    let is_done = applied.fake.told().apply_done;
    assert_eq!(is_done, case != "never-ready", "{case}: {}", applied.fake.all_logs());
    let (plan, after) = (Plan::of(&planned).text, uids(&shop));
    let lost = Vec::from_iter(before.keys().filter(|address| after.get(*address) != before.get(*address)));
    for address in &lost {
        let only_runs = address.starts_with("Job ") || address.starts_with("Pod ");
        let is_named = plan.contains(&format!("- {address} will be deleted"))
            || (only_runs && plan.contains(&format!("hook {address}: runs at")));
        assert!(is_named, "{case}: {address} was replaced or deleted, but the plan is:\n{plan}");
    }
    (case, lost.len())
}

/// The UID of each object of the test by its address, without the objects that controllers create and delete.
fn uids(shop: &HelmFixture) -> BTreeMap<String, Value> {
    let list = |kinds: &str| {
        let mut list: Value =
            serde_json::from_slice(&shop.kubectl(&["get", kinds, "--output=json"])).unwrap();
        serde_json::from_value::<Vec<Value>>(list["items"].take()).unwrap()
    };
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let mut objects = list(KINDS);
    let definitions = objects.iter().filter(|object| object["spec"]["group"] == shop.group());
    let definitions: Vec<String> = definitions.map(|object| text(&object["metadata"]["name"])).collect();
    objects.extend(definitions.iter().flat_map(|name| list(name)));
    let mut found = BTreeMap::new();
    for object in &objects {
        let metadata = &object["metadata"];
        let (kind, name) = (text(&object["kind"]), text(&metadata["name"]));
        let is_transient = (metadata["ownerReferences"].is_array() && kind != "PersistentVolumeClaim")
            || object["spec"]["ttlSecondsAfterFinished"].is_number();
        if metadata["namespace"].is_string() && !is_transient {
            found.insert(shop.address(&kind, &name), metadata["uid"].clone());
        } else if name == shop.namespace || definitions.contains(&name) {
            found.insert(format!("{kind} {name}"), metadata["uid"].clone());
        }
    }
    found
}
