//! Plans without a refresh before the full plan, so that users see their change sooner.
//!
//! The result is only displayed. A failed early plan does not fail the run, and the tool's output stays out of the log, where
//! "No changes" or a diagnostic would pass for the full plan's.
//!
//! It runs before the full plan and not beside it, because two sets of providers would double the memory. Data sources are
//! read twice, so a stack with one that runs a program gets no early plan.

use std::fmt::Display;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use plumbline_formats::configurations::{find_program_type, read_files};
use plumbline_formats::plans::{EarlyActions, EarlyDiff, Sources};
use plumbline_state_proxy::StateProxy;
use reqwest::Method;

use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;
use crate::snapshot::Snapshot;
use crate::terraform::Terraform;
use crate::{plan, redaction_set, unsaved_plans};

const LOG_BYTES_MAX: u64 = 64 << 10;
/// The early plan may take one of this many parts of the attempt's time.
const TIME_PARTS: u64 = 10;
const SEND_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns what the early plan would do, or `None` if the run has no such plan. Fails if its files cannot be removed,
/// because they could change the full plan.
pub(crate) async fn show(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    modules: &[PathBuf],
    log: &Log,
) -> Result<Option<EarlyActions>, StepError> {
    if !session.bundle.early_diff {
        return Ok(None);
    }
    let skip = |reason: &dyn Display| log.line(&format!("No early diff: {reason}"));
    if let Some(reason) = obstacle(session, terraform, modules) {
        skip(&reason);
        return Ok(None);
    }
    let Ok(snapshot) = Snapshot::of_checkout(session, terraform).inspect_err(|error| skip(error)) else {
        return Ok(None);
    };
    log.line("Planning without a refresh, for an early diff");
    let planned = Box::pin(plan_early(session, terraform, proxy)).await;
    snapshot.restore()?;
    drop(snapshot);
    let Ok((diff, actions)) = planned.inspect_err(|error| skip(error)) else { return Ok(None) };
    if let Some(diff) = diff {
        // Not behind the backlog, which a timeout must not interrupt.
        let callback = session.callback.direct();
        let send = callback.tell(Method::PUT, "plan/early-diff", &diff);
        if !matches!(tokio::time::timeout(SEND_TIMEOUT, Box::pin(send)).await, Ok(Ok(()))) {
            skip(&"the server did not accept it");
        }
    }
    log.line("Planning with a refresh");
    Ok(Some(actions))
}

/// A second plan would run a data source's program a second time.
pub(crate) fn obstacle(session: &Session, terraform: &Terraform<'_>, modules: &[PathBuf]) -> Option<String> {
    modules.iter().find_map(|directory| {
        let read = read_files(terraform.tool_name(), directory, &session.layout.repo).ok();
        let files = read.filter(|(_, unreadable)| unreadable.is_empty());
        match files.and_then(|(files, _)| find_program_type(&files).ok()) {
            Some(kind) => Some(format!("the data source {} runs a program", kind?)),
            None => Some("a module cannot be searched for data sources that run a program".into()),
        }
    })
}

async fn plan_early(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
) -> Result<(Option<EarlyDiff>, EarlyActions), StepError> {
    let log = Log::kept(&session.layout.ours.join("early.log"), LOG_BYTES_MAX, Arc::clone(&session.secrets))?;
    let limit = Duration::from_secs(session.bundle.lease.wall_clock_seconds / TIME_PARTS);
    let (stop, _timer) = session.stop.within(limit);
    let json = unsaved_plans::create(session, terraform, proxy, &log, &["-refresh=false"], &stop).await?;
    let add_sensitive = |plan: &_| drop(redaction_set::add_planned(session, plan));
    let (read, _) = plan::examine(session, &json, Sources::default(), add_sensitive)?;
    EarlyDiff::read(&read.book).map_err(|_| StepError::Permanent("failed to read the plan's changes".into()))
}
