//! A scripted executor. It speaks the real protocol one step at a time, so that anything can happen between two steps.

use http::{Method, StatusCode};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::plans::{Known, find_restoration};
use plumbline_core::formats::protocol::{RunCommand, RunPhase};
use plumbline_core::platform::ports::LaunchRequest;
use plumbline_test_support::executors::{FakeExecutor, nonce, trade};
use plumbline_test_support::forges::MAIN;
use plumbline_test_support::store::state_client::lock_info;
use serde_json::{Value as Json, json};
use uuid::Uuid;

use super::cloud::{DEFAULT_SIZE, Inputs, Part};
use super::code::{Item, Value};
use super::kinds::{WorkspaceKind, plan_step};
use super::operations::Workspace;
use super::reports::{Report, unredacted};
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
    Checkout(Box<FakeExecutor<'p>>),
    /// Uploads the artifacts, and reports the plan in a second step.
    Report(Box<FakeExecutor<'p>>, Box<Report>),
    Begin(Box<FakeExecutor<'p>>),
    Write(Box<FakeExecutor<'p>>),
    Complete(Box<FakeExecutor<'p>>),
}

impl<'p> Stage<'p> {
    /// `None` before the trade.
    pub fn session(&self) -> Option<&FakeExecutor<'p>> {
        match self {
            Self::Trade(_) => None,
            Self::Checkout(session) | Self::Report(session, _) => Some(session),
            Self::Begin(session) | Self::Write(session) | Self::Complete(session) => Some(session),
        }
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
                let bundle = accepted(trade(self.plane, &launch.ticket, &nonce(1)).await);
                if self.model.runs[&run].approver.is_some() {
                    self.compare_ticket(run, bundle.is_some()).await;
                } else if bundle.is_some() {
                    self.model.attempted(run);
                }
                let bundle = bundle?;
                let session = Box::new(FakeExecutor::traded(
                    self.plane,
                    *launch,
                    serde_json::from_value(bundle).unwrap(),
                ));
                match session.bundle.phase {
                    RunPhase::Plan => Stage::Checkout(session),
                    RunPhase::Apply => Stage::Begin(session),
                }
            }
            Stage::Checkout(session) => {
                let report = self.checkout(&session, workspace).await?;
                Stage::Report(session, Box::new(report))
            }
            Stage::Report(session, mut report) if !report.artifacts.is_empty() => {
                report.upload(&session).await?;
                Stage::Report(session, report)
            }
            Stage::Report(session, report) => {
                report.finish(&session).await?;
                self.model.planned(run, report.plan);
                self.compare_plan(run).await;
                return None;
            }
            Stage::Begin(session) => {
                let (is_accepted, mut predicted) =
                    (self.begin_apply(&session, run).await, self.model.obstacles(run));
                predicted.extend(self.is_outdated(run).then_some("stale"));
                self.compare_apply(run, predicted, is_accepted).await;
                is_accepted.then_some(())?;
                self.model.began(run, &self.clouds[&workspace]);
                Stage::Write(session)
            }
            Stage::Write(session) => {
                self.write(&session, run, workspace).await;
                Stage::Complete(session)
            }
            Stage::Complete(session) => return self.complete_apply(&session, workspace).await.and(None),
        };
        Some(Executor { stage, ..executor })
    }

    /// Reads the code, the variables and the upstream output, and plans.
    async fn checkout(&self, session: &FakeExecutor<'_>, workspace: Workspace) -> Option<Report> {
        let bundle = &session.bundle;
        let upload = bundle.upload.as_ref().map(|upload| upload.sha256.to_string());
        let commit = bundle.source.commit.as_ref().or(self.repository.tips.get(&bundle.source.branch));
        let tree = match (upload.as_deref(), &bundle.merge) {
            (Some(digest), _) => Some(self.uploads[digest].clone()),
            (None, None) => Some(self.repository.commits[commit?].tree.clone()),
            (None, Some(merge)) => self.repository.commits[commit?]
                .merged_into(&self.repository.commits[&merge.base_commit], None),
        };
        let Some(tree) = tree else {
            return accepted(session.fail("permanent", "the pull request has conflicts").await).and(None);
        };
        let mut values = tree[workspace.stack].values.clone();
        let size = bundle.variables.iter().find(|variable| variable.key.ends_with("size"));
        values.insert(
            Item::Setting,
            Value::unique(size.map_or(DEFAULT_SIZE, |size| size.value.parse().unwrap())),
        );
        values.extend(
            workspace.upstreams().next().map(|upstream| (Item::Upstream, self.clouds[&upstream].output)),
        );
        let base = bundle
            .merge
            .as_ref()
            .map(|merge| &merge.base_commit)
            .or(commit.filter(|_| bundle.source.branch == MAIN));
        let plan = self.clouds[&workspace].plan(Inputs {
            values,
            revisions: tree.map(|code| code.revision),
            is_tracked_branch: bundle.source.branch == MAIN && bundle.merge.is_none(),
            position: base.map(|id| (self.repository.commits[id].number, bundle.merge.is_some())),
            upload,
            base: bundle.merge.as_ref().map(|merge| {
                self.repository.commits[&merge.base_commit].tree[workspace.stack].values.clone()
            }),
            is_destroy: bundle.command == RunCommand::Destroy,
            part: part(&bundle.options.targets, &json!(bundle.selection)),
        });

        begin_plan(session, commit).await?;
        self.report_base(session, workspace).await?;
        // No property may depend on it, so it differs from every real plan.
        let early = json!({ "address": "early.diff", "kind": "resource", "action": "delete", "risk": ["stateful_destroy"] });
        if bundle.early_diff {
            accepted(
                session
                    .call(Method::PUT, "plan/early-diff", json!({ "changes": [early], "omitted": 0 }))
                    .await,
            )?;
        }
        if bundle.is_drift_repair {
            let found = find_restoration(&unredacted(&plan, workspace), Known::NOTHING.scrub).unwrap();
            accepted(session.call(Method::PUT, "plan/restoration", json!(found)).await)?;
        }
        Some(Report::new(session, workspace, plan))
    }

    async fn write(&mut self, session: &FakeExecutor<'_>, run: Uuid, workspace: Workspace) {
        let version = self.next_version();
        self.model.writes(run, &self.clouds[&workspace], version);
        let (cloud, plan) = (self.clouds.get_mut(&workspace).unwrap(), self.model.runs[&run].plan());
        let touched =
            plan.changes.iter().map(|one| json!({ "address": one.item.address(), "action": one.action() }));
        session.call(Method::POST, "apply/touched", json!({ "resources": Vec::from_iter(touched) })).await;
        cloud.apply(plan, version);
        match self.kind(workspace) {
            WorkspaceKind::Managed => {
                write_tfstate(session, self.clouds[&workspace].tfstate(workspace)).await
            }
            WorkspaceKind::KeptBackend => _ = self.report_target(session, workspace).await,
            WorkspaceKind::Helm => {}
        }
    }
}

pub async fn begin_plan(session: &FakeExecutor<'_>, commit: Option<&String>) -> Option<Json> {
    let pinned = json!({ "status": "succeeded", "commit": commit, "tool_version": "1.11.4" });
    accepted(session.step(session.position(names::CLONE), pinned).await)?;
    let step = plan_step(session);
    let started = json!({ "step": { "position": step, "report": { "status": "running" }, "age_ms": 0 } });
    accepted(session.call(Method::POST, "reports", json!({ "reports": [started] })).await)
}

pub async fn write_tfstate(session: &FakeExecutor<'_>, tfstate: Json) {
    let id = session.bundle.executor_id.to_string();
    let lock: Json = serde_json::from_str(&lock_info(&id)).unwrap();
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
}

/// `None` if the attempt is over, such as after a cancellation.
#[track_caller]
pub fn accepted((status, answer): (StatusCode, Json)) -> Option<Json> {
    let is_over = [StatusCode::UNAUTHORIZED, StatusCode::CONFLICT, StatusCode::GONE].contains(&status);
    assert!(status.is_success() || is_over, "an executor's request failed: {status} {answer}");
    status.is_success().then_some(answer)
}

fn part(targets: &[String], selection: &serde_json::Value) -> Option<Part> {
    let item =
        |address: &str| [Item::Service, Item::Cache].into_iter().find(|item| item.address() == address);
    let target = targets.first().and_then(|address| item(address)).map(Part::Target);
    let excluded = selection["exclude"][0].as_str().and_then(item).map(Part::Exclude);
    target.or(excluded).or(selection["invoke"].is_string().then_some(Part::Invoke))
}
