//! What speaks against a plan, whoever approves it. The facts are destructured in full, so that a new one must be handled.

use super::Deviation;
use super::outside_changes::OutsideChange;
use super::{Facts, History, Objection, Plan, Readiness, Removal, Request, Revision, Undoing};
use crate::formats::gates::Verdict;
use crate::formats::notices::{Class, MOCK_OUTPUTS};
use crate::formats::protocol::RunCommand;
use crate::targets::cloud_accounts::aws::LOGIN_MINUTES_TO_APPROVE;

pub(crate) fn findings(facts: &Facts) -> Vec<Objection> {
    let Facts {
        digest: _,
        request,
        plan,
        history,
        readiness,
        approval_rules,
        closed_window,
        is_environment_guessed,
        removal,
        changes: _,
    } = facts;
    let mut found = Vec::new();
    found.extend(plan.doubts.iter().any(|code| code == MOCK_OUTPUTS).then_some(Objection::MockOutputs));
    match readiness {
        Some(readiness) => of_readiness(&mut found, readiness),
        None => found.push(Objection::Unknown("whether the workspace was locked or changed during the plan")),
    }
    found.extend(approval_rules.iter().cloned().map(Objection::ApprovalRule));
    found.extend(closed_window.clone().map(Objection::Window));
    of_plan(&mut found, plan, request.selection.is_partial(&request.options));
    // An empty plan undoes nothing.
    if plan.has_changes || !plan.commands.is_empty() {
        of_history(&mut found, history);
    }
    found.extend(is_environment_guessed.then_some(Objection::GuessedEnvironment));
    found.extend(match removal {
        None | Some(Removal::Destroy) => None,
        Some(Removal::Undecided) => Some(Objection::StackRemoved { is_kept: false }),
        Some(Removal::Keep) => Some(Objection::StackRemoved { is_kept: true }),
    });
    of_request(&mut found, request);
    found
}

pub(crate) fn of_readiness(found: &mut Vec<Objection>, readiness: &Readiness) {
    let Readiness {
        upload_refusal,
        locked,
        blocked,
        is_expired,
        stale,
        saved_plan_obstacle,
        destroyed_first,
        protected_instance,
        closed_gate,
        login,
    } = readiness.clone();
    found.extend(upload_refusal.map(Objection::UploadsDisallowed));
    found.extend(protected_instance.map(Objection::ProtectedInstance));
    found.extend(locked.map(Objection::Locked));
    found.extend(is_expired.then_some(Objection::Expired));
    found.extend(stale.map(|(planned, now)| Objection::Stale { planned, now }));
    found.extend(blocked.map(Objection::Blocked));
    found.extend(saved_plan_obstacle.map(Objection::SavedPlan));
    found.extend(destroyed_first.map(Objection::DependentFirst));
    found.extend(
        closed_gate.map(|(refused, is_overridable)| Objection::GateClosed { refused, is_overridable }),
    );
    found.extend(
        login.filter(|login| login.minutes_left < LOGIN_MINUTES_TO_APPROVE).map(Objection::ShortLogin),
    );
}

