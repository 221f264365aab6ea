//! Runs.

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use chrono::{DateTime, Utc};
use plumbline_core::Deps;
use plumbline_core::delivery::runs::code::{self, RunCode, RunTarget};
use plumbline_core::delivery::runs::costs::{self, RunCosts};
use plumbline_core::delivery::runs::downloads::Download;
use plumbline_core::delivery::runs::notices::{self, RunNotices};
use plumbline_core::delivery::runs::service::early_diffs::{self, EarlyDiffStatus};
use plumbline_core::delivery::runs::service::expiry::{self, ExpiredDetails};
use plumbline_core::delivery::runs::service::review::{self, RunReview};
use plumbline_core::delivery::runs::service::watches;
use plumbline_core::delivery::runs::touched::{self, UnrecordedResources};
use plumbline_core::delivery::runs::{
    self, ArtifactName, ArtifactView, LogPage, NewRun, Run, RunError, RunFilter, RunOptions, RunVariable,
    RunView, Step,
};
use plumbline_core::delivery::source_uploads::{self, SourceUpload};
use plumbline_core::formats::ids::{RunId, SourceUploadId, UserId, WorkspaceId};
use plumbline_core::formats::protocol::RunCommand;
use plumbline_core::formats::runs::RunSelection;
use plumbline_core::orchestration::failovers;
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::grants::Operation;
use plumbline_core::platform::page::{Page, PageRequest};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::downloads::{DownloadLink, DownloadQuery};
use super::run_statuses::RunStatuses;
use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::{Problem, naming_rights};

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        create_run,
        list_runs,
        get_run,
        cancel_run,
        promote_run,
        repeat_run,
        list_run_steps,
        get_run_review,
        get_run_costs,
        get_run_log,
        list_run_artifacts,
        download_run_artifact,
        list_unrecorded_resources
    ]
}

/// Adds names and totals to runs that the caller has read, with one query. Takes a connection, so hold none.
pub(crate) async fn views(deps: &Deps, ctx: &Ctx, found: Vec<Run>) -> Result<Vec<RunView>, Problem> {
    Ok(runs::views::of_all(deps, ctx, found).await?)
}

/// [`views`] for the response about one run.
pub(super) async fn view(deps: &Deps, run: Run) -> Result<Json<RunView>, Problem> {
    let conn = deps.db.conn().await?;
    Ok(Json(runs::views::of(&conn, run).await?))
}

/// Request to create a run.
#[derive(Debug, Deserialize, Serialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct CreateRun {
    /// The workspace.
    workspace_id: WorkspaceId,
    /// The command to run.
    command: RunCommand,
    /// Overrides the workspace's branch for this run only.
    #[serde(default)]
    branch: Option<String>,
    /// A finished upload of this workspace to use instead of a branch. Requires permission to apply, even for a plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    upload_id: Option<SourceUploadId>,
    /// The reason for the run, recorded in its history. At most 1,000 characters.
    #[serde(default)]
    message: Option<String>,
    /// Variables for this run only. Encrypted at rest.
    #[serde(default)]
    variables: Vec<RunVariable>,
    /// Approve automatically if the plan contains no changes.
    #[serde(default)]
    auto_approve_if_no_changes: bool,
    /// With `auto_approve_if_no_changes`, skip the empty apply.
    #[serde(default)]
    auto_approve_skip_apply: bool,
    /// Indicates to policies that destroying resources is intended.
    #[serde(default)]
    allow_destroy: bool,
    /// Additional Terraform options.
    #[serde(default)]
    options: RunOptions,
    /// Resources to exclude, or an action to invoke.
    #[serde(default, skip_serializing_if = "RunSelection::is_empty")]
    selection: RunSelection,
    /// Justification for an emergency override of policies, budget and approval rules. Admins only.
    #[serde(default)]
    break_glass: Option<String>,
    /// Marks the run as one of many, so that its plan is queued behind those that users wait for. Ignored with `upload_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    bulk: Option<bool>,
}

