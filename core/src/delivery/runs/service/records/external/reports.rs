//! What executors report of an external state: before a plan, before an apply, and after it.

use serde_json::json;

use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::records::{
    leases, notices, outside_changes, reading, remedies, variables,
};
use crate::delivery::runs::store::external::GitFacts;
use crate::delivery::runs::store::{self, StoredRun};
use crate::formats::actions::Action;
use crate::formats::ids::StateUploadId;
use crate::formats::notices::{NEW_STATE, Notice, UNACCEPTED_BACKEND};
use crate::formats::protocol::external::{ExternalReport, ExternalVerdict};
use crate::formats::protocol::{RunCommand, RunPhase};
use crate::formats::states::locations::BackendLocation;
use crate::formats::text::abridge;
use crate::platform::access::{Actor, Scope};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::audit::{self, Entry};
use crate::platform::db::{DbError, Tx};
use crate::state_backend::tfstates::pins::{self, Found, Pin};
use crate::state_backend::tfstates::service::{BegunCopy, StagedCopy, check_copy, find_head};
use crate::state_backend::tfstates::{StateHead, external};
use crate::targets::workspaces::former_states_store::{self, FormerState};
use crate::targets::workspaces::selections::Selections;
use crate::targets::workspaces::{self, Workspace};

/// Approval rules that a notice names.
const RULES_MAX: usize = 10;

/// Records what a run found, compares it with the pin, and asks for the state if Plumbline's copy is behind or the
/// baseline differs.
#[plumbline_macros::boxed]
pub async fn report(
    deps: &Deps,
    caller: &ExecutorCaller,
    report: &ExternalReport,
) -> Result<ExternalVerdict, RunError> {
    let found = found_in(report)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (run, workspace) = lock(&tx, caller).await?;
    let (id, has_applied) = (run.run.id, run.apply_begun_at.is_some());
    if has_applied {
        store::external::set_applied(&tx, id, &found).await?;
    } else {
        store::external::set_found(&tx, id, caller.phase, &found).await?;
    }
    if caller.phase == RunPhase::Apply && !has_applied {
        // `apply/begin` compares it with the plan.
        tx.commit().await?;
        return Ok(ExternalVerdict::default());
    }
    if super::find_adoption(&tx, &run).await?.is_some() {
        return Err(adopted());
    }
    if !has_applied {
        let (lineage, serial) = found.base().unzip();
        store::set_base(&tx, id, run.run.base_state_version_id, lineage, serial).await?;
    }
    let git = store::external::git_facts(&tx, workspace.id).await?;
    let is_trusted = is_trusted(&tx, &run, &workspace, &git).await?;
    let pin = external::find_pin(&tx, workspace.id).await?;
    let problem = find_problem(&tx, &run, pin.as_ref(), &found, is_trusted, &git).await?;
    if run.run.source() == Source::Rehearsal {
        tx.commit().await?;
        return Ok(ExternalVerdict { problem, upload: None });
    }
    let (mut needs_state, mut pinning) = (false, None);
    if is_trusted && !has_applied {
        external::set_unaccepted(&tx, workspace.id, problem.as_ref().map(|_| id)).await?;
    }
    if is_trusted && problem.is_some() {
        external::set_confirmed(&tx, workspace.id, false).await?;
    } else if is_trusted {
        let pinned = pin.as_ref().and_then(|pin| pin.lineage.as_deref());
        let lineage = pinned.or(found.lineage_to_pin());
        external::set_pin(&tx, workspace.id, Some(&found.location), lineage).await?;
        let head = find_head(&tx, workspace.id).await?;
        if may_copy(&tx, &run, &workspace, head.as_ref(), found.base()).await? {
            needs_state = version_of(head.as_ref()) != found.base();
            if !needs_state {
                external::set_confirmed(&tx, workspace.id, true).await?;
            }
        }
        if lineage != pinned {
            let details = json!({ "location": found.location.to_string(), "lineage": lineage });
            let unit = Some(workspace.business_unit_id);
            pinning = Some(Entry::new(
                unit,
                Actor::System,
                audit::Action::StatePin,
                "tfstate",
                workspace.id,
                details,
            ));
        }
    }
    let mut begun = None;
    if let Some(tfstate) = report.tfstate.as_ref().filter(|_| problem.is_none())
        && (needs_state || (!has_applied && outside_changes::needs_state(&tx, id).await?))
    {
        begun = Some((BegunCopy::register(&tx, deps, caller, tfstate).await?, tfstate));
    }
    if let Some(entry) = pinning {
        audit::service::record(&tx, &entry.in_workspace(workspace.id).in_run(id)).await?;
    }
    tx.commit().await?;
    drop(conn);
    let upload = match begun {
        Some((begun, tfstate)) => Some(begun.presign(deps, tfstate).await?),
        None => None,
    };
    Ok(ExternalVerdict { problem, upload })
}

