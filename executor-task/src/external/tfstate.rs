//! Pulls the external state, reports it, and sends the server a copy when it asks for one.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use plumbline_formats::notices::{Notice, STATE_NOT_COPIED};
use plumbline_formats::protocol::external::{ExternalReport, ExternalVerdict, StateContent};
use plumbline_formats::protocol::{PlanDone, StateUploadAnswer, StateUploadBegin};
use plumbline_state_proxy::{StateProxy, digests, transfers};
use reqwest::Method;

use super::backend;
use super::contents::Contents;
use crate::apply_log::ApplyLog;
use crate::child::Output;
use crate::error::StepError;
use crate::logs::Log;
use crate::plan::PLAN_NAME;
use crate::redacted_outputs::OutputReporter;
use crate::redaction_set;
use crate::session::Session;
use crate::terraform::Terraform;

const ROUTE: &str = "external-state";
/// Each needs a fresh presigned URL.
const UPLOAD_TRIES: usize = 3;
/// Terraform and OpenTofu write a remote state at the end of an apply, and at most once in each such interval before.
const PERSIST_SECONDS: u64 = 20;

/// Lineage and serial of the state that [`inspect`] found.
static INSPECTED: OnceLock<Option<(String, i64)>> = OnceLock::new();

/// Where the latest pull is stored, if it found a state. The child cannot read it.
pub(crate) fn pulled_state(session: &Session) -> PathBuf {
    session.layout.ours.join("pulled-state.json")
}

/// After `init`: adds the state's sensitive values to the redaction set, and fails a run that must not use this state.
pub(crate) async fn inspect(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    log: &Log,
) -> Result<(), StepError> {
    if session.bundle.external.is_none() {
        return Ok(());
    }
    let report = pull(session, terraform, proxy, None, log).await?;
    if report.tfstate.is_some() {
        let state = redaction_set::add_own(session, Some(&pulled_state(session)))?;
        Box::pin(redaction_set::add_shared(session, terraform, state)).await?;
    }
    INSPECTED
        .get_or_init(|| report.tfstate.as_ref().map(|tfstate| (tfstate.lineage.clone(), tfstate.serial)));
    match send(session, &report, log).await? {
        Some(problem) if problem.is_error() => {
            let error = format!("{}. {}", problem.summary, problem.remedy.as_deref().unwrap_or_default());
            log.notice(problem);
            Err(StepError::Permanent(error))
        }
        problem => {
            problem.into_iter().for_each(|problem| log.warning(problem));
            Ok(())
        }
    }
}

/// Names the inspected state as the plan's base, and fails if the plan read another.
pub(crate) fn bind_plan(plan: &Path, done: &mut PlanDone) -> Result<(), StepError> {
    let Some(inspected) = INSPECTED.get() else { return Ok(()) };
    check_plan(plan)?;
    (done.base_lineage, done.base_serial) = inspected.clone().unzip();
    Ok(())
}

/// Fails if the plan did not read the inspected state.
pub(crate) fn check_plan(plan: &Path) -> Result<(), StepError> {
    // An encrypted plan cannot be read here. Its apply compares the state again, as every apply does.
    if INSPECTED
        .get()
        .is_some_and(|inspected| planned_facts(plan).is_some_and(|it| it.version() != *inspected))
    {
        return Err(StepError::Transient("the state in the backend changed while the plan started".into()));
    }
    Ok(())
}

/// After an apply, whatever its result. Returns whether the backend still has the workspace's state.
pub(crate) async fn copy_applied(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    outputs: &OutputReporter,
    apply: &ApplyLog,
    log: &Log,
) -> bool {
    if session.stop.is_fenced() {
        return false;
    }
    let copied = async {
        let report = pull(session, terraform, proxy, Some(apply), log).await?;
        if let Some(tfstate) = &report.tfstate {
            outputs.clone().report_file(pulled_state(session), tfstate.sha256).await;
        }
        send(session, &report, log).await
    };
    let why = match Box::pin(copied).await {
        Ok(None) => return true,
        Ok(Some(problem)) => problem.summary,
        Err(error) => error.to_string(),
    };
    log.warning(
        Notice::warning(STATE_NOT_COPIED, "the state could not be verified after the apply").detail(why),
    );
    false
}

