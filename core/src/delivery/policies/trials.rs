//! Asking for policies to be tried: over a plan, or with their own unit tests. Both are short tasks.

use serde_json::{Value, json};
use uuid::Uuid;

use super::model::{Candidate, TestPolicies, VerifyPolicy};
use super::tasks::TestPayload;
use super::{PolicyError, required_tags, rules, store};
use crate::Deps;
use crate::delivery::runs;
use crate::formats::ids::{BusinessUnitId, TaskId};
use crate::formats::plans::{Known, read_plan};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::config::{self, registry};
use crate::platform::db::Tx;
use crate::platform::tasks::{self, NewTask, TaskKind};
use crate::targets::workspaces::InvalidField;

/// Policies that one test names.
const NAMED_MAX: usize = 100;

/// Asks for an evaluation without consequences. The result of the task has what was found.
pub async fn request_test(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    request: TestPolicies,
) -> Result<TaskId, PolicyError> {
    ctx.require(Permission::PlanRuns)?;
    let unit = ctx.unit()?;
    let plan_key = match (request.run_id, &request.plan_json) {
        (Some(run), None) => {
            // The same as for whoever downloads it.
            ctx.require(Permission::ReadLogs)?;
            Some(
                runs::downloads::find_redacted_plan(tx, unit, run)
                    .await?
                    .ok_or(PolicyError::NotFound("plan"))?,
            )
        }
        (None, Some(Value::Object(_))) => None,
        (None, Some(_)) => return Err(InvalidField::new("plan_json", "must be an object").into()),
        _ => return Err(InvalidField::new("run_id", "specify exactly one of run_id and plan_json").into()),
    };
    let mut plan_json = request.plan_json;
    if let Some(plan) = plan_json.as_mut().filter(|plan| plan.get("manifests").is_none()) {
        // A task is no place for secrets.
        let unread = |reason: String| PolicyError::from(InvalidField::new("plan_json", reason));
        let read = read_plan(plan.to_string().as_bytes(), Known::NOTHING);
        let read = read.map_err(|error| unread(error.to_string()))?;
        *plan = serde_json::from_slice(&read.json).map_err(|error| unread(error.to_string()))?;
    }
    for id in request.policy_ids.iter().flatten() {
        store::find(tx, ctx.scope, *id).await?.ok_or(PolicyError::NotFound("policy"))?;
    }
    if request.policy_ids.as_ref().is_some_and(|ids| ids.is_empty() || ids.len() > NAMED_MAX) {
        return Err(InvalidField::new("policy_ids", "must list 1 to 100 policies, or be omitted").into());
    }
    if let Some(rego) = &request.rego {
        rules::check_text("rego", rego)?;
    }
    let settings = config::service::of_unit(tx, unit, &[&registry::OPA_REQUIRED_TAGS]).await?;
    let tags = settings.text(&registry::OPA_REQUIRED_TAGS, &deps.limits).unwrap_or_default();
    let payload = TestPayload {
        plan_key,
        plan_json,
        policy_ids: request.policy_ids,
        candidate: request.rego.map(|rego| Candidate {
            name: "candidate".into(),
            severity: request.rego_severity,
            rego,
        }),
        bundled: request.bundled,
        facts: json!({ "allow_destroy": request.allow_destroy, "required_tags": required_tags(&tags) }),
    };
    enqueue(tx, deps, ctx, unit, TaskKind::PolicyTest, json!(payload)).await
}

/// Asks for a run of unit tests. The result of the task has how each ended.
pub async fn request_verification(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    request: VerifyPolicy,
) -> Result<TaskId, PolicyError> {
    ctx.require(Permission::PlanRuns)?;
    rules::check_text("rego", &request.rego)?;
    rules::check_text("tests_rego", &request.tests_rego)?;
    enqueue(tx, deps, ctx, ctx.unit()?, TaskKind::PolicyVerify, json!(request)).await
}

async fn enqueue(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    unit: BusinessUnitId,
    kind: TaskKind,
    payload: Value,
) -> Result<TaskId, PolicyError> {
    let subject: Uuid = deps.ids.mint();
    let mut task = NewTask::new(kind, unit, subject, format!("{}:{subject}", kind.as_str()));
    task.payload = payload;
    task.traceparent = ctx.traceparent.clone();
    task.requested_by = Some(ctx.person()?);
    let task_id = tasks::service::enqueue(tx, deps.ids, &task).await?.task_id();
    let entry = Entry {
        business_unit_id: Some(unit),
        actor: ctx.actor.clone(),
        action: Action::PolicyTest,
        resource_type: "task",
        resource_id: task_id.to_string(),
        workspace_id: None,
        run_id: None,
        details: json!({ "kind": kind }),
    };
    audit::service::record(tx, &entry).await?;
    Ok(task_id)
}
