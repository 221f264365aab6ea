//! The apply phase: applies exactly the approved plan, with the state written through `callback`.

use std::path::PathBuf;
use std::sync::Arc;

use plumbline_formats::notices::{MISSING_ARCHIVE, Notice};
use plumbline_formats::protocol::{ApplyBegun, ApplyDone, ArtifactKind, TouchedResource};
use plumbline_formats::runs::step_names as names;
use plumbline_state_proxy::{Backing, Child, Delivery, Live, MemoryFile, StateProxy, Upstream, check_file};
use reqwest::Method;
use serde_json::{Value, json};

use crate::apply_log::ApplyLog;
use crate::checkout_path::{self, Occupied};
use crate::child::Output;
use crate::configuration::Configuration;
use crate::diagnostics::terraform::Diagnostics;
use crate::error::StepError;
use crate::hooks::{self, Point};
use crate::logs::Log;
use crate::outside_files::{self, Restored};
use crate::plan::PLAN_NAME;
use crate::redaction_set::{self, Tracked};
use crate::session::Session;
use crate::terraform::{self, LOCK_FILE, Terraform};
use crate::terragrunt::Record;
use crate::uploads::{download, upload};
use crate::{archive, cli_config, external, git, spool, tools, touched};

/// A step's summary has room for these.
const TOUCHED_BYTES_MAX: usize = 3 << 10;
const UNSAVED_INTERVAL: std::time::Duration = std::time::Duration::from_secs(30);

/// What an apply left behind, also when it fails.
#[derive(Debug, Default)]
pub(crate) struct Left {
    /// What it touched.
    pub(crate) touched: Vec<TouchedResource>,
    /// Whether the stored state tells all of it.
    pub(crate) is_state_whole: bool,
    /// The directory with state that the server does not have.
    pub(crate) unsaved: Option<PathBuf>,
}

/// Runs all steps and reports the apply.
pub(crate) async fn run(session: &Session, left: &mut Left) -> Result<(), StepError> {
    let upstream: Arc<dyn Upstream> = Arc::new(session.callback.clone());
    let delivery = Delivery::start(Arc::clone(&upstream), spool::create(session));
    let live = Live { upstream, delivery: delivery.clone(), child: Child::Run, unlock_patience: None };
    let proxy = terraform::start_proxy(session, Backing::Live(live)).await?;
    let Prepared { terraform, configuration, tracked, _occupied, _restored } = session
        .step(names::PREPARE, async |log, report| {
            terraform::tell(&proxy, log);
            let prepared = prepare(session, &proxy, log).await?;
            report.tool = Some(prepared.terraform.name());
            report.tool_version = Some(prepared.terraform.version());
            Ok(prepared)
        })
        .await?;
    tracked.outputs.watch(&delivery);
    let configuration = configuration.as_ref();
    hooks::run_for(session, configuration, Point::PreApply, &terraform, &proxy).await?;
    let summary = session
        .step(names::APPLY, async |log, report| {
            terraform::tell(&proxy, log);
            let applied = tokio::select! {
                applied = apply(session, &terraform, &proxy, &tracked, log, left) => applied,
                never = report_unsaved(session, &delivery) => never,
            };
            report.summary = match &applied {
                Ok(summary) => summary.clone(),
                Err(_) => Some(summarise_touched(&left.touched)),
            };
            applied
        })
        .await?;
    unless_fenced(hooks::run_for(session, configuration, Point::PostApply, &terraform, &proxy).await)?;
    let shown = session
        .step(names::OUTPUT, async |log, _| {
            terraform::tell(&proxy, log);
            outputs(session, &terraform, &proxy, log).await
        })
        .await;
    unless_fenced(shown)?;
    unless_fenced(Box::pin(tracked.settle(session)).await)?;
    let last =
        delivery.last_delivered().map(|sha256| format!("?tfstate_sha256={sha256}")).unwrap_or_default();
    session.callback.tell(Method::POST, &format!("apply/complete{last}"), &ApplyDone { summary }).await
}

/// Tells the server, for its alert, for as long as it does not accept a state.
async fn report_unsaved(session: &Session, delivery: &Delivery) -> ! {
    loop {
        let waiting = delivery.oldest_unsettled();
        tokio::time::sleep(UNSAVED_INTERVAL).await;
        if waiting.is_some() && delivery.oldest_unsettled() == waiting {
            let _ = session.callback.direct().tell(Method::POST, "apply/unsaved", &()).await;
        }
    }
}

/// Asks for permission to change things. From then on, the attempt is never repeated.
pub(crate) async fn begin(session: &Session, begun: &ApplyBegun, left: &mut Left) -> Result<(), StepError> {
    // The server may have recorded the start and then failed, but nothing has been changed.
    let answer = session.callback.tell(Method::POST, "apply/begin", begun).await;
    left.is_state_whole = answer.is_err();
    answer
}

/// Everything is applied: a cancel that came too late, a hook that fails, or outputs that cannot be read do not undo it. The
/// step says so.
pub(crate) fn unless_fenced(after: Result<(), StepError>) -> Result<(), StepError> {
    match after {
        Err(fenced @ StepError::Fenced(_)) => Err(fenced),
        Err(error) => {
            tracing::warn!(%error, "a step after the apply failed");
            Ok(())
        }
        Ok(()) => Ok(()),
    }
}

