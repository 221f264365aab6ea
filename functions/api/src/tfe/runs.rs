//! Runs and their actions.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use chrono::{DateTime, SecondsFormat, Utc};
use plumbline_core::Deps;
use plumbline_core::delivery::runs::remote::{self, RemoteRun, RemoteStatus};
use plumbline_core::delivery::runs::service::remote::confirmations;
use plumbline_core::delivery::runs::{RunError, service};
use plumbline_core::delivery::source_uploads::service::MODE_FIELD;
use plumbline_core::formats::ids::RunId;
use plumbline_core::formats::links;
use plumbline_core::formats::protocol::{RunCommand, RunPhase};
use plumbline_core::formats::text::short_id;
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::platform::grants::Operation;
use serde::Deserialize;
use serde_json::{Value, json};

use super::documents::{Document, Resource};
use super::requests::{CLIENT_VERSION, Input, Lenient, Params};
use super::{
    Access, Located, Route, Subject, configuration_versions, handler, ids, not_supported, phases,
    run_requests, workspaces,
};
use crate::body::Path;
use crate::caller::Caller;
use crate::problem::{Problem, naming_rights};

const STATUS_FILTER: &str = "filter[status]";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let (read, run) = (Access::May(Permission::Read), Subject::Run(ids::RUN));
    vec![
        Route::new("POST", "/runs", Access::Granted(Operation::Plan), Subject::Body, handler!(create)),
        Route::new("GET", "/workspaces/{id}/runs", read, Subject::Workspace, handler!(list)),
        Route::new("GET", "/runs/{id}", read, run, handler!(get)),
        Route::new("GET", "/runs/{id}/run-events", read, run, handler!(list_events)),
        Route::new("POST", "/runs/{id}/actions/apply", Access::Granted(Operation::Approve), run, handler!(apply)),
        Route::new("POST", "/runs/{id}/actions/discard", Access::Granted(Operation::Apply), run, handler!(discard)),
        Route::new("POST", "/runs/{id}/actions/cancel", Access::Granted(Operation::Plan), run, handler!(cancel)),
    ]
}

/// An object with those of the times that are set. Clients cannot decode a null there.
pub(super) fn timestamps(times: &[(&str, Option<DateTime<Utc>>)]) -> Value {
    times.iter().filter_map(|(name, time)| Some((*name, timestamp((*time)?)))).collect()
}

async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
    input: Input<run_requests::Attributes>,
) -> Result<Document, Problem> {
    let request = run_requests::read(workspace, input)?;
    // The guard has required `plan`.
    let mut needs = vec![Operation::Apply];
    needs.extend(request.is_auto_approved.then_some(Operation::Approve));
    let id =
        service::remote::create(&deps, &ctx, request).await.map_err(|error| naming_rights(error, &needs))?;
    Ok(Document::one(resource(&service::remote::get(&deps, &ctx, id).await?)).created())
}

async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
    params: Params,
) -> Result<Document, Problem> {
    let runs = [service::remote::get(&deps, &ctx, ids::parse(ids::RUN, &id)?).await?];
    Ok(Document::one(resource(&runs[0])).including(included(&deps, &ctx, &runs, &params).await?))
}

async fn list(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
    params: Params,
) -> Result<Document, Problem> {
    let is_filter =
        |name: &str| name != STATUS_FILTER && (name.starts_with("filter[") || name.starts_with("search["));
    if let Some((name, _)) = params.0.iter().find(|(name, value)| is_filter(name) && !value.is_empty()) {
        return Err(not_supported(format!(
            "Runs cannot be listed by {name}. Use {STATUS_FILTER} or /api/v1/runs."
        )));
    }
    let (paging, wanted) = (params.paging()?, params.list(STATUS_FILTER));
    let mut all = service::remote::statuses(&deps, &ctx, workspace).await?;
    all.retain(|(_, status)| wanted.is_empty() || wanted.contains(&status.as_str()));
    let total = all.len();
    let page = Vec::from_iter(paging.slice(all).into_iter().map(|(id, _)| id));
    let runs = service::remote::get_all(&deps, &ctx, page).await?;
    let document = Document::page(runs.iter().map(resource).collect(), paging, total);
    Ok(document.including(included(&deps, &ctx, &runs, &params).await?))
}

/// Terraform fails without this route, but shows only events about policy sets and run tasks.
async fn list_events(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
) -> Result<Document, Problem> {
    let run = service::get(&deps, &ctx, ids::parse(ids::RUN, &id)?).await?;
    let times = [
        ("created", Some(run.created_at)),
        ("planned", run.planned_at),
        ("confirmed", run.approved_at),
        ("finished", run.completed_at),
    ];
    let events = times.into_iter().filter_map(|(action, time)| {
        let attributes = json!({ "action": action, "created-at": timestamp(time?), "description": null });
        Some(Resource::new("run-events", ids::format("re-", run.id) + action, attributes))
    });
    Ok(Document::all(events.collect()))
}

#[derive(Deserialize)]
struct Action {
    comment: Option<String>,
}

async fn apply(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
    Lenient(action): Lenient<Action>,
) -> Result<StatusCode, Problem> {
    match confirmations::confirm(&deps, &ctx, ids::parse(ids::RUN, &id)?, action.comment.as_deref()).await {
        Ok(()) => Ok(StatusCode::ACCEPTED),
        // The obstacle is the run or its workspace, not the request.
        Err(RunError::Invalid { field, reason }) if field == "run" || field == MODE_FIELD => {
            Err(Problem::new(
                StatusCode::CONFLICT,
                "illegal-transition",
                "The run's status does not allow this",
                if field == "run" { format!("the run {reason}") } else { reason },
            ))
        }
        Err(error) => Err(error.into()),
    }
}

