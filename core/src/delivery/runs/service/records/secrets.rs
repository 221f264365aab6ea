//! The part of a run's redaction set that only the server knows: earlier secret values, and shared sensitive outputs.
//!
//! A workspace keeps the secret values that its runs received, encrypted. `unseen_since` is null while a value may be
//! deployed: from an apply that received it, or a state that contained it, until a complete apply leaves a state without
//! it. Other values expire like the variables of ended runs.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::leases::require_lease;
use super::notices;
use super::variables::pinned_variables;
use crate::Deps;
use crate::delivery::runs::store::secrets::Received;
use crate::delivery::runs::{RunError, store};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::formats::notices::{Notice, TOO_MANY_SECRETS};
use crate::formats::plans::{is_common_word, secrets_in_variables};
use crate::formats::protocol::{Bundle, DeployedSecrets, RedactedOutputs, RunPhase, Variable};
use crate::formats::variables::{helm, ignored_files};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Query;
use crate::platform::secrets::{Domain, Place, SealError, SecretText};
use crate::state_backend::tfstates;
use crate::targets::variables::{Origin, effective};
use crate::targets::workspaces::WorkspaceKind;

/// What one workspace keeps. It must fit a bundle, beside the run's variables.
const VALUES_MAX: usize = 5_000;
const VALUES_BYTES_MAX: usize = 2 << 20;

/// Adds the workspace's earlier secret values to a bundle, and keeps the bundle's own for later runs.
pub(crate) async fn complete_bundle(deps: &Deps, bundle: &mut Bundle) -> Result<(), RunError> {
    let conn = deps.db.conn().await?;
    let mut variables: Vec<&Variable> =
        bundle.variables.iter().chain(&bundle.environment_variables).collect();
    variables.retain(|one| bundle.kind == WorkspaceKind::Terraform || helm::is_value(&one.key));
    // An operator has declared these values public.
    let shown = ignored_files::expand(variables.iter().copied()).into_iter().filter(|one| !one.is_secret);
    let parts = |one: Variable| [helm::expression_parts(&one), vec![one.value]].concat();
    let public =
        BTreeSet::from_iter(shown.flat_map(|one| if one.is_hcl { parts(one) } else { vec![one.value] }));
    if bundle.phase == RunPhase::Plan && variables.iter().any(|one| one.is_secret) {
        // Otherwise any user who can plan could hide text of their choice in other users' plans.
        let pins =
            pinned_variables(&conn, bundle.run_id).await?.map(|pinned| pinned.pins).unwrap_or_default();
        variables.retain(|one| !pins.iter().any(|pin| pin.source == Origin::Run && pin.key == one.key));
    }
    let current = secrets_in_variables(variables);
    let earlier = keep(&conn, deps, (bundle.workspace_id, bundle.run_id, bundle.phase), &current).await?;
    let earlier = earlier.iter().map(|kept| kept.text.expose()).filter(|value| !public.contains(*value));
    bundle.secrets.extend(earlier.map(str::to_owned));
    Ok(())
}

/// A workspace's current and earlier secret values, for masking what is shown of its state.
pub(crate) async fn known(
    deps: &Deps,
    place: (BusinessUnitId, WorkspaceId),
) -> Result<BTreeSet<String>, RunError> {
    let conn = deps.db.conn().await?;
    let variables = effective::secrets(&conn, deps, place).await?;
    let mut values = secrets_in_variables(&variables);
    values.extend(variables.into_iter().map(|one| one.value).filter(|value| !is_common_word(value)));
    values.extend(list(&conn, deps, place.1).await?.iter().map(|kept| kept.text.expose().to_owned()));
    Ok(values)
}

/// The sensitive values among the outputs that the attempt can read, which it reads at these versions from now on.
#[plumbline_macros::boxed]
pub async fn shared(deps: &Deps, caller: &ExecutorCaller) -> Result<Vec<String>, RunError> {
    require_lease(caller)?;
    let values = tfstates::service::pin_shared(deps, caller).await?;
    if !values.is_empty() {
        // The reader's state holds them without a mark, also after their workspace has changed them.
        let attempt = (caller.workspace_id, caller.run_id, caller.phase);
        keep(&deps.db.conn().await?, deps, attempt, &values).await?;
    }
    Ok(values.into_iter().collect())
}

