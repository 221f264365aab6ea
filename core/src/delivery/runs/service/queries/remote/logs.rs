//! Serves the log of a phase by offset.

use std::ops::Range;

use serde_json::json;

use super::log_tokens::{Awaited, LogToken};
use crate::Deps;
use crate::delivery::runs::decision::again::CHANGED_INPUTS;
use crate::delivery::runs::decision::{Objection, findings};
use crate::delivery::runs::remote::summaries::Summary;
use crate::delivery::runs::remote::transcripts::{self, Part, StepLog};
use crate::delivery::runs::remote::{self, PhaseStatus};
use crate::delivery::runs::service::decision::facts::{self, Moment};
use crate::delivery::runs::service::queries::views;
use crate::delivery::runs::service::records::leases::step_phase;
use crate::delivery::runs::service::records::{access, expiry, logs, notices, reading};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, RunStatus};
use crate::formats::ids::RunId;
use crate::formats::links;
use crate::formats::protocol::RunPhase;
use crate::platform::access::{Ctx, Scope};
use crate::platform::db::Query;
use crate::platform::grants::Operation;
use crate::platform::tasks::waits;
use crate::targets::workspaces;

const PAGE_BYTES_MAX: usize = 1 << 20;
/// The reason becomes part of a URL.
const REASON_CHARS_MAX: usize = 160;

/// Creates a token for [`read`], and audits that the caller reads the log.
#[plumbline_macros::boxed]
pub async fn token(deps: &Deps, ctx: &Ctx, id: RunId, phase: RunPhase) -> Result<String, RunError> {
    let conn = deps.db.conn().await?;
    let mut run = access::get(&conn, ctx, id, Operation::ReadLogs).await?.run;
    reading::record(&conn, &run, ctx, json!({ "log": phase })).await?;
    let is_current = (phase == RunPhase::Apply) == (run.status == RunStatus::Applying);
    let awaited = match phase {
        RunPhase::Plan if is_current && run.waiting.is_some() => Awaited::Clearance,
        RunPhase::Apply if remote::is_confirmable(&run) => Awaited::Clearance,
        RunPhase::Plan | RunPhase::Apply if is_current => {
            let mut codes =
                reading::explain_waits(&conn, std::slice::from_mut(&mut run), &deps.limits).await?;
            let is_delayed = codes.pop().flatten().is_some_and(|code| code != waits::STARTING);
            if is_delayed { Awaited::Executor } else { Awaited::Nothing }
        }
        RunPhase::Plan | RunPhase::Apply => Awaited::Nothing,
    };
    let reason = run.waiting.iter().flat_map(|waiting| waiting.reason.chars());
    let reason = reason.filter(|it| !it.is_control()).take(REASON_CHARS_MAX).collect();
    Ok(LogToken { run_id: id, phase, awaited, reason, created_at: ctx.now }.sign(&deps.keys)?)
}

/// The status of a phase for a client that may be following its log. After an empty read, Terraform asks for the status and
/// stops reading if it is final. A phase that ends between those requests would lose its summary, so it counts as running
/// until the next read.
pub async fn followed_status(deps: &Deps, run: &Run, phase: RunPhase) -> Result<PhaseStatus, RunError> {
    let status = remote::phase_status(run, phase);
    let is_unread = status.has_ended()
        && store::remote::is_log_awaited(&deps.db.conn().await?, run.id, step_phase(phase)).await?;
    Ok(if is_unread { PhaseStatus::Running } else { status })
}

