//! The one loader of a decision's facts. [`load`] only reads, so that views and dry runs can use it too.

use std::collections::BTreeSet;

use super::{gate_settings, saved_plans, windows};
use crate::Deps;
use crate::delivery::runs::decision::again::CHANGED_INPUTS;
use crate::delivery::runs::decision::{
    Change, Facts, Objection, Plan, Readiness, Request, Revision, Tooling, of_readiness,
};
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::records::{doubts, staleness, uploads};
use crate::delivery::runs::store::facts::{Branch, Circumstances, StoredFacts};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError};
use crate::formats::effects::{self, ApplyCommand};
use crate::formats::notices::{Notice, Notices, TERRAGRUNT_HOOK};
use crate::formats::protocol::{RunCommand, RunPhase};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::grants::{self, Operation};
use crate::targets::variables::Origin;
use crate::targets::workspaces::{Workspace, WorkspaceKind};

/// When the plan is decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Moment {
    Now,
    /// The plan of a pull request is approved now, and a later run applies it.
    InAdvance,
    /// The run is over.
    Past {
        was_locked: bool,
    },
}

pub(crate) async fn load(
    query: &impl Query,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
    moment: Moment,
) -> Result<Facts, RunError> {
    Ok(collect(query, deps, run, workspace, moment).await?.0)
}

/// The first objection that would refuse any user's approval now. It needs no variables, so `outbound` can ask.
#[plumbline_macros::boxed]
pub(crate) async fn find_obstacle(
    query: &impl Query,
    deps: &Deps,
    run: &Run,
    workspace: &Workspace,
) -> Result<Option<Objection>, RunError> {
    let Some(stored) = store::find(query, None, run.id).await? else { return Ok(None) };
    let moment = if run.command.mutates() { Moment::Now } else { Moment::InAdvance };
    let (seen, mut found) = (store::facts::load_circumstances(query, run.id).await?, Vec::new());
    of_readiness(&mut found, &readiness(query, deps, &stored, workspace, &seen, moment).await?);
    Ok(found.into_iter().next())
}

