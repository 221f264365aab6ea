//! Turns a step into requests. If a step of several requests is interrupted, the next diff shows the rest.

use serde_json::{Value, json};

use super::entry::{Entry, field_of, items, pairs, remove, text};
use super::kinds::path;
use super::plan::{Action, Plan, Step};
use super::{schema, warnings};
use crate::problem::Problem;

/// Lists that change item by item.
pub(super) const LINKS: &str = "members groups variable_sets";

/// Returns the object that the step has created, if any.
pub(super) async fn run(plan: &mut Plan, step: &Step) -> Result<Option<Entry>, Problem> {
    let (entry, kind) = (&step.entry, step.entry.kind);
    let parent = plan.current.names.parent_id(entry).to_owned();
    if kind.section == "directory_rules" {
        let body = match step.action {
            Action::Delete => json!({ "remove": [entry.name] }),
            _ => json!({ "set": [plan.current.names.request(schema::shorten(&kind.schema, &entry.fields))] }),
        };
        let route = path(kind.item, &[&parent]);
        if step.stored().is_none() {
            plan.record_intent(step).await?;
        }
        let response = plan.client.send("PATCH", &route, None, &body).await?;
        let rule = items(&response["rules"]).iter().find(|rule| rule["pattern"] == entry.name);
        return Ok(rule.map(|rule| created(entry, rule)));
    }
    let Some(old) = step.stored() else { return create(plan, step, &parent).await.map(Some) };
    let route =
        if kind.is_settings() { path(kind.item, &[&parent]) } else { path(kind.item, &[&parent, old.id()]) };
    match (&step.action, kind.update) {
        (Action::Update(_), Some(method)) => {
            let body = update_body(plan, step, old);
            if body != json!({}) {
                let response = plan.client.send(method, &route, old.view["version"].as_i64(), &body).await?;
                plan.warnings.extend(warnings::of_response(entry, &response));
            }
            link(plan, entry, &old.fields, old.id()).await.map(|()| None)
        }
        (action, _) => {
            plan.client.send("DELETE", &route, None, &Value::Null).await?;
            if matches!(action, Action::Delete) {
                Ok(None)
            } else {
                create(plan, step, &parent).await.map(Some)
            }
        }
    }
}

pub(super) fn create_body(plan: &Plan, entry: &Entry) -> Value {
    let mut body = body(plan, entry, &schema::shorten(&entry.kind.schema, &entry.fields), "x-create");
    match entry.kind.noun {
        // Each workspace opts in with its own `webhook_enabled`.
        "repository" => body["workspace_ids"] = json!([]),
        // The output of an apply often goes to a CI log, so it cannot carry a token.
        "agent pool" => body["with_token"] = json!(false),
        // Without a repository, the API's default is `apply`.
        "workspace" if text(&entry.fields["repo_url"]).is_empty() => {
            body["uploads"] = entry.fields["uploads"].clone()
        }
        _ => {}
    }
    body
}

pub(super) fn update_body(plan: &Plan, step: &Step, old: &Entry) -> Value {
    let entry = &step.entry;
    let fields = if entry.kind.section == "state_consumers" { &entry.fields } else { &step.changed };
    let mut body = body(plan, entry, fields, "x-update");
    // Setting the environment confirms it.
    if step.changed.get(schema::GUESSED).is_some() {
        body["environment"] = entry.fields["environment"].clone();
    }
    match entry.kind.noun {
        "team" => {
            body["add_members"] = json!(added(&old.fields, &entry.fields, "members"));
            body["add_groups"] = json!(added(&old.fields, &entry.fields, "groups"));
            body["remove_groups"] = json!(added(&entry.fields, &old.fields, "groups"));
        }
        "workspace" if body != json!({}) => {
            // The diff has shown who gains access, if the caller can read grants.
            body["confirm_access"] = json!(!plan.current.hidden.contains("grants"));
            for (profile, _) in pairs(&old.fields["aws_profiles"]) {
                if entry.fields["aws_profiles"][profile].is_null() {
                    body["aws_profiles"][profile] = Value::Null;
                }
            }
        }
        _ => {}
    }
    body
}

