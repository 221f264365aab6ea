//! All rules in one place: what each does, the workspaces that it covers, and what they add up to for one workspace.
//!
//! It decides nothing. Each rule's own feature says which workspaces the rule covers.

mod answers;
mod model;
mod store;
mod wording;

use std::collections::HashMap;

pub use answers::of_workspace;
pub use model::{RuleAnswer, RuleKind, RuleStatement, RuleSummaries, RuleSummary, WorkspaceRules};
use uuid::Uuid;

use crate::Deps;
use crate::delivery::approval_rules::{self, ApprovalRuleView};
use crate::delivery::auto_apply::{self, AutoApplyRule};
use crate::delivery::drift::repairs::{self, DriftRepairRule};
use crate::delivery::gates;
use crate::delivery::policies::enforcement;
use crate::formats::gates::{GateKind, GateModes};
use crate::formats::ids::{BusinessUnitId, UserId, WorkspaceId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::selectors::{self, Candidate};
use crate::targets::workspaces::selections::{SelectionKind, Selections};
use crate::targets::workspaces::{InvalidField, WorkspaceError};

const NAMES_MAX: usize = 20;
const GATES: [GateKind; 3] = [GateKind::Scan, GateKind::Policy, GateKind::Budget];

/// The rules of a business unit, each type by name.
struct Rules {
    modes: GateModes,
    approvals: Vec<ApprovalRuleView>,
    /// The users whom those name.
    names: HashMap<UserId, String>,
    auto_applies: Vec<AutoApplyRule>,
    repairs: Vec<DriftRepairRule>,
    selections: Selections,
}

impl Rules {
    async fn load(query: &impl Query, deps: &Deps, unit: BusinessUnitId) -> Result<Self, DbError> {
        let approvals = approval_rules::service::of_unit(query, unit).await?;
        Ok(Self {
            modes: gates::service::modes(query, unit, &deps.limits).await?,
            names: store::names(query, approvals.iter().flat_map(|view| view.users.clone()).collect())
                .await?,
            approvals,
            auto_applies: auto_apply::service::of_unit(query, unit).await?,
            repairs: repairs::service::of_unit(query, unit).await?,
            selections: Selections::of_unit(query, unit).await?,
        })
    }
}

/// Every rule of the caller's business unit.
#[plumbline_macros::boxed]
pub async fn list(deps: &Deps, ctx: &Ctx) -> Result<RuleSummaries, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let (unit, conn) = (ctx.unit()?, deps.db.conn().await?);
    let rules = Rules::load(&conn, deps, unit).await?;
    let (mut workspaces, listed) =
        (selectors::store::of_unit(&conn, unit).await?, store::listed(&conn, unit).await?);
    workspaces.retain(|one| listed.contains(&one.id));
    let general = |kind, id, name: &str, summary| RuleSummary {
        kind,
        id,
        name: name.to_owned(),
        summary,
        workspace_count: workspaces.len(),
        workspaces: Vec::new(),
    };
    let selecting = |kind, id: Uuid, name: &str, summary| {
        let covered = rules
            .selections
            .find(id)
            .map(|rule| Vec::from_iter(workspaces.iter().filter(|one| rule.covers(one))))
            .unwrap_or_default();
        let shown = |one: &&Candidate| match workspaces
            .iter()
            .any(|other| other.name == one.name && other.id != one.id)
        {
            true => format!("{}@{}", one.name, one.subject.environment),
            false => one.name.clone(),
        };
        RuleSummary {
            workspace_count: covered.len(),
            workspaces: covered.iter().take(NAMES_MAX).map(shown).collect(),
            ..general(kind, Some(id), name, summary)
        }
    };
    let mut items =
        Vec::from(GATES.map(|gate| {
            general(RuleKind::Gate, None, gate.as_str(), wording::gate(gate, rules.modes.of(gate)))
        }));
    if let Some(chart) = store::find_earlier_chart(&conn, unit).await?
        && gates::charts::modes_of_workspace(&conn, unit, chart, rules.modes).await? != rules.modes
    {
        items[0].summary += " In Helm workspaces that predate the scan of charts, they do not.";
    }
    if let Some(severity) = enforcement::find_bundled_severity(&conn, unit, &deps.limits).await? {
        let summary = wording::policy(Some(severity.as_str()), rules.modes.policy);
        items.push(general(RuleKind::Policy, None, "bundled", summary));
    }
    for (id, name, severity) in store::policies(&conn, unit).await? {
        items.push(general(
            RuleKind::Policy,
            Some(id.0),
            &name,
            wording::policy(severity.as_deref(), rules.modes.policy),
        ));
    }
    for view in &rules.approvals {
        let sentences = [Some(wording::approvers(view, &rules.names)), wording::window(view)];
        let summary = Vec::from_iter(sentences.into_iter().flatten()).join(" ");
        items.push(selecting(RuleKind::ApprovalRule, view.rule.id.0, &view.rule.asked.name, summary));
    }
    items.extend(
        rules
            .auto_applies
            .iter()
            .map(|rule| selecting(RuleKind::AutoApply, rule.id, &rule.name, wording::auto_apply(rule))),
    );
    items.extend(
        rules
            .repairs
            .iter()
            .map(|rule| selecting(RuleKind::DriftRepair, rule.id, &rule.name, wording::repair(rule))),
    );
    Ok(RuleSummaries { items })
}

/// The workspaces that an approval, auto-apply or drift repair rule covers.
pub(super) async fn covered_by(
    deps: &Deps,
    ctx: &Ctx,
    rule: Uuid,
) -> Result<Vec<WorkspaceId>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let (unit, conn) = (ctx.unit()?, deps.db.conn().await?);
    let selections = Selections::of_unit(&conn, unit).await?;
    let rule = selections.find(rule).filter(|one| one.kind != SelectionKind::Grant);
    let rule = rule.ok_or_else(|| InvalidField::new("rule", "is not a rule of this business unit"))?;
    let workspaces = selectors::store::of_unit(&conn, unit).await?;
    Ok(workspaces.iter().filter(|one| rule.covers(one)).map(|one| one.id).collect())
}