async fn pull(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    apply: Option<&ApplyLog>,
    log: &Log,
) -> Result<ExternalReport, StepError> {
    let location = backend::location(session, terraform)?;
    let (path, failed) = (pulled_state(session), || StepError::machine("failed to store the pulled state"));
    let output = Output::File(File::create(&path).map_err(failed())?);
    let ended = Box::pin(terraform.with_credentials(log, output, &["state", "pull"], proxy)).await;
    let printed = std::fs::read(&path).and_then(|bytes| std::fs::remove_file(&path).map(|()| bytes));
    ended?.require_success("terraform state pull")?;
    let printed = printed.map_err(failed())?;
    // The cause could quote the state.
    let unreadable = || StepError::Permanent("terraform state pull did not print a state".into());
    let (facts, document) = parse(&printed).ok_or_else(unreadable)?;
    let is_empty = facts.is_empty();
    let content = Some(StateContent {
        sha256: facts.digest_without(&BTreeSet::new()),
        is_overtaken: apply
            .is_some_and(|apply| is_overtaken(&facts, apply, &session.layout.given.join(PLAN_NAME))),
    });
    let Some((lineage, serial)) = facts.version() else {
        log.line(&format!("No state in {location}"));
        return Ok(ExternalReport { location, tfstate: None, is_empty, content });
    };
    log.line(&format!("State in {location}: serial {serial} of lineage {lineage}"));
    let found = std::fs::write(&path, document).and_then(|()| digests(&path)).map_err(failed())?;
    let tfstate = StateUploadBegin {
        lock_id: None,
        serial,
        lineage,
        size_bytes: found.size_bytes,
        md5: hex::encode(found.md5),
        sha256: found.sha256,
        terraform_version: facts.terraform_version,
    };
    Ok(ExternalReport { location, tfstate: Some(tfstate), is_empty, content })
}

/// Whether the state has changes that the apply did not make. Others can write it before Terraform locks it, and after it unlocks.
fn is_overtaken(pulled: &Contents, apply: &ApplyLog, plan: &Path) -> bool {
    let differs = |named| {
        planned_facts(plan).is_some_and(|prior| prior.digest_without(named) != pulled.digest_without(named))
    };
    let (before, after) = (INSPECTED.get().cloned().flatten(), pulled.version());
    let writes = before.as_ref().zip(after.as_ref()).map(|((_, before), (_, after))| after.abs_diff(*before));
    let has_extra_write = writes
        .zip(apply.duration)
        .is_some_and(|(writes, took)| writes > 1 + took.as_secs() / PERSIST_SECONDS);
    before != after && (has_extra_write || apply.named_instances().is_none_or(differs))
}

/// Skips the warnings that a tool may print before and after the document.
fn parse(printed: &[u8]) -> Option<(Contents, &[u8])> {
    let before = printed.split_inclusive(|byte| *byte == b'\n').take_while(|line| !line.starts_with(b"{"));
    let rest = &printed[before.map(<[u8]>::len).sum::<usize>()..];
    let mut documents = serde_json::Deserializer::from_slice(rest).into_iter::<Contents>();
    let facts = documents.next().transpose().ok()?.unwrap_or_default();
    Some((facts, &rest[..documents.byte_offset()]))
}

fn planned_facts(plan: &Path) -> Option<Contents> {
    let mut archive = zip::ZipArchive::new(File::open(plan).ok()?).ok()?;
    let entry = archive.by_name("tfstate").ok()?;
    serde_json::from_reader(BufReader::new(entry)).ok()
}

/// Returns why this is not the workspace's state, if it is not. A copy that fails is only a warning: no run needs it.
async fn send(session: &Session, report: &ExternalReport, log: &Log) -> Result<Option<Notice>, StepError> {
    let mut why = String::new();
    for _ in 0..UPLOAD_TRIES {
        let ExternalVerdict { problem, upload } = session.callback.post(ROUTE, report).await?;
        let Some((upload, tfstate)) = upload.zip(report.tfstate.as_ref()) else { return Ok(problem) };
        match copy(session, &upload, tfstate.size_bytes).await {
            Ok(()) => return Ok(problem),
            Err(error) if error.is_stop() => return Err(error),
            Err(error) => why = error.to_string(),
        }
    }
    let summary = "Plumbline's copy of the state was not updated, so search and the inventory are outdated";
    log.warning(Notice::warning(STATE_NOT_COPIED, summary).detail(why));
    Ok(None)
}

async fn copy(session: &Session, upload: &StateUploadAnswer, size_bytes: u64) -> Result<(), StepError> {
    let callback = &session.callback;
    let sent = transfers::put(callback.http(), &upload.request, &pulled_state(session), size_bytes).await;
    sent.map_err(StepError::Transient)?;
    let commit = format!("{ROUTE}/copies/{}/commit", upload.upload_id);
    callback.tell(Method::POST, &commit, &serde_json::json!({})).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pull_is_a_state_or_none_and_never_a_part_of_one() {
        let state = "{\n  \"serial\": 3, \"lineage\": \"l\", \"resources\": [{}]\n}";
        let printed = format!("Warning: {{deprecated}}\n\n{state}\nWarning\n");
        let (facts, document) = parse(printed.as_bytes()).unwrap();
        assert_eq!((facts.version(), document), (Some(("l".into(), 3)), state.as_bytes()));
        for none in ["", "\n", r#"{"serial":0,"lineage":"","outputs":{},"resources":[]}"#] {
            assert_eq!(parse(none.as_bytes()).unwrap().0.version(), None);
        }
        assert!(parse(&state.as_bytes()[..20]).is_none());
    }
}