struct Prepared<'a> {
    terraform: Terraform<'a>,
    configuration: Option<Configuration>,
    tracked: Tracked,
    _occupied: Occupied,
    _restored: Restored,
}

async fn prepare<'a>(session: &'a Session, proxy: &StateProxy, log: &Log) -> Result<Prepared<'a>, StepError> {
    let reference = session.plan()?;
    let occupied = checkout_path::occupy(session, log).await?;
    let directory = if let Some(sha256) = reference.working_directory_sha256 {
        Box::pin(git::check_base(session, log)).await?;
        archive::restore(session, sha256, log).await?;
        git::working_dir(&session.layout.repo, &session.bundle.source.working_dir)?
    } else {
        log.warning(Notice::warning(
            MISSING_ARCHIVE,
            "this plan has no archived working directory, so its commit and modules are downloaded again",
        ));
        terraform::clone(session, log).await?.0
    };
    let configuration = terraform::load_configuration(session, &directory, log)?;
    session.ignored_files.restore(session, log)?;
    let record = Box::pin(Record::restore(session)).await?;
    let directory = record.as_ref().map_or(directory, |record| record.directory.clone());
    let failed = || StepError::machine("failed to restore the approved plan files");
    if let Some(sha256) = reference.lock_file_sha256 {
        let ours = session.layout.ours.join("approved.lock.hcl");
        download(&session.callback, ArtifactKind::LockFile, &ours, sha256).await?;
        let path = directory.join(LOCK_FILE);
        if std::fs::symlink_metadata(&path).is_ok() {
            std::fs::remove_file(&path).map_err(failed())?;
        }
        std::fs::copy(&ours, &path).map_err(failed())?;
    }
    terraform::hand_over(session, &directory)?;
    cli_config::write(session)?;
    let wish = tools::wish(&session.bundle.tool, configuration.as_ref())?;
    let terraform = Terraform::choose(session, log, directory, &wish).await?.with_record(record);
    Box::pin(tools::provide_programs(session, log)).await?;
    let tracked = Box::pin(redaction_set::complete_for_apply(session, &terraform)).await?;
    match reference.working_directory_sha256 {
        Some(_) => terraform.init_restored(log, proxy).await?,
        None => terraform.init(log, proxy).await?,
    }
    Box::pin(redaction_set::add_decrypted(session, &terraform, proxy, log)).await?;
    Box::pin(external::inspect(session, &terraform, proxy, log)).await?;
    let plan = session.layout.given.join(PLAN_NAME);
    download(&session.callback, ArtifactKind::PlanFile, &plan, reference.sha256).await?;
    session.isolation.share(&plan).map_err(failed())?;
    let restored = outside_files::restore(session, terraform.directory(), log).await?;
    Ok(Prepared { terraform, configuration, tracked, _occupied: occupied, _restored: restored })
}

async fn apply(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    tracked: &Tracked,
    log: &Log,
    left: &mut Left,
) -> Result<Option<Value>, StepError> {
    let reference = session.plan()?;
    let begun = ApplyBegun {
        plan_sha256: reference.sha256,
        working_directory_sha256: reference.working_directory_sha256,
    };
    begin(session, &begun, left).await?;
    let plan = session.layout.given.join(PLAN_NAME).to_string_lossy().into_owned();
    let (news, told) = touched::start(session.callback.clone());
    let mut reader = ApplyLog::telling(news, Arc::clone(&session.secrets));
    let mut show = |bytes: &[u8]| log.write(bytes);
    let more = session.bundle.options.apply_arguments();
    let mut args = vec!["apply", "-input=false", "-json"];
    args.extend(more.iter().map(String::as_str));
    // A plan file must stay the last argument.
    args.push(&plan);
    let ended = {
        let diagnostics = Diagnostics::new(session, log, "apply");
        let mut read = |bytes: &[u8]| {
            reader.push(bytes, &mut show);
            reader.take_diagnostics().into_iter().for_each(|diagnostic| diagnostics.add(diagnostic));
        };
        terraform.with_diagnostics(&diagnostics, Output::Reader(&mut read), &args, proxy).await
    };
    // Before any request, which waits while the server is unreachable.
    if !ended.as_ref().is_ok_and(|ended| ended.code == Some(0)) {
        spool::keep_errored(session, &terraform.path(spool::ERRORED));
    }
    reader.finish(&mut show);
    let summary;
    (left.touched, summary) = reader.facts();
    // Also when the child was lost: what it has written must arrive.
    let delivered = proxy.close().await;
    let is_in_place = match session.bundle.external {
        Some(_) => {
            Box::pin(external::copy_applied(session, terraform, proxy, &tracked.outputs, &reader, log)).await
                && (left.touched.is_empty() || external::pulled_state(session).exists())
        }
        None => proxy.was_locked(),
    };
    let is_readable = delivered.is_ok()
        && (is_in_place || session.bundle.external.is_none())
        && Box::pin(crate::encryption::decrypt_state(session, terraform, proxy, log)).await.is_ok();
    Box::pin(report_end(session, reader, is_readable, log)).await;
    if told.await.is_err() {
        tracing::error!("the task that reports changed resources crashed");
    }
    let ended = ended?;
    let is_success = ended.code == Some(0);
    // 1 is an orderly failure, also after an interrupt. A crash or a kill ends it with something else.
    // A plan that names another backend is applied past the state that we keep.
    let went_past_us = !is_in_place && (is_success || !left.touched.is_empty());
    left.is_state_whole =
        matches!(ended.code, Some(0 | 1)) && !ended.was_killed && delivered.is_ok() && !went_past_us;
    if !is_success || delivered.is_err() {
        save_errored_state(session, terraform, log).await;
    }
    ended.check_stopped(is_success)?;
    if !is_success {
        return Err(StepError::Permanent(format!("terraform apply {}", ended.describe())));
    }
    delivered.map_err(StepError::Permanent)?;
    if went_past_us {
        return Err(StepError::Permanent(match session.bundle.external {
            Some(_) => "the apply finished, but its state could not be verified in the backend".into(),
            None => "the apply bypassed this workspace's state: the plan uses another backend".into(),
        }));
    }
    Ok(summary)
}

