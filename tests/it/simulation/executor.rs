//! A scripted executor. It speaks the real protocol one step at a time, so that anything can happen between two steps.

use std::collections::BTreeMap;

use http::{Method, StatusCode};
use plumbline_core::delivery::gates::{Finding, GateKind, GateMode, conclude};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::notices::Notice;
use plumbline_core::formats::plans::{Known, find_drift, find_restoration, read_plan};
use plumbline_core::formats::protocol::{ArtifactKind, RunCommand, RunPhase};
use plumbline_core::platform::ports::LaunchRequest;
use plumbline_test_support::executors::{FakeExecutor, nonce, trade};
use plumbline_test_support::forges::MAIN;
use plumbline_test_support::store::state_client::lock_info;
use serde_json::{Value as Json, json};
use uuid::Uuid;

use super::cloud::{DEFAULT_SIZE, Inputs, Plan, secret_of};
use super::code::{Item, Value};
use super::operations::Workspace;
use super::world::World;

pub struct Executor<'p> {
    pub run: Uuid,
    pub workspace: Workspace,
    pub handle: String,
    pub stage: Stage<'p>,
}

/// What an executor does next.
pub enum Stage<'p> {
    Trade(Box<LaunchRequest>),
    /// With the bundle's `extras`.
    Checkout(Box<FakeExecutor<'p>>, Json),
    /// Uploads the next artifact, or reports the plan if none is left.
    Report(Box<FakeExecutor<'p>>, Box<Report>),
    Begin(Box<FakeExecutor<'p>>),
    Write(Box<FakeExecutor<'p>>),
    Complete(Box<FakeExecutor<'p>>),
}

pub struct Report {
    plan: Plan,
    artifacts: Vec<(ArtifactKind, Vec<u8>)>,
    /// The body of `POST plan/complete`.
    done: Json,
    plans_when_blocked: bool,
}

impl<'p> Stage<'p> {
    /// `None` before the trade.
    pub fn session(&self) -> Option<&FakeExecutor<'p>> {
        match self {
            Self::Trade(_) => None,
            Self::Checkout(session, _) | Self::Report(session, _) => Some(session),
            Self::Begin(session) | Self::Write(session) | Self::Complete(session) => Some(session),
        }
    }

    /// Reports the plan with a failed scan. `None` without a plan, if the scan must come first, or if the attempt is over.
    pub async fn report_blocked_plan(&self) -> Option<Json> {
        let Self::Report(session, report) = self else { return None };
        if !report.plans_when_blocked {
            return None;
        }
        for (kind, bytes) in &report.artifacts {
            accepted((session.upload(*kind, bytes).await, Json::Null))?;
        }
        let finding = json!({ "rule": "CKV_AWS_20", "severity": "block", "message": "The bucket is public" });
        finish_plan(session, report, vec![serde_json::from_value(finding).unwrap()]).await
    }

    pub fn has_begun_apply(&self) -> bool {
        matches!(self, Self::Write(_) | Self::Complete(_))
    }
}

impl<'p> World<'p> {
    /// Takes one step. Returns `None` if the executor has finished or was refused, and so exits.
    pub async fn advance(&mut self, executor: Executor<'p>) -> Option<Executor<'p>> {
        let Executor { run, workspace, .. } = executor;
        let stage = match executor.stage {
            Stage::Trade(launch) => {
                let mut bundle = accepted(trade(self.plane, &launch.ticket, &nonce(1)).await)?;
                let extras = bundle["extras"].take();
                let session = Box::new(FakeExecutor::traded(
                    self.plane,
                    *launch,
                    serde_json::from_value(bundle).unwrap(),
                ));
                match session.bundle.phase {
                    RunPhase::Plan => Stage::Checkout(session, extras),
                    RunPhase::Apply => Stage::Begin(session),
                }
            }
            Stage::Checkout(session, extras) => {
                let report = self.checkout(&session, workspace, &extras).await?;
                Stage::Report(session, Box::new(report))
            }
            Stage::Report(session, mut report) => {
                let Some((kind, bytes)) = report.artifacts.pop() else {
                    finish_plan(&session, &report, Vec::new()).await?;
                    self.model.planned(run, report.plan);
                    return None;
                };
                accepted((session.upload(kind, &bytes).await, Json::Null))?;
                Stage::Report(session, report)
            }
            Stage::Begin(session) => {
                accepted(session.begin_apply().await)?;
                self.model.began(run, &self.clouds[&workspace]);
                Stage::Write(session)
            }
            Stage::Write(session) => {
                self.write(&session, run, workspace).await;
                Stage::Complete(session)
            }
            Stage::Complete(session) => return accepted(session.apply_done().await).and(None),
        };
        Some(Executor { stage, ..executor })
    }

    /// Reads the code, the variables and the upstream output, and plans.
    async fn checkout(
        &self,
        session: &FakeExecutor<'_>,
        workspace: Workspace,
        extras: &Json,
    ) -> Option<Report> {
        let bundle = &session.bundle;
        let upload = extras["upload"]["sha256"].as_str().map(|digest| &self.uploads[digest]);
        let commit = bundle.source.commit.as_ref().or(self.repository.tips.get(&bundle.source.branch));
        let tree = match (upload, &bundle.merge) {
            (Some(tree), _) => Some(tree.clone()),
            (None, None) => Some(self.repository.commits[commit?].tree.clone()),
            (None, Some(merge)) => self.repository.commits[commit?]
                .merged_into(&self.repository.commits[&merge.base_commit], None),
        };
        let Some(tree) = tree else {
            return accepted(session.fail("permanent", "the pull request has conflicts").await).and(None);
        };
        let mut values = tree[workspace.stack].values.clone();
        let size = bundle.variables.iter().find(|variable| variable.key == "size");
        values.insert(
            Item::Setting,
            Value::unique(size.map_or(DEFAULT_SIZE, |size| size.value.parse().unwrap())),
        );
        values.extend(
            workspace.upstreams().next().map(|upstream| (Item::Upstream, self.clouds[&upstream].output)),
        );
        let plan = self.clouds[&workspace].plan(Inputs {
            values,
            revisions: tree.map(|code| code.revision),
            is_tracked_branch: bundle.source.branch == MAIN && bundle.merge.is_none(),
            is_destroy: bundle.command == RunCommand::Destroy,
            target: [Item::Service, Item::Cache]
                .into_iter()
                .find(|item| bundle.options.targets.contains(&item.address())),
        });

        let pinned = json!({ "status": "succeeded", "commit": commit, "tool_version": "1.11.4" });
        accepted(session.step(session.position(names::CLONE), pinned).await)?;
        let step = session.position(names::PLAN);
        let started = json!({ "step": { "position": step, "report": { "status": "running" }, "age_ms": 0 } });
        accepted(session.call(Method::POST, "reports", json!({ "reports": [started] })).await)?;
        let notices = notices(&plan);
        if !notices.is_empty() {
            let body = json!({ "notices": notices, "notices_omitted": 0 });
            accepted(session.call(Method::PUT, &format!("steps/{step}/notices"), body).await)?;
        }
        if extras["is_drift_repair"] == true {
            let found = find_restoration(&unredacted(&plan, workspace), Known::NOTHING.scrub).unwrap();
            accepted(session.call(Method::PUT, "plan/restoration", json!(found)).await)?;
        }
        Some(report(session, workspace, plan, extras))
    }

    async fn write(&mut self, session: &FakeExecutor<'_>, run: Uuid, workspace: Workspace) {
        let (id, version) = (session.bundle.executor_id.to_string(), self.next_version());
        let lock: Json = serde_json::from_str(&lock_info(&id)).unwrap();
        let tfstate = self.clouds[&workspace].next_tfstate(workspace);
        // If the server does not take this report, users see the secret and property 5 fails.
        let digest = Sha256Digest::of(tfstate.to_string().as_bytes());
        session
            .call(Method::POST, "secrets/outputs", json!({ "tfstate_sha256": digest, "names": ["url"] }))
            .await;
        for (method, path, body) in [
            (Method::POST, "state/lock".to_owned(), lock.clone()),
            (Method::PUT, format!("state?ID={id}"), tfstate),
            (Method::DELETE, "state/lock".to_owned(), lock),
        ] {
            let (status, answer) = session.call(method, &path, body).await;
            assert!(status.is_success(), "{path}: {status} {answer}");
        }
        self.model.writes(run, &self.clouds[&workspace], version);
        self.clouds.get_mut(&workspace).unwrap().apply(self.model.runs[&run].plan.as_ref().unwrap(), version);
    }
}

fn notices(plan: &Plan) -> Vec<Notice> {
    let summary = "The Terragrunt hook \"notify\" runs after the apply, with its credentials";
    let hook = plan.hook().map(|command| Notice::warning("terragrunt_hook", summary).detail(command));
    let ignored =
        plan.has(Item::Notice).then(|| Notice::warning("ignored_setting", "A setting has no effect"));
    hook.into_iter().chain(ignored).collect()
}

fn unredacted(plan: &Plan, workspace: Workspace) -> Vec<u8> {
    let mut document = plan.json();
    document["variables"] = json!({ "password": { "value": secret_of(workspace) } });
    document.to_string().into_bytes()
}

fn report(session: &FakeExecutor<'_>, workspace: Workspace, plan: Plan, extras: &Json) -> Report {
    let bundle = &session.bundle;
    let (redacted, document) = (plan.json().to_string().into_bytes(), unredacted(&plan, workspace));
    let file = bundle.executor_id.to_string().into_bytes();
    let book = read_plan(&redacted, Known::NOTHING).unwrap().book;
    let contents = Vec::from_iter(plan.inputs.values.values().map(|value| value.content));
    let digest = Sha256Digest::of(format!("{contents:?} {:?}", plan.changes).as_bytes());
    let done = json!({
        "plan_sha256": Sha256Digest::of(&file), "plan_json_sha256": Sha256Digest::of(&document),
        "base_lineage": bundle.state.as_ref().map(|state| &state.lineage),
        "base_serial": bundle.state.as_ref().map(|state| state.serial),
        "summary": book.index.summary, "risk": plan.risk(), "gates": [],
        "effect": bundle.effect.as_ref().map(|_| json!({ "digest": digest, "parts": BTreeMap::from([("files", digest)]) })),
        "drift": (bundle.command == RunCommand::Drift).then(|| find_drift(&redacted, Known::NOTHING.scrub).unwrap()),
    });
    let artifacts = vec![
        (ArtifactKind::PlanViews, book.bytes),
        (ArtifactKind::PlanJsonRedacted, redacted),
        (ArtifactKind::PlanJson, document),
        (ArtifactKind::PlanText, b"a plan in words".to_vec()),
        (ArtifactKind::PlanFile, file),
    ];
    Report { plan, artifacts, done, plans_when_blocked: extras["scan"]["plans_when_blocked"] == true }
}

async fn finish_plan(session: &FakeExecutor<'_>, report: &Report, findings: Vec<Finding>) -> Option<Json> {
    let (mut done, mode) = (report.done.clone(), session.bundle.gates.modes.scan);
    if mode != GateMode::Off {
        let scan = conclude(GateKind::Scan, mode, Ok(findings));
        let bytes = json!([scan]).to_string().into_bytes();
        accepted((session.upload(ArtifactKind::GateResults, &bytes).await, Json::Null))?;
        done["gates"] = json!([scan.result]);
        done["gates_sha256"] = json!(Sha256Digest::of(&bytes));
    }
    let result = json!({ "done": done, "effects": report.plan.effects() });
    match session.call(Method::POST, "plan/result", result).await {
        (StatusCode::NOT_FOUND, _) => accepted(session.call(Method::POST, "plan/complete", done).await),
        answer => accepted(answer),
    }
}

/// `None` if the attempt is over, such as after a cancellation.
#[track_caller]
pub fn accepted((status, answer): (StatusCode, Json)) -> Option<Json> {
    let is_over = [StatusCode::UNAUTHORIZED, StatusCode::CONFLICT, StatusCode::GONE].contains(&status);
    assert!(status.is_success() || is_over, "an executor's request failed: {status} {answer}");
    status.is_success().then_some(answer)
}
