//! Validates the steps before the first write, by running their use cases in transactions that are rolled back.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use futures::future::BoxFuture;
use plumbline_core::delivery::drift::repairs;
use plumbline_core::delivery::{approval_rules, auto_apply, policies, repositories, schedules};
use plumbline_core::formats::notices::POOL_OFFLINE;
use plumbline_core::platform::db::Tx;
use plumbline_core::platform::{config, teams};
use plumbline_core::provisioning::instances;
use plumbline_core::state_backend::inventory::ignore_rules;
use plumbline_core::targets::cloud_accounts::{aws, azure, clusters, gcp};
use plumbline_core::targets::variables::{NewVariable, check_room, sets};
use plumbline_core::targets::workspaces::option_table;
use plumbline_core::targets::{git_credentials, pools};
use serde_json::{Value, json};

use super::checks::pick;
use super::entry::{Entry, field_of, pairs, remove, text};
use super::kinds::{Kind, has};
use super::plan::{Action, Plan, Step};
use super::{names, warnings, writes};
use crate::body::{decode, invalid_field};
use crate::problem::Problem;
use crate::routes::workspaces;

/// The sections with a quota per business unit. Their use cases lock the business unit first.
const WITH_QUOTA: &str = "variable_sets policies teams approval_rules auto_apply_rules drift_repair_rules \
    inventory_ignore_rules instances";
/// No further workspace is tried after this time, which leaves room within API Gateway's 30 seconds.
const TRY_TIME_MAX: Duration = Duration::from_secs(15);

/// Validates every step. Deletions run last, so they free no quota.
pub(super) async fn run(plan: &mut Plan, errors: &mut Vec<Problem>) -> Result<(), Problem> {
    errors.extend(check_owner_quotas(plan));
    let mut found = Vec::new();
    for (kind, steps) in transactions(&plan.steps) {
        let needs_database = kind.parent.is_empty() && !has("variables workspaces grants", kind.section);
        let mut conn = if needs_database { Some(plan.client.deps.db.conn().await?) } else { None };
        let mut steps = steps.into_iter();
        // An error can abort the transaction, so the remaining steps get a new one.
        while steps.len() > 0 {
            let tx = match &mut conn {
                Some(conn) => Some(conn.begin().await?),
                None => None,
            };
            for step in steps.by_ref() {
                match validate_step(plan, step, tx.as_ref()).await {
                    Ok(response) => found.extend(warnings::of_response(&step.entry, &response)),
                    Err(error) if error.status >= 500 => return Err(error),
                    Err(error) => {
                        errors.push(error);
                        break;
                    }
                }
            }
        }
    }
    plan.warnings.extend(found);
    Ok(())
}

/// Tries the writes of workspaces that change a field that [`needs_trying`], or move to another AWS account.
pub(super) async fn try_workspaces(plan: &mut Plan, errors: &mut Vec<Problem>) -> Result<(), Problem> {
    let pending: HashSet<(&str, &str)> =
        plan.writes().map(|step| (step.entry.kind.section, step.entry.name.as_str())).collect();
    let mut found = Vec::new();
    for step in &plan.steps {
        let (entry, old) = (&step.entry, step.stored());
        let matters = |name: &str| match name {
            "state_mode" | "aws_account_id" => old.is_some(),
            _ => needs_trying(name),
        };
        if entry.kind.noun != "workspace" || !pairs(&step.changed).any(|(name, _)| matters(name)) {
            continue;
        }
        if plan.started.elapsed() > TRY_TIME_MAX {
            found.push(
                entry.remark("", "this and later workspaces are fully checked only when they are written."),
            );
            break;
        }
        let mut body =
            old.map_or_else(|| writes::create_body(plan, entry), |old| writes::update_body(plan, step, old));
        // What an earlier step writes is not there yet.
        for (name, value) in pairs(&entry.fields) {
            let (section, targets) = match name.as_str() {
                "aws_account_id" => (Some("aws_accounts"), vec![value]),
                "aws_profiles" => (Some("aws_accounts"), pairs(value).map(|(_, account)| account).collect()),
                "executor_profile" => (Some("pools"), vec![&entry.fields["pool"]]),
                _ => (names::target(name), vec![value]),
            };
            if section.is_some_and(|section| {
                targets.iter().any(|target| pending.contains(&(section, text(target))))
            }) {
                remove(&mut body, names::in_api(name));
            }
        }
        let id = old.and_then(|old| old.id().parse().ok());
        match workspaces::dry_run(&plan.client.deps, &plan.client.ctx, id, body.to_string().as_bytes()).await
        {
            Ok(all) => {
                // An offline pool is reported once.
                let others = all.iter().filter(|one| one.code != POOL_OFFLINE);
                found.extend(others.map(|one| entry.remark("", &one.summary)));
            }
            Err(error) if error.status >= 500 => return Err(error),
            Err(error) if needs_trying(field_of(&error)) => errors.push(entry.locate(error)),
            // An active run can end, and an earlier step can resolve a conflict.
            Err(_) => {}
        }
    }
    plan.warnings.extend(found);
    Ok(())
}

