//! A stand-in for Terraform that plans from the repository's real content: every `.tf` file is one resource.

use std::collections::{BTreeMap, BTreeSet};

use http::{Method, StatusCode};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::ids::RunId;
use plumbline_core::formats::notices::Notice;
use plumbline_core::formats::protocol::{Effect, RunPhase};
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::store::state_client::{lock_info, state};
use serde_json::{Value, json};

use super::harness::{Flow, WORKSPACES};

/// A file that fails to plan.
pub const BROKEN: &str = "resource \"terraform_data\" \"x\" { input = var.sizee }\n";
pub const NET_OUTPUTS: &str = "data.terraform_remote_state.net.outputs";

/// Contents by path.
type Files = BTreeMap<String, String>;

/// The infrastructure, and the saved plans.
#[derive(Default)]
pub struct Cloud {
    /// By working directory.
    pub resources: BTreeMap<String, Files>,
    /// By run: the resources afterwards, and the paths that change.
    plans: BTreeMap<RunId, (Files, Vec<String>)>,
    applied: Vec<String>,
}

impl Cloud {
    /// The infrastructure after applying these files in every workspace.
    pub fn at(files: &Files) -> Self {
        let resources = WORKSPACES.map(|name| (name.to_owned(), configuration(files, name))).into();
        Self { resources, ..Self::default() }
    }

    /// No variable is declared, and the only output is `id` of `net`, once `net/outputs.tf` is applied.
    fn error(&self, wanted: &Files) -> Option<Notice> {
        let error = |summary| Notice::error("terraform_error", summary);
        if let Some((path, _)) = wanted.iter().find(|(_, text)| text.as_str() == BROKEN) {
            return Some(error("Reference to undeclared input variable").at(path.clone(), 1));
        }
        let (_, read) = wanted.values().find_map(|text| text.split_once(NET_OUTPUTS))?;
        let name = read.split(' ').next().unwrap().trim_start_matches('.');
        let detail = format!(
            "This object does not have an attribute named \"{name}\".\n\n    │ {NET_OUTPUTS} is object"
        );
        (name != "id" || !self.resources["net"].contains_key("net/outputs.tf"))
            .then(|| error("Unsupported attribute").detail(detail))
    }

    fn plan(&mut self, run: RunId, directory: &str, wanted: Files) -> (String, Effect) {
        let existing = &*self.resources.entry(directory.to_owned()).or_default();
        let paths: BTreeSet<&String> = existing.keys().chain(wanted.keys()).collect();
        let paths = Vec::from_iter(
            paths.into_iter().filter(|path| existing.get(*path) != wanted.get(*path)).cloned(),
        );
        let changes =
            Vec::from_iter(paths.iter().map(|path| change(path, existing.get(path), wanted.get(path))));

        let part =
            |change: &Value| (change["address"].as_str().unwrap().to_owned(), digest(change).to_string());
        let mut parts = BTreeMap::from_iter(changes.iter().map(part));
        parts.insert("configuration".into(), digest(&json!(wanted)).to_string());

        let mut plan = json!({ "format_version": "1.2", "complete": true, "errored": false, "resource_changes": changes });
        if let Some(path) = paths.iter().find(|path| path.ends_with("/outputs.tf")) {
            plan["output_changes"] = if wanted.contains_key(path) {
                json!({ "id": { "actions": ["create"], "before": null, "after": "new" } })
            } else {
                json!({ "id": { "actions": ["delete"], "before": "new", "after": null } })
            };
        }
        let plan = if paths.is_empty() { NO_CHANGES.to_owned() } else { plan.to_string() };
        self.plans.insert(run, (wanted, paths));
        (plan, Effect { digest: digest(&json!(parts)), parts })
    }

    fn apply(&mut self, run: RunId, directory: &str) {
        let (wanted, paths) = self.plans[&run].clone();
        for path in paths {
            let size = String::from_iter(
                wanted.get(&path).into_iter().flat_map(|text| text.matches(char::is_numeric)),
            );
            self.applied.push(format!("{path}={size}"));
        }
        self.resources.insert(directory.to_owned(), wanted);
    }
}

impl Flow {
    /// Every applied change in order, as `PATH=SIZE`. A removal has no size.
    pub fn applied(&self) -> Vec<String> {
        self.cloud.lock().unwrap().applied.clone()
    }