/// At most `limit` bytes from `offset`. Empty if there are none yet.
#[plumbline_macros::boxed]
pub async fn read(
    deps: &Deps,
    token: &str,
    offset: usize,
    limit: Option<usize>,
) -> Result<Vec<u8>, RunError> {
    let token = LogToken::verify(&deps.keys, token).ok_or(RunError::NotFound("log"))?;
    let (id, phase) = (token.run_id, token.phase);
    let conn = deps.db.conn().await?;
    // The run before its steps: if its phase has ended, the steps are final.
    let run = store::find(&conn, None, id).await?.ok_or(RunError::NotFound("log"))?;
    if let Some(completed_at) = run.run.completed_at
        && store::remote::now(&conn).await? >= token.expires_at(completed_at)
    {
        return Err(RunError::NotFound("log"));
    }
    let steps = store::remote::step_logs(&conn, id, step_phase(phase)).await?;
    let url = links::run(&deps.public_url, id);
    let summary = match remote::phase_status(&run.run, phase).has_ended() {
        true => Some(summary(&conn, deps, &run, phase, &url).await?),
        false => None,
    };
    drop(conn);
    let workspace_url = links::workspace(&deps.public_url, run.run.workspace_id);
    let awaited = match token.awaited {
        Awaited::Nothing => None,
        Awaited::Clearance if phase == RunPhase::Apply => Some(format!("approval: {url}")),
        Awaited::Clearance if token.reason.is_empty() => Some(format!("the workspace: {workspace_url}")),
        Awaited::Clearance => Some(format!("the workspace: {}. See {workspace_url}", token.reason)),
        Awaited::Executor => Some(format!("an executor: {}. See {url}", token.reason)),
    };
    let parts = transcripts::parts(phase, awaited.as_deref(), &steps, summary.as_deref());
    let limit = limit.unwrap_or(PAGE_BYTES_MAX).min(PAGE_BYTES_MAX);
    let mut page = Vec::new();
    for (part, range) in transcripts::window(parts, offset, limit) {
        let end = page.len() + range.len();
        match part {
            Part::Text(text) => page.extend_from_slice(&text.as_bytes()[range]),
            Part::Padding(_) => page.resize(end, b' '),
            Part::Step(step) => page.extend(read_step(deps, id, step, range).await?),
        }
        // A sweep has just moved the log to the object store. The client's next request finds it there.
        if page.len() < end {
            break;
        }
    }
    if page.is_empty() || summary.is_some() {
        let conn = deps.db.conn().await?;
        // On a busy server, the run's row can stay locked past the lock timeout. Terraform exits if a read fails.
        match store::remote::set_log_awaited(&conn, id, step_phase(phase), summary.is_none()).await {
            Err(error) if error.is_transient() => tracing::warn!(%error, "failed to record a log's reader"),
            recorded => recorded?,
        }
    }
    Ok(page)
}

async fn read_step(deps: &Deps, id: RunId, step: &StepLog, range: Range<usize>) -> Result<Vec<u8>, RunError> {
    let [from, to] = [range.start, range.end].map(|at| i64::try_from(at).unwrap_or(i64::MAX));
    let mut bytes: Vec<u8> = match &step.key {
        Some(key) => deps.blobs.get_part(key, from.unsigned_abs()..to.unsigned_abs()).await?.into(),
        None => logs::live(&deps.db.conn().await?, id, step.position, step.attempt, from, to).await?,
    };
    transcripts::mask_markers(&mut bytes);
    Ok(bytes)
}

async fn summary(
    query: &impl Query,
    deps: &Deps,
    run: &StoredRun,
    phase: RunPhase,
    url: &str,
) -> Result<String, RunError> {
    let (mut shown, added) = notices::of_phase(query, run.run.id, step_phase(phase)).await?;
    // Changed inputs are recorded at approval, when a client may still be reading the plan's summary.
    for notice in added {
        if CHANGED_INPUTS.contains(&notice.code.as_str()) == (phase == RunPhase::Apply) {
            shown.push(notice);
        }
    }
    let cost_change = views::of(query, run.run.clone()).await?.cost_change;
    let (findings, omitted) = match phase {
        RunPhase::Plan if run.run.approval_digest.is_some() => findings_of(query, deps, run).await?,
        RunPhase::Plan | RunPhase::Apply => (Vec::new(), Some(0)),
    };
    let summary = Summary {
        run: &run.run,
        remote: run.remote.unwrap_or_default(),
        cost_change: cost_change.as_ref(),
        notices: &shown,
        findings: &findings,
        omitted,
        url,
    };
    let text = summary.text(phase);
    Ok(match expiry::find(query, &run.run).await? {
        Some(expired) => format!("{}\n{text}", expired.message),
        None => text,
    })
}

/// The findings as of the plan, which its approval does not change, and the number of effects that they leave out.
async fn findings_of(
    query: &impl Query,
    deps: &Deps,
    run: &StoredRun,
) -> Result<(Vec<Objection>, Option<u32>), RunError> {
    let workspace = workspaces::service::find(query, Scope::All, run.run.workspace_id).await?;
    let workspace = workspace.ok_or(RunError::NotFound("log"))?;
    let facts = facts::load(query, deps, run, &workspace, Moment::Past { was_locked: false }).await?;
    Ok((findings(&facts), facts.plan.effects.as_ref().map(|effects| effects.omitted)))
}