/// Create a run. A run that can change the workspace waits while another run holds the workspace.
#[utoipa::path(post, path = "/runs", tag = "runs", request_body = CreateRun,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 201, body = RunView, description = "The run is queued or waiting.")))]
async fn create_run(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<CreateRun>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        let new = NewRun {
            workspace_id: request.workspace_id,
            command: request.command,
            branch: request.branch,
            message: request.message,
            variables: request.variables,
            auto_approve_if_no_changes: request.auto_approve_if_no_changes,
            auto_approve_skip_apply: request.auto_approve_skip_apply,
            allow_destroy: request.allow_destroy,
            break_glass: request.break_glass,
            options: request.options,
            selection: request.selection,
            upload: request.upload_id,
            is_bulk: request.bulk == Some(true) && request.upload_id.is_none(),
        };
        let mut needs = vec![if new.upload.is_some() {
            Operation::Apply
        } else {
            runs::service::operation_for(new.command)
        }];
        needs.extend((new.command.mutates() && new.auto_approve_if_no_changes).then_some(Operation::Approve));
        let run = runs::service::trigger(tx, &deps, &ctx, &new).await;
        let run = run.map_err(|error| naming_rights(error, &needs))?;
        Ok(Created::at(format!("/api/v1/runs/{}", run.id), runs::views::of(tx, run).await?))
    })
    .await
}

/// Which runs.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListRuns {
    /// Filter by workspace.
    workspace_id: Option<WorkspaceId>,
    /// Filter by status. Separate several statuses with commas.
    #[param(inline)]
    status: Option<RunStatuses>,
    /// Filter by `trigger_source`. Only `rehearsal` lists the runs of rehearsals.
    trigger: Option<String>,
    /// Filter by the user who started the run.
    triggered_by: Option<UserId>,
    /// Filter by pull request.
    pull_request_id: Option<Uuid>,
    /// Filter by command.
    command: Option<RunCommand>,
    /// Search text of at most 200 characters. Each word must start a word of the message, commit subject, branch or commit
    /// ID, or each must start a word of the pull request's title. Case and punctuation are ignored.
    q: Option<String>,
    /// Filter by the workspace's environment (exact match).
    environment: Option<String>,
    /// Earliest creation time (inclusive), in RFC 3339 format.
    from: Option<DateTime<Utc>>,
    /// Latest creation time (exclusive), in RFC 3339 format.
    to: Option<DateTime<Utc>>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List runs, newest first.
#[utoipa::path(get, path = "/runs", tag = "runs", params(ListRuns),
    responses((status = 200, body = Page<RunView>)))]
async fn list_runs(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListRuns>,
) -> Result<Json<Page<RunView>>, Problem> {
    let wanted = RunFilter {
        workspace_id: query.workspace_id,
        command: query.command,
        statuses: query.status.unwrap_or_default().0,
        trigger: query.trigger,
        triggered_by: query.triggered_by,
        pull_request_id: query.pull_request_id.map(Into::into),
        text: query.q,
        environment: query.environment,
        from: query.from,
        to: query.to,
    };
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let Page { items, next_cursor } = runs::service::search::list(&deps, &ctx, &wanted, page).await?;
    Ok(Json(Page { items: views(&deps, &ctx, items).await?, next_cursor }))
}

/// A run as `GET /runs/{id}` returns it, with its errors and warnings.
#[derive(Serialize, utoipa::ToSchema)]
pub(crate) struct RunDetail {
    #[serde(flatten)]
    run: RunView,
    #[serde(flatten)]
    notices: RunNotices,
    /// Links to the code, and the commits since the last apply.
    code: RunCode,
    /// Where the run deploys. Null for a run that ended without reporting its code.
    target: Option<RunTarget>,
    /// The uploaded code that the run uses instead of a commit.
    upload: Option<SourceUpload>,
    /// The excluded resources or the invoked action. Absent if the run has neither.
    #[serde(skip_serializing_if = "Option::is_none")]
    selection: Option<RunSelection>,
    /// Whether the run's deletions are confirmed as intended. Absent if they are not.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    allow_destroy: bool,
    /// The details that retention has removed. Absent if it has removed none.
    #[serde(skip_serializing_if = "Option::is_none")]
    expired: Option<ExpiredDetails>,
    /// Present while `waiting` is set: `workspace`, `freeze`, `pause`, `retry_backoff`, `unit_limit`, `installation_limit`,
    /// `window`, `sync`, `launch_rate`, `worker`, `pool_offline`, `pool_version`, `pool_profile`, `pool_busy`,
    /// `executor_starting` or `executor_delayed`.
    /// Later releases can add codes.
    #[serde(skip_serializing_if = "Option::is_none")]
    waiting_code: Option<String>,
    /// Absent unless an early diff is available or suggested.
    #[serde(skip_serializing_if = "Option::is_none")]
    early_diff: Option<EarlyDiffStatus>,
}

// Releases ignored this route's query, so unknown parameters are not refused.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct WaitQuery {
    /// The response may be delayed while the run has this status.
    while_status: Option<String>,
    /// The longest such delay, in milliseconds. More than 2,000 counts as 2,000. A server can also respond at once.
    wait_ms: Option<u32>,
}