/// Records which values the workspace's state contains. A plan may run beside an apply, so only an apply proves absence.
#[plumbline_macros::boxed]
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: &DeployedSecrets) -> Result<(), RunError> {
    require_lease(caller)?;
    let conn = deps.db.conn().await?;
    let kept = list(&conn, deps, caller.workspace_id).await?;
    let ids = |digests: &[Sha256Digest]| -> Vec<Uuid> {
        let digests: BTreeSet<_> = digests.iter().collect();
        let is_listed = |kept: &&Kept| digests.contains(&Sha256Digest::of(kept.text.expose().as_bytes()));
        kept.iter().filter(is_listed).map(|kept| kept.id).collect()
    };
    let absent = if caller.phase == RunPhase::Apply { ids(&report.absent) } else { Vec::new() };
    store::secrets::mark(&conn, &ids(&report.present), &absent).await?;
    Ok(())
}

/// Records which outputs of a state contain a secret.
#[plumbline_macros::boxed]
pub async fn report_outputs(
    deps: &Deps,
    caller: &ExecutorCaller,
    report: &RedactedOutputs,
) -> Result<(), RunError> {
    require_lease(caller)?;
    let conn = deps.db.conn().await?;
    if caller.phase == RunPhase::Plan {
        // Otherwise any user who can plan could decide which outputs other users see.
        let pinned = pinned_variables(&conn, caller.run_id).await?;
        if pinned.is_some_and(|pinned| pinned.pins.iter().any(|pin| pin.source == Origin::Run)) {
            return Ok(());
        }
    }
    // The plan of another branch may not know every secret, so only an apply makes an output plain again.
    let is_complete = caller.phase == RunPhase::Apply;
    Ok(tfstates::service::note_redacted_outputs(&conn, caller.workspace_id, report, is_complete).await?)
}

struct Kept {
    id: Uuid,
    text: SecretText,
}

/// Stores the values that an attempt receives, and returns the workspace's other values.
async fn keep(
    query: &impl Query,
    deps: &Deps,
    (workspace, run, phase): (WorkspaceId, RunId, RunPhase),
    received: &BTreeSet<String>,
) -> Result<Vec<Kept>, RunError> {
    let kept = list(query, deps, workspace).await?;
    if received.is_empty() {
        return Ok(kept);
    }
    let (known, others): (Vec<Kept>, Vec<Kept>) =
        kept.into_iter().partition(|kept| received.contains(kept.text.expose()));
    let (mut count, mut bytes) = (0, 0);
    let mut fits = |value: &str| {
        (count, bytes) = (count + 1, bytes + value.len());
        count <= VALUES_MAX && bytes <= VALUES_BYTES_MAX
    };
    let stored: BTreeSet<&str> = known.iter().map(|kept| kept.text.expose()).collect();
    let (mut ids, mut sealed) = (Vec::<Uuid>::new(), Vec::new());
    for value in received.iter().filter(|value| fits(value) && !stored.contains(value.as_str())) {
        let id = deps.ids.mint();
        sealed.push(deps.keys.seal(Domain::Variables, place(id), value)?);
        ids.push(id);
    }
    let (others, dropped): (Vec<Kept>, Vec<Kept>) =
        others.into_iter().partition(|kept| fits(kept.text.expose()));
    let [known, dropped] = [known, dropped].map(|rows| Vec::from_iter(rows.iter().map(|kept| kept.id)));
    let change = Received { ids, sealed, known, dropped, is_apply: phase == RunPhase::Apply };
    store::secrets::keep(query, workspace, &change).await?;
    if count > VALUES_MAX || bytes > VALUES_BYTES_MAX {
        let summary = "The workspace has more than 5,000 or 2 MiB of current and earlier secret values, so some earlier \
                       values are redacted only where Terraform marks them as sensitive";
        notices::add(query, run, &[Notice::warning(TOO_MANY_SECRETS, summary)]).await?;
    }
    Ok(others)
}

async fn list(query: &impl Query, deps: &Deps, workspace: WorkspaceId) -> Result<Vec<Kept>, RunError> {
    let mut kept = Vec::new();
    for (id, sealed) in store::secrets::list(query, workspace).await? {
        match deps.keys.open(Domain::Variables, place(id), &sealed) {
            Ok(text) => kept.push(Kept { id, text }),
            // Users cannot replace such a row, so it must not stop their runs.
            Err(SealError::Unreadable(reason)) => {
                tracing::warn!(workspace.id = %workspace, reason, "failed to decrypt an earlier secret value");
            }
            Err(error @ SealError::Key(_)) => return Err(error.into()),
        }
    }
    Ok(kept)
}

fn place(row: Uuid) -> Place {
    Place { table: "deployed_secrets", column: "value_sealed", row }
}
