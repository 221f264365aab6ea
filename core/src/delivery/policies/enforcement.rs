//! Whether runs evaluate a policy, and what to change if they do not.

use serde::Serialize;

use super::{CheckStatus, Policy, PolicyError};
use crate::Deps;
use crate::delivery::gates::{self, GateMode, Severity};
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::config::{self, Values, registry};
use crate::platform::db::{DbError, Query};
use crate::platform::limits::Limits;

/// Whether runs evaluate a policy.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct PolicyEnforcement {
    /// `enforced`, `gate_warns`, `gate_off`, `disabled` or `invalid`. Later releases can add codes.
    code: &'static str,
    /// Whether runs evaluate the policy.
    is_evaluated: bool,
    /// Why the policy's findings cannot block a run. Null if the code is `enforced`.
    warning: Option<String>,
    /// How to change that with the CLI.
    remedy: Option<String>,
}

impl PolicyEnforcement {
    /// For a valid, enabled policy.
    pub fn of_gate(mode: GateMode) -> Self {
        let (code, warning) = match mode {
            GateMode::Enforce => ("enforced", None),
            GateMode::Warn => {
                ("gate_warns", Some("The policy gate only warns, so findings do not block runs."))
            }
            GateMode::Off => {
                ("gate_off", Some("The policy gate is off, so runs do not evaluate any policy."))
            }
        };
        let remedy = "To enforce all policies, including the bundled ones unless use_bundled=false: \
            plumb gate set policy enforce";
        Self {
            code,
            is_evaluated: mode != GateMode::Off,
            warning: warning.map(str::to_owned),
            remedy: warning.map(|_| remedy.to_owned()),
        }
    }

    /// `mode` is that of the policy gate in the policy's business unit.
    pub fn of(policy: &Policy, mode: GateMode) -> Self {
        let (code, warning, remedy) = if !policy.newest.enabled {
            (
                "disabled",
                "The policy is disabled, so runs do not evaluate it.",
                "Save it with --enabled true.",
            )
        } else if policy.version_in_use.is_none() && policy.newest.check.status == CheckStatus::Refused {
            (
                "invalid",
                "The policy has no valid version that runs could evaluate.",
                "Save a corrected version.",
            )
        } else {
            return Self::of_gate(mode);
        };
        Self { code, is_evaluated: false, warning: Some(warning.into()), remedy: Some(remedy.into()) }
    }
}

/// The mode of the business unit's policy gate, and the severity of the bundled policies if it uses them.
#[plumbline_macros::boxed]
pub async fn gate(deps: &Deps, ctx: &Ctx) -> Result<(GateMode, Option<Severity>), PolicyError> {
    ctx.require(Permission::Read)?;
    let (unit, conn) = (ctx.unit()?, deps.db.conn().await?);
    let mode = gates::service::modes(&conn, unit, &deps.limits).await?.policy;
    Ok((mode, find_bundled_severity(&conn, unit, &deps.limits).await?))
}

/// `None` if the business unit has turned the bundled policies off.
pub(crate) async fn find_bundled_severity(
    query: &impl Query,
    unit: BusinessUnitId,
    limits: &Limits,
) -> Result<Option<Severity>, DbError> {
    let settings = [&registry::OPA_USE_BUNDLED, &registry::OPA_BUNDLED_SEVERITY];
    Ok(bundled_severity(&config::service::of_unit(query, unit, &settings).await?, limits))
}

/// `None` if the bundled policies are turned off.
pub(crate) fn bundled_severity(values: &Values, limits: &Limits) -> Option<Severity> {
    let is_used = values.get(&registry::OPA_USE_BUNDLED, limits) != Some(config::Value::Bool(false));
    let severity = values.text(&registry::OPA_BUNDLED_SEVERITY, limits);
    is_used.then(|| severity.as_deref().and_then(Severity::parse).unwrap_or(Severity::Block))
}