/// Compares an uploaded state with the baseline, and makes it the copy if its run may and no newer one has arrived first.
/// A repeated commit changes nothing.
#[plumbline_macros::boxed]
pub async fn commit_copy(deps: &Deps, caller: &ExecutorCaller, id: StateUploadId) -> Result<(), RunError> {
    leases::require_lease(caller)?;
    let Some(copy) = StagedCopy::find(deps, caller, id).await? else { return Ok(()) };
    if caller.phase == RunPhase::Plan {
        outside_changes::compare_kept(deps, caller.run_id, &copy).await?;
    }
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (run, workspace) = lock(&tx, caller).await?;
    let head = find_head(&tx, workspace.id).await?;
    // An adoption has removed the pin, or an admin has accepted another state, while the bytes were on their way.
    let pin = external::find_pin(&tx, workspace.id).await?;
    let is_wanted = pin.is_some_and(|pin| pin.lineage.is_none_or(|lineage| lineage == copy.version().0))
        && version_of(head.as_ref()) != Some(copy.version())
        && is_trusted(&tx, &run, &workspace, &store::external::git_facts(&tx, workspace.id).await?).await?
        && may_copy(&tx, &run, &workspace, head.as_ref(), Some(copy.version())).await?;
    if is_wanted {
        external::set_confirmed(&tx, workspace.id, true).await?;
    }
    let is_kept = copy.settle(&tx, deps, is_wanted).await?;
    if is_wanted && caller.phase == RunPhase::Plan {
        let version = find_head(&tx, workspace.id).await?.map(|head| head.version_id);
        let (lineage, serial) = run.base().unzip();
        store::set_base(&tx, run.run.id, version, lineage, serial).await?;
    }
    tx.commit().await?;
    drop(conn);
    copy.clean_up(deps, is_kept).await;
    Ok(())
}

/// The executor has removed the secrets already, but it runs the repository's code.
fn found_in(report: &ExternalReport) -> Result<Found, RunError> {
    report.tfstate.as_ref().map(check_copy).transpose()?;
    let BackendLocation { kind, settings, workspace } = &report.location;
    Ok(Found {
        location: BackendLocation::new(kind, settings, workspace.as_deref()),
        version: report.tfstate.as_ref().map(|tfstate| (tfstate.lineage.clone(), tfstate.serial)),
        is_empty: report.is_empty || report.tfstate.is_none(),
        content: report.content,
    })
}

async fn lock(tx: &Tx<'_>, caller: &ExecutorCaller) -> Result<(StoredRun, Workspace), RunError> {
    let run = leases::lock(tx, caller).await?;
    if !run.backend.is_external() {
        return Err(RunError::NotFound("external state"));
    }
    let workspace = workspaces::service::find(tx, Scope::All, caller.workspace_id).await?;
    Ok((run, workspace.ok_or(RunError::NotFound("workspace"))?))
}

fn adopted() -> RunError {
    let reason = "the workspace's state has moved into Plumbline since this run was created; start a new run";
    RunError::Invalid { field: "state_mode".into(), reason: reason.into() }
}

/// Whether the run has applied, or plans the tracked code. OpenTofu and Terragrunt evaluate variables in the backend, so a
/// run with its own does not.
async fn is_trusted(
    tx: &Tx<'_>,
    run: &StoredRun,
    workspace: &Workspace,
    git: &GitFacts,
) -> Result<bool, DbError> {
    if run.apply_begun_at.is_some() {
        return Ok(true);
    }
    let is_at_base = run.head_ref.is_none() && run.run.commit_sha == run.run.base_sha;
    Ok(run.run.branch == workspace.repo_ref
        && (run.run.pull_request_id.is_none()
            || is_at_base
            || (git.is_unmerged && run.run.command.mutates()))
        && variables::sealed_variables(tx, run.run.id).await?.is_none())
}

