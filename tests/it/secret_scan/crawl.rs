//! Reads whatever the API shows: every route of its document that only reads, for everything that the lists name.

use std::collections::{BTreeMap, BTreeSet};

use http::Method;
use serde_json::{Value, json};

use super::fields::document;
use super::stage::SecretScanFixture;

/// Hand out what a state or a plan holds, which is in the clear by Terraform's design. Each reading is recorded.
const HANDS_OUT: [&str; 3] = ["/download", "/artifacts/{kind}", "/deleted-workspaces/{id}/state"];

/// Everything that can be read, and the audit log as it is exported.
pub async fn every_answer(stage: &SecretScanFixture, state_check: &Value) {
    let policy = json!({ "name": "looked-at", "rego": "package main\ndeny contains 1 if false" });
    let (status, made) = stage.call(Method::POST, "policies", &stage.admin, policy.into()).await;
    assert_eq!(status, 201, "{made}");
    let (_, workspaces) = stage.call(Method::GET, "workspaces", &stage.admin, None).await;
    let schedules = format!("workspaces/{}/schedules", workspaces["items"][0]["id"].as_str().unwrap());
    let daily = json!({ "name": "looked-at", "command": "plan", "cron": "@daily" });
    let (status, made) = stage.call(Method::POST, &schedules, &stage.admin, daily.into()).await;
    assert_eq!(status, 201, "{made}");
    let rule = json!({ "name": "looked-at", "selector": { "names": ["none"] }, "max_risk": "no_op" });
    let (status, made) = stage.call(Method::POST, "auto-apply-rules", &stage.admin, rule.into()).await;
    assert_eq!(status, 201, "{made}");
    let approval = json!({ "name": "looked-at", "environment": "none", "risk_min": "destroy" });
    let grant = json!({ "team": "granted", "rights": ["plan"], "selector": { "names": ["none"] } });
    for (path, body) in
        [("teams", json!({ "name": "granted" })), ("grants", grant), ("approval-rules", approval)]
    {
        let (status, made) = stage.call(Method::POST, path, &stage.admin, body.into()).await;
        assert_eq!(status, 201, "{made}");
    }
    let document = document();
    let mut routes: Vec<String> = document["paths"]
        .as_object()
        .unwrap()
        .iter()
        .filter(|(path, methods)| {
            methods.get("get").is_some() && !HANDS_OUT.iter().any(|end| path.ends_with(end))
        })
        .map(|(path, _)| path.trim_start_matches("/api/v1/").to_owned())
        .collect();
    // Lists come before what they name.
    routes.sort_by_key(|path| path.matches('/').count());
    let mut known: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    // No list names state checks or previews.
    remember(&mut known, "state-checks", &json!({ "items": [state_check] }));
    let preview = stage.post("catalog/previews", json!({ "catalog": "services: {}" })).await;
    remember(&mut known, "previews", &json!({ "items": [preview] }));
    // A module's versions are not a page of items.
    remember(&mut known, "versions", &json!({ "items": [{ "id": "1.0.0" }] }));
    let mut answered = BTreeSet::new();
    // A list can have a longer path than what it names, as a workspace's state versions do.
    for route in routes.iter().chain(&routes) {
        if answered.contains(route.as_str()) {
            continue;
        }
        for path in filled(route, &known) {
            let (status, answer) = stage.call(Method::GET, &path, &stage.admin, None).await;
            assert!(status < 500, "{path}: {status} {answer}");
            if status == 200 {
                answered.insert(route.as_str());
            }
            remember(&mut known, route, &answer);
        }
    }
    // The state holds this resource's secret inputs, and only some are marked.
    for route in routes.iter().filter(|route| route.starts_with("state-versions/{id}/resource")) {
        for path in filled(route, &known) {
            let path = format!("{path}?address=terraform_data.all");
            if stage.call(Method::GET, &path, &stage.admin, None).await.0 == 200 {
                answered.insert(route.as_str());
            }
        }
        assert!(answered.contains(route.as_str()), "{route} never answered");
    }
    let silent: Vec<&String> = routes.iter().filter(|route| !answered.contains(route.as_str())).collect();
    assert!(silent.len() <= SILENT_MAX, "these never answered: {silent:?}");
}

/// Routes that need what this test does not make, or what no list names: a quarantined state, an instance, logs of a step (which it
/// reads elsewhere), a version of a policy, a pull request, a cost estimate.
const SILENT_MAX: usize = 12;

/// The route for everything that is known under the names before its parameters.
fn filled(route: &str, known: &BTreeMap<String, BTreeSet<String>>) -> Vec<String> {
    let mut paths = vec![String::new()];
    let mut before = "";
    for segment in route.split('/') {
        let choices: Vec<String> = if segment.starts_with('{') {
            known.get(before).into_iter().flatten().cloned().collect()
        } else {
            vec![segment.to_owned()]
        };
        paths = paths
            .iter()
            .flat_map(|path| choices.iter().map(move |choice| format!("{path}/{choice}")))
            .collect();
        // Drift reports are addressed by workspace ID.
        before = if segment == "drift" { "workspaces" } else { segment };
    }
    paths.into_iter().map(|path| path.trim_start_matches('/').to_owned()).collect()
}

/// The ids, or names, that a list gives.
fn remember(known: &mut BTreeMap<String, BTreeSet<String>>, route: &str, answer: &Value) {
    let name = route.rsplit('/').next().unwrap_or_default();
    for item in answer["items"].as_array().into_iter().flatten() {
        let found = ["id", "key", "name"].iter().find_map(|field| item[*field].as_str());
        known.entry(name.to_owned()).or_default().extend(found.map(str::to_owned));
    }
}
