//! Who can change a workspace, who must approve, when, and what applies automatically.

use super::store::{self, Circumstances};
use super::{GATES, RuleAnswer, RuleKind, RuleStatement, Rules, WorkspaceRules, wording};
use crate::Deps;
use crate::delivery::repositories::ApplyMode;
use crate::delivery::{auto_apply, gates};
use crate::formats::gates::GateKind;
use crate::formats::ids::WorkspaceId;
use crate::formats::plans::RiskClass;
use crate::formats::uploads::UploadMode;
use crate::platform::access::Ctx;
use crate::platform::selectors::{self, Candidate};
use crate::platform::teams;
use crate::targets::workspaces::selections::{Selection, SelectionKind};
use crate::targets::workspaces::{self, StateWrites, Workspace, WorkspaceError, WorkspaceKind};

/// The rules that govern a workspace. Only a caller who manages grants sees whom they are for.
#[plumbline_macros::boxed]
pub async fn of_workspace(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<WorkspaceRules, WorkspaceError> {
    let workspace = workspaces::service::get(deps, ctx, id).await?;
    let (unit, conn) = (workspace.business_unit_id, deps.db.conn().await?);
    let candidate = selectors::store::locate(&conn, id).await?.ok_or(WorkspaceError::NotFound)?;
    let facts = store::circumstances(&conn, id).await?.ok_or(WorkspaceError::NotFound)?;
    let uploads = workspace.options.uploads;
    let mut rules = Rules::load(&conn, deps, unit).await?;
    rules.modes = gates::charts::modes_of_workspace(&conn, unit, id, rules.modes).await?;
    let covering = rules.selections.covering(&candidate);
    let covers = |id| covering.iter().any(|one| one.id == id);
    rules.approvals.retain(|view| covers(view.rule.id.0));
    rules.repairs.retain(|rule| covers(rule.id));
    rules.auto_applies.retain(|rule| auto_apply::rules::concerns(&rule.selector, &candidate.subject));
    let grants = Vec::from_iter(covering.iter().filter(|one| one.kind == SelectionKind::Grant));
    let sees_grants = match teams::managers::require::<WorkspaceError>(&conn, ctx).await {
        Err(WorkspaceError::Access(_)) => false,
        other => other.map(|()| true)?,
    };
    let gate =
        |gate: GateKind| named(RuleKind::Gate, gate.as_str(), wording::gate(gate, rules.modes.of(gate)));
    let answers = [
        ("access", "Who can change it?", access(&workspace, &facts, uploads, &grants, sees_grants)),
        ("gates", "What can stop a run?", GATES.map(gate).into()),
        ("approval", "Who must approve?", approval(&rules)),
        ("time", "When is a change applied?", time(&workspace, &facts, &rules)),
        ("automation", "What is applied automatically?", automation(&workspace, &candidate, &facts, &rules)),
    ];
    // The state's own backend has its own access control.
    let bypass = match (facts.is_state_external, workspace.state_writes) {
        _ if workspace.kind == WorkspaceKind::Helm => None,
        (true, _) => {
            Some("Whoever can write to the state's own backend can apply without a run, gates or approval.")
        }
        (_, StateWrites::RunsAndPeople) => {
            Some("Operators can also apply from their own machine, without a run, gates or approval.")
        }
        (_, StateWrites::RunsOnly) => None,
    };
    let answer = |(topic, question, mut statements): (_, _, Vec<_>)| {
        statements.extend(bypass.filter(|_| matches!(topic, "access" | "approval")).map(plain));
        RuleAnswer { topic, question, statements }
    };
    Ok(WorkspaceRules { answers: answers.map(answer).into() })
}

fn access(
    workspace: &Workspace,
    facts: &Circumstances,
    uploads: UploadMode,
    grants: &[&Selection],
    sees_grants: bool,
) -> Vec<RuleStatement> {
    let mut all = vec![plain(
        "Operators and admins can start and approve runs, and edit variables. Admins can change its settings.",
    )];
    if sees_grants {
        all.extend(grants.iter().map(|grant| plain(format!("There is a {}.", grant.summary))));
    } else if !grants.is_empty() {
        all.push(plain("Grants give rights to further teams or users. An admin can list them."));
    }
    let branch = &workspace.repo_ref;
    if !workspace.repo_url.is_empty() {
        all.push(plain(match facts.apply_mode {
            _ if !workspace.webhook_enabled => format!("A push to {branch} starts no run."),
            ApplyMode::AfterMerge => format!("A push to {branch} starts an apply."),
            ApplyMode::BeforeMerge => format!(
                "A push to {branch} starts an apply. A pull request can also be applied before its merge."
            ),
            ApplyMode::PlanOnly => format!("A push to {branch} starts only a plan."),
        }));
    }
    all.extend((uploads == UploadMode::Apply).then(|| plain("Uploaded local code can be applied.")));
    all
}

fn approval(rules: &Rules) -> Vec<RuleStatement> {
    let mut views = Vec::from_iter(&rules.approvals);
    views.sort_by_key(|view| view.rule.asked.risk_min);
    let mut all = Vec::from_iter(views.iter().map(|view| {
        named(RuleKind::ApprovalRule, &view.rule.asked.name, wording::approvers(view, &rules.names))
    }));
    all.extend((views.len() > 1).then(|| plain("A change must meet every rule that it matches.")));
    if views.first().is_none_or(|view| view.rule.asked.risk_min > RiskClass::TagOnly) {
        let subject = if views.is_empty() { "A change" } else { "Any other change" };
        all.push(plain(format!("{subject} needs 1 approver, who can be its author.")));
    }
    all
}

fn time(workspace: &Workspace, facts: &Circumstances, rules: &Rules) -> Vec<RuleStatement> {
    let freeze = facts.is_frozen.then(|| {
        format!(
            "Not by a run while the business unit is frozen: {}",
            facts.freeze_reason.as_deref().unwrap_or_default()
        )
    });
    let lock = workspace
        .locked
        .as_ref()
        .map(|lock| format!("Not while {} has it locked: {}", lock.who, lock.reason));
    let block = workspace.blocked.as_ref().map(|_| "Not until an admin unblocks it.".to_owned());
    let mut all = Vec::from_iter([freeze, lock, block].into_iter().flatten().map(plain));
    let windows = rules.approvals.iter().filter_map(|view| {
        Some(named(RuleKind::ApprovalRule, &view.rule.asked.name, wording::window(view)?))
    });
    all.extend(windows);
    all.extend(all.is_empty().then(|| plain("As soon as it is approved.")));
    all
}

fn automation(
    workspace: &Workspace,
    candidate: &Candidate,
    facts: &Circumstances,
    rules: &Rules,
) -> Vec<RuleStatement> {
    if facts.is_instance {
        return vec![plain("The catalog approves the runs of its instances, as their service defines.")];
    }
    let least = rules.approvals.iter().map(|view| view.rule.asked.risk_min).min();
    let mut all = Vec::new();
    for rule in &rules.auto_applies {
        let text = if candidate.subject.is_environment_guessed {
            "Nothing is applied automatically until an admin confirms the guessed environment.".to_owned()
        } else if least.is_some_and(|least| least <= RiskClass::TagOnly) {
            "This rule approves nothing here, because an approval rule matches every change.".to_owned()
        } else if least.is_some_and(|least| least <= rule.max_risk) {
            wording::auto_apply(rule) + " A plan that an approval rule matches is not."
        } else {
            wording::auto_apply(rule)
        };
        all.push(named(RuleKind::AutoApply, &rule.name, text));
    }
    let is_pushed = workspace.webhook_enabled && facts.apply_mode != ApplyMode::PlanOnly;
    all.extend(
        (!all.is_empty() && !is_pushed)
            .then(|| plain("A push starts no apply here, so a user or a schedule must start one.")),
    );
    all.extend(
        rules.repairs.iter().map(|rule| named(RuleKind::DriftRepair, &rule.name, wording::repair(rule))),
    );
    let schedules = facts.schedules.iter().zip(&facts.commands);
    all.extend(
        schedules
            .map(|(name, command)| plain(format!("The schedule {name} approves its own {command} runs."))),
    );
    all.extend(all.is_empty().then(|| plain("Nothing. Every apply run needs a user's approval.")));
    all
}

fn plain(text: impl Into<String>) -> RuleStatement {
    RuleStatement { text: text.into(), kind: None, rule: None }
}

fn named(kind: RuleKind, rule: &str, text: String) -> RuleStatement {
    RuleStatement { text, kind: Some(kind), rule: Some(rule.to_owned()) }
}
