//! The variables of a run: its own, sealed when it was asked for, and all that terraform gets, pinned when it first begins.

use serde_json::Value;

use super::notices;
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::store::variables::pin_variables;
pub(crate) use crate::delivery::runs::store::variables::{pinned_variables, removed_at, sealed_variables};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, RunVariable};
use crate::formats::catalog::{ID_VARIABLE, NAME_VARIABLE};
use crate::formats::ids::RunId;
use crate::formats::notices::{Notice, UNUSED_VARIABLE};
use crate::formats::protocol::{ArtifactKind, RunCommand, Variable};
use crate::formats::variables::environment::{HCP_WORKSPACE_NAME, INPUT_PREFIX};
use crate::formats::variables::helm;
use crate::formats::workspaces::tags::{HCP_ORGANIZATION_TAG, HCP_WORKSPACE_TAG};
use crate::platform::access::{Ctx, Permission};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::secrets::{Domain, Place, SealError};
use crate::targets::variables::pins::{self, PinnedVariables};
use crate::targets::variables::{EffectiveVariables, Origin, VariableCategory, VariableError, check_secrecy};
use crate::targets::workspaces::{Workspace, WorkspaceKind, lookups};

/// Variables that a request may give a run.
const OWN_MAX: usize = 200;

/// The variables passed to Terraform, after precedence is applied.
#[derive(Debug, serde::Serialize, utoipa::ToSchema)]
#[schema(as = EffectiveVariables)]
pub struct RunVariables {
    #[serde(flatten)]
    variables: EffectiveVariables,
    /// With `removed_at`: the unredacted artifacts that can still be downloaded, and may contain the values.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    copies: Vec<String>,
}

