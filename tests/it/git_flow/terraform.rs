//! A stand-in for Terraform that plans from the repository's real content: every `.tf` file is one resource.

use std::collections::{BTreeMap, BTreeSet};

use http::{Method, StatusCode};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::ids::{RunId, WorkspaceId};
use plumbline_core::formats::notices::Notice;
use plumbline_core::formats::protocol::{Bundle, Effect, RunCommand, RunPhase};
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES, external_report};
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
    /// By the name of a state: its first working directory, followed by `@` and what else selects it.
    pub resources: BTreeMap<String, Files>,
    states: BTreeMap<WorkspaceId, String>,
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

    fn plan(&mut self, bundle: &Bundle, state: &str, wanted: Files) -> (String, Effect) {
        let is_replaced =
            |path: &str| bundle.options.replace.iter().any(|one| change(path, None, None)["address"] == *one);
        let existing = &*self.resources.entry(state.to_owned()).or_default();
        let paths: BTreeSet<&String> = existing.keys().chain(wanted.keys()).collect();
        let paths = Vec::from_iter(
            paths
                .into_iter()
                .filter(|path| existing.get(*path) != wanted.get(*path) || is_replaced(path))
                .cloned(),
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
        self.plans.insert(bundle.run_id, (wanted, paths));
        (plan, Effect { digest: digest(&json!(parts)), parts })
    }

    fn apply(&mut self, run: RunId, state: &str) {
        let (wanted, paths) = self.plans[&run].clone();
        for path in paths {
            let size = String::from_iter(
                wanted.get(&path).into_iter().flat_map(|text| text.matches(char::is_numeric)),
            );
            self.applied.push(format!("{path}={size}"));
        }
        self.resources.insert(state.to_owned(), wanted);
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

    fn state_of(&self, bundle: &Bundle) -> String {
        let is_own = |name: &&str| self.workspaces.get(name) == Some(&bundle.workspace_id.to_string());
        let mut parts = vec![WORKSPACES.into_iter().find(is_own).unwrap_or(&bundle.source.working_dir)];
        parts.extend(
            bundle.terraform.var_files.iter().chain(&bundle.terraform.workspace_name).map(String::as_str),
        );
        self.cloud
            .lock()
            .unwrap()
            .states
            .entry(bundle.workspace_id)
            .or_insert_with(|| parts.join("@"))
            .clone()
    }

    async fn plan(&self, mut executor: FakeExecutor<'_>) {
        let (bundle, source) = (&executor.bundle, &executor.bundle.source);
        let base = bundle.merge.as_ref().map(|merge| merge.base_commit.as_str());
        let files = self.forge.files(source.commit.as_deref().unwrap_or(&source.branch), base);
        let state = self.state_of(bundle);
        // A move changes no address.
        let (first, now) = (state.split('@').next().unwrap(), &source.working_dir);
        let address = |path: String| {
            path.strip_prefix(now)
                .filter(|rest| rest.starts_with('/'))
                .map_or(path.clone(), |rest| format!("{first}{rest}"))
        };
        let (code, is_destroy) = (configuration(&files, now), bundle.command == RunCommand::Destroy);
        let is_protected = is_destroy && code.values().any(|text| text.contains("prevent_destroy = true"));
        if is_protected {
            executor
                .report_notices(&[Notice::error("prevent_destroy", "Instance cannot be destroyed")])
                .await;
            return accepted(executor.fail("permanent", "terraform plan failed").await);
        }
        let wanted = code.into_iter().filter(|_| !is_destroy);
        let wanted = Files::from_iter(wanted.map(|(path, text)| (address(path), text)));
        let is_unadopted =
            bundle.state.is_none() && wanted.values().any(|text| text.contains("backend \"s3\""));
        let unadopted = is_unadopted.then(|| Notice::warning("unadopted_state", "Plumbline has no state"));
        let problem = report_backend(&executor).await.unwrap_or(unadopted);
        if let Some(warning) = problem.as_ref().filter(|notice| !notice.is_error()) {
            executor.report_notices(std::slice::from_ref(warning)).await;
        }
        let error = self.cloud.lock().unwrap().error(&wanted).or(problem.filter(Notice::is_error));
        if let Some(error) = error {
            executor.report_notices(&[error]).await;
            return accepted(executor.fail("permanent", "terraform plan failed").await);
        }
        let (plan, effect) = self.cloud.lock().unwrap().plan(bundle, &state, wanted);
        executor.effect = bundle.effect.is_some().then_some(effect);
        accepted(executor.plan(&plan).await);
    }

    async fn apply(&self, executor: FakeExecutor<'_>) {
        let bundle = &executor.bundle;
        let lock_id = bundle.executor_id.to_string();
        let lock: Value = serde_json::from_str(&lock_info(&lock_id)).unwrap();
        let (name, is_kept) = (self.state_of(bundle), report_backend(&executor).await.is_some());
        accepted(executor.begin_apply().await);
        self.cloud.lock().unwrap().apply(bundle.run_id, &name);
        if is_kept {
            return accepted(executor.apply_done().await);
        }

        accepted(executor.call(Method::POST, "state/lock", lock.clone()).await);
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

/// Reports an empty backend of the workspace's own, and returns the server's objection. `None` if the state is managed.
async fn report_backend(executor: &FakeExecutor<'_>) -> Option<Option<Notice>> {
    let report = external_report(&executor.bundle.workspace_id.to_string(), None);
    let (status, verdict) = executor.call(Method::POST, "external-state", report).await;
    (status != StatusCode::NOT_FOUND).then(|| {
        accepted((status, verdict.clone()));
        serde_json::from_value(verdict["problem"].clone()).unwrap()
    })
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