fn of_plan(found: &mut Vec<Objection>, plan: &Plan, is_targeted: bool) {
    // The ignored facts are compared with an approver's limits.
    let Plan {
        summary,
        risk,
        has_changes: _,
        commands,
        effects,
        tooling: _,
        estimate: _,
        gates,
        doubts,
        caveats,
    } = plan;
    for result in gates {
        match result.verdict {
            Verdict::Violated | Verdict::Broken => found.push(Objection::GateFindings(result.clone())),
            Verdict::Off | Verdict::Passed | Verdict::Warned => {}
        }
    }
    found.extend(doubts.iter().filter(|code| *code != MOCK_OUTPUTS).cloned().map(Objection::Doubt));
    let caveats = caveats.iter().filter(|code| Class::of(code) != Class::HarmlessCaveat);
    found.extend(caveats.cloned().map(Objection::Notice));
    let mut unclassified = |holds: bool, why| found.extend(holds.then_some(Objection::Unclassified(why)));
    match summary.as_ref().filter(|summary| risk.is_some() && !summary.errored) {
        None => unclassified(true, "the plan is not classified"),
        Some(summary) => {
            // Terraform calls every targeted plan incomplete.
            unclassified(
                summary.deferred > 0 || (!summary.complete && !is_targeted),
                "the plan is incomplete",
            );
            unclassified(summary.unknown > 0, "the plan has changes that are not classified");
            unclassified(summary.invoke > 0, "the plan invokes provider actions");
        }
    }
    let is_cut = effects.as_ref().is_some_and(|effects| effects.omitted > 0);
    unclassified(is_cut, "the plan has too many commands, cautions or resource types to list");
    found.extend(commands.iter().cloned().map(Objection::Command));
    match effects {
        None => {
            found.push(Objection::Unknown("what else the apply does, because the plan does not record it"))
        }
        Some(effects) => {
            found.extend(effects.cautions.iter().cloned().map(Objection::Caution));
            let unknown = effects.types.iter().filter(|kind| !kind.is_known);
            found.extend(unknown.map(|kind| Objection::UnknownProvider(kind.resource_type.clone())));
        }
    }
    found.extend(summary.as_ref().is_some_and(|summary| summary.drift > 0).then_some(Objection::Drift));
}

fn of_history(found: &mut Vec<Objection>, history: &History) {
    let History { deviation, upstreams, rejection, outside_change } = history.clone();
    let lacks_baseline = outside_change.as_ref().is_some_and(OutsideChange::lacks_baseline);
    found.extend(lacks_baseline.then_some(Objection::NoBaseline { retargeted: None }));
    let undone = outside_change.filter(OutsideChange::is_undone);
    found.extend(undone.map(|change| Objection::Undoes(Undoing::OutsideChange(Box::new(change)))));
    found.extend(deviation.map(|(run, deviation)| match deviation {
        Deviation::OtherSettings => Objection::NoBaseline { retargeted: Some(run) },
        _ => Objection::Undoes(Undoing::Deployment { run, deviation }),
    }));
    found.extend(rejection.map(|run| Objection::Undoes(Undoing::Rejection { run })));
    found.extend(upstreams.into_iter().map(|(workspace, run, deviation)| Objection::Upstream {
        workspace,
        run,
        deviation,
    }));
}

fn of_request(found: &mut Vec<Objection>, request: &Request) {
    let Request {
        command,
        revision,
        options,
        selection,
        has_one_off_variables,
        was_released,
        allows_destroy,
        is_break_glass,
        has_starter_lost_access,
        skips_empty_apply: _,
    } = request;
    if *command != RunCommand::Apply {
        found.push(Objection::Request(format!("it is a {} run", command.as_str())));
    }
    match revision {
        Revision::Head => {}
        Revision::Unknown => found.push(Objection::Unknown("whether the commit was the head of the branch")),
        Revision::Outdated
        | Revision::OtherBranch
        | Revision::PullRequest
        | Revision::Promotion
        | Revision::Repeated
        | Revision::Uploaded => found.push(Objection::Code(*revision)),
    }
    let choices = [
        (*has_one_off_variables, "has one-off variables"),
        (*was_released, "was released ahead of an upstream workspace"),
        (*is_break_glass, "uses break-glass"),
        (*allows_destroy && *command != RunCommand::Destroy, "uses --allow-destroy"),
        (!options.targets.is_empty(), "uses --target"),
        (!selection.exclude.is_empty(), "uses --exclude"),
        (selection.invoke.is_some(), "uses --invoke"),
        (!options.replace.is_empty(), "uses --replace"),
        (options.refresh_only, "uses --refresh-only"),
        (options.refresh == Some(false), "skips the refresh"),
    ];
    let chosen = choices.into_iter().filter(|(holds, _)| *holds);
    found.extend(chosen.map(|(_, what)| Objection::Request(format!("the run {what}"))));
    found.extend(has_starter_lost_access.then_some(Objection::StarterLostAccess));
}
