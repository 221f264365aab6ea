//! One attempt from the trade to its last report.

use std::sync::Arc;
use std::time::Duration;

use plumbline_formats::protocol::{Assignment, AttemptFailed, Bundle, CancelMode, LeaseTerms, RunPhase};
use plumbline_formats::text::truncate;
use plumbline_formats::workspaces::WorkspaceKind;
use plumbline_telemetry as telemetry;
use reqwest::Method;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tracing::{Instrument as _, Span};

use crate::backlog::Backlog;
use crate::callback::{Callback, HeartbeatError, trade};
use crate::credentials::Cloud;
use crate::error::StepError;
use crate::git_access::GitAccess;
use crate::ignored_files::IgnoredFiles;
use crate::isolation::Isolation;
use crate::secret_files::SecretFiles;
use crate::session::{Layout, Session, Stop, StopSignal, secrets_of};
use crate::settings::Settings;
use crate::{apply, checkout_path, helm, instances, inventory, plan, spool};

/// How long a fresh executor tries to reach `callback`. Longer than a launch that was not recorded takes until a sweep
/// has found it, which is two minutes.
const TRADE_PATIENCE: Duration = Duration::from_secs(300);
const ERROR_CHARS_MAX: usize = 2000;

/// How the attempt ended, as an exit code for whoever reads the platform's log.
pub(crate) enum Outcome {
    /// Everything was reported.
    Reported,
    /// It could not begin or not report.
    Lost,
    /// It owns nothing any more and has said nothing.
    Fenced,
}

impl From<Outcome> for std::process::ExitCode {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Reported => Self::SUCCESS,
            Outcome::Lost => Self::FAILURE,
            Outcome::Fenced => Self::from(3),
        }
    }
}

/// Runs the attempt.
pub(crate) async fn run(settings: Settings) -> Outcome {
    match trade(&settings, TRADE_PATIENCE).await {
        Ok((callback, Assignment::Run(bundle))) => {
            let span = tracing::info_span!(
                "attempt", otel.name = ?bundle.phase, run.id = %bundle.run_id, task.id = %bundle.task_id,
                task.attempt = bundle.attempt,
            );
            let span = telemetry::follow(span, bundle.traceparent.as_deref());
            Box::pin(run_phase(settings, callback, *bundle)).instrument(span).await
        }
        Ok((callback, Assignment::Instance(bundle))) => {
            let span = tracing::info_span!(
                "attempt", otel.name = ?bundle.order.operation, instance.id = %bundle.order.instance_id,
                task.id = %bundle.task_id, task.attempt = bundle.attempt, business_unit.slug = bundle.business_unit,
            );
            let span = telemetry::follow(span, bundle.traceparent.as_deref());
            Box::pin(instances::run(settings, callback, *bundle)).instrument(span).await
        }
        Ok((callback, Assignment::Inventory(bundle))) => {
            let span = tracing::info_span!(
                "attempt", otel.name = "Inventory", task.id = %bundle.task_id, task.attempt = bundle.attempt,
                business_unit.slug = bundle.business_unit,
            );
            let span = telemetry::follow(span, bundle.traceparent.as_deref());
            Box::pin(inventory::run(settings, callback, *bundle)).instrument(span).await
        }
        Ok((callback, Assignment::SelfTest(bundle))) => {
            let span = tracing::info_span!("attempt", otel.name = "SelfTest", task.id = %settings.task_id);
            Box::pin(crate::self_test::run(settings, callback, *bundle)).instrument(span).await
        }
        Err(error) => {
            tracing::error!(%error, task.id = %settings.task_id, "failed to redeem the executor ticket");
            if error.kind().is_none() { Outcome::Fenced } else { Outcome::Lost }
        }
    }
}

