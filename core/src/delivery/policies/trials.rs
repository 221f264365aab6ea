//! Asking for policies to be tried: over a plan, or with their own unit tests. Both are short tasks.

use serde_json::{Value, json};
use uuid::Uuid;

use super::model::{Candidate, TestPolicies, VerifyPolicy};
use super::tasks::{TestPayload, seal_plan};
use super::{PolicyError, context, inputs, required_tags, rules, store};
use crate::Deps;
use crate::delivery::runs;
use crate::formats::ids::{BusinessUnitId, TaskId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::config::{self, registry};
use crate::platform::db::Tx;
use crate::platform::tasks::{self, NewTask, TaskKind};
use crate::targets::workspaces::InvalidField;

/// Policies that one test names.
const NAMED_MAX: usize = 100;

/// Asks for an evaluation without consequences. The result of the task has what was found.
#[plumbline_macros::boxed]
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
            let key = runs::downloads::find_redacted_plan(tx, unit, run).await?;
            if key.is_none() && runs::service::expiry::has_expired_artifacts(tx, unit, run).await? {
                return Err(PolicyError::NotFound(runs::RunError::EXPIRED));
            }
            Some(key.ok_or(PolicyError::NotFound("plan"))?)
        }
        (None, Some(Value::Object(_))) => None,
        (None, Some(_)) => return Err(InvalidField::new("plan_json", "must be an object").into()),
        _ => return Err(InvalidField::new("run_id", "specify exactly one of run_id and plan_json").into()),
    };
    if let Some(plan) = &request.plan_json {
        inputs::check(plan).map_err(|reason| InvalidField::new("plan_json", reason))?;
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
    let mut facts = match request.run_id {
        Some(run) => {
            let facts = runs::service::policy_facts::find(tx, unit, run, &tags).await?;
            facts.ok_or(PolicyError::NotFound("plan"))?
        }
        None => {
            let slug = business_units::service::find_slug(tx, unit).await?.unwrap_or_default();
            json!({ "required_tags": required_tags(&tags), "context": context::sample(ctx.now, unit, &slug) })
        }
    };
    facts["allow_destroy"] = json!(request.allow_destroy || facts["allow_destroy"] == true);
    let task = new_task(deps, unit, TaskKind::PolicyTest);
    let payload = TestPayload {
        plan_key,
        plan_sealed: request.plan_json.map(|plan| seal_plan(deps, task.subject_id, &plan)).transpose()?,
        policy_ids: request.policy_ids,
        candidate: request.rego.map(|rego| Candidate {
            name: "candidate".into(),
            severity: request.rego_severity,
            rego,
        }),
        bundled: request.bundled,
        facts,
    };
    enqueue(tx, deps, ctx, task, json!(payload)).await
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
    let task = new_task(deps, ctx.unit()?, TaskKind::PolicyVerify);
    enqueue(tx, deps, ctx, task, json!(request)).await
}

fn new_task(deps: &Deps, unit: BusinessUnitId, kind: TaskKind) -> NewTask {
    let subject: Uuid = deps.ids.mint();
    NewTask::new(kind, unit, subject, format!("{}:{subject}", kind.as_str()))
}

async fn enqueue(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    mut task: NewTask,
    payload: Value,
) -> Result<TaskId, PolicyError> {
    task.payload = payload;
    task.traceparent = ctx.traceparent.clone();
    task.requested_by = Some(ctx.person()?);
    let task_id = tasks::service::enqueue(tx, deps.ids, &task).await?.task_id();
    let details = json!({ "kind": task.kind });
    let unit = Some(task.business_unit_id);
    let entry = Entry::new(unit, ctx.actor.clone(), Action::PolicyTest, "task", task_id, details);
    audit::service::record(tx, &entry).await?;
    Ok(task_id)
}
