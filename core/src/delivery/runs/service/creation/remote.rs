//! Creates runs for clients of the HCP Terraform API.

use std::time::Duration;

use serde_json::json;

use super::{Asker, Origin, authorize_trigger, insert_run, uploaded, validate};
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::remote::{RemoteOptions, RemoteRequest};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{NewRun, RunError};
use crate::delivery::source_uploads::{self, UploadStatus, configuration_versions, declarations};
use crate::formats::ids::RunId;
use crate::formats::protocol::RunCommand;
use crate::formats::uploads::UploadMode;
use crate::formats::variables::environment::INPUT_PREFIX;
use crate::formats::variables::imports::may_be_credential;
use crate::platform::access::Ctx;
use crate::platform::business_units;
use crate::platform::db::{Query, Tx};
use crate::platform::grants::{self, Operation};
use crate::targets::variables::effective;
use crate::targets::workspaces::{self, Workspace, WorkspaceKind};

/// Creates a run and wakes the worker.
#[plumbline_macros::boxed]
pub async fn create(deps: &Deps, ctx: &Ctx, request: RemoteRequest) -> Result<RunId, RunError> {
    let request = Box::pin(with_upload(deps, ctx, request)).await?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace = workspaces::service::lock(&tx, ctx.scope, request.workspace_id).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    business_units::service::require_in_use::<RunError>(&tx, ctx, workspace.business_unit_id).await?;
    let upload = request.upload;
    if let Some(upload) = upload.filter(|_| request.is_auto_queued)
        && let Some(id) = store::remote::find_of_upload(&tx, workspace.id, upload).await?
    {
        return Ok(id);
    }
    let (new, options) = translate(&tx, ctx, &workspace, request).await?;
    authorize_trigger(&tx, ctx, &new).await?;
    validate(&new)?;
    let authors = match upload {
        Some(upload) => uploaded::admit(&tx, ctx, &workspace, upload, new.command).await?,
        None => Vec::new(),
    };
    let asker = Asker {
        run_id: deps.ids.mint(),
        actor: ctx.actor.clone(),
        traceparent: ctx.traceparent.clone(),
        details: json!({ "remote": options }),
        authors,
    };
    let origin = Origin::new(Source::User);
    let id = Box::pin(insert_run(&tx, deps, &workspace, asker, &new, &origin, options.is_saved)).await?.id;
    store::remote::set_options(&tx, id, options).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(id)
}

/// Refuses to repeat or promote a destroy plan: the new run would not destroy.
pub(crate) fn check_reusable(run: &StoredRun) -> Result<(), RunError> {
    if run.planned_command() == run.run.command {
        return Ok(());
    }
    let reason = "is a destroy plan; run `terraform plan -destroy` or `terraform destroy`".into();
    Err(RunError::Invalid { field: "run".into(), reason })
}

/// Selects and finishes the upload, and unmasks the variables that nothing marks as secret. It reads the object store, so it
/// precedes the transaction.
async fn with_upload(deps: &Deps, ctx: &Ctx, mut request: RemoteRequest) -> Result<RemoteRequest, RunError> {
    let conn = deps.db.conn().await?;
    grants::service::require::<RunError>(&conn, ctx, request.workspace_id, Operation::Plan).await?;
    let workspace = workspaces::service::find(&conn, ctx.scope, request.workspace_id).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    // A destroy uses the code that was applied last.
    if request.upload.is_none() && workspace.repo_url.is_empty() && !request.is_destroy {
        request.upload = configuration_versions::find_current(&conn, workspace.id).await?;
    }
    drop(conn);
    let Some(id) = request.upload else { return Ok(request) };
    let upload = source_uploads::service::finish(deps, ctx, id, None).await?;
    if upload.status != UploadStatus::Uploaded || request.variables.is_empty() {
        return Ok(request);
    }
    let mut plain = declarations::nonsensitive(&*deps.blobs, &upload, &workspace.tf_working_dir).await?;
    let place = (workspace.business_unit_id, workspace.id);
    for stored in effective::secrets(&deps.db.conn().await?, deps, place).await? {
        plain.remove(stored.key.trim_start_matches(INPUT_PREFIX));
    }
    for one in request.variables.iter_mut().filter(|one| plain.contains(&one.key)) {
        one.is_secret = may_be_credential(&one.key, one.value.as_str());
    }
    Ok(request)
}

async fn translate(
    tx: &Tx<'_>,
    ctx: &Ctx,
    workspace: &Workspace,
    request: RemoteRequest,
) -> Result<(NewRun, RemoteOptions), RunError> {
    let is_plan_only = is_plan_only(tx, ctx, workspace, &request).await?;
    let command = match (is_plan_only, request.is_destroy) {
        (true, _) => RunCommand::Plan,
        (false, true) => RunCommand::Destroy,
        (false, false) => RunCommand::Apply,
    };
    if request.is_destroy {
        let checked = request.options.check(RunCommand::Destroy);
        checked
            .map_err(|(field, reason)| RunError::Invalid { field: field.into(), reason: reason.into() })?;
    }
    if request.is_auto_approved {
        grants::service::require::<RunError>(tx, ctx, workspace.id, Operation::Approve).await?;
    }
    let options = RemoteOptions {
        is_saved: request.is_saved,
        is_auto_approved: request.is_auto_approved,
        plans_destroy: is_plan_only && request.is_destroy,
        workspace_version: workspace.version,
    };
    // Terraform does not confirm a plan without changes.
    let finishes_if_empty = command.mutates()
        && !request.is_saved
        && grants::service::allows(tx, ctx, workspace.id, Operation::Approve).await?;
    let new = NewRun {
        message: request.message.or_else(|| options.plans_destroy.then(|| "Destroy plan".into())),
        variables: request.variables,
        auto_approve_if_no_changes: finishes_if_empty,
        auto_approve_skip_apply: finishes_if_empty,
        allow_destroy: request.is_destroy,
        options: request.options,
        upload: request.upload,
        ..NewRun::new(workspace.id, command)
    };
    Ok((new, options))
}

/// Whether the run can never be applied. Refuses options that cannot be combined.
async fn is_plan_only(
    query: &impl Query,
    ctx: &Ctx,
    workspace: &Workspace,
    request: &RemoteRequest,
) -> Result<bool, RunError> {
    let (mut is_asked, mut is_limited) = (request.is_plan_only, false);
    if let Some(upload) = request.upload {
        is_asked |= configuration_versions::purpose(query, workspace.id, upload).await?.is_speculative;
        is_limited = request.is_saved && workspace.options.uploads == UploadMode::Plan;
    }
    let (field, reason) = if workspace.kind != WorkspaceKind::Terraform {
        ("workspace", "is a Helm workspace; use `plumb run`")
    } else if is_asked && request.is_saved {
        ("save-plan", "cannot be combined with a plan-only run")
    } else if request.is_auto_approved && (is_asked || request.is_saved) {
        ("auto-apply", "cannot be combined with a plan-only run or a saved plan")
    } else if request.is_auto_approved && ctx.actor.api_key_id().is_none() {
        ("auto-apply", "requires an API key; run `terraform login`")
    } else if is_asked && request.is_destroy && request.upload.is_none() {
        // As a plan of the tracked branch, it would count as evidence of the workspace's health and drift.
        ("is-destroy", "requires a configuration version in a plan-only run")
    } else {
        return Ok(is_asked || is_limited);
    };
    Err(RunError::Invalid { field: field.into(), reason: reason.into() })
}
