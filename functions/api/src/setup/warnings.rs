//! The warnings that the single commands give about variables, pools, policies, opt-ins and risky settings.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_core::delivery::policies::enforcement::PolicyEnforcement;
use plumbline_core::delivery::repositories::settings::plan_role_warning;
use plumbline_core::delivery::{directory_rules, repositories, schedules};
use plumbline_core::formats::notices::Notice;
use plumbline_core::formats::variables::credentials::looks_secret;
use plumbline_core::platform::config;
use plumbline_core::targets::{cloud_accounts, pools};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::entry::{Entry, items, text};
use super::plan::{Plan, Step};
use super::schema::GUESSED;
use crate::problem::Problem;

/// Variables in one request of `/variables/check`.
const CHECKED_MAX: usize = 200;

pub(super) async fn of_steps(plan: &Plan) -> Result<Vec<String>, Problem> {
    let mut found = [offline_pools(plan), opt_ins(plan), policies(plan), variables(plan).await?].concat();
    for step in plan.writes().filter(|step| step.changed[GUESSED] == true) {
        found.push(
            step.entry
                .remark(GUESSED, "its environment was a guess, and creating the workspace confirms it."),
        );
    }
    for step in plan.writes() {
        found.extend(of_write(step).iter().map(|warning| step.entry.remark("", &warning.summary)));
    }
    if plan.input.prune && !plan.file.is_version_1 {
        found.push("--prune has no effect: a version 2 file deletes exactly what has left it.".into());
    }
    let is_version_last = plan.file.root.pairs().last().is_some_and(|(key, _)| key == "version");
    // Only these applies delete what the file omits.
    if !is_version_last && (plan.input.prune || !plan.file.is_version_1) {
        found.push(
            "Move `version` to the last line. Otherwise, a truncated file is accepted, and deletes the objects that were cut off."
                .into(),
        );
    }
    Ok(found)
}

/// The warnings that the step's route will return. A value of the wrong type has its own error.
fn of_write(Step { entry, changed, .. }: &Step) -> Vec<Notice> {
    Vec::from_iter(match entry.kind.section {
        "repositories" => {
            return repositories::warnings::Written::deserialize(changed).unwrap_or_default().warnings();
        }
        "schedules" => {
            schedules::warnings::Written::deserialize(&entry.fields).ok().and_then(|one| one.warning())
        }
        "directory_rules" => {
            let new = &changed["workspace"];
            let accounts =
                ["aws_account_id", "azure_subscription_id", "gcp_project_id"].map(|name| new[name].as_str());
            directory_rules::warnings::of_rule(
                accounts,
                items(&new["variable_sets"]).len() + items(&new["variable_set_ids"]).len(),
            )
        }
        "aws_accounts" | "gcp_projects" => cloud_accounts::warnings::of_storage(changed.get("state_bucket")),
        "azure_subscriptions" => cloud_accounts::warnings::of_storage(changed.get("state_container")),
        _ => entry
            .kind
            .integration
            .zip(changed.as_object())
            .and_then(|(one, fields)| config::warnings::of_fields(one, fields)),
    })
}

pub(super) fn of_response(entry: &Entry, response: &Value) -> Vec<String> {
    let remark = |warning: &Value| entry.remark("", text(warning.get("message").unwrap_or(warning)));
    items(&response["warnings"]).iter().map(remark).collect()
}

pub(super) fn exposed_secret(entry: &Entry) -> Option<String> {
    let value = entry.fields["value"].as_str()?;
    looks_secret(text(&entry.fields["key"]), Some(value), entry.fields["is_hcl"] == true).then(|| {
        entry.remark(
            "value",
            "looks like a secret, which every member could read; use `secret: { from_env: NAME }`.",
        )
    })
}

/// One warning for each pool that gains workspaces and has no online agent.
fn offline_pools(plan: &Plan) -> Vec<String> {
    let assigned = BTreeSet::from_iter(plan.steps.iter().filter_map(|step| step.changed["pool"].as_str()));
    let stored = Vec::from_iter(plan.current.entries.iter().filter(|entry| entry.kind.section == "pools"));
    let warning = |name: &str| {
        let pool = stored.iter().find(|pool| pool.name == name);
        let online = pool.and_then(|pool| pool.view["agents_online"].as_i64()).unwrap_or(0);
        let may_be_rename = pool.is_none() && !stored.is_empty();
        let hint =
            if may_be_rename { " To rename a pool and keep its agents, add `renamed_from`." } else { "" };
        pools::offline_warning(name, online).map(|text| format!("{text}.{hint}"))
    };
    assigned.into_iter().filter(|name| *name != pools::NONE).filter_map(warning).collect()
}

