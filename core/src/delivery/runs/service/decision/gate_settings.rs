//! The gate settings that a plan was checked against, and whether it would pass the current ones. The digests of its blocking
//! policies are stored in `runs.gate_modes`, beside the modes.

use serde_json::{Value, json};

use crate::Deps;
use crate::delivery::gates::{self, GateKind, GateMode, GateModes, Refused, Severity};
use crate::delivery::policies;
use crate::delivery::runs::Run;
use crate::formats::digest::Sha256Digest;
use crate::formats::protocol::{GateSettings, PolicyText, RunCommand};
use crate::platform::db::{DbError, Query};

/// The gate that would refuse the plan now, with whether break-glass overrides it: one may have been enforced since
/// the plan, or have a blocking policy that is not among the `evaluated` ones.
pub(super) async fn closed(
    query: &impl Query,
    deps: &Deps,
    run: &Run,
    evaluated: Option<&[Value]>,
) -> Result<Option<(Refused, bool)>, DbError> {
    let now = gates::service::modes(query, run.business_unit_id, &deps.limits).await?;
    let now = gates::charts::modes_of_workspace(query, run.business_unit_id, run.workspace_id, now).await?;
    let refused = |is_overridden| gates::refused_now(applicable(now, run.command), &run.gates, is_overridden);
    if let Some(despite_override) = refused(true) {
        return Ok(Some((despite_override, false)));
    }
    let mut refused = refused(false);
    if let Some(evaluated) = evaluated.filter(|_| refused.is_none() && now.policy == GateMode::Enforce) {
        let current = policies::service::to_evaluate(query, run.business_unit_id).await?;
        let unevaluated = blocking(&current).find(|policy| !evaluated.contains(&digest(policy)));
        refused = unevaluated.map(|PolicyText { name, .. }| Refused {
            gate: GateKind::Policy,
            why: format!(
                "the blocking policy {name} was added or changed after this plan was made. Start a new run"
            ),
        });
    }
    Ok(refused.map(|refused| (refused, true)))
}

/// A destroy is not scanned: the findings are about the very resources that it removes.
pub(crate) fn applicable(modes: GateModes, command: RunCommand) -> GateModes {
    match command {
        RunCommand::Destroy => GateModes { scan: GateMode::Off, ..modes },
        RunCommand::Plan | RunCommand::Apply | RunCommand::Drift => modes,
    }
}

/// The value of `runs.gate_modes` for an attempt.
pub(crate) fn with_modes(settings: &GateSettings) -> Value {
    let mut pinned = json!(settings.modes);
    pinned["blocking_policies"] = blocking(&settings.policies.own).map(digest).collect();
    pinned
}

fn blocking(all: &[PolicyText]) -> impl Iterator<Item = &PolicyText> {
    all.iter().filter(|policy| policy.severity == Severity::Block)
}

/// Of the text only, so that a new description or new tests do not invalidate plans.
fn digest(policy: &PolicyText) -> Value {
    json!(Sha256Digest::of(policy.rego.as_bytes()))
}