/// Get a run with its notices. The `detail` of a notice is null unless the caller can read logs.
#[utoipa::path(get, path = "/runs/{id}", tag = "runs", params(("id" = Uuid, Path), WaitQuery),
    responses((status = 200, body = RunView)))]
async fn get_run(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    Query(query): Query<WaitQuery>,
) -> Result<Json<RunDetail>, Problem> {
    if let Some((status, wait)) = query.while_status.zip(query.wait_ms) {
        watches::wait_while(&deps, &ctx, id, &status, std::time::Duration::from_millis(wait.into())).await?;
    }
    let run = runs::views::get(&deps, &ctx, id).await?;
    let notices = notices::show(&deps, &ctx, &run.run).await?;
    let (code, target) = code::service::show(&deps, &ctx, id, &notices.notices).await?;
    let upload = if run.run.branch == plumbline_core::formats::uploads::BRANCH {
        source_uploads::service::find_of_run(&deps.db.conn().await?, id).await?
    } else {
        None
    };
    let expired = expiry::show(&deps, &run.run).await?;

    let early_diff = early_diffs::status(&deps, &ctx, &run.run).await?;
    Ok(Json(RunDetail {
        waiting_code: run.waiting_code.clone(),
        selection: Some(run.run.selection.clone()).filter(|selection| !selection.is_empty()),
        allow_destroy: run.run.allow_destroy,
        run,
        early_diff,
        expired,
        notices,
        code,
        target,
        upload,
    }))
}

/// Request to cancel a run.
#[derive(Debug, Default, Deserialize, Serialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct CancelRun {
    /// Recorded in the run history. At most 1,000 characters.
    #[serde(default)]
    reason: Option<String>,
}

/// Cancel a run. Takes effect immediately before the apply starts; a running apply is interrupted and fails.
#[utoipa::path(post, path = "/runs/{id}/cancel", tag = "runs", params(("id" = Uuid, Path)),
    request_body = CancelRun, responses(
        (status = 200, body = RunView, description = "The updated run."),
        (status = 409, description = "The run has already finished.")))]
async fn cancel_run(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    Body(request): Body<CancelRun>,
) -> Result<Json<RunView>, Problem> {
    let run = runs::service::cancel(&deps, &ctx, id, request.reason.as_deref()).await;
    view(&deps, run.map_err(|error| naming_rights(error, &[Operation::Apply]))?).await
}

/// Request to promote a run.
#[derive(Debug, Deserialize, Serialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct PromoteRun {
    /// Confirm that the new run's deletions are intended. The plan-only run's confirmation does not count.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    allow_destroy: bool,
}

/// Promote a finished plan-only run to a run that can be applied.
#[utoipa::path(post, path = "/runs/{id}/promote", tag = "runs", request_body = PromoteRun,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 201, body = RunView, description = "The new run, which creates a new plan.")))]
async fn promote_run(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    once: Once<PromoteRun>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, PromoteRun { allow_destroy }| {
        let run = runs::service::copies::promote(tx, &deps, &ctx, id, allow_destroy).await?;
        Ok(Created::at(format!("/api/v1/runs/{}", run.id), runs::views::of(tx, run).await?))
    })
    .await
}

/// Request to repeat a run.
#[derive(Debug, Default, Deserialize, Serialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct RepeatRun {
    /// Use the original run's commit instead of the latest commit on its branch.
    #[serde(default)]
    at_same_commit: bool,
    /// Justification for an emergency override of policies, budget and approval rules in the new run. Admins only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    break_glass: Option<String>,
    /// Confirm that the new run's deletions are intended, also if those of the original run were not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    allow_destroy: bool,
}

/// Repeat a finished run. Plans against the current state with the same command, branch, variables and options.
#[utoipa::path(post, path = "/runs/{id}/repeat", tag = "runs", request_body = RepeatRun,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = RunView, description = "The new run."),
        (status = 409, description = "The run has not finished, or its variables have been purged.")))]
async fn repeat_run(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    once: Once<RepeatRun>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        let RepeatRun { at_same_commit, break_glass, allow_destroy } = request;
        // No grant allows break-glass, so its refusal must not suggest one.
        let is_ordinary = break_glass.is_none();
        let run =
            runs::service::copies::repeat(tx, &deps, &ctx, id, at_same_commit, break_glass, allow_destroy)
                .await;
        let run =
            run.map_err(
                |error| if is_ordinary { naming_rights(error, &[Operation::Apply]) } else { error.into() },
            )?;
        Ok(Created::at(format!("/api/v1/runs/{}", run.id), runs::views::of(tx, run).await?))
    })
    .await
}