    /// Performs the next plan or apply. Returns false if none is due.
    pub async fn execute(&self) -> bool {
        let Some(executor) = Box::pin(FakeExecutor::try_start(&self.plane)).await else { return false };
        match executor.bundle.phase {
            RunPhase::Plan => Box::pin(self.plan(executor)).await,
            RunPhase::Apply => Box::pin(self.apply(executor)).await,
        }
        true
    }

    /// Begins the next apply and fails it. An interrupted apply blocks its workspace.
    pub async fn fail_apply(&self, is_interrupted: bool) {
        let executor = Box::pin(FakeExecutor::start(&self.plane)).await;
        accepted(executor.begin_apply().await);
        let failure =
            json!({ "kind": "permanent", "error": "quota exceeded", "is_state_whole": !is_interrupted });
        accepted(executor.call(Method::POST, "fail", failure).await);
    }

    async fn plan(&self, mut executor: FakeExecutor<'_>) {
        let (bundle, source) = (&executor.bundle, &executor.bundle.source);
        let base = bundle.merge.as_ref().map(|merge| merge.base_commit.as_str());
        let files = self.forge.files(source.commit.as_deref().unwrap_or(&source.branch), base);
        let wanted = configuration(&files, &source.working_dir);
        let error = self.cloud.lock().unwrap().error(&wanted);
        if let Some(error) = error {
            executor.report_notices(&[error]).await;
            return accepted(executor.fail("permanent", "terraform plan failed").await);
        }
        let (plan, effect) = self.cloud.lock().unwrap().plan(bundle.run_id, &source.working_dir, wanted);
        executor.effect = bundle.effect.is_some().then_some(effect);
        accepted(executor.plan(&plan).await);
    }

    async fn apply(&self, executor: FakeExecutor<'_>) {
        let bundle = &executor.bundle;
        let lock_id = bundle.executor_id.to_string();
        let lock: Value = serde_json::from_str(&lock_info(&lock_id)).unwrap();
        accepted(executor.begin_apply().await);
        accepted(executor.call(Method::POST, "state/lock", lock.clone()).await);

        self.cloud.lock().unwrap().apply(bundle.run_id, &bundle.source.working_dir);
        let (_, head) = executor.call(Method::GET, "state", json!({})).await;
        let next =
            state(head["serial"].as_i64().unwrap_or(0) + 1, &bundle.workspace_id.to_string(), &lock_id);
        accepted(
            executor
                .call(Method::PUT, &format!("state?ID={lock_id}"), serde_json::from_str(&next).unwrap())
                .await,
        );

        accepted(executor.call(Method::DELETE, "state/lock", lock).await);
        accepted(executor.apply_done().await);
    }
}

/// The Terraform files of a directory and of the modules that it calls.
fn configuration(files: &Files, directory: &str) -> Files {
    let is_own = |path: &str| {
        path.ends_with(".tf") && path.rsplit_once('/').is_some_and(|(parent, _)| parent == directory)
    };
    let mut found = Files::new();
    for (path, text) in files.iter().filter(|(path, _)| is_own(path)) {
        found.insert(path.clone(), text.clone());
        if let Some((_, source)) = text.split_once("source = \"../") {
            found.extend(configuration(files, source.split('"').next().unwrap()));
        }
    }
    found
}

/// The resource of `net/vpc.tf` is `terraform_data.net_vpc`.
fn change(path: &str, before: Option<&String>, after: Option<&String>) -> Value {
    let name = path.trim_end_matches(".tf").replace('/', "_");
    let action = match (before, after) {
        (None, _) => "create",
        (_, None) => "delete",
        _ => "update",
    };
    let [before, after] = [before, after].map(|text| text.map(|text| json!({ "input": text })));
    json!({
        "address": format!("terraform_data.{name}"), "mode": "managed", "type": "terraform_data", "name": name,
        "change": { "actions": [action], "before": before, "after": after },
    })
}

fn digest(value: &Value) -> Sha256Digest {
    Sha256Digest::of(value.to_string().as_bytes())
}

#[track_caller]
fn accepted((status, answer): (StatusCode, Value)) {
    assert!(status.is_success(), "{status} {answer}");
}