async fn discard(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
    Lenient(action): Lenient<Action>,
) -> Result<StatusCode, Problem> {
    confirmations::discard(&deps, &ctx, ids::parse(ids::RUN, &id)?, action.comment.as_deref()).await?;
    Ok(StatusCode::ACCEPTED)
}

/// After Ctrl-C, Terraform exits 0 unless this request fails. So it gets an error that says what happened.
async fn cancel(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
    headers: HeaderMap,
    Lenient(action): Lenient<Action>,
) -> Result<StatusCode, Problem> {
    let id: RunId = ids::parse(ids::RUN, &id)?;
    let naming_apply = |error: RunError| naming_rights(error, &[Operation::Apply]);
    if !headers.contains_key(CLIENT_VERSION) {
        service::cancel(&deps, &ctx, id, action.comment.as_deref()).await.map_err(naming_apply)?;
        return Ok(StatusCode::ACCEPTED);
    }
    let url = links::run(&deps.public_url, id);
    let detail = if confirmations::interrupt(&deps, &ctx, id).await.map_err(naming_apply)? {
        format!("The run was cancelled, and nothing was applied. This error only sets the exit code.\n{url}")
    } else {
        format!(
            "The apply continues: {url}\nTo stop it, possibly halfway, run: plumb run cancel {}",
            short_id(id.0)
        )
    };
    Err(Problem::new(StatusCode::CONFLICT, "run-interrupted", "The command was interrupted", detail))
}

/// What `include` names, for runs of one workspace. Relationships that runs do not have here include nothing.
async fn included(
    deps: &Deps,
    ctx: &Ctx,
    runs: &[RemoteRun],
    params: &Params,
) -> Result<Vec<Resource>, Problem> {
    let mut resources = Vec::new();
    if let Some(first) = runs.first().filter(|_| params.includes("workspace")) {
        resources.push(workspaces::resource(deps, ctx, first.run.workspace_id).await?);
    }
    let mut uploads = Vec::new();
    for one in runs {
        for (name, phase) in [("plan", RunPhase::Plan), ("apply", RunPhase::Apply)] {
            let status = remote::phase_status(&one.run, phase);
            resources.extend(params.includes(name).then(|| phases::resource(&one.run, phase, status, None)));
        }
        if params.includes("cost-estimate") && phases::has_cost_estimate(one) {
            resources.push(phases::cost_estimate(deps, ctx, one.run.id).await?);
        }
        if let Some(upload) =
            one.upload.filter(|id| params.includes("configuration-version") && !uploads.contains(id))
        {
            uploads.push(upload);
            resources.push(configuration_versions::included(deps, ctx, upload).await?);
        }
    }
    Ok(resources)
}

fn resource(one: &RemoteRun) -> Resource {
    let (run, options) = (&one.run, one.remote.unwrap_or_default());
    let status = remote::status(run.status, run.status_reason, options.is_saved);
    let ended = |wanted: RemoteStatus| run.completed_at.filter(|_| status == wanted);
    let times = timestamps(&[
        ("plan-queued-at", Some(run.created_at)),
        ("planning-at", run.started_at),
        ("planned-at", run.planned_at),
        ("confirmed-at", run.approved_at),
        ("planned-and-finished-at", ended(RemoteStatus::PlannedAndFinished)),
        ("applied-at", ended(RemoteStatus::Applied)),
        ("errored-at", ended(RemoteStatus::Errored)),
        ("canceled-at", ended(RemoteStatus::Canceled)),
    ]);
    let actions = json!({
        "is-cancelable": run.completed_at.is_none(),
        "is-confirmable": one.is_confirmable,
        "is-discardable": one.is_confirmable,
        "is-force-cancelable": false,
    });
    let permissions = json!({
        "can-apply": one.may_approve,
        "can-cancel": one.may_cancel,
        "can-discard": one.may_cancel,
        "can-force-cancel": false,
        "can-force-execute": false,
    });
    let attributes = json!({
        "status": status,
        "status-timestamps": times,
        "created-at": timestamp(run.created_at),
        "message": run.message.as_deref().unwrap_or_default(),
        "source": if one.remote.is_some() { "tfe-api" } else { "tfe-ui" },
        "has-changes": remote::has_changes(run),
        "is-destroy": run.command == RunCommand::Destroy || options.plans_destroy,
        "plan-only": !run.command.mutates(),
        "save-plan": options.is_saved,
        "auto-apply": options.is_auto_approved,
        "refresh": run.options.refresh != Some(false),
        "refresh-only": run.options.refresh_only,
        "target-addrs": run.options.targets,
        "replace-addrs": run.options.replace,
        "terraform-version": run.tool_version,
        "position-in-queue": run.waiting.as_ref().map_or(0, |waiting| waiting.position),
        "actions": actions,
        "permissions": permissions,
    });
    let mut resource = Resource::new("runs", ids::format(ids::RUN, run.id), attributes)
        .related("workspace", "workspaces", ids::format(ids::WORKSPACE, run.workspace_id))
        .related("plan", "plans", ids::format(ids::PLAN, run.id))
        .related("apply", "applies", ids::format(ids::APPLY, run.id));
    if let Some(upload) = one.upload {
        let id = ids::format(ids::CONFIGURATION_VERSION, upload);
        resource = resource.related("configuration-version", configuration_versions::KIND, id);
    }
    if phases::has_cost_estimate(one) {
        resource =
            resource.related("cost-estimate", "cost-estimates", ids::format(phases::COST_ESTIMATE, run.id));
    }
    resource
}

fn timestamp(time: DateTime<Utc>) -> String {
    time.to_rfc3339_opts(SecondsFormat::Secs, true)
}
