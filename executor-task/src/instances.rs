//! An attempt of a task about an instance, from its trade to its last report.

use std::sync::Arc;

use plumbline_formats::ids::{RunId, WorkspaceId};
use plumbline_formats::protocol::{
    Bundle, InstanceBundle, InstanceGates, Operation, RunCommand, RunPhase, Tool,
};
use plumbline_formats::workspaces::WorkspaceKind;
use reqwest::Method;
use tracing::Instrument as _;

use crate::apply::Left;
use crate::callback::Callback;
use crate::credentials::Cloud;
use crate::error::StepError;
use crate::git_access::GitAccess;
use crate::helm;
use crate::isolation::{Isolation, Reservation};
use crate::logs::Log;
use crate::session::{Layout, Session, StopSignal, secrets_of};
use crate::settings::Settings;
use crate::supervisor::{Outcome, beat, finish};

/// What is kept of what `helm` says: whoever looks after it has the last words in the error.
const LOG_BYTES_MAX: u64 = 1 << 20;

/// Runs the attempt.
pub(crate) async fn run(settings: Settings, callback: Callback, instance: InstanceBundle) -> Outcome {
    tracing::info!("attempt started");
    // As in a plan: whoever lost the lease stops at once, for the next one may be at work.
    let (stop_sender, stop) = StopSignal::new(settings.grace, RunPhase::Plan);
    let beating =
        tokio::spawn(beat(callback.clone(), instance.lease, settings.drain, stop_sender).in_current_span());
    let result = work(settings, &callback, &instance, stop).await;
    let outcome = finish(&callback, result, Left::default()).await;
    beating.abort();
    outcome
}

async fn work(
    settings: Settings,
    callback: &Callback,
    instance: &InstanceBundle,
    stop: StopSignal,
) -> Result<(), StepError> {
    let gates = gates(callback, instance.order.operation).await?;
    let bundle = Bundle { gates: gates.settings, scan: gates.scan, ..bundle(instance) };
    // Every process of the user is killed after a step. That ends a `helm` that an earlier change left behind, but previews,
    // refreshes and deliveries run beside other tasks of the instance.
    let user = match instance.order.operation {
        Operation::Provision | Operation::Upgrade | Operation::Deprovision => bundle.run_id,
        Operation::Verify | Operation::Preview => RunId(instance.task_id.0),
    };
    let isolation = Isolation::choose(user, settings.isolate)?;
    let failed = StepError::machine("failed to create the working directory");
    let layout = Layout::make(settings.work_dir.as_deref(), isolation).map_err(failed)?;
    let git_access = GitAccess::open(&bundle.source).await;
    let cloud = Cloud::prepare(&settings, callback, &bundle).await?;
    let secrets = Arc::new(secrets_of(&bundle, &git_access, &cloud));
    let log = Log::kept(&layout.ours.join("helm.log"), LOG_BYTES_MAX, Arc::clone(&secrets))?;
    let callback = callback.clone();
    let session = Session {
        secrets,
        git_access,
        cloud,
        ignored_files: Default::default(),
        callback,
        layout,
        isolation,
        reservation: Reservation::default(),
        stop,
        settings,
        bundle,
    };
    let result = helm::work(&session, instance, (gates.package.as_ref(), gates.is_changed), &log).await?;
    session.callback.tell(Method::POST, "result", &result).await
}

/// No gate blocks a deletion or a health check.
async fn gates(callback: &Callback, operation: Operation) -> Result<InstanceGates, StepError> {
    match operation {
        Operation::Verify | Operation::Deprovision => Ok(InstanceGates::off()),
        Operation::Provision | Operation::Upgrade | Operation::Preview => {
            callback.post("gates", &serde_json::json!({})).await
        }
    }
}

/// What the tools of a session look at. There is no run, so it has no source and no steps.
fn bundle(instance: &InstanceBundle) -> Bundle {
    let id = instance.order.instance_id;
    Bundle {
        token: instance.token.clone(),
        executor_id: instance.executor_id,
        task_id: instance.task_id,
        run_id: RunId(id.0),
        workspace_id: WorkspaceId(id.0),
        workspace_argument: id.to_string(),
        kind: WorkspaceKind::Helm,
        phase: RunPhase::Apply,
        command: RunCommand::Apply,
        attempt: instance.attempt,
        lease: instance.lease,
        tool: Tool { name: "helm".into(), version: None, pinned: false },
        cluster: Some(instance.cluster.clone()),
        secrets: instance.secrets.clone(),
        log_bytes_max: LOG_BYTES_MAX,
        traceparent: instance.traceparent.clone(),
        ..Bundle::default()
    }
}