/// Shows the outputs once the sensitive values of the new state are redacted, and reports the end of the apply.
async fn report_end(session: &Session, mut reader: ApplyLog, is_state_stored: bool, log: &Log) {
    if !reader.has_output_values() || is_state_stored && redaction_set::add_applied(session).await.is_ok() {
        reader.show_outputs(&mut |bytes| log.write(bytes));
    } else {
        log.line(
            "plumbline: the outputs are not shown, because the new state could not be read to redact them",
        );
    }
    reader.report_end();
}

/// What a failed apply touched, for the people who look at the step.
fn summarise_touched(touched: &[TouchedResource]) -> Value {
    let mut room = TOUCHED_BYTES_MAX;
    let shown: Vec<&TouchedResource> = touched
        .iter()
        .take_while(|one| {
            let bytes = json!(one).to_string().len() + 1;
            room = room.saturating_sub(bytes);
            room > 0
        })
        .collect();
    json!({ "touched": shown, "touched_not_shown": touched.len() - shown.len() })
}

async fn save_errored_state(session: &Session, terraform: &Terraform<'_>, log: &Log) {
    match upload_errored_state(session, terraform).await {
        Ok(false) => {}
        Ok(true) => {
            spool::remove(session);
            log.line("plumbline: terraform failed to write the state; errored.tfstate is saved with the run")
        }
        Err(error) => log.line(&format!("plumbline: failed to save errored.tfstate: {error}")),
    }
}

/// Returns `false` if Terraform left no such file.
async fn upload_errored_state(session: &Session, terraform: &Terraform<'_>) -> Result<bool, StepError> {
    let unreadable = |error: std::io::Error| StepError::Permanent(format!("it cannot be read: {error}"));
    let from = terraform.path(spool::ERRORED);
    let mut copy = session.layout.ours.join("errored_state.upload");
    let mut copied = crate::files::copy_left_by_child(&from, &copy);
    let memory = copied.is_err().then(MemoryFile::create);
    if let Some(Ok(memory)) = &memory {
        copy = memory.path();
        copied = crate::files::copy_left_by_child(&from, &copy);
    }
    if !copied.map_err(unreadable)? {
        return Ok(false);
    }
    if let Err(reason) = check_file(&copy).map_err(unreadable)? {
        // A part of a state still names resources that have to be imported.
        let mut message = format!("it is incomplete or invalid: {reason}");
        if copy.metadata().map_err(unreadable)?.len() > 0 {
            upload(&session.callback, ArtifactKind::ErroredState, &copy).await?;
            message.push_str("; the run has the fragment, which cannot be pushed");
        }
        return Err(StepError::Permanent(message));
    }
    upload(&session.callback, ArtifactKind::ErroredState, &copy).await.map(|_| true)
}

async fn outputs(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    log: &Log,
) -> Result<(), StepError> {
    let path = session.layout.ours.join("outputs.json");
    let file = std::fs::File::create(&path).map_err(StepError::machine("failed to create outputs.json"))?;
    let ended =
        terraform.with_proxy(log, Output::File(file), &["output", "-no-color", "-json"], proxy).await?;
    ended.require_success("terraform output")?;
    upload(&session.callback, ArtifactKind::Outputs, &path).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_names_as_many_touched_resources_as_it_has_room_for() {
        let touched: Vec<TouchedResource> = (0..200)
            .map(|number| TouchedResource {
                address: format!("terraform_data.number[{number}]"),
                action: "create".into(),
                id: Some("x".repeat(40)),
            })
            .collect();
        let summary = summarise_touched(&touched);
        let shown = summary["touched"].as_array().unwrap().len();
        assert!(shown > 10 && summary.to_string().len() < 4 << 10, "{shown}");
        assert_eq!(summary["touched_not_shown"], 200 - shown);
        assert_eq!(summarise_touched(&touched[..2])["touched_not_shown"], 0);
    }
}
