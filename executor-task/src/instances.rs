//! An attempt of a task about an instance, from its trade to its last report.

use std::sync::Arc;

use plumbline_formats::ids::{RunId, WorkspaceId};
use plumbline_formats::protocol::extras::{InstanceGates, RunExtras};
use plumbline_formats::protocol::{
    Bundle, GateSettings, InstanceBundle, Operation, RunCommand, RunPhase, Source, TerraformSettings, Tool,
};
use plumbline_formats::runs::RunOptions;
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
    let bundle = bundle(instance, gates.settings);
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
    let extras = RunExtras { scan: gates.scan, ..RunExtras::default() };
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
        extras,
    };
    let result = helm::work(&session, instance, (gates.package.as_ref(), gates.is_changed), &log).await?;
    if session.callback.tell_if_served(Method::POST, "result", &result).await? {
        return Ok(());
    }
    session.callback.tell(Method::POST, "done", &result.done).await
}

/// No gate blocks a deletion or a health check, and a server up to 0.2.0 has no gates for instances.
async fn gates(callback: &Callback, operation: Operation) -> Result<InstanceGates, StepError> {
    let settings = match operation {
        Operation::Verify | Operation::Deprovision => None,
        Operation::Provision | Operation::Upgrade | Operation::Preview => {
            callback.post_if_served("gates", &serde_json::json!({})).await?
        }
    };
    Ok(settings.unwrap_or_else(InstanceGates::off))
}

/// What the tools of a session look at. There is no run, so it has no source and no steps.
fn bundle(instance: &InstanceBundle, gates: GateSettings) -> Bundle {
    Bundle {
        protocol: instance.protocol,
        token: instance.token.clone(),
        run_password: String::new(),
        executor_id: instance.executor_id,
        task_id: instance.task_id,
        run_id: RunId(instance.order.instance_id.0),
        workspace_id: WorkspaceId(instance.order.instance_id.0),
        kind: WorkspaceKind::Helm,
        phase: RunPhase::Apply,
        command: RunCommand::Apply,
        options: RunOptions::default(),
        attempt: instance.attempt,
        lease: instance.lease,
        source: Source {
            repo_url: String::new(),
            branch: String::new(),
            commit: None,
            working_dir: ".".into(),
            credentials: Vec::new(),
            allow_private_addresses: false,
            private_networks: Default::default(),
        },
        merge: None,
        effect: None,
        tool: Tool { name: "helm".into(), version: None, pinned: false },
        terraform: TerraformSettings::default(),
        variables: Vec::new(),
        environment_variables: Vec::new(),
        environment: std::collections::BTreeMap::new(),
        aws: None,
        cluster: Some(instance.cluster.clone()),
        token_files: Vec::new(),
        secrets: instance.secrets.clone(),
        steps: Vec::new(),
        state: None,
        plan: None,
        release: None,
        gates,
        log_bytes_max: LOG_BYTES_MAX,
        traceparent: instance.traceparent.clone(),
    }
}