fn opt_ins(plan: &Plan) -> Vec<String> {
    let opted_in =
        plan.writes().map(|step| &step.entry.fields).filter(|fields| fields["webhook_enabled"] == true);
    let used =
        BTreeSet::from_iter(opted_in.map(|fields| {
            fields["state_aws_account_id"].as_str().unwrap_or(text(&fields["aws_account_id"]))
        }));
    let mut accounts = plan.outcome();
    accounts.retain(|Entry { kind, name, fields, .. }| {
        let role = &fields["plan_role_arn"];
        kind.section == "aws_accounts"
            && used.contains(name.as_str())
            && (role.is_null() || *role == fields["apply_role_arn"])
    });
    accounts.iter().map(|account| format!("{}.", plan_role_warning(&account.name))).collect()
}

fn policies(plan: &Plan) -> Vec<String> {
    let gate =
        plan.file.entries.iter().chain(&plan.current.entries).find(|entry| entry.kind.section == "opa");
    let mode = gate.and_then(|gate| serde_json::from_value(gate.fields["mode"].clone()).ok());
    let enforcement = json!(mode.map(PolicyEnforcement::of_gate));
    let mut found = Vec::new();
    for entry in plan.file.entries.iter().filter(|entry| entry.kind.noun == "policy") {
        found.extend(enforcement["warning"].as_str().map(|warning| entry.remark("", warning)));
        let is_same = |old: &&Entry| old.name == entry.name && old.fields["rego"] == entry.fields["rego"];
        if let Some(old) = plan.current.entries.iter().find(is_same) {
            found.extend(of_response(entry, &old.view["check"]));
        }
    }
    found
}

async fn variables(plan: &Plan) -> Result<Vec<String>, Problem> {
    let mut owners: BTreeMap<_, Vec<&Entry>> = BTreeMap::new();
    for entry in plan.writes().map(|step| &step.entry).filter(|entry| entry.kind.noun == "variable") {
        let owner = (entry.kind.parent, plan.current.names.id(entry.kind.parent, &entry.parent));
        owners.entry(owner).or_default().push(entry);
    }
    let mut found = Vec::new();
    for ((section, id), entries) in owners {
        for entries in entries.chunks(CHECKED_MAX) {
            let mut request = json!({ "items": Value::from_iter(entries.iter().copied().map(draft)) });
            request[if section == "workspaces" { "workspace_id" } else { "variable_set_id" }] = json!(id);
            let checked = plan.client.send("POST", "/variables/check", None, &request).await?;
            for (entry, advice) in entries.iter().zip(items(&checked["items"])) {
                let applies = |warning: &&Value| match text(&warning["code"]) {
                    "exposed_secret" => exposed_secret(entry).is_none(),
                    // For a new owner, the check has read the business unit's variables instead.
                    "similar_secret" => id.is_some() || section.is_empty(),
                    _ => true,
                };
                let warnings = items(&advice["warnings"]).iter().filter(applies);
                found.extend(warnings.map(|warning| entry.remark("value", text(&warning["message"]))));
                found.extend(quoted_list(entry).filter(|_| advice["is_hcl"] == false));
            }
        }
    }
    Ok(found)
}

fn draft(Entry { fields, .. }: &Entry) -> Value {
    let mut draft =
        Value::from_iter(["key", "category", "value", "is_hcl"].map(|name| (name, fields[name].clone())));
    draft["is_secret"] = fields["value"].is_null().into();
    draft
}

/// A diff does not clone the repository, so the variable's type may be unknown.
fn quoted_list(entry: &Entry) -> Option<String> {
    let value = text(&entry.fields["value"]).trim();
    let is_string = entry.fields["category"] == "terraform" && entry.fields["is_hcl"] == false;
    (is_string && value.starts_with('[') && value.ends_with(']'))
        .then(|| entry.remark("value", "looks like a list, but is a string; for a list, add `hcl: true`."))
}