/// [`load`] for a decision that takes effect. The run keeps the notices about inputs that have changed until now.
pub(super) async fn load_and_record(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<Facts, RunError> {
    let (facts, changed) = collect(tx, deps, run, workspace, Moment::Now).await?;
    if let Some(changed) = changed {
        store::notices::replace(tx, run.run.id, &CHANGED_INPUTS, &changed).await?;
    }
    Ok(facts)
}

/// Also returns the current notices about changed inputs, unless they are the stored ones.
#[plumbline_macros::boxed]
async fn collect(
    query: &impl Query,
    deps: &Deps,
    stored: &StoredRun,
    workspace: &Workspace,
    moment: Moment,
) -> Result<(Facts, Option<Vec<Notice>>), RunError> {
    let run = &stored.run;
    let digest = run.approval_digest.ok_or(RunError::NotFound("plan"))?;
    let is_pending = !matches!(moment, Moment::Past { .. });
    let mut seen = store::facts::load(query, run.id, is_pending).await?;
    let hides_codes = seen.notices.iter().any(Notices::may_hide_codes);
    // A notice that was omitted may have another summary.
    seen.accepted_notices.retain(|(code, _)| !seen.notices.iter().any(|list| list.may_omit(code)));
    // The stored notices about changed inputs are from some time after the plan.
    let (recorded, mut notices): (Vec<Notice>, Vec<Notice>) = (seen.notices.drain(..))
        .flat_map(|list| list.notices)
        .partition(|notice| CHANGED_INPUTS.contains(&notice.code.as_str()));
    let mut changed = Vec::new();
    let readiness = match moment {
        Moment::Now | Moment::InAdvance => {
            changed =
                doubts::compare_inputs(query, deps, run, seen.variables.as_ref(), &seen.outdated).await?;
            Some(readiness(query, deps, stored, workspace, &seen.circumstances, moment).await?)
        }
        Moment::Past { .. } if seen.was_auto_applied => Some(Readiness::READY),
        // Its approval checked the state and the gates, and recorded changed inputs.
        Moment::Past { was_locked: false } if run.approved_at.is_some() && recorded.is_empty() => {
            Some(Readiness::READY)
        }
        Moment::Past { .. } => None,
    };
    notices.extend(changed.iter().cloned());
    let request = Request {
        command: run.command,
        revision: revision(run, workspace, &seen, moment),
        options: run.options.clone(),
        selection: run.selection.clone(),
        has_one_off_variables: (seen.variables.as_ref())
            .is_none_or(|all| all.pins.iter().any(|pin| pin.source == Origin::Run)),
        was_released: seen.was_released,
        allows_destroy: run.allow_destroy,
        is_break_glass: run.break_glass.is_some(),
        has_starter_lost_access: is_pending && has_lost_access(query, run, seen.is_key_revoked).await?,
        skips_empty_apply: run.auto_approve_skip_apply,
    };
    let mut plan = plan(run, workspace, &mut seen, &notices);
    plan.caveats.extend(hides_codes.then(|| "too_many_notices".to_owned()));
    let (rules, closed_window) = windows::rules_of(query, run, workspace).await?;
    let facts = Facts {
        digest,
        changes: changes(&request, &seen.branch, &changed),
        removal: seen.removal.filter(|_| is_pending),
        request,
        plan,
        history: seen.history,
        readiness,
        approval_rules: rules.into_iter().map(|rule| rule.name).collect(),
        closed_window: closed_window.filter(|_| moment == Moment::Now),
        is_environment_guessed: seen.is_environment_guessed,
    };
    Ok((facts, (changed != recorded).then_some(changed)))
}

/// A destroy keeps the deployed code, so only its own pull request can outdate it.
fn changes(request: &Request, seen: &Branch, inputs: &[Notice]) -> Vec<Change> {
    let short = |commit: &String| commit.chars().take(8).collect::<String>();
    let is_outdated = request.revision == Revision::Outdated && request.command != RunCommand::Destroy;
    let newest = seen.pushed_commit.as_ref().or(seen.tip.as_ref()).map(short).unwrap_or_default();
    let code = [
        is_outdated.then(|| format!("the branch has the newer commit {newest}")),
        seen.newer_head.as_ref().map(|head| format!("the pull request has the newer commit {}", short(head))),
        seen.is_pull_closed.then(|| "the pull request was closed".to_owned()),
    ];
    let clause = |notice: &Notice| {
        let mut clause = notice.summary.clone();
        clause.get_mut(..1).into_iter().for_each(str::make_ascii_lowercase);
        Change::Input(clause)
    };
    code.into_iter().flatten().map(Change::Code).chain(inputs.iter().map(clause)).collect()
}

fn plan(run: &Run, workspace: &Workspace, seen: &mut StoredFacts, notices: &[Notice]) -> Plan {
    let codes = |is_wanted: &dyn Fn(&Notice) -> bool| {
        let codes = notices.iter().filter(|notice| is_wanted(notice)).map(|notice| notice.code.clone());
        Vec::from_iter(BTreeSet::from_iter(codes))
    };
    let is_accepted = |notice: &Notice| {
        seen.accepted_notices.iter().any(|(code, summary)| *code == notice.code && *summary == notice.summary)
    };
    let commands = match &seen.effects {
        Some(effects) => effects.commands.clone(),
        // A plan without recorded effects has only the reports of its steps.
        None => {
            let of_unit = notices.iter().any(|notice| notice.code == TERRAGRUNT_HOOK);
            let of_chart = seen.side_effects.is_some_and(|chart| chart.hooks > 0);
            let kinds = [
                (of_unit, effects::TERRAGRUNT_HOOK, "a Terragrunt hook"),
                (of_chart, effects::HELM_HOOK, "a Helm hook"),
            ];
            let hook = |(_, kind, source): (bool, &str, &str)| ApplyCommand {
                resource_type: kind.into(),
                attribute: None,
                source: source.into(),
                text: None,
            };
            kinds.into_iter().filter(|kind| kind.0).map(hook).collect()
        }
    };
    Plan {
        summary: run.plan_summary.clone(),
        risk: run.risk,
        has_changes: run.has_changes != Some(false),
        commands,
        tooling: match workspace.kind {
            WorkspaceKind::Terraform => Tooling::Terraform,
            WorkspaceKind::Helm => Tooling::Helm(seen.side_effects),
        },
        gates: run.gates.clone(),
        doubts: codes(&Notice::doubts_plan),
        caveats: codes(&|notice| notice.is_caveat() && !is_accepted(notice)),
        effects: seen.effects.take(),
        estimate: seen.estimate.take(),
    }
}

async fn readiness(
    query: &impl Query,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
    seen: &Circumstances,
    moment: Moment,
) -> Result<Readiness, RunError> {
    let upload_refusal = match uploads::check_allowed(query, run, workspace, RunPhase::Apply).await {
        Err(RunError::Invalid { reason, .. }) => Some(reason),
        checked => checked.map(|()| None)?,
    };
    let needs_workspace = moment == Moment::Now;
    let state = seen.state.as_ref().map(|(version, lineage, serial)| (*version, lineage.as_str(), *serial));
    Ok(Readiness {
        upload_refusal,
        locked: workspace.locked.clone().filter(|_| needs_workspace),
        blocked: workspace.blocked.as_ref().filter(|_| needs_workspace).map(|blocked| blocked.reason.clone()),
        is_expired: run.plan_expired,
        stale: staleness::compare(query, run, state).await?,
        saved_plan_obstacle: saved_plans::find_obstacle(run, workspace, seen.is_held),
        destroyed_first: match run.run.command {
            RunCommand::Destroy => store::deployments::find_dependent_in_destroy(query, workspace.id).await?,
            RunCommand::Plan | RunCommand::Apply | RunCommand::Drift => None,
        },
        protected_instance: match run.run.command {
            RunCommand::Destroy => store::ordered::find_protected(query, workspace.id).await?,
            RunCommand::Plan | RunCommand::Apply | RunCommand::Drift => None,
        },
        closed_gate: gate_settings::closed(query, deps, run, seen.blocking_policies.as_deref()).await?,
        login: seen.login.clone().filter(|_| needs_workspace && run.run.has_changes != Some(false)),
    })
}

/// Whether the user or API key that started the run could not start it now.
async fn has_lost_access(query: &impl Query, run: &Run, is_key_revoked: bool) -> Result<bool, DbError> {
    if run.source().is_git() {
        return Ok(false);
    }
    let Some(user) = run.triggered_by else { return Ok(is_key_revoked) };
    Ok(is_key_revoked || !grants::service::user_may(query, user, run.workspace_id, Operation::Apply).await?)
}

fn revision(run: &Run, workspace: &Workspace, stored: &StoredFacts, moment: Moment) -> Revision {
    let seen = &stored.branch;
    if run.pull_request_id.is_some() {
        return Revision::PullRequest;
    }
    if run.branch == crate::formats::uploads::BRANCH {
        return Revision::Uploaded;
    }
    if run.branch != workspace.repo_ref {
        return Revision::OtherBranch;
    }
    match (run.source(), seen.is_commit_pinned) {
        (Source::Promotion, _) => return Revision::Promotion,
        (_, Some(true)) => return Revision::Repeated,
        (Source::Repetition, None) => return Revision::Unknown,
        _ => {}
    }
    if matches!(moment, Moment::Past { .. }) && stored.was_auto_applied {
        return Revision::Head;
    }
    if seen.has_later_push {
        return Revision::Outdated;
    }
    // Git gives its runs the commit of a sync. Every other run cloned the head itself, which only a later sync can refute.
    let has_cloned_head = !run.source().is_git();
    let is_head = match &seen.tip {
        None => has_cloned_head,
        Some(tip) => {
            seen.follows_pushes
                || run.commit_sha.as_ref() == Some(tip)
                || (has_cloned_head && !seen.is_synced_since_start)
        }
    };
    match moment {
        _ if is_head => Revision::Head,
        Moment::Now if seen.tip.is_some() => Revision::Outdated,
        Moment::Now | Moment::InAdvance | Moment::Past { .. } => Revision::Unknown,
    }
}