async fn run_phase(settings: Settings, mut callback: Callback, mut bundle: Bundle) -> Outcome {
    tracing::info!("attempt started");
    callback.backlog = Backlog::start(&callback, bundle.phase, bundle.batches);
    let (stop_sender, stop) = StopSignal::new(settings.grace, bundle.phase);
    let beating =
        tokio::spawn(beat(callback.clone(), bundle.lease, Duration::ZERO, stop_sender).in_current_span());
    let mut left = apply::Left::default();
    let result = async {
        if bundle.task_id != settings.task_id {
            return Err(StepError::Permanent("the ticket belongs to another task".into()));
        }
        let (isolation, reservation) = Isolation::reserve(bundle.run_id, settings.isolate)?;
        let failed = || StepError::machine("failed to create the working directory");
        let mut layout = Layout::make(settings.work_dir.as_deref(), isolation).map_err(failed())?;
        if bundle.kind == WorkspaceKind::Terraform {
            layout.repo = checkout_path::of_run(bundle.workspace_id, bundle.checkout_name.as_deref())
                .map_err(failed())?;
        }
        let git_access = GitAccess::open(&bundle.source).await;
        let ignored_files = IgnoredFiles::take(&mut bundle)?;
        let secret_files = SecretFiles::take(&mut bundle)?;
        let mut cloud = Cloud::prepare(&settings, &callback, &bundle).await?;
        cloud.profiles =
            crate::aws_profiles::start(&settings, &callback, &bundle, &bundle.aws_profiles).await?;
        if !cloud.profiles.is_empty() {
            crate::aws_profiles::link_default_path(&layout, isolation).map_err(failed())?;
        }
        cloud.secret_files = secret_files;
        let session = Session {
            secrets: Arc::new(secrets_of(&bundle, &git_access, &cloud)),
            git_access,
            cloud,
            ignored_files,
            callback: callback.clone(),
            layout,
            isolation,
            reservation,
            stop,
            settings,
            bundle,
        };
        let result = match (session.bundle.kind, session.bundle.phase) {
            _ if let Some(check) = &session.bundle.state_check => {
                Box::pin(crate::state_check::run(&session, check)).await
            }
            _ if let Some(upgrade) = &session.bundle.rehearsal => {
                Box::pin(crate::rehearsal::run(&session, upgrade)).await
            }
            (WorkspaceKind::Terraform, RunPhase::Plan) => Box::pin(plan::run(&session)).await,
            (WorkspaceKind::Terraform, RunPhase::Apply) => Box::pin(apply::run(&session, &mut left)).await,
            (WorkspaceKind::Helm, RunPhase::Plan) => Box::pin(helm::plan(&session)).await,
            (WorkspaceKind::Helm, RunPhase::Apply) => Box::pin(helm::apply(&session, &mut left)).await,
        };
        left.unsaved = spool::close(&session);
        result.map_err(|error| error.reworded(|text| session.secrets.redact_text(&text).unwrap_or(text)))
    }
    .await;
    let outcome = finish(&callback, result, left).await;
    beating.abort();
    outcome
}

/// Reports a failure; a success has reported itself.
pub(crate) async fn finish(callback: &Callback, result: Result<(), StepError>, left: apply::Left) -> Outcome {
    // A refused report came first, and the last step's log must arrive before the run ends.
    let Err(error) = callback.backlog.settle().await.and(result) else {
        tracing::info!("attempt done");
        return Outcome::Reported;
    };
    let error = crate::disk::explain(error);
    tracing::warn!(%error, "attempt failed");
    telemetry::mark_failed(&Span::current());
    let Some(kind) = error.kind() else { return Outcome::Fenced };
    // The path comes first, because long errors are cut.
    let kept = left.unsaved.map(|path| format!("the executor kept unsaved state in {}; ", path.display()));
    let text = truncate(&format!("{}{error}", kept.unwrap_or_default()), ERROR_CHARS_MAX);
    let mut failed = AttemptFailed { kind, error: text, is_state_whole: left.is_state_whole };
    let callback = callback.direct();
    let mut reported = callback.tell(Method::POST, "fail", &failed).await;
    if matches!(reported, Err(StepError::Permanent(_))) {
        failed.error =
            "the attempt failed, and the control plane rejected its error message; see the log".into();
        reported = callback.tell(Method::POST, "fail", &failed).await;
    }
    match reported {
        Ok(()) => Outcome::Reported,
        Err(StepError::Fenced(_)) => Outcome::Fenced,
        Err(_) => Outcome::Lost,
    }
}

/// Renews the lease and passes on every reason to stop. An outage is none, and SIGTERM only once `drain` has passed.
pub(crate) async fn beat(
    callback: Callback,
    lease: LeaseTerms,
    drain: Duration,
    stop: watch::Sender<Option<Stop>>,
) {
    let say = |reason: Stop| {
        stop.send_if_modified(|current| {
            // Fencing is stronger than a cancel: nothing may be reported after it.
            let is_news = current.is_none() || (reason == Stop::Fenced && *current != Some(Stop::Fenced));
            if is_news {
                *current = Some(reason);
            }
            is_news
        })
    };
    let every = Duration::from_secs(lease.heartbeat_seconds.max(1));
    // The trade has just renewed the lease.
    let mut ticks = tokio::time::interval_at(tokio::time::Instant::now() + every, every);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let over = tokio::time::sleep(Duration::from_secs(lease.wall_clock_seconds));
    tokio::pin!(over);
    let (Ok(mut terminate), Ok(mut interrupt)) =
        (signal(SignalKind::terminate()), signal(SignalKind::interrupt()))
    else {
        tracing::error!("failed to install signal handlers");
        return;
    };
    let drained = async {
        terminate.recv().await;
        tracing::info!(?drain, "received SIGTERM; draining");
        tokio::time::sleep(drain).await;
    };
    tokio::pin!(drained);
    let (mut is_over, mut is_drained) = (false, false);
    loop {
        tokio::select! {
            _ = ticks.tick() => match callback.heartbeat(every).await {
                Ok(answer) if answer.cancel == CancelMode::Interrupt => { say(Stop::Cancelled); }
                Ok(_) => {}
                Err(HeartbeatError::Fenced) => { say(Stop::Fenced); }
                Err(HeartbeatError::Away(reason)) => tracing::warn!(reason, "heartbeat failed; continuing"),
            },
            () = &mut over, if !is_over => {
                is_over = true;
                say(Stop::TimedOut(lease.wall_clock_seconds));
            }
            () = &mut drained, if !is_drained => {
                is_drained = true;
                say(Stop::Interrupted);
            }
            _ = interrupt.recv() => { say(Stop::Interrupted); }
        }
    }
}