/// Whether the errors and warnings of a workspace's field can depend on other stored data.
fn needs_trying(field: &str) -> bool {
    field == "state_mode"
        || (field != "description" && option_table::TABLE.iter().any(|row| row.name == field))
}

/// Creations under one quota share a transaction, so that each counts the earlier ones. Other steps have their own.
fn transactions(steps: &[Step]) -> Vec<(&'static Kind, Vec<&Step>)> {
    let (mut groups, mut shared) = (Vec::new(), HashMap::new());
    for step in steps {
        let (kind, next) = (step.entry.kind, groups.len());
        let position = match step.action {
            Action::Delete => continue,
            Action::Create if has(WITH_QUOTA, kind.section) => *shared.entry(kind.rank).or_insert(next),
            Action::Create | Action::Update(_) => next,
        };
        if position == next {
            groups.push((kind, Vec::new()));
        }
        groups[position].1.push(step);
    }
    groups
}

/// Counts variables and schedules in memory, because their owner may not exist yet.
fn check_owner_quotas(plan: &Plan) -> Vec<Problem> {
    let mut errors = Vec::new();
    let mut counts: HashMap<(usize, &str), i64> = HashMap::new();
    for entry in &plan.current.entries {
        *counts.entry((entry.kind.rank, entry.parent.as_str())).or_default() += 1;
    }
    let check = |entry: &Entry, others: i64| -> Result<(), Problem> {
        match entry.kind.noun {
            "variable" => {
                check_room(others + 1, 0).map_err(|invalid| invalid_field(invalid.field, &invalid.reason))?
            }
            "schedule" => {
                let new = pick(&entry.fields, "name command cron time_zone auto_approve")?;
                schedules::service::check_new(&plan.client.deps, &new, plan.client.ctx.now, others)?;
            }
            _ => {}
        }
        Ok(())
    };
    for Step { entry, .. } in plan.steps.iter().filter(|step| matches!(step.action, Action::Create)) {
        let count = counts.entry((entry.kind.rank, entry.parent.as_str())).or_default();
        errors.extend(check(entry, *count).err().map(|problem| entry.locate(problem)));
        *count += 1;
    }
    errors
}