/// An unpaginated list.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub(super) struct Items<T> {
    /// All items.
    pub(super) items: Vec<T>,
}

/// List a run's steps in order.
#[utoipa::path(get, path = "/runs/{id}/steps", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = Items<Step>)))]
async fn list_run_steps(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<Items<Step>>, Problem> {
    Ok(Json(Items { items: runs::service::steps(&deps, &ctx, id).await? }))
}

/// Get the commands, cautions and other effects of a run's plan, and the objections to applying it.
#[utoipa::path(get, path = "/runs/{id}/review", tag = "runs", params(("id" = Uuid, Path)), responses(
    (status = 200, body = RunReview),
    (status = 404, description = "The run does not exist.")))]
async fn get_run_review(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<RunReview>, Problem> {
    Ok(Json(review::get(&deps, &ctx, id).await?))
}

/// Get a run's cost estimate. Resources are omitted unless the caller can read logs.
#[utoipa::path(get, path = "/runs/{id}/costs", tag = "runs", params(("id" = Uuid, Path)), responses(
    (status = 200, body = RunCosts),
    (status = 404, description = "The run does not exist, or has no cost estimate.")))]
async fn get_run_costs(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<RunCosts>, Problem> {
    Ok(Json(costs::get(&deps, &ctx, id).await?))
}

/// Which part of which log.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ReadLog {
    /// The position of the step in the run.
    position: i16,
    /// Byte offset to start reading from.
    offset: Option<i64>,
    /// Maximum number of bytes to return.
    limit: Option<i64>,
}

/// Read a step's log from a byte offset.
#[utoipa::path(get, path = "/runs/{id}/logs", tag = "runs", params(("id" = Uuid, Path), ReadLog),
    responses((status = 200, body = LogPage, description = "A chunk of the log.")))]
async fn get_run_log(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    Query(query): Query<ReadLog>,
) -> Result<Json<LogPage>, Problem> {
    let offset = query.offset.unwrap_or(0);
    Ok(Json(runs::logs::read(&deps, &ctx, id, query.position, offset, query.limit).await?))
}

/// List a run's artifacts and step logs.
#[utoipa::path(get, path = "/runs/{id}/artifacts", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = Items<ArtifactView>)))]
async fn list_run_artifacts(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<Items<ArtifactView>>, Problem> {
    Ok(Json(Items { items: runs::downloads::list(&deps, &ctx, id).await? }))
}

/// Download a run artifact. Redirects to a presigned URL; a log that is still being written is returned directly.
#[utoipa::path(get, path = "/runs/{id}/artifacts/{kind}", tag = "runs",
    params(("id" = Uuid, Path), ("kind" = String, Path, description = "Artifact name, such as `plan_text` or `log-5`."),
        DownloadQuery),
    responses(
        (status = 200, description = "The log so far or, with `redirect=false`, the download URL.",
            content((String = "text/plain"), (DownloadLink = "application/json"))),
        (status = 307, description = "Redirect to a presigned download URL."),
        (status = 409, description = "The log is still being written, and is too large for one response or was requested with `redirect=false`.")))]
async fn download_run_artifact(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, kind)): Path<(RunId, String)>,
    Query(query): Query<DownloadQuery>,
) -> Result<Response, Problem> {
    let name = ArtifactName::parse(&kind).ok_or(RunError::NotFound("artifact"))?;
    let needs = runs::downloads::needed_to_read(name);
    let download = runs::downloads::get(&deps, &ctx, id, name).await;
    Ok(match download.map_err(|error| naming_rights(error, needs.as_slice()))? {
        Download::Elsewhere(there) => query.respond(there),
        Download::Log(_) if query.wants_link() => return Err(Problem::no_download_link()),
        Download::Log(bytes) => {
            ([(header::CONTENT_TYPE, "text/plain; charset=utf-8")], bytes).into_response()
        }
    })
}

/// List resources that an apply created but that are missing from the latest state. Includes the commands to import
/// them. Use this to recover from an interrupted apply.
#[utoipa::path(get, path = "/runs/{id}/unrecorded-resources", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = UnrecordedResources, description = "Resources that may exist but are not in the state.")))]
async fn list_unrecorded_resources(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<UnrecordedResources>, Problem> {
    if let Ok(run) = runs::service::get(&deps, &ctx, id).await {
        failovers::compare_now(&deps, &[run.workspace_id]).await?;
    }
    Ok(Json(touched::unrecorded(&deps, &ctx, id).await?))
}