/// The fields that a request takes. Every supplied secret is included: some fields change only together with one.
fn body(plan: &Plan, entry: &Entry, fields: &Value, request: &str) -> Value {
    let taken = pairs(fields).filter(|(name, _)| entry.kind.field(name)[request] == true);
    let mut body = plan
        .current
        .names
        .request(Value::Object(taken.map(|(name, value)| (name.clone(), value.clone())).collect()));
    for (field, variable) in entry.secrets() {
        match plan.input.secrets.get(variable) {
            Some(secret) => body[field] = entry.stored_form(secret).expose().into(),
            None => _ = remove(&mut body, field),
        }
    }
    if entry.kind.noun == "variable" {
        if let Some(secret) = remove(&mut body, "secret").filter(Value::is_string) {
            body["value"] = secret;
        }
        body["is_secret"] = json!(entry.fields["value"].is_null());
    }
    body
}

async fn create(plan: &mut Plan, step: &Step, parent: &str) -> Result<Entry, Problem> {
    let (entry, kind) = (&step.entry, step.entry.kind);
    plan.record_intent(step).await?;
    let (route, mut request) = (path(kind.collection, &[parent]), create_body(plan, entry));
    let mut result = plan.client.send("POST", &route, None, &request).await;
    if result.as_ref().is_err_and(|problem| field_of(problem) == "poll_only") {
        plan.warnings.push(entry.remark("", "is polled, because the webhook integration has no secret."));
        request["poll_only"] = json!(true);
        result = plan.client.send("POST", &route, None, &request).await;
    }
    let response = result?;
    plan.warnings.extend(warnings::of_response(entry, &response));
    let object = created(entry, if response["id"].is_null() { &response["repository"] } else { &response });
    let id = object.id();
    if kind.parent.is_empty() {
        plan.current.names.insert(kind.section, &entry.name, id);
    }
    if kind.noun == "agent pool" {
        let advice = format!("has no token yet; run `plumb pool create-token {}`.", entry.name);
        plan.warnings.push(entry.remark("", &advice));
    }
    if kind.noun == "repository" {
        let (route, settings) = (path(kind.item, &[id]), body(plan, entry, &entry.fields, "x-update"));
        plan.client.send("PATCH", &route, None, &settings).await?;
    }
    link(plan, entry, &Value::Null, id).await?;
    Ok(object)
}

fn created(entry: &Entry, view: &Value) -> Entry {
    let mut fields = schema::project(&entry.kind.schema, view);
    // As in the list of stored objects, only an SSH key has host keys.
    if fields["kind"] != "ssh_key" {
        remove(&mut fields, "host_keys");
    }
    Entry { view: view.clone(), ..Entry::new(entry.kind, &entry.parent, fields) }
}

async fn link(plan: &Plan, entry: &Entry, old: &Value, id: &str) -> Result<(), Problem> {
    let (names, mut requests) = (&plan.current.names, Vec::new());
    for (method, from, to) in [("DELETE", &entry.fields, old), ("PUT", old, &entry.fields)] {
        for set in added(from, to, "variable_sets") {
            let set = names.id("variable_sets", set).ok_or_else(|| Problem::not_found("variable set"))?;
            requests.push((method, format!("/variable-sets/{set}/workspaces/{id}")));
        }
    }
    for member in added(&entry.fields, old, "members") {
        let user = names.id("users", member).ok_or_else(|| Problem::not_found("user"))?;
        requests.push(("DELETE", format!("/teams/{id}/members/{user}")));
    }
    for (method, route) in requests {
        plan.client.send(method, &route, None, &Value::Null).await?;
    }
    Ok(())
}

/// The items of a list field that `to` has and `from` lacks.
pub(super) fn added<'a>(from: &Value, to: &'a Value, field: &str) -> Vec<&'a str> {
    items(&to[field]).iter().filter(|item| !items(&from[field]).contains(item)).map(text).collect()
}
