//! The gate settings that a plan was checked against, and whether it would pass the current ones. The digests of its blocking
//! policies and its scan options are stored in `runs.gate_modes`, beside the modes.

use serde_json::{Value, json};

use crate::Deps;
use crate::delivery::gates::{self, GateKind, GateMode, GateModes, Refused, Severity};
use crate::delivery::policies;
use crate::delivery::runs::store::{self, StoredRun};
use crate::formats::digest::Sha256Digest;
use crate::formats::protocol::{GateSettings, PolicyText, RunCommand};
use crate::formats::scans::ScanOptions;
use crate::platform::db::{DbError, Query};

/// The gate that would refuse the plan now, with whether break-glass overrides it: one may have been enforced since
/// the plan, block on more checks, or have a blocking policy that is not among the `evaluated` ones.
pub(super) async fn closed(
    query: &impl Query,
    deps: &Deps,
    stored: &StoredRun,
    evaluated: Option<&[Value]>,
) -> Result<Option<(Refused, bool)>, DbError> {
    let run = &stored.run;
    let now = gates::service::modes(query, run.business_unit_id, &deps.limits).await?;
    let now = gates::charts::modes_of_workspace(query, run.business_unit_id, run.workspace_id, now).await?;
    let now = store::ordered::gate_terms(query, run).await?.modes(now);
    let refused = |is_overridden| {
        gates::refused_now(applicable(now, stored.planned_command()), &run.gates, is_overridden)
    };
    if let Some(despite_override) = refused(true) {
        return Ok(Some((despite_override, false)));
    }
    let has_advisories = stored.scan_options.blocks_only_serious
        && run.gates.iter().any(|result| result.gate == GateKind::Scan && result.counts.warn > 0);
    if has_advisories
        && now.scan == GateMode::Enforce
        && !gates::service::scan_options(query, run.business_unit_id).await?.blocks_only_serious
    {
        let why = "advisory findings were set to block after this plan was made. Start a new run".into();
        return Ok(Some((Refused { gate: GateKind::Scan, why }, false)));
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
pub(crate) fn with_modes(settings: &GateSettings, scan: ScanOptions) -> Value {
    let mut pinned = json!(settings.modes);
    pinned["blocking_policies"] = blocking(&settings.policies.own).map(digest).collect();
    pinned["scan_options"] = json!(scan);
    pinned
}

fn blocking(all: &[PolicyText]) -> impl Iterator<Item = &PolicyText> {
    all.iter().filter(|policy| policy.severity == Severity::Block)
}

/// Of the text only, so that a new description or new tests do not invalidate plans.
fn digest(policy: &PolicyText) -> Value {
    json!(Sha256Digest::of(policy.rego.as_bytes()))
}