async fn find_problem(
    tx: &Tx<'_>,
    run: &StoredRun,
    pin: Option<&Pin>,
    found: &Found,
    is_trusted: bool,
    git: &GitFacts,
) -> Result<Option<Notice>, DbError> {
    let (id, workspace, at) = (run.run.id, run.run.workspace_id, &found.location);
    let mut summary = pins::mismatch(pin, found);
    let is_unpinned = pin.is_none_or(|pin| pin.location.is_none());
    let pinned = pin.and_then(|pin| pin.lineage.as_deref());
    let is_new = is_unpinned || found.lineage_to_pin().is_some_and(|lineage| Some(lineage) != pinned);
    let before = summary.as_ref().map(|summary| format!("{summary}; ")).unwrap_or_default();
    if (is_new || summary.is_some())
        && let Some(owner) = external::find_owner(tx, workspace, found).await?
    {
        summary = Some(match owner {
            external::Owner::Here(name) => {
                format!("{before}the state in {at} belongs to the workspace {name}")
            }
            external::Owner::Elsewhere(name) => format!(
                "{before}the state in {at} has the lineage of the workspace {name}, so both may manage the same resources"
            ),
        });
    } else if run.apply_begun_at.is_none()
        && let Some(rival) = external::find_rival(tx, workspace, found).await?
    {
        summary = Some(format!(
            "{before}the workspace {rival} is configured for the same state in {at}, and only one can manage it"
        ));
    }
    let mut otherwise = "Correct the backend configuration or move the state";
    if summary.is_none() && is_new && run.apply_begun_at.is_none() {
        summary = find_lifted_rules(tx, run, found).await?;
        if summary.is_some() {
            otherwise =
                "An admin can give the workspace the tags, name or environment that those rules select";
        }
    }
    let will_apply = run.run.pull_request_id.is_some() && git.applies_before_merge && !git.is_unmerged;
    if summary.is_none() && is_unpinned && !is_trusted && (run.run.command.mutates() || will_apply) {
        summary = Some(format!(
            "the backend {at} is not pinned yet: that takes a run of the tracked branch without run variables"
        ));
    }
    if summary.is_none() && git.is_added && found.is_empty && pinned.is_none() && run.apply_begun_at.is_none()
    {
        // As a caveat, it leaves the approval to a user.
        let notice = Notice::warning(NEW_STATE, format!("The backend {at} has no state yet"));
        notices::add(tx, id, &[notice.remedy("Approving this plan accepts the stack as new")]).await?;
    }
    let Some(summary) = summary else { return Ok(None) };
    let unmatched =
        workspaces::service::find(tx, Scope::All, workspace).await?.and_then(|found| found.unmatched_state);
    if let Some(state) = unmatched.filter(|_| found.is_empty && pin.is_none()) {
        let notice = if run.run.command == RunCommand::Plan { Notice::warning } else { Notice::error };
        let notice =
            notice(UNACCEPTED_BACKEND, format!("{summary}; {state} matches no stack and may be its state"));
        let advice =
            "If it is, an admin can point the backend at it. Accept the empty backend only for a new stack.";
        let notice = notice.resolved_by(advice, Action::setting("backend-config", "NAME=VALUE"));
        return Ok(Some(notice.about(&remedies::subject(tx, id).await?)));
    }
    let case = if found.is_empty { "If the stack is new" } else { "If this is the right state" };
    let advice = format!("{otherwise}. {case}, an admin can accept it instead.");
    let notice = if run.run.command == RunCommand::Plan { Notice::warning } else { Notice::error };
    let notice = notice(UNACCEPTED_BACKEND, summary).resolved_by(advice, Action::AcceptBackend);
    Ok(Some(notice.about(&remedies::subject(tx, id).await?)))
}

/// Names the approval rules that cover the state's last workspace, and not the run's.
async fn find_lifted_rules(tx: &Tx<'_>, run: &StoredRun, found: &Found) -> Result<Option<String>, DbError> {
    let is_same = |FormerState { location, lineage, .. }: &FormerState| {
        location.as_ref().is_some_and(|location| found.is_at(location, lineage.as_deref()))
            || (lineage.is_some() && lineage.as_deref() == found.lineage_to_pin())
    };
    let id = run.run.workspace_id;
    let Some(former) = former_states_store::list(tx, id).await?.into_iter().find(is_same) else {
        return Ok(None);
    };
    let rules = Selections::approval_rules(tx, run.run.business_unit_id).await?;
    let lost = rules.since(tx, id, Some(&former.workspace)).await?.lost;
    let names = Vec::from_iter(lost.into_iter().map(|rule| rule.name));
    Ok((!names.is_empty()).then(|| {
        format!(
            "the state in {} belonged to the workspace {}, and this workspace lacks its approval rules: {}",
            found.location,
            former.workspace.name,
            abridge(&names, RULES_MAX)
        )
    }))
}

/// A plan must not replace a copy that is newer than its pull, nor confirm one that an apply is overtaking.
async fn may_copy(
    tx: &Tx<'_>,
    run: &StoredRun,
    workspace: &Workspace,
    head: Option<&StateHead>,
    pulled: Option<(&str, i64)>,
) -> Result<bool, DbError> {
    if run.apply_begun_at.is_some() {
        return Ok(true);
    }
    if let Some(active) = workspace.active_run_id
        && reading::has_begun_apply(tx, active).await?
    {
        return Ok(false);
    }
    let is_newer =
        version_of(head).zip(pulled).is_some_and(|(head, pulled)| head.0 == pulled.0 && head.1 <= pulled.1);
    Ok(is_newer || super::is_ahead_of_copy(run, head.map(|head| head.version_id)))
}

fn version_of(head: Option<&StateHead>) -> Option<(&str, i64)> {
    head.map(|head| (head.lineage.as_str(), head.serial))
}