/// The variables of a run, with the artifacts that still hold values that have expired.
#[plumbline_macros::boxed]
pub async fn list(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<RunVariables, RunError> {
    let variables = effective(deps, ctx, id).await?;
    let mut copies = Vec::new();
    if variables.removed_at.is_some() {
        let conn = deps.db.conn().await?;
        for kind in [ArtifactKind::PlanJson, ArtifactKind::Outputs, ArtifactKind::ErroredState] {
            if super::artifacts::has(&conn, id, kind).await? {
                copies.push(kind.as_str().to_owned());
            }
        }
    }
    Ok(RunVariables { variables, copies })
}

/// The variables of a run, without secret values: where each comes from, and what it won over. Before the run has begun
/// these are its own.
async fn effective(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<EffectiveVariables, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let pinned = pinned_variables(&conn, id).await?;
    let own = match &pinned {
        Some(_) => Vec::new(),
        None => open_own(&conn, deps, id).await?,
    };
    let removed_at = removed_at(&conn, id).await?;
    Ok(EffectiveVariables { removed_at, ..pins::show(deps, id, pinned.as_ref(), &own)? })
}

/// The Terraform variables and the environment variables of an attempt. The first attempt merges and pins them; every later
/// one, including the apply, gets the same.
pub(crate) async fn for_attempt(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    kind: WorkspaceKind,
) -> Result<(Vec<Variable>, Vec<Variable>), RunError> {
    let id = run.run.id;
    let (values, pinned) = match pinned_variables(tx, id).await? {
        Some(pinned) => (pins::replay(deps, id, &pinned)?, pinned),
        None => {
            if let Some(replaced) = run.replaced_run_id
                && let Some(sealed) = seal_own(deps, id, &open_own(tx, deps, replaced).await?)?
            {
                store::replacements::set_variables(tx, id, &sealed).await?;
            }
            let mut own = all_own(tx, deps, &run.run).await?;
            for reused in reused_with_upload(tx, deps, run).await? {
                if !own.iter().any(|one| one.category == reused.category && one.key == reused.key) {
                    own.push(reused);
                }
            }
            let (unit, workspace) = (run.run.business_unit_id, run.run.workspace_id);
            let (pinned, values) = pins::pin(tx, deps, unit, workspace, id, own).await?;
            pin_variables(tx, id, &pinned).await?;
            if kind == WorkspaceKind::Terraform {
                notices::add(tx, id, unused_helm_values(&pinned).as_slice()).await?;
            }
            (values, pinned)
        }
    };
    let (mut inputs, mut environment) = (Vec::new(), Vec::new());
    for (variable, pin) in values.into_iter().zip(&pinned.pins) {
        match variable.category {
            VariableCategory::Terraform if kind == WorkspaceKind::Terraform && helm::is_value(&pin.key) => {}
            VariableCategory::Terraform => inputs.push(for_executor(variable, &pin.source)),
            VariableCategory::Env => environment.push(for_executor(variable, &pin.source)),
        }
    }
    Ok((inputs, environment))
}

/// The keys of the Terraform variables that a started run has of its own.
pub(crate) async fn own_keys(query: &impl Query, id: RunId) -> Result<Vec<String>, RunError> {
    let pins = pinned_variables(query, id).await?.into_iter().flat_map(|pinned| pinned.pins);
    Ok(pins
        .filter(|pin| pin.source == Origin::Run && pin.category.is_terraform())
        .map(|pin| pin.key)
        .collect())
}

/// Adds HCP Terraform's variables about a workspace that was migrated or has no repository. A user's own values win. The
/// executor adds those about the run and its commit.
pub(crate) async fn add_hcp_environment(
    tx: &Tx<'_>,
    workspace: &Workspace,
    environment: &mut Vec<Variable>,
) -> Result<(), RunError> {
    let expects_them = workspace.repo_url.is_empty() || workspace.tags.contains_key(HCP_WORKSPACE_TAG);
    if workspace.kind != WorkspaceKind::Terraform || !expects_them {
        return Ok(());
    }
    let organization = match workspace.tags.get(HCP_ORGANIZATION_TAG) {
        Some(name) => name.clone(),
        None => business_units::service::find_slug(tx, workspace.business_unit_id).await?.unwrap_or_default(),
    };
    // Renaming the workspace must not replace resources.
    let name = workspace.terraform_workspace.as_deref().unwrap_or(&workspace.name);
    let slug = format!("{organization}/{name}");
    for (key, value) in [
        (HCP_WORKSPACE_NAME, name),
        ("TFC_WORKSPACE_SLUG", &slug),
        ("TFC_PROJECT_NAME", lookups::project_of(workspace)),
    ] {
        for key in [key.to_owned(), format!("{INPUT_PREFIX}{key}")] {
            if environment.iter().all(|one| one.key != key) {
                let value = value.to_owned();
                environment.push(Variable {
                    key,
                    value,
                    is_secret: false,
                    is_hcl: false,
                    warn_if_unused: false,
                });
            }
        }
    }
    Ok(())
}

/// A drift check, repair or destroy of an applied upload gets the run variables with which it was applied.
async fn reused_with_upload(
    query: &impl Query,
    deps: &Deps,
    stored: &StoredRun,
) -> Result<Vec<RunVariable>, RunError> {
    let run = &stored.run;
    let reuses =
        matches!(run.command, RunCommand::Drift | RunCommand::Destroy) || run.source() == Source::DriftRepair;
    let Some(upload) = stored.upload_id.filter(|_| reuses) else { return Ok(Vec::new()) };
    match store::deployments::find_apply_of_upload(query, run.workspace_id, upload).await? {
        Some(applied) => open_own(query, deps, applied).await,
        None => Ok(Vec::new()),
    }
}

/// Shared Helm values are expected to reach Terraform workspaces too.
fn unused_helm_values(pinned: &PinnedVariables) -> Option<Notice> {
    let own = pinned.pins.iter().filter(|pin| matches!(pin.source, Origin::Workspace | Origin::Run));
    let keys: Vec<&str> = own.map(|pin| pin.key.as_str()).filter(|key| helm::is_value(key)).collect();
    let summary = format!("Helm values have no effect in a Terraform workspace: {}", keys.join(", "));
    (!keys.is_empty()).then(|| Notice::warning(UNUSED_VARIABLE, summary))
}

fn for_executor(variable: RunVariable, source: &Origin) -> Variable {
    let is_optional = [NAME_VARIABLE, ID_VARIABLE].contains(&variable.key.as_str());
    Variable {
        key: variable.key,
        value: variable.value.as_str().to_owned(),
        is_secret: variable.is_secret,
        is_hcl: variable.is_hcl,
        warn_if_unused: !is_optional && matches!(source, Origin::Workspace | Origin::Run),
    }
}

/// Refuses variables that a run cannot have of its own.
pub(crate) fn check_own(own: &[RunVariable]) -> Result<(), RunError> {
    let invalid = |field: String, reason: &str| Err(RunError::Invalid { field, reason: reason.into() });
    if own.len() > OWN_MAX {
        return invalid("variables".into(), "must list at most 200 variables");
    }
    let mut keys = std::collections::BTreeSet::new();
    for variable in own {
        let field = format!("variables.{}", variable.key);
        let checked = variable.category.check(&variable.key, variable.value.as_str(), variable.is_hcl);
        if let Err(error) = checked.and_then(|()| check_secrecy(&variable.key, variable.is_secret)) {
            return invalid(field, &error.reason);
        }
        if !keys.insert((variable.category, &variable.key)) {
            return invalid(field, "is specified more than once");
        }
    }
    Ok(())
}

/// Seals the run's own variables for its row.
pub(crate) fn seal_own(deps: &Deps, run: RunId, own: &[RunVariable]) -> Result<Option<String>, RunError> {
    if own.is_empty() {
        return Ok(None);
    }
    let text =
        zeroize::Zeroizing::new(serde_json::to_string(own).expect("plain strings and booleans are JSON"));
    Ok(Some(deps.keys.seal(Domain::Variables, place(run), &text)?))
}

/// What a run was given: by a person, or by the instance that it is for.
pub(crate) async fn all_own(
    query: &impl Query,
    deps: &Deps,
    run: &Run,
) -> Result<Vec<RunVariable>, RunError> {
    let mut own = open_own(query, deps, run.id).await?;
    let mut ordered = ordered_with(query, run).await?;
    ordered.retain(|value| own.iter().all(|one| (one.category, &one.key) != (value.category, &value.key)));
    own.extend(ordered);
    Ok(own)
}

/// The run's own variables.
pub(super) async fn open_own(
    query: &impl Query,
    deps: &Deps,
    run: RunId,
) -> Result<Vec<RunVariable>, RunError> {
    let Some(sealed) = sealed_variables(query, run).await? else { return Ok(Vec::new()) };
    let text = match deps.keys.open(Domain::Variables, place(run), &sealed) {
        Ok(text) => text,
        Err(SealError::Unreadable(reason)) => return Err(VariableError::Lost(reason).into()),
        Err(error @ SealError::Key(_)) => return Err(error.into()),
    };
    serde_json::from_str(&text).map_err(|_| VariableError::Lost("not a valid variable list").into())
}

fn place(run: RunId) -> Place {
    Place { table: "runs", column: "variables_sealed", row: run.0 }
}

/// The values of the instance whose workspace has the run.
async fn ordered_with(query: &impl Query, run: &Run) -> Result<Vec<RunVariable>, DbError> {
    let module = match run.source() {
        Source::Instance => Some(store::ordered::module(query, run.id).await?),
        source if source.is_git() => None,
        _ => store::ordered::applied_in(query, run.workspace_id).await?,
    };
    Ok(module.iter().flat_map(|module| &module.values).map(|(key, value)| variable(key, value)).collect())
}

fn variable(key: &str, value: &Value) -> RunVariable {
    let text = match value {
        Value::String(text) => text.clone(),
        // JSON is HCL, but for templates in its strings: what a tenant has written is never evaluated.
        other => other.to_string().replace('$', r"\u0024").replace('%', r"\u0025"),
    };
    let category = VariableCategory::Terraform;
    RunVariable {
        key: key.to_owned(),
        category,
        value: text.into(),
        is_secret: false,
        is_hcl: !value.is_string(),
    }
}

/// The names of the variables that were given to one run only.
pub(crate) fn one_off_names(pinned: Option<PinnedVariables>) -> Vec<String> {
    let pins = pinned.into_iter().flat_map(|pinned| pinned.pins);
    pins.filter(|pin| pin.source == Origin::Run).map(|pin| pin.key).collect()
}
