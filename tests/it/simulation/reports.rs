//! What the scripted executor uploads and reports about a plan.

use std::collections::BTreeMap;

use http::Method;
use plumbline_core::delivery::gates::{GateKind, GateMode, conclude};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::notices::Notice;
use plumbline_core::formats::plans::{Known, find_drift, read_plan};
use plumbline_core::formats::protocol::{ArtifactKind, RunCommand};
use plumbline_test_support::executors::FakeExecutor;
use serde_json::{Value as Json, json};

use super::cloud::{Flaw, Plan, secret_of};
use super::code::Item;
use super::executor::accepted;
use super::kinds::plan_step;
use super::operations::Workspace;

pub struct Report {
    pub plan: Plan,
    /// Those that are not uploaded yet.
    pub artifacts: Vec<(ArtifactKind, Vec<u8>)>,
    /// The body of `POST plan/result`.
    done: Json,
}

impl Report {
    pub fn new(session: &FakeExecutor<'_>, workspace: Workspace, plan: Plan) -> Self {
        let bundle = &session.bundle;
        let (redacted, document) = (plan.json().to_string().into_bytes(), unredacted(&plan, workspace));
        let file = bundle.executor_id.to_string().into_bytes();
        let book = read_plan(&redacted, Known::NOTHING).unwrap().book;
        let contents = Vec::from_iter(plan.inputs.values.values().map(|value| value.content));
        let digest = Sha256Digest::of(format!("{contents:?} {:?}", plan.changes).as_bytes());
        let changes = Sha256Digest::of(format!("{:?}", plan.changes).as_bytes());
        let parts = BTreeMap::from([("files", digest), ("resource changes", changes)]);
        let base = bundle.state.as_ref().map(|state| (state.lineage.clone(), state.serial));
        let kept = bundle.external.is_some().then(|| (workspace.to_string(), plan.serial));
        let (lineage, serial) = kept.or(base).unzip();
        let done = json!({
            "plan_sha256": Sha256Digest::of(&file), "plan_json_sha256": Sha256Digest::of(&document),
            "base_lineage": lineage, "base_serial": serial,
            "summary": book.index.summary, "risk": plan.risk(), "gates": [],
            "effect": bundle.effect.as_ref().map(|_| json!({ "digest": digest, "parts": parts })),
            "drift": (bundle.command == RunCommand::Drift).then(|| find_drift(&redacted, Known::NOTHING.scrub).unwrap()),
        });
        let artifacts = vec![
            (ArtifactKind::PlanViews, book.bytes),
            (ArtifactKind::PlanJsonRedacted, redacted),
            (ArtifactKind::PlanJson, document),
            (ArtifactKind::PlanText, b"a plan in words".to_vec()),
            (ArtifactKind::PlanFile, file),
        ];
        Self { plan, artifacts, done }
    }

    /// Returns false if this plan cannot have the flaw.
    pub fn add_flaw(&mut self, session: &FakeExecutor<'_>, flaw: Flaw) -> bool {
        let is_possible = self.plan.flaw.is_none()
            && match flaw {
                Flaw::Finding => match session.bundle.gates.modes.scan {
                    GateMode::Enforce => session.bundle.scan.plans_when_blocked,
                    mode => mode == GateMode::Warn,
                },
                Flaw::MockOutputs => session.bundle.command == RunCommand::Plan,
                Flaw::Deferral | Flaw::NoEffects => true,
            };
        self.plan.flaw = self.plan.flaw.or(is_possible.then_some(flaw));
        is_possible
    }

    /// `None` if the attempt is over, here and in [`Self::finish`].
    pub async fn upload(&mut self, session: &FakeExecutor<'_>) -> Option<()> {
        while let Some((kind, bytes)) = self.artifacts.pop() {
            accepted((session.upload(kind, &bytes).await, Json::Null))?;
        }
        Some(())
    }

    pub async fn finish(&self, session: &FakeExecutor<'_>) -> Option<Json> {
        let (mut done, mut findings, notices) = (self.done.clone(), json!([]), notices(&self.plan));
        match self.plan.flaw {
            Some(Flaw::Finding) => {
                findings = json!([{ "rule": "CKV_AWS_20", "severity": "block", "message": "Public bucket" }])
            }
            Some(Flaw::MockOutputs) => done["effect"] = Json::Null,
            Some(Flaw::Deferral) => done["summary"]["deferred"] = json!(1),
            Some(Flaw::NoEffects) | None => {}
        }
        if !notices.is_empty() {
            let path = format!("steps/{}/notices", plan_step(session));
            accepted(
                session.call(Method::PUT, &path, json!({ "notices": notices, "notices_omitted": 0 })).await,
            )?;
        }
        let mode = session.bundle.gates.modes.scan;
        if mode != GateMode::Off {
            let scan = conclude(GateKind::Scan, mode, Ok(serde_json::from_value(findings).unwrap()));
            let bytes = json!([scan]).to_string().into_bytes();
            accepted((session.upload(ArtifactKind::GateResults, &bytes).await, Json::Null))?;
            done["gates"] = json!([scan.result]);
            done["gates_sha256"] = json!(Sha256Digest::of(&bytes));
        }
        if self.plan.flaw != Some(Flaw::NoEffects) {
            done["effects"] = json!(self.plan.effects());
        }
        accepted(session.call(Method::POST, "plan/result", done).await)
    }
}

fn notices(plan: &Plan) -> Vec<Notice> {
    let summary = "The Terragrunt hook \"notify\" runs after the apply, with its credentials";
    let hook = plan.hook().map(|command| Notice::warning("terragrunt_hook", summary).detail(command));
    let ignored =
        plan.has(Item::Notice).then(|| Notice::warning("ignored_setting", "A setting has no effect"));
    let mocks = (plan.flaw == Some(Flaw::MockOutputs))
        .then(|| Notice::warning("mock_outputs", "The plan uses mock outputs"));
    hook.into_iter().chain(ignored).chain(mocks).collect()
}

pub fn unredacted(plan: &Plan, workspace: Workspace) -> Vec<u8> {
    let mut document = plan.json();
    document["variables"] = json!({ "password": { "value": secret_of(workspace) } });
    document.to_string().into_bytes()
}