/// An update is validated as the creation of the updated object, of which only errors in changed fields count.
async fn validate_step(plan: &Plan, step: &Step, tx: Option<&Tx<'_>>) -> Result<Value, Problem> {
    let entry = &step.entry;
    let mut body = match &step.action {
        Action::Delete => return Ok(Value::Null),
        Action::Update(old) if entry.kind.is_settings() => writes::update_body(plan, step, old),
        Action::Create | Action::Update(_) => writes::create_body(plan, entry),
    };
    // The stored object has the name, and a refused creation has no warnings.
    if has("teams auto_apply_rules", entry.kind.root()) && step.changed["name"].is_null() {
        body["name"] = format!("copy-{}", step.stored().map(Entry::id).unwrap_or_default()).into();
    }
    let is_missing =
        |variable: &str| plan.input.secrets.get(variable).is_none_or(|given| given.trim().is_empty());
    let omits_secret = step
        .stored()
        .is_some_and(|old| old.secrets().iter().any(|(field, _)| entry.fields.get(*field).is_none()));
    if entry.secrets().iter().any(|(_, variable)| is_missing(variable))
        || (omits_secret && entry.kind.noun != "variable")
    {
        return Ok(Value::Null);
    }
    let problem = match dry_run(plan, entry, body, tx).await {
        Ok(response) => return Ok(response),
        Err(problem) => problem,
    };
    let counts = match (&step.action, problem.status) {
        (_, 403) | (Action::Update(_), 409) => false,
        (Action::Update(_), 400..500) if entry.kind.noun != "variable" => {
            step.changed.get(field_of(&problem)).is_some()
        }
        _ => true,
    };
    if counts { Err(entry.locate(problem)) } else { Ok(Value::Null) }
}

/// Calls the creating use case in a transaction that is never committed. Returns the response if its warnings do not
/// depend on other steps.
fn dry_run<'a>(
    plan: &'a Plan,
    entry: &'a Entry,
    mut body: Value,
    tx: Option<&'a Tx<'_>>,
) -> BoxFuture<'a, Result<Value, Problem>> {
    Box::pin(async move {
        let (deps, ctx, kind) = (&plan.client.deps, &plan.client.ctx, entry.kind);
        // Their targets may not exist yet.
        for reference in ["workspace_id", "aws_account_id", "api_credential_id"] {
            remove(&mut body, reference);
        }
        if kind.noun == "repository" {
            body["poll_only"] = json!(true);
        }
        for (name, setting) in kind.integration.map(|integration| integration.fields).unwrap_or_default() {
            if !body[*name].is_null() {
                config::service::check_field(deps, setting, name, &body[*name])?;
            }
        }
        let body = body.to_string();
        let body = body.as_bytes();
        if kind.noun == "variable" {
            return decode::<NewVariable>(body)?
                .check()
                .map(|()| Value::Null)
                .map_err(|invalid| invalid_field(invalid.field, &invalid.reason));
        }
        let Some(tx) = tx else { return Ok(Value::Null) };
        match kind.section {
            "git_credentials" => _ = git_credentials::service::create(tx, deps, ctx, decode(body)?).await?,
            "aws_accounts" => _ = aws::service::create(tx, deps, ctx, decode(body)?).await?,
            "azure_subscriptions" => _ = azure::service::create(tx, deps, ctx, decode(body)?).await?,
            "gcp_projects" => _ = gcp::service::create(tx, deps, ctx, decode(body)?).await?,
            "clusters" => _ = clusters::service::create(tx, deps, ctx, decode(body)?).await?,
            "pools" => _ = pools::service::create_in(tx, deps, ctx, &decode(body)?).await?,
            "variable_sets" => _ = sets::create(tx, deps, ctx, decode(body)?).await?,
            "policies" => _ = policies::service::create(tx, deps, ctx, decode(body)?).await?,
            "teams" => return Ok(json!(teams::service::create(tx, deps, ctx, &decode(body)?).await?)),
            "approval_rules" => {
                _ = approval_rules::service::create(tx, deps, ctx, &decode(body)?, &[], true).await?
            }
            "auto_apply_rules" => {
                return Ok(json!(auto_apply::service::create(tx, deps, ctx, &decode(body)?).await?));
            }
            "drift_repair_rules" => _ = repairs::admin::create(tx, deps, ctx, &decode(body)?).await?,
            "inventory_ignore_rules" => _ = ignore_rules::create(tx, deps, ctx, &decode(body)?).await?,
            "repositories" => _ = repositories::service::connect(tx, deps, ctx, &decode(body)?).await?,
            "instances" => _ = instances::service::order(tx, deps, ctx, decode(body)?).await?,
            _ => {}
        }
        Ok(Value::Null)
    })
}
